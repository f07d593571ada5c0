//! The nodes that have just opened a session, or were asked to open a new one.
//!
//! A node gets other witnesses by registering again. While a crowd of nodes returns, the late ones look like failed witnesses. If
//! their nodes were asked to register again, they would join the crowd and be late themselves, until no node had a session.
//! The leader's own queue does not show each such crowd, because a network or a name service may be what delays it.

use std::collections::VecDeque;
use std::time::Duration;

use tokio::time::Instant;

/// So many nodes within [`RECENT`] are a crowd.
const CROWD: usize = 100;
const RECENT: Duration = Duration::from_secs(10);

/// At most [`CROWD`] different nodes, the newest last.
#[derive(Debug, Default)]
pub(super) struct Turnover(VecDeque<(u32, Instant)>);

impl Turnover {
    pub(super) fn note(&mut self, node: u32) {
        self.0.retain(|(other, _)| *other != node);
        if self.0.len() == CROWD {
            self.0.pop_front();
        }
        self.0.push_back((node, Instant::now()));
    }

    /// Returns whether `node` may be asked to register again, and counts it then.
    pub(super) fn admit(&mut self, node: u32) -> bool {
        let is_crowd = self.0.len() == CROWD && self.0[0].1.elapsed() < RECENT;
        if !is_crowd {
            self.note(node);
        }
        !is_crowd
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::advance;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn no_node_is_sent_away_while_a_crowd_returns() {
        let mut turnover = Turnover::default();
        for node in 0..5_000 {
            turnover.note(node);
            advance(Duration::from_millis(50)).await;
            assert!(node < 100 || !turnover.admit(0), "after {node} nodes");
        }
        advance(RECENT).await;
        assert!(turnover.admit(0));
    }

    #[tokio::test(start_paused = true)]
    async fn the_nodes_that_are_sent_away_are_no_crowd_themselves() {
        let mut turnover = Turnover::default();
        assert_eq!((0..1_000).filter(|node| turnover.admit(*node)).count(), CROWD);
        advance(RECENT).await;
        assert_eq!((100..1_000).filter(|node| turnover.admit(*node)).count(), CROWD);
    }

    #[tokio::test(start_paused = true)]
    async fn a_few_nodes_that_come_and_go_delay_no_other() {
        let mut turnover = Turnover::default();
        (0..1_000).for_each(|turn| turnover.note(turn % 10));
        assert!(turnover.admit(10));
    }
}
