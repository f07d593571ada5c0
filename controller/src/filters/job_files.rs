//! `job_desc.script` and `job_desc.environment`. Only a new batch job has them, and all its components share them.

use bytes::Bytes;
use muster_dialect::raw;
use muster_fields::script::ScriptValue::{self, Nil, Text};
use muster_proto::durable::JobKind;

use super::objects::{FilterCall, invalid};
use crate::views::stored;

impl FilterCall<'_> {
    /// `None`: the write is ignored.
    pub(super) fn script(&mut self, written: Option<&ScriptValue>) -> Result<Option<ScriptValue>, String> {
        match written {
            _ if !self.is_batch() => Ok(written.is_none().then_some(Nil)),
            None => Ok(Some(Text(self.current(&self.verdict.script, 0)?.into()))),
            Some(Text(text)) => {
                self.verdict.script = Some(text.clone().into());
                Ok(Some(Nil))
            }
            Some(other) => Err(invalid("script", other)),
        }
    }

    /// Writing nil removes the variable. `None`: the write is ignored.
    pub(super) fn variable(
        &mut self,
        name: &str,
        written: Option<&ScriptValue>,
    ) -> Result<Option<ScriptValue>, String> {
        if !self.is_batch() {
            return Ok(written.is_none().then_some(Nil));
        }
        let (all, start) = (self.current(&self.verdict.environment, 1)?, format!("{name}=").into_bytes());
        let mut variables = all.split(|byte| *byte == 0).filter(|it| !it.is_empty());
        let Some(written) = written else {
            return Ok(Some(
                variables.rfind(|it| it.starts_with(&start)).map_or(Nil, |it| Text(it[start.len()..].to_vec())),
            ));
        };
        let new = written.as_text().map(|value| [&start[..], &raw::bytes(&value)].concat());
        if name.is_empty() || name.contains('=') || new.as_ref().map_or(*written != Nil, |it| it.contains(&0)) {
            return Err(invalid(&format!("environment.{name}"), written));
        }
        let kept = variables.filter(|it| !it.starts_with(&start)).chain(new.as_deref());
        self.verdict.environment = Some(kept.flat_map(|it| it.iter().copied().chain([0])).collect());
        Ok(Some(Nil))
    }

    fn is_batch(&self) -> bool {
        self.verdict.parts[0].spec.kind() == JobKind::Batch
    }

    /// `file`: its place in the subject's files. A large one was stored before the request came.
    fn current(&self, changed: &Option<Bytes>, file: usize) -> Result<Bytes, String> {
        let (spec, sent) = (&self.verdict.parts[0].spec, &self.subject.files[file]);
        match changed.as_ref().or(Some(sent).filter(|it| !it.is_empty())) {
            Some(bytes) => Ok(bytes.clone()),
            None => {
                stored(&self.chain.member, spec.identity.uid, [&spec.script, &spec.exec.environment][file].as_ref())
            }
        }
    }
}
