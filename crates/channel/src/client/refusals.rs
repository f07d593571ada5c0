//! A refused credential may be the fault of one controller, such as a wrong key or clock. So a request goes to each
//! other controller once, without a pause. The refusal is final when none accepts it, or when the leader has refused.

use muster_proto::wire::{Failure, reply};

use super::outcome::{AUTHENTICATION_ERROR, CREDENTIAL_EXPIRED, CREDENTIAL_INVALID, Outcome};

/// What one request has met.
#[derive(Debug, Default)]
pub(super) struct Refusals {
    first: Option<Failure>,
    refusers: Vec<String>,
    /// The controllers that were tried since the first refusal.
    tried: Vec<String>,
    /// Whether another controller has accepted the credential.
    is_accepted: bool,
}

/// What to do after a try.
#[derive(Debug, PartialEq)]
pub(super) enum Next {
    /// As without a refusal.
    AsUsual,
    AskAtOnce(String),
    GiveUp(Failure),
}

impl Refusals {
    /// `preferred` was to be asked, and `asked` was. They differ if the first was slow to connect.
    pub(super) fn after(&mut self, preferred: &str, asked: &str, outcome: &Outcome, controllers: &[String]) -> Next {
        match outcome {
            Outcome::Answer(reply::Body::Failure(failure), _) if is_about_credential(failure) => {
                self.first.get_or_insert_with(|| failure.clone());
                self.refusers.push(asked.to_owned());
            }
            Outcome::Answer(..) => return Next::AsUsual,
            Outcome::Redirect(_) | Outcome::Busy(_) => {
                self.is_accepted |= self.first.is_some() && !self.has_refused(asked)
            }
            Outcome::Renamed(_) | Outcome::Unable(_) | Outcome::NotSent | Outcome::Silent => {}
        }
        let Some(first) = self.first.clone() else { return Next::AsUsual };
        self.tried.extend([preferred.to_owned(), asked.to_owned()]);
        if matches!(outcome, Outcome::Redirect(leader) if self.has_refused(leader)) {
            return Next::GiveUp(first);
        }
        let is_refusal = matches!(outcome, Outcome::Answer(..));
        if self.is_accepted && !is_refusal {
            return Next::AsUsual;
        }
        let untried = controllers.iter().find(|address| !self.tried.contains(address));
        let accepting = || controllers.iter().find(|address| self.is_accepted && !self.has_refused(address));
        match untried.or_else(accepting) {
            Some(address) => Next::AskAtOnce(address.clone()),
            None => Next::GiveUp(first),
        }
    }

    /// Whether the controllers that have refused are a majority. No other one can then have carried the request out.
    pub(super) fn are_majority_of(&self, controllers: &[String]) -> bool {
        controllers.iter().filter(|address| self.has_refused(address)).count() * 2 > controllers.len()
    }

    pub(super) fn refusers(&self) -> &[String] {
        &self.refusers
    }

    fn has_refused(&self, address: &str) -> bool {
        self.refusers.iter().any(|refuser| refuser == address)
    }
}

pub(super) fn is_about_credential(failure: &Failure) -> bool {
    matches!(failure.error, CREDENTIAL_INVALID | CREDENTIAL_EXPIRED | AUTHENTICATION_ERROR)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What follows each of these tries at the controllers a, b and c. An answer is "refuses", "dead", or the leader that it names.
    fn steps(tries: &[(&str, &str)]) -> Vec<String> {
        let (controllers, mut refusals) = (["a", "b", "c"].map(str::to_owned), Refusals::default());
        let mut step = |(asked, answer): &(&str, &str)| {
            let outcome = match *answer {
                "refuses" => Outcome::Answer(
                    reply::Body::Failure(Failure { error: CREDENTIAL_INVALID, ..Failure::default() }),
                    None,
                ),
                "dead" => Outcome::NotSent,
                leader => Outcome::Redirect(leader.to_owned()),
            };
            match refusals.after(asked, asked, &outcome, &controllers) {
                Next::AsUsual => "usual".to_owned(),
                Next::AskAtOnce(address) => address,
                Next::GiveUp(_) => "final".to_owned(),
            }
        };
        tries.iter().map(&mut step).collect()
    }

    #[test]
    fn a_refusal_is_final_when_each_other_controller_was_asked_once() {
        assert_eq!(steps(&[("a", "refuses"), ("b", "refuses"), ("c", "refuses")]), ["b", "c", "final"]);
        assert_eq!(steps(&[("c", "refuses"), ("a", "dead"), ("b", "dead")]), ["a", "b", "final"]);
    }

    #[test]
    fn the_refusal_of_the_leader_is_final() {
        assert_eq!(steps(&[("a", "refuses"), ("b", "a")]), ["b", "final"]);
    }

    #[test]
    fn a_request_that_another_controller_accepts_waits_for_a_leader() {
        let tries = [("a", "refuses"), ("b", ""), ("c", "dead"), ("a", "refuses"), ("b", "c")];
        assert_eq!(steps(&tries), ["b", "usual", "usual", "b", "usual"]);
    }
}
