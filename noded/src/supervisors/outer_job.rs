//! A node of `muster inside` lives in a job of another system. When that system takes the node away, it signals the
//! processes one after the other, so a task can die before this daemon. A report of that exit would fail a healthy job.

use std::time::Duration;

use muster_dialect::exit_code::ExitCode;
use nix::libc::{SIGKILL, SIGTERM};

use crate::step_protocol::messages::ToStep;
use crate::step_protocol::messages::to_step::Body;

const DEADLY_SIGNALS: [i32; 2] = [SIGKILL, SIGTERM];
/// The daemon of such a node has this variable.
const VARIABLE: &str = "MUSTER_OUTER_JOB_ID";
/// How much later than a task this daemon may get its signal.
const SIGNAL_DELAY_MAX: Duration = Duration::from_secs(3);
/// A shell adds this to the signal that has ended its last command.
const SHELL_SIGNAL_BASE: i32 = 128;

/// Delays the report of an exit that no order has caused, if the outer system may have. If this daemon ends meanwhile,
/// the node is lost, and the job runs again.
pub(super) async fn delay_exit(wait_status: u32) {
    if is_by_deadly_signal(wait_status) && std::env::var_os(VARIABLE).is_some() {
        tokio::time::sleep(SIGNAL_DELAY_MAX).await;
    }
}

/// Whether this order explains such an exit.
pub(super) fn is_deadly(order: &ToStep) -> bool {
    if let Some(Body::Signal(order)) = &order.body {
        return DEADLY_SIGNALS.contains(&order.signal.cast_signed());
    }
    matches!(order.body, Some(Body::End(_) | Body::Kill(_)))
}

fn is_by_deadly_signal(wait_status: u32) -> bool {
    let ExitCode { code, signal } = ExitCode::from_wait_status(wait_status.cast_signed());
    let signal = if signal == 0 { i32::from(code) - SHELL_SIGNAL_BASE } else { i32::from(signal) };
    DEADLY_SIGNALS.contains(&signal)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::step_protocol::messages::Signal;

    #[test]
    fn a_signal_for_a_checkpoint_explains_no_later_exit() {
        let order = |signal| ToStep { body: Some(Body::Signal(Signal { signal, batch_only: true })) };
        assert_eq!([9, 15, 10].map(|signal| is_deadly(&order(signal))), [true, true, false]);
    }

    #[test]
    fn only_sigkill_and_sigterm_delay_an_exit_also_as_a_shell_reports_them() {
        assert_eq!([9, 15, 137 << 8, 143 << 8].map(is_by_deadly_signal), [true; 4]);
        assert_eq!([0, 1 << 8, 9 << 8, 11, 139 << 8].map(is_by_deadly_signal), [false; 5]);
    }
}
