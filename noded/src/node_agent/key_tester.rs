//! Tests whether this node has the leader's key. The answer to a heartbeat brings a sample, and the next heartbeat has
//! the result. Only the leader can tell which of the two hosts is wrong (docs/internals/nodes.md#testing-the-key).

use std::sync::Arc;

use muster_channel::{Credentials, test_key_sample};
use muster_proto::wire::{KeySample, KeyTest, KeyVerdict};
use tokio::sync::watch;

/// Tests one sample at a time in a task of its own, so a munged that hangs delays no heartbeat.
pub(super) struct KeyTester {
    samples: watch::Sender<KeySample>,
    newest: watch::Receiver<Option<KeyTest>>,
}

impl KeyTester {
    pub(super) fn start(credentials: Arc<dyn Credentials>) -> Self {
        let (samples, inbox) = watch::channel(KeySample::default());
        let (results, newest) = watch::channel(None);
        tokio::spawn(test_loop(credentials, inbox, results));
        Self { samples, newest }
    }

    /// Each sample is tested once, because munged logs every replay.
    pub(super) fn on_sample(&self, sample: KeySample) {
        let is_new = self.samples.borrow().number != sample.number;
        if is_new {
            self.samples.send_replace(sample);
        }
    }

    /// The last test that had a result.
    pub(super) fn newest(&self) -> Option<KeyTest> {
        *self.newest.borrow()
    }
}

async fn test_loop(
    credentials: Arc<dyn Credentials>,
    mut samples: watch::Receiver<KeySample>,
    results: watch::Sender<Option<KeyTest>>,
) {
    while samples.changed().await.is_ok() {
        let KeySample { number, signed } = samples.borrow_and_update().clone();
        let Some(signed) = signed else { continue };
        let verdict = test_key_sample(&credentials, &signed).await;
        if verdict != KeyVerdict::Untested {
            results.send_replace(Some(KeyTest { sample: number, verdict: verdict.into() }));
        }
    }
}
