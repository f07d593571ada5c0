//! The addresses at which a node looks for the leader.
//!
//! New addresses are in force before the controllers move there, and they may be wrong. So the node also tries the last
//! list that has led to a session.

/// See the module.
pub(super) struct ControllerList {
    last_working: Vec<String>,
}

impl ControllerList {
    pub(super) fn new(at_start: Vec<String>) -> Self {
        Self { last_working: at_start }
    }

    /// The address for the try with the number `turn`.
    pub(super) fn nth(&self, in_force: &[String], turn: usize) -> String {
        let earlier = self.last_working.iter().filter(|address| !in_force.contains(address));
        let all: Vec<&String> = in_force.iter().chain(earlier).collect();
        all.get(turn % all.len().max(1)).map(ToString::to_string).unwrap_or_default()
    }

    /// Records a session with the leader at `address`. The list `in_force` is that of its beginning.
    pub(super) fn note_session(&mut self, in_force: Vec<String>, address: &str) {
        if in_force.iter().any(|listed| listed == address) {
            self.last_working = in_force;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn old_addresses_are_tried_until_a_new_one_has_led_to_a_session() {
        let in_force = vec!["new".to_owned()];
        let tried = |list: &ControllerList| [list.nth(&in_force, 0), list.nth(&in_force, 1)];
        let mut list = ControllerList::new(vec!["old".to_owned()]);
        list.note_session(in_force.clone(), "old");
        assert_eq!(tried(&list), ["new", "old"]);
        list.note_session(in_force.clone(), "new");
        assert_eq!(tried(&list), ["new", "new"]);
    }
}
