//! A client that also knows whether this process ever reached a controller. If it did not, no request can have been
//! carried out, so the command fails soon instead of after ten minutes.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Mutex, Once};
use std::time::Duration;

use muster_channel::{BoxFuture, BoxStream, CallError, ClientOptions, Credentials, Listener, Names, Net, Platform};
use muster_dialect::errno;
use muster_proto::wire::{Failure, reply, request};
use tokio::runtime::Runtime;

use super::{Reporter, stale};

/// How long controllers that never answered are tried.
const NEVER_REACHED: Duration = Duration::from_secs(20);

/// How long a command waits for one of several clusters, unless `MUSTER_CLUSTER_TIMEOUT` is set. An election takes a second.
const PROMPT_ANSWER_MAX: Duration = Duration::from_secs(5);

fn prompt_answer_max() -> Result<Duration, CallError> {
    match std::env::var("MUSTER_CLUSTER_TIMEOUT").ok().filter(|text| !text.is_empty()).map(|text| text.parse::<u16>()) {
        None => Ok(PROMPT_ANSWER_MAX),
        Some(Ok(seconds @ 1..)) => Ok(Duration::from_secs(seconds.into())),
        Some(_) => {
            let message = format!("MUSTER_CLUSTER_TIMEOUT must be a number of seconds from 1 to {}", u16::MAX);
            Err(CallError::Refused(Failure { error: u32::MAX, message, ..Failure::default() }))
        }
    }
}

fn needs_admin_host(body: &request::Body) -> bool {
    use request::Body::{
        AdvanceAuthority, ChangeReplica, CorrectTime, CreateWebToken, FinishUpgrade, Import, LoadArchive, PurgeHistory,
        Reconfigure, RevokeHost, SetTrigger, Shutdown, TestFilter,
    };
    matches!(
        body,
        ChangeReplica(_)
            | CorrectTime(_)
            | CreateWebToken(_)
            | TestFilter(_)
            | FinishUpgrade(_)
            | Import(_)
            | LoadArchive(_)
            | PurgeHistory(_)
            | Reconfigure(_)
            | RevokeHost(_)
            | AdvanceAuthority(_)
            | SetTrigger(_)
            | Shutdown(_)
    )
}

/// See the module.
#[derive(Clone)]
pub(crate) struct Client {
    inner: muster_channel::Client,
    reached: Arc<AtomicBool>,
    /// Why the last connection failed, unless no process listened.
    failed: Arc<Mutex<Option<String>>>,
    patience: Duration,
    program: String,
    /// Prints why no controller was reached. Without it, that cause is the message of the error.
    reporter: Option<Reporter>,
    /// Shows this host's certificate. It is made for the first request that only admin hosts may send.
    as_host: Option<Arc<LazyLock<Option<Client>, MakeClient>>>,
}

type MakeClient = Box<dyn FnOnce() -> Option<Client> + Send>;

impl Client {
    pub(crate) fn new(platform: &Platform, credentials: Arc<dyn Credentials>, options: ClientOptions) -> Self {
        let reached = Arc::new(AtomicBool::new(false));
        let failed = Arc::new(Mutex::new(None));
        let net = Arc::new(ObservedNet { net: platform.net.clone(), reached: reached.clone(), failed: failed.clone() });
        let platform = Platform { net, ..platform.clone() };
        let program = options.program.clone();
        let inner = muster_channel::Client::new(platform, credentials, options);
        Self { inner, reached, failed, patience: NEVER_REACHED, program, reporter: None, as_host: None }
    }

    /// As the channel's.
    pub(crate) fn with_names(self, names: Names) -> Self {
        Self { inner: self.inner.with_names(names), ..self }
    }

    /// As the channel's.
    pub(super) fn remembering_controller(self) -> Self {
        Self { inner: self.inner.remembering_controller(), ..self }
    }

    /// The same client, which finds controllers that have moved by this host's configuration.
    pub(super) fn following_moves(self, cluster: &str) -> Self {
        Self { inner: self.inner.following(super::moves::current_controllers(cluster)), ..self }
    }

    /// For Slurm's commands, most of which print only Slurm's text of an error.
    pub(super) fn with_reporter(self, reporter: Reporter) -> Self {
        Self { reporter: Some(reporter), ..self }
    }

    /// `make` returns `None` if this user cannot show a certificate of the host.
    pub(super) fn with_host_certificate(self, make: MakeClient) -> Self {
        Self { as_host: Some(Arc::new(LazyLock::new(make))), ..self }
    }

    /// The client that shows this host's certificate, if this user can. Only an admin host gets the configuration's secrets.
    pub(crate) fn as_host(&self) -> &Self {
        self.as_host.as_deref().and_then(|made| LazyLock::force(made).as_ref()).unwrap_or(self)
    }

    /// The same client, which waits out any outage of the controllers.
    pub(crate) fn without_giving_up(self) -> Self {
        Self { inner: self.inner.without_giving_up(), patience: Duration::MAX, ..self }
    }

    /// The same client, which waits until the controllers accept its credential, and says so once.
    pub(crate) fn retrying_refused_credentials(self, reporter: Reporter) -> Self {
        let once = Once::new();
        let advice = "Waiting until this host and the controllers have the same key and time";
        let listener = move |why: &str| once.call_once(|| reporter.error(&format!("{why}. {advice}")));
        Self { inner: self.inner.retrying_refused_credentials(listener), ..self }
    }

    /// As the channel's: one request id, whatever happens on the way.
    ///
    /// # Errors
    /// See [`CallError`].
    pub(crate) async fn call(&self, body: request::Body) -> Result<reply::Body, CallError> {
        let Some(reporter) = stale::is_taken(&self.program, &body) else {
            let client = if needs_admin_host(&body) { self.as_host() } else { self };
            return client.ask(body).await;
        };
        let is_told = stale::is_told(&body);
        let (answer, age) = tokio::select! {
            answer = self.inner.call_stale(body) => answer?,
            why = self.not_reached() => return Err(why),
        };
        if is_told {
            stale::tell(reporter, &age);
        }
        Ok(answer)
    }

    /// The same for a request that changes nothing, to a cluster that the command can do without.
    ///
    /// # Errors
    /// See [`CallError`].
    pub(crate) async fn call_promptly(&self, body: request::Body) -> Result<reply::Body, CallError> {
        self.promptly(self.call(body)).await
    }

    /// Gives calls of this client the time of [`Client::call_promptly`].
    ///
    /// # Errors
    /// See [`CallError`].
    pub(crate) async fn promptly<T>(&self, calls: impl Future<Output = Result<T, CallError>>) -> Result<T, CallError> {
        tokio::time::timeout(prompt_answer_max()?, calls).await.unwrap_or_else(|_| Err(self.unreachable()))
    }

    /// As [`Client::call_promptly`], but any controller may answer from its own state.
    pub(super) async fn call_any_promptly(&self, body: request::Body) -> Result<reply::Body, CallError> {
        self.promptly(self.inner.call_stale(body)).await.map(|(body, _)| body)
    }

    async fn ask(&self, body: request::Body) -> Result<reply::Body, CallError> {
        tokio::select! {
            answer = self.inner.call(body) => answer,
            why = self.not_reached() => Err(why),
        }
    }

    /// As the channel's: one controller, once.
    ///
    /// # Errors
    /// See [`CallError`].
    pub(crate) async fn call_one(&self, address: &str, body: request::Body) -> Result<reply::Body, CallError> {
        match self.inner.call_one(address, body).await {
            Err(CallError::Unreachable) => Err(self.unreachable()),
            answer => answer,
        }
    }

    /// As the channel's.
    ///
    /// # Errors
    /// See [`CallError`].
    pub(crate) async fn save_snapshot(&self) -> Result<muster_channel::Saving, CallError> {
        let client = self.as_host();
        tokio::select! {
            saving = client.inner.save_snapshot() => saving,
            why = client.not_reached() => Err(why),
        }
    }

    /// As in the channel's client. [`Client::not_reached`] detects hopeless cases.
    pub(crate) fn watch(&self, asked: muster_proto::wire::Watch) -> muster_channel::Watching {
        self.inner.watch(asked)
    }

    /// Resolves when no controller was ever reached.
    pub(crate) async fn not_reached(&self) -> CallError {
        self.never_reached().await;
        match (self.unreachable(), self.reporter) {
            (CallError::Refused(failure), Some(reporter)) => {
                reporter.error(&failure.message);
                CallError::Unreachable
            }
            (error, _) => error,
        }
    }

    /// `host:port` of every controller.
    pub(crate) fn controllers(&self) -> &[String] {
        self.inner.controllers()
    }

    fn unreachable(&self) -> CallError {
        let failed = self.failed.lock().expect("no holder of this lock panics").take();
        // A look-up that has not ended has caused no error yet.
        let failed = failed.or_else(|| muster_channel::outside::hangs().first().map(ToString::to_string));
        failed.map_or(CallError::Unreachable, |message| {
            let error = errno::SLURMCTLD_COMMUNICATIONS_CONNECTION_ERROR.code;
            CallError::Refused(Failure { error, message, ..Failure::default() })
        })
    }

    /// Returns when it is time to give up; never once a controller was reached.
    async fn never_reached(&self) {
        tokio::time::sleep(self.patience).await;
        if self.reached.load(Ordering::Relaxed) {
            std::future::pending::<()>().await;
        }
    }
}

/// Notices connections.
struct ObservedNet {
    net: Arc<dyn Net>,
    reached: Arc<AtomicBool>,
    failed: Arc<Mutex<Option<String>>>,
}

impl Net for ObservedNet {
    fn connect(&self, address: &str) -> BoxFuture<'static, std::io::Result<BoxStream>> {
        let connecting = self.net.connect(address);
        let (reached, failed) = (self.reached.clone(), self.failed.clone());
        Box::pin(async move {
            let stream = connecting.await.inspect_err(|why| {
                // The system's own words are in Slurm's; others name what the operator must mend.
                let text = why.raw_os_error().is_none().then(|| why.to_string());
                *failed.lock().expect("no holder of this lock panics") = text;
            })?;
            reached.store(true, Ordering::Relaxed);
            Ok(stream)
        })
    }

    fn secure(&self, stream: BoxStream) -> BoxFuture<'static, std::io::Result<BoxStream>> {
        self.net.secure(stream)
    }

    fn listen(&self, address: &str) -> BoxFuture<'static, std::io::Result<Box<dyn Listener>>> {
        self.net.listen(address)
    }
}

/// Runs `work` on this thread. Commands are short: more threads would only cost time to start. The runtime is never
/// taken down: the kernel closes and frees a process faster than it does so itself.
///
/// # Panics
/// When the kernel gives no event queue, without which nothing can be done.
pub(crate) fn block_on<T>(work: impl Future<Output = T>) -> T {
    let mut work = Box::pin(work);
    let mut result = None;
    run_to_end(&mut |context| work.as_mut().poll(context).map(|value| result = Some(value)));
    result.expect("the future has ended")
}

/// It is not generic, because tokio's loop would be compiled anew for each of a hundred types of future.
fn run_to_end(poll: &mut dyn FnMut(&mut std::task::Context<'_>) -> std::task::Poll<()>) {
    static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.expect("the kernel gives every process an event queue")
    });
    RUNTIME.block_on(std::future::poll_fn(poll));
}

#[cfg(test)]
mod tests {
    use super::*;
    use muster_channel::NoAuth;
    use muster_proto::wire::Ping;

    #[test]
    fn controllers_that_were_never_reached_are_given_up_soon() {
        let options = ClientOptions {
            cluster: "c".into(),
            controllers: vec!["127.0.0.1:1".into()],
            host: String::new(),
            program: "sbatch".into(),
            one_try: Duration::from_secs(20),
            give_up: Duration::from_secs(600),
        };
        let answer = block_on(async {
            let mut client = Client::new(&Platform::real(), Arc::new(NoAuth::new(0, 0)), options);
            client.patience = Duration::from_millis(20);
            client.call(request::Body::Ping(Ping {})).await
        });
        assert!(matches!(answer, Err(CallError::Unreachable)));
    }
}
