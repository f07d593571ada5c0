//! What plug-ins log. Lines for the user wait until a task has opened its standard error.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use muster_spank::Level;
use tracing::info;

use crate::stepd::task::notice;

/// Further ones are dropped.
const WAITING_LINES_MAX: usize = 100;

static WAITING: Mutex<Vec<String>> = Mutex::new(Vec::new());
static IS_PRINTED: AtomicBool = AtomicBool::new(false);

pub(crate) fn take_messages() -> Vec<String> {
    std::mem::take(&mut waiting())
}

/// For the process of a task.
pub(super) fn print_from_now_on() {
    IS_PRINTED.store(true, Ordering::Relaxed);
    take_messages().iter().for_each(|line| notice::print(line));
}

pub(super) fn log(level: Level, text: &str) {
    let line = match level {
        Level::User => text.to_owned(),
        Level::Error => notice::prefix() + text,
        Level::Info => return info!("{text}"),
        Level::Verbose | Level::Debug => return,
    };
    if IS_PRINTED.load(Ordering::Relaxed) {
        notice::print(&line);
    } else if waiting().len() < WAITING_LINES_MAX {
        waiting().push(line);
    }
}

fn waiting() -> MutexGuard<'static, Vec<String>> {
    WAITING.lock().unwrap_or_else(PoisonError::into_inner)
}
