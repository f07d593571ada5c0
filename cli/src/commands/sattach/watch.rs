//! sattach while the step runs. A signal ends only sattach.

use std::sync::Arc;

use muster_dialect::options::Parsed;
use muster_fields::request::OptionError;
use muster_proto::wire::{Output, StepMade, from_tasks};

use crate::commands::srun::links::Links;
use crate::commands::srun::node::{Event, Role};
use crate::commands::srun::output::Printer;
use crate::commands::srun::streams::{Input, OutputFiles};
use crate::commands::srun::tasks::{Tasks, exit_code};
use crate::commands::srun::{stdin, terminal};
use crate::connect::{Reach, Reporter, failed};

/// The options. A filter is the only task of its stream.
pub(super) struct Watch {
    input_filter: Option<u32>,
    output_filter: Option<u32>,
    error_filter: Option<u32>,
    label: bool,
    pty: bool,
    reporter: Reporter,
}

impl Watch {
    pub(super) fn of(parsed: &Parsed, reporter: Reporter) -> Result<Self, OptionError> {
        let pty = parsed.has("pty");
        let filter = |name| match parsed.last(name).flatten() {
            Some(text) => text.parse().map(Some).map_err(|_| OptionError::number(name, text)),
            None => Ok(pty.then_some(0)),
        };
        Ok(Self {
            input_filter: filter("input-filter")?,
            output_filter: filter("output-filter")?,
            error_filter: filter("error-filter")?,
            label: parsed.has("label"),
            pty,
            reporter,
        })
    }

    /// Returns the highest exit code of the tasks when the step has ended.
    pub(super) async fn run(&self, reach: &Reach, step: Arc<StepMade>, tasks: &Tasks, tree_width: u32) -> u8 {
        let mut links = Links::connect(reach, std::slice::from_ref(&step), Role::Observer, tree_width);
        muster_channel::spawn(stdin::pump(Input::Mine(self.input_filter), std::mem::take(&mut links.inputs)));
        let mut printer = Printer::new(OutputFiles::default(), self.label.then(|| tasks.label_width()), self.pty, None);
        let _raw = self.pty.then(terminal::Raw::enter);
        let mut code = 0;
        while let Some(event) = links.events.recv().await {
            match event {
                Event::Said(_, from_tasks::Body::Output(output)) if self.shows(&output) => {
                    if printer.write(output.task, output.stderr, &output.data).is_err() {
                        return failed();
                    }
                }
                Event::Said(_, from_tasks::Body::TaskExited(exited)) => printer.finish(exited.task),
                Event::Said(node, from_tasks::Body::Notice(text)) if self.reporter.verbosity >= 0 => {
                    printer.notice(tasks.first_on(node), &text);
                }
                Event::Said(_, from_tasks::Body::Over(over)) => code = code.max(exit_code(over.wait_status)),
                Event::StepOutcome(_, outcome) => code = code.max(exit_code(outcome.wait_status)),
                Event::Refused(node, why) => {
                    self.reporter.error(&format!("Could not attach to node {}: {why}", step.places[node].node));
                    return failed();
                }
                Event::Unreachable(message) => self.reporter.error(&message),
                Event::Said(..) | Event::Started(_) => {}
            }
        }
        printer.finish_all();
        code
    }

    fn shows(&self, output: &Output) -> bool {
        if output.stderr { self.error_filter } else { self.output_filter }.is_none_or(|task| task == output.task)
    }
}
