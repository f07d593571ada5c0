//! srun while its step runs: prints, forwards, reports, and knows when it is over.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::future::join_all;
use muster_dialect::exit_code::OUT_OF_MEMORY;
use muster_proto::durable::StepExit;
use muster_proto::wire::{self, Resize, StepMade, StepPlace, from_tasks};
use nix::sys::signal::Signal;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until, timeout};

use super::ending::{EndSignal, announce_cancel, end_step, until_end_is_known};
use super::interrupt::{Action, Interrupt};
use super::links::Links;
use super::mpir::ProcessTable;
use super::node::{Control, Event, Role, StepOutcome};
use super::output::Printer;
use super::prepare::StepDraft;
use super::streams::Input;
use super::tasks::{Tasks, exit_code};
use super::{mpi, stdin, terminal};
use crate::connect::{Reach, Reporter, Site, failed, os_error};
use crate::request::{ClientSide, Signals};

/// Ends of tasks within this time are reported together.
const GATHER: Duration = Duration::from_millis(20);
/// srun waits this much longer than KillWait, seconds.
const KILL_WAIT_MORE_S: u32 = 2;
/// How long the last words to the nodes may take.
const FAREWELL: Duration = Duration::from_millis(600);

/// The step, as its srun sees it.
pub(super) struct Console {
    reach: Reach,
    reporter: Reporter,
    /// One, or several of a heterogeneous step.
    parts: Vec<Arc<StepMade>>,
    /// The nodes of all parts, each with the index of its part.
    places: Vec<(usize, StepPlace)>,
    step: StepDraft,
    tasks: Tasks,
    process_table: ProcessTable,
    keys: Interrupt,
    over: Vec<bool>,
    controls: Vec<mpsc::Sender<Control>>,
    kill_wait_s: u32,
    /// "Job step aborted" was said.
    aborted: bool,
    /// srun itself ends the step for a bad exit.
    ended_for_bad_exit: bool,
    /// The user has given the step up, so the ends of its tasks are no errors.
    is_cancelled: bool,
    /// The wait status of the first node that could not start its tasks.
    failed_launch: Option<u32>,
    first_exit: Option<Instant>,
    tell_at: Option<Instant>,
    give_up_at: Option<Instant>,
    waited: bool,
    left: bool,
}

impl Console {
    pub(super) fn new(
        site: &Site,
        reach: &Reach,
        step: StepDraft,
        client: &ClientSide,
        mut made: StepMade,
        reporter: Reporter,
    ) -> Self {
        let keys = Interrupt::new(client.disable_status, client.quit_on_interrupt);
        let further = std::mem::take(&mut made.components);
        let parts: Vec<_> = [made].into_iter().chain(further).map(Arc::new).collect();
        let (mut tasks, mut places) = (Tasks::default(), Vec::new());
        for (at, (made, part)) in parts.iter().zip(step.parts()).enumerate() {
            tasks.append(Tasks::of(&made.places, &part.spec.distribution), places.len());
            places.extend(made.places.iter().map(|place| (at, place.clone())));
        }
        let program = |(made, part): (&Arc<StepMade>, &StepDraft)| {
            (part.spec.exec.args[0].clone(), made.places.iter().map(|place| place.tasks as usize).sum())
        };
        Self {
            process_table: ProcessTable::new(&parts[0], parts.iter().zip(step.parts()).map(program).collect()),
            reach: reach.clone(),
            reporter,
            tasks,
            over: vec![false; places.len()],
            controls: Vec::new(),
            kill_wait_s: site.config.kill_wait_s,
            parts,
            places,
            step,
            keys,
            aborted: false,
            ended_for_bad_exit: false,
            is_cancelled: false,
            failed_launch: None,
            first_exit: None,
            tell_at: None,
            give_up_at: None,
            waited: false,
            left: false,
        }
    }

    /// Until every node said that it is over. Exit code and wait status.
    pub(super) async fn run(mut self, signals: &mut Signals, job_goes_on: bool) -> (u8, u32) {
        let mut printers = match self.printers() {
            Ok(printers) => printers,
            Err((what, error)) => {
                self.reporter.error(&format!("Could not open {what} file: {}", os_error(&error)));
                self.cancel(job_goes_on).await;
                self.end_parts(EndSignal::AtOnce);
                return (failed(), 1 << 8);
            }
        };
        let raw = if self.step.spec.pty { terminal::Raw::enter() } else { None };
        let (mut links, mut events) = self.connect();
        let mut aborts = self.connect_mpi();
        while !self.left && !self.over.iter().all(|over| *over) {
            let alarm = self.next_alarm();
            tokio::select! {
                event = events.recv() => match event {
                    Some(event) => self.on_event(event, &mut printers),
                    None => break,
                },
                Some(why) = aborts.recv() => self.on_mpi_abort(&why),
                signal = signals.next() => self.on_signal(signal, job_goes_on).await,
                () = sleep_until(alarm.unwrap_or_else(Instant::now)), if alarm.is_some() => self.on_alarm(),
            }
        }
        printers.iter_mut().for_each(Printer::finish_all);
        drop(raw);
        self.report_exits();
        if !self.left {
            let farewell = async { while links.join_next().await.is_some() {} };
            let _late = timeout(FAREWELL, farewell).await;
        }
        if !self.left && job_goes_on {
            tokio::select! {
                _ = join_all(self.parts.iter().map(|made| until_end_is_known(&self.reach.client, made))) => {}
                _ = signals.deadly() => {}
            }
        }
        self.result()
    }

    /// One for each part. `Err`: the stream whose file cannot be opened.
    fn printers(&self) -> Result<Vec<Printer>, (&'static str, std::io::Error)> {
        let mut printers = Vec::new();
        for (made, StepDraft { spec, streams, .. }) in self.parts.iter().zip(self.step.parts()) {
            let (opened, label) =
                (streams.open(made.job_id, made.step_id)?, spec.label.then(|| self.tasks.label_width()));
            printers.push(Printer::new(opened, label, spec.unbuffered, self.step.spec.pty.then_some(0)));
        }
        Ok(printers)
    }

    fn end_parts(&self, how: EndSignal) {
        self.parts.iter().for_each(|made| end_step(&self.reach.client, made, how));
    }

    /// A task of this process for each node, and one for the input.
    fn connect(&mut self) -> (JoinSet<()>, mpsc::Receiver<Event>) {
        self.reporter.verbose(&self.tasks.launching(&self.name()));
        let Links { running, events, controls, inputs } = self.links(Role::Owner);
        self.controls = controls;
        self.forward_input(inputs);
        (running, events)
    }

    /// Parts with the same `--input` share one reader, because a pipe can be read only once.
    fn forward_input(&mut self, to_nodes: Vec<mpsc::Sender<wire::Input>>) {
        let mut readers: BTreeMap<String, (Input, Vec<_>)> = BTreeMap::new();
        for (position, to_node) in to_nodes.into_iter().enumerate() {
            let streams = match self.places[position].0 {
                0 => &mut self.step.streams,
                part => &mut self.step.further[part - 1].1.streams,
            };
            let input = std::mem::replace(&mut streams.input, Input::Elsewhere);
            let (from, receivers) = readers.entry(streams.input_option.clone()).or_insert((input, Vec::new()));
            if !matches!(from, Input::Mine(Some(task)) if !self.tasks.is_on(*task, position)) {
                receivers.push(to_node);
            }
        }
        for (from, receivers) in readers.into_values() {
            muster_channel::spawn(stdin::pump(from, receivers));
        }
    }

    fn links(&self, role: Role) -> Links {
        Links::connect(&self.reach, &self.parts, role, self.step.launch.tree_width)
    }

    /// Returns the reasons for which an MPI program wants its step to end.
    fn connect_mpi(&self) -> mpsc::Receiver<String> {
        let (abort, aborts) = mpsc::channel(1);
        if !self.step.spec.mpi.is_empty() {
            mpi::exchange(self.links(Role::Mpi), self.name(), &self.tasks, abort);
        }
        aborts
    }

    fn on_mpi_abort(&mut self, why: &str) {
        if !self.aborted && self.give_up_at.is_none() && !self.tasks.all_exited() {
            self.reporter.error(&format!("mpi/{}: {why}", self.step.spec.mpi));
            self.report_aborted();
            self.end(EndSignal::AtOnce);
        }
    }

    fn name(&self) -> String {
        format!("{}.{}", self.parts[0].job_id, muster_dialect::step::StepId(self.parts[0].step_id))
    }

    fn on_event(&mut self, event: Event, printers: &mut [Printer]) {
        match event {
            Event::Said(position, body) => self.on_said(position, body, &mut printers[self.places[position].0]),
            Event::Started(position) => {
                let place = &self.places[position].1;
                self.reporter.verbose(&format!("Node {}, {} tasks started", place.node, place.tasks));
            }
            Event::Refused(position, why) => self.on_over(position, &StepExit { error: why, ..StepExit::default() }),
            Event::Unreachable(message) => self.reporter.error(&message),
            Event::StepOutcome(position, gone) => self.on_gone(position, gone),
        }
    }

    fn on_said(&mut self, position: usize, body: from_tasks::Body, printer: &mut Printer) {
        match body {
            from_tasks::Body::Output(output) => {
                if printer.write(output.task, output.stderr, &output.data).is_err() && self.give_up_at.is_none() {
                    // No process reads the output any more, so the tasks must not continue to write.
                    self.end(EndSignal::AtOnce);
                }
            }
            from_tasks::Body::TaskStarted(started) => {
                self.tasks.on_started(started.task);
                if self.process_table.on_started(started) {
                    self.to_nodes(&Control::Signal(Signal::SIGCONT as u32));
                }
            }
            from_tasks::Body::TaskExited(exited) => {
                printer.finish(exited.task);
                if self.tasks.on_exited(exited.task, exited.wait_status) {
                    self.on_exit(exited.wait_status);
                }
            }
            from_tasks::Body::Notice(text) => {
                let first = self.tasks.first_on(position);
                if text.contains(" CANCELLED AT ") && !self.ended_for_bad_exit {
                    self.report_aborted();
                }
                printer.notice(first, &text);
            }
            from_tasks::Body::Over(over) => self.on_over(position, &over),
            from_tasks::Body::Failure(_) | from_tasks::Body::Attached(_) => {}
        }
    }

    fn on_exit(&mut self, wait_status: u32) {
        let now = Instant::now();
        self.first_exit.get_or_insert(now);
        self.tell_at.get_or_insert(now + GATHER);
        // The task's own node ends its part of the step by itself.
        let ends_on_oom = self.step.spec.exec.task_options.as_ref().is_some_and(|options| options.oom_kill_step);
        if wait_status == OUT_OF_MEMORY && ends_on_oom && self.places.len() > 1 && !self.ended_for_bad_exit {
            self.ended_for_bad_exit = true;
            self.end(EndSignal::AtOnce);
        }
        if wait_status != 0 && self.step.spec.kill_on_bad_exit && !self.ended_for_bad_exit && !self.tasks.all_exited() {
            self.report_exits();
            self.ended_for_bad_exit = true;
            self.report_terminating();
            self.end(EndSignal::Gently);
        }
    }

    fn on_over(&mut self, position: usize, over: &StepExit) {
        let node = self.places[position].1.node.clone();
        let wait_status = if over.error.is_empty() { over.wait_status } else { over.wait_status.max(1 << 8) };
        if !over.error.is_empty() && self.failed_launch.is_none() {
            self.failed_launch = Some(wait_status);
            let (details, why) = over.error.rsplit_once('\n').unwrap_or(("", &over.error));
            details.lines().for_each(|line| self.reporter.error(line));
            self.reporter.error(&format!("Task launch for StepId={} failed on node {node}: {why}", self.name()));
            self.reporter.error(&format!("Application launch failed: {why}"));
            self.reporter.info("Job step aborted");
            self.aborted = true;
            self.end_parts(EndSignal::AtOnce);
        }
        self.tasks.on_node_over(&node, wait_status);
        self.over[position] = true;
    }

    fn on_gone(&mut self, position: usize, gone: StepOutcome) {
        let node = self.places[position].1.node.clone();
        if gone.node_failed {
            self.reporter.error(&format!("Node failure on {node}"));
            // The other tasks of a parallel program would wait for these for ever.
            if !self.step.launch.survives_node_failure {
                self.end(EndSignal::AtOnce);
            }
        }
        let wait_status = if gone.node_failed { gone.wait_status.max(1 << 8) } else { gone.wait_status };
        self.tasks.on_node_over(&node, wait_status);
        self.over[position] = true;
    }

    async fn cancel(&mut self, job_goes_on: bool) {
        self.is_cancelled = true;
        if !job_goes_on {
            join_all(self.parts.iter().map(|made| announce_cancel(&self.reach.client, made))).await;
        }
    }

    async fn on_signal(&mut self, signal: i32, job_goes_on: bool) {
        for action in self.keys.on_signal(signal, Instant::now()) {
            match action {
                Action::ShowStatus => {
                    self.reporter.info("interrupt (one more within 1 sec to abort)");
                    self.report_summary();
                }
                Action::Cancel => self.cancel(job_goes_on).await,
                Action::Interrupt => {
                    self.reporter.info(&format!("sending Ctrl-C to StepId={}", self.name()));
                    self.to_nodes(&Control::Signal(Signal::SIGINT as u32));
                }
                Action::Forward(number) => self.to_nodes(&Control::Signal(number.unsigned_abs())),
                Action::Terminate => {
                    self.reporter.info("forcing job termination");
                    self.report_aborted();
                    self.end(EndSignal::AtOnce);
                }
                Action::Leave => {
                    self.left = true;
                    self.end(EndSignal::AtOnce);
                }
                Action::Resize => self.resize(),
                Action::Report(text) if text == "Quit" || self.give_up_at.is_some() => self.reporter.info(text),
                Action::Report(_) => {}
            }
        }
    }

    fn resize(&self) {
        if let (true, Some((rows, columns))) = (self.step.spec.pty, terminal::size()) {
            self.to_nodes(&Control::Resize(Resize { rows: u32::from(rows), columns: u32::from(columns) }));
        }
    }

    fn to_nodes(&self, control: &Control) {
        for node in &self.controls {
            // A node that is over hears nothing.
            let _over = node.try_send(control.clone());
        }
    }

    /// Ends the step, and this command with it at the latest when KillWait is over.
    fn end(&mut self, how: EndSignal) {
        let patience = Duration::from_secs(u64::from(self.kill_wait_s + KILL_WAIT_MORE_S));
        self.give_up_at.get_or_insert(Instant::now() + patience);
        self.end_parts(how);
    }

    fn next_alarm(&self) -> Option<Instant> {
        [self.tell_at, self.give_up_at, self.wait_until()].into_iter().flatten().min()
    }

    /// `-W`: how long the first exit is waited for the others.
    fn wait_until(&self) -> Option<Instant> {
        let wait_s = self.step.spec.wait_s;
        let first = self.first_exit.filter(|_| wait_s > 0 && !self.waited && !self.tasks.all_exited())?;
        Some(first + Duration::from_secs(u64::from(wait_s)))
    }

    fn on_alarm(&mut self) {
        let now = Instant::now();
        let due = |at: Option<Instant>| at.is_some_and(|at| at <= now);
        if due(self.tell_at) {
            self.report_exits();
        }
        if due(self.wait_until()) {
            self.waited = true;
            self.reporter.info(&format!("First task exited {}s ago", self.step.spec.wait_s));
            self.report_summary();
            self.report_terminating();
            self.end(EndSignal::AtOnce);
        }
        if due(self.give_up_at) {
            self.reporter.error("Timed out waiting for job step to complete");
            self.report_silent_nodes();
            self.left = true;
        }
    }

    fn report_silent_nodes(&self) {
        let silent = self.places.iter().zip(&self.over).filter(|(_, is_over)| !**is_over);
        let names: Vec<&str> = silent.map(|((_, place), _)| place.node.as_str()).collect();
        if !names.is_empty() {
            let nodes = muster_dialect::hostlist::fold(&names);
            self.reporter.error(&format!("StepId={} has not ended on {nodes}, which may have failed", self.name()));
        }
    }

    fn report_summary(&self) {
        self.tasks.summary(&self.name()).iter().for_each(|line| self.reporter.info(line));
    }

    fn report_terminating(&self) {
        self.reporter.info(&format!("Terminating StepId={}", self.name()));
    }

    fn report_aborted(&mut self) {
        if !std::mem::replace(&mut self.aborted, true) {
            let wait = self.kill_wait_s + KILL_WAIT_MORE_S;
            self.reporter.info(&format!("Job step aborted: Waiting up to {wait} seconds for job step to finish."));
        }
    }

    fn report_exits(&mut self) {
        self.tell_at = None;
        for (status, line) in self.tasks.untold() {
            if status == 0 || self.is_cancelled {
                self.reporter.verbose(&line);
            } else {
                self.reporter.error(&line);
            }
        }
    }

    fn result(&self) -> (u8, u32) {
        if self.tasks.some_were_killed() && !self.aborted {
            self.reporter.info(&format!("Force Terminated StepId={}", self.name()));
        }
        // After a failed launch, it is chance how far the other nodes were when srun ended the step.
        let wait_status = self.failed_launch.unwrap_or_else(|| self.tasks.wait_status());
        let code = exit_code(wait_status);
        if self.left && code == 0 { (failed(), 1 << 8) } else { (code, wait_status) }
    }
}
