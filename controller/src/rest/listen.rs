//! The sockets of the REST API, and the files that it reads while it runs.

use std::io;
use std::os::unix::fs::FileTypeExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::{Lane, Thing};
use muster_channel::tls::{WebCertificate, listen_for_browsers};
use muster_channel::{BoxFuture, BoxStream, Listener, Net, Peer, Tcp, listen_unix};

use crate::context::ControllerContext;

/// Between two readings of the keys for tokens.
const KEYS_INTERVAL: Duration = Duration::from_secs(1);

/// Between two tries to open a socket.
const OPEN_INTERVAL: Duration = Duration::from_secs(1);

static KEYS: Lane = Lane::new("AuthAltParameters", 1);

/// None, unless the site has asked for one. The controller runs without a socket that cannot be opened, and keeps trying.
pub(crate) async fn listeners(controller: &Arc<ControllerContext>) -> Vec<Box<dyn Listener>> {
    let config = &controller.local_config;
    let trials = &controller.health.troubles.trials;
    let has_own_key = controller.auth.web_tokens.own_key.is_some();
    let mut sockets = Vec::new();
    match config.rest_port(has_own_key) {
        Some(Ok(port)) => {
            sockets.push(Socket::Tcp(port));
            if let Some((cert, key)) = config.rest_certificate() {
                trials.add_permanent([WebCertificate::thing(Path::new(cert), Path::new(key))]);
            }
        }
        Some(Err(why)) => tracing::error!("the REST API cannot listen: {why}"),
        None => {}
    }
    if let Some(path) = config.rest_socket() {
        sockets.push(Socket::Unix(path.into()));
        // May wait: a trial runs in a lane.
        trials.add_permanent([Thing::at("muster_rest_socket", path, check_socket)]);
    }
    if !sockets.is_empty() && !config.takes_web_tokens(has_own_key) {
        tracing::error!("the REST API refuses every request: it needs AuthAltTypes=auth/jwt");
    }
    let mut listeners = Vec::new();
    for socket in sockets {
        let mut late = LateListener { controller: controller.clone(), socket, last_error: String::new(), opened: None };
        late.try_to_open().await;
        listeners.push(late.opened.take().unwrap_or_else(|| Box::new(late)));
    }
    listeners
}

enum Socket {
    /// This port, on the address of the client port.
    Tcp(u16),
    Unix(PathBuf),
}

/// Stands for a socket that could not be opened at the start, for example in the middle of a certificate's renewal.
struct LateListener {
    controller: Arc<ControllerContext>,
    socket: Socket,
    /// An error is logged only if it differs from this one.
    last_error: String,
    opened: Option<Box<dyn Listener>>,
}

impl LateListener {
    async fn try_to_open(&mut self) {
        let opened = match &self.socket {
            Socket::Tcp(port) => listen_tcp(&self.controller, *port).await,
            Socket::Unix(path) => listen_unix(path).await.map_err(|why| format!("{}: {why}", path.display())),
        };
        match opened {
            Ok(listener) => {
                tracing::info!(address = listener.address().unwrap_or_default(), "serving the REST API");
                self.opened = Some(listener);
            }
            Err(why) if why != self.last_error => {
                tracing::error!("the REST API cannot listen: {why}. The controller tries again each second");
                self.last_error = why;
            }
            Err(_) => {}
        }
    }
}

impl Listener for LateListener {
    fn accept(&mut self) -> BoxFuture<'_, io::Result<(BoxStream, Peer)>> {
        Box::pin(async move {
            loop {
                if let Some(listener) = &mut self.opened {
                    return listener.accept().await;
                }
                tokio::time::sleep(OPEN_INTERVAL).await;
                self.try_to_open().await;
            }
        })
    }

    fn address(&self) -> io::Result<String> {
        self.opened.as_ref().ok_or(io::ErrorKind::NotConnected)?.address()
    }
}

async fn listen_tcp(controller: &ControllerContext, port: u16) -> Result<Box<dyn Listener>, String> {
    let host = controller.settings.client_listen.rsplit_once(':').map_or("", |(host, _)| host);
    let address = format!("{host}:{port}");
    let failed = |why: std::io::Error| format!("{address}: {why}");
    let Some((cert, key)) = controller.local_config.rest_certificate() else {
        return controller.platform.net.listen(&address).await.map_err(failed);
    };
    let certificate = WebCertificate::read(Path::new(cert), Path::new(key)).await?;
    let plain = Tcp.listen(&address).await.map_err(failed)?;
    listen_for_browsers(plain, certificate, controller.platform.wall_ms.clone()).map_err(failed)
}

/// Blocks: it looks at the file.
fn check_socket(path: &Path) -> io::Result<()> {
    if std::fs::metadata(path)?.file_type().is_socket() { Ok(()) } else { Err(io::Error::other("it is no socket")) }
}

/// Reads the keys that the configuration in force names, again and again.
pub(crate) async fn follow_keys(controller: Arc<ControllerContext>) {
    loop {
        let _ = tokio::time::timeout(KEYS_INTERVAL, controller.auth.web_tokens.reconfigured.notified()).await;
        let it = controller.clone();
        let read = move || it.with_config(|config| it.auth.web_tokens.read_files(config));
        // While the files hang, the last keys stay in use.
        let _ = KEYS.call("a key for tokens", Duration::MAX, read).await;
    }
}
