//! The sockets of the REST API, and the files that it reads while it runs.

use std::io;
use std::os::unix::fs::FileTypeExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use muster_channel::outside::{Lane, Thing};
use muster_channel::tls::{WebCertificate, listen_for_browsers};
use muster_channel::{Listener, Net, Tcp, listen_unix};

use crate::context::ControllerContext;

/// Between two readings of the keys for tokens.
const KEYS_INTERVAL: Duration = Duration::from_secs(1);

static KEYS: Lane = Lane::new("AuthAltParameters", 1);

/// None, unless the site has asked for one. A socket that cannot be opened is logged, and the controller runs without it.
pub(crate) async fn listeners(controller: &ControllerContext) -> Vec<Box<dyn Listener>> {
    let (config, mut opened) = (&controller.local_config, Vec::new());
    let has_own_key = controller.auth.web_tokens.own_key.is_some();
    if let Some(port) = config.rest_port(has_own_key) {
        opened.push(listen_tcp(controller, port).await);
    }
    if let Some(path) = config.rest_socket() {
        opened.push(listen_unix(Path::new(path)).await.map_err(|why| format!("{path}: {why}")));
        // May wait: a trial runs in a lane.
        let socket = Thing::at("muster_rest_socket", path, check_socket);
        controller.health.troubles.trials.add_permanent([socket]);
    }
    if !opened.is_empty() && !config.takes_web_tokens(has_own_key) {
        tracing::error!("the REST API refuses every request: it needs AuthAltTypes=auth/jwt");
    }
    let logged = |listener: Result<Box<dyn Listener>, String>| {
        let listener = listener.inspect_err(|why| tracing::error!("the REST API cannot listen: {why}")).ok()?;
        tracing::info!(address = listener.address().unwrap_or_default(), "serving the REST API");
        Some(listener)
    };
    opened.into_iter().filter_map(logged).collect()
}

/// On the address of the client port.
async fn listen_tcp(controller: &ControllerContext, port: Result<u16, String>) -> Result<Box<dyn Listener>, String> {
    let host = controller.settings.client_listen.rsplit_once(':').map_or("", |(host, _)| host);
    let address = format!("{host}:{}", port?);
    let failed = |why: std::io::Error| format!("{address}: {why}");
    let Some((cert, key)) = controller.local_config.rest_certificate() else {
        return controller.platform.net.listen(&address).await.map_err(failed);
    };
    controller.health.troubles.trials.add_permanent([WebCertificate::thing(Path::new(cert), Path::new(key))]);
    // May wait: this runs once, when the controller starts.
    let certificate = WebCertificate::read(Path::new(cert), Path::new(key)).map_err(|why| why.to_string())?;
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
