//! Calls the functions of a site's Lua script in a worker, with a limit of time.

use std::time::Duration;

use muster_dialect::conf::extensions::ExtensionFile;
use muster_dialect::conf::parameters::LUA_SECONDS;
use muster_dialect::conf::{Config, file_name};
use muster_fields::script::ScriptValue;
use muster_lua::worker::{FromWorker, ToWorker};
use muster_lua::{Level, Question, Source};

use super::interpreter::Interpreter;
use super::program::Programs;

/// Messages for the user from one call, and one line in the log.
const TEXT_BYTES_MAX: usize = 8 * 1024;
/// Lines in the log from one call.
const LOG_LINES_MAX: usize = 10_000;

/// A loaded script. Its errors are texts for its user and for the log.
pub(crate) struct Worker {
    /// `None`: it has ended, or a call was abandoned.
    interpreter: Option<Box<dyn Interpreter>>,
    name: String,
    /// Lines that one call may write to the log.
    log_lines: usize,
}

/// What a function has returned, and its lines for the user.
#[derive(Debug, Default)]
pub(crate) struct Returned {
    pub(crate) values: Vec<ScriptValue>,
    pub(crate) message: String,
}

/// Answers a script's questions about the arguments of a call, and about the cluster.
pub(crate) trait Objects: Send {
    /// `Err`: raised in the script.
    fn answer(&mut self, question: Question) -> impl Future<Output = Result<ScriptValue, String>> + Send;
}

/// For a call whose arguments are plain values.
pub(crate) struct NoObjects;

impl Objects for NoObjects {
    async fn answer(&mut self, question: Question) -> Result<ScriptValue, String> {
        tracing::warn!("lua: {}.{} does not exist", question.object, question.key);
        Ok(ScriptValue::Nil)
    }
}

/// The longest time for loading a script, and for a call that a user waits for.
pub(crate) fn time_limit(config: &Config) -> Duration {
    Duration::from_secs(config.word_number(&LUA_SECONDS).expect("the word has a default"))
}

impl Worker {
    pub(crate) async fn start(programs: &dyn Programs, file: &ExtensionFile, config: &Config) -> Result<Self, String> {
        Self::load(programs, file, config, LOG_LINES_MAX).await
    }

    /// Loads the script and ends its worker. This is repeated often, so the script's lines are left out of the log.
    pub(crate) async fn try_load(programs: &dyn Programs, file: &ExtensionFile, config: &Config) -> Result<(), String> {
        Self::load(programs, file, config, 0).await.map(drop)
    }

    async fn load(
        programs: &dyn Programs,
        file: &ExtensionFile,
        config: &Config,
        log_lines: usize,
    ) -> Result<Self, String> {
        let name = file_name(&file.path).to_owned();
        let interpreter =
            programs.interpreter().await.map_err(|why| format!("{name}: its process cannot start: {why}"))?;
        let source = Source {
            path: file.path.clone(),
            text: file.text.clone(),
            cluster: config.cluster_name.clone(),
            version: config.word(&muster_dialect::conf::parameters::LUA_VERSION).unwrap_or_default().to_owned(),
            functions: file.extension.functions.iter().map(ToString::to_string).collect(),
        };
        let mut worker = Self { interpreter: Some(interpreter), name, log_lines };
        worker.run(ToWorker::Load(source), &mut NoObjects, time_limit(config)).await.map(|_| worker)
    }

    /// An error that the script has raised leaves the worker alive. Dropping the future ends it.
    pub(crate) async fn call(
        &mut self,
        function: &str,
        arguments: Vec<ScriptValue>,
        objects: &mut impl Objects,
        limit: Duration,
    ) -> Result<Returned, String> {
        self.run(ToWorker::Call { function: function.to_owned(), arguments }, objects, limit).await
    }

    pub(crate) fn is_alive(&self) -> bool {
        self.interpreter.is_some()
    }

    async fn run(&mut self, first: ToWorker, objects: &mut impl Objects, limit: Duration) -> Result<Returned, String> {
        let lost = |why: &str| format!("{}: {why}", self.name);
        let mut interpreter = self.interpreter.take().ok_or_else(|| lost("its process has ended"))?;
        let ended = tokio::time::timeout(limit, converse(&mut *interpreter, first, objects, self.log_lines)).await;
        let result = ended.unwrap_or_else(|_| Err(format!("it was stopped after {} s", limit.as_secs())));
        let result = result.map_err(|why| lost(&why))?;
        self.interpreter = Some(interpreter);
        result
    }
}

/// The outer error says that the worker is lost, and the inner one is the script's.
async fn converse(
    interpreter: &mut dyn Interpreter,
    first: ToWorker,
    objects: &mut impl Objects,
    log_lines: usize,
) -> Result<Result<Returned, String>, String> {
    let (mut next, mut message, mut lines) = (Some(first), String::new(), 0..log_lines);
    loop {
        match interpreter.exchange(next.take()).await? {
            FromWorker::Done(result) => {
                return Ok(result.map(|values| Returned { values, message }).map_err(shortened));
            }
            FromWorker::Ask(it) if it.object == "yaml" => next = Some(ToWorker::Answer(from_yaml(&it.key))),
            FromWorker::Ask(question) => next = Some(ToWorker::Answer(objects.answer(question).await)),
            FromWorker::Log(Level::User, text) => message = shortened(message + &text + "\n"),
            FromWorker::Log(..) if lines.next().is_none() => {}
            FromWorker::Log(Level::Error, text) => tracing::error!("lua: {}", one_line(text)),
            FromWorker::Log(Level::Info, text) => tracing::info!("lua: {}", one_line(text)),
            FromWorker::Log(Level::Verbose | Level::Debug, text) => tracing::debug!("lua: {}", one_line(text)),
        }
    }
}

fn from_yaml(text: &str) -> Result<ScriptValue, String> {
    let json: serde_json::Value = serde_saphyr::from_str(text).map_err(|why| format!("invalid YAML: {why}"))?;
    Ok((&json).into())
}

pub(crate) fn shortened(mut text: String) -> String {
    text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX));
    text
}

/// For the log. Scripts quote the names of jobs, which must not forge a line.
pub(crate) fn one_line(text: String) -> String {
    shortened(text).replace(char::is_control, " ")
}
