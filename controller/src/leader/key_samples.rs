//! Makes the credential with which nodes test their key: one in each interval of heartbeats, however many nodes there are.

use std::pin::pin;
use std::time::Duration;

use muster_channel::make_key_sample;
use muster_proto::wire::KeySample;
use tokio::time::{sleep, timeout};

use super::term::Term;
use crate::node_sessions::heartbeat_ms;

pub(super) async fn run(term: Term) {
    let tests = &term.member.key_tests;
    loop {
        let interval = interval(&term);
        let mut making = pin!(make_key_sample(&term.controller.credentials));
        // A munged that hangs gets no second call. The rounds go on, so that old results expire.
        let made = loop {
            match timeout(interval, &mut making).await {
                Ok(made) => break made,
                Err(_) => tests.begin_round(None),
            }
        };
        // The controller's health check reports a munged that fails.
        let number = term.controller.platform.random.next_u64();
        tests.begin_round(made.ok().map(|signed| KeySample { number, signed: Some(signed) }));
        sleep(interval).await;
    }
}

fn interval(term: &Term) -> Duration {
    let longest = term.controller.settings.timers.heartbeat;
    term.member.config().map_or(longest, |config| Duration::from_millis(heartbeat_ms(longest, &config.conf).into()))
}
