//! Names of controllers by address. A credential names the controller that it is for, and every other controller rejects it, so a
//! stolen credential cannot be replayed elsewhere. Names come from the configuration and from redirects. A controller that
//! receives a wrong name answers with its own, and the client repeats the request.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Addresses that are remembered. No cluster has so many controllers.
const NAMES_MAX: usize = 64;

/// The audience of credentials for the controller with this name.
pub fn controller_audience(name: &str) -> String {
    format!("{ANY_CONTROLLER}{name}")
}

/// Whether a credential is for a controller.
pub(crate) fn is_for_controller(audience: &str) -> bool {
    audience.starts_with(ANY_CONTROLLER)
}

const ANY_CONTROLLER: &str = "controller:";

/// Names by address. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Names(Arc<Mutex<BTreeMap<String, String>>>);

impl Names {
    /// From pairs of name and `host:port`, as the configuration has them.
    pub fn of(controllers: impl IntoIterator<Item = (String, String)>) -> Self {
        let names = Self::default();
        controllers.into_iter().for_each(|(name, address)| _ = names.learn(&address, &name));
        names
    }

    /// The audience of a credential that is sent to `address`.
    pub fn audience(&self, address: &str) -> String {
        controller_audience(&self.name(address))
    }

    /// Remembers the name of the controller at `address`. Returns whether it is new.
    pub fn learn(&self, address: &str, name: &str) -> bool {
        let mut names = self.names();
        if names.len() >= NAMES_MAX && !names.contains_key(address) {
            names.clear();
        }
        names.insert(address.to_owned(), name.to_owned()).is_none_or(|before| before != name)
    }

    /// Empty if it is not known.
    pub(crate) fn name(&self, address: &str) -> String {
        self.names().get(address).cloned().unwrap_or_default()
    }

    pub(crate) fn knows(&self, address: &str) -> bool {
        self.names().contains_key(address)
    }

    /// The name may be wrong, because a request with it failed.
    pub(crate) fn forget(&self, address: &str) {
        self.names().remove(address);
    }

    fn names(&self) -> MutexGuard<'_, BTreeMap<String, String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_credential_names_the_controller_at_its_address() {
        let names = Names::of([("c1".to_owned(), "h:1".to_owned())]);
        assert_eq!((names.audience("h:1"), names.audience("h:2")), ("controller:c1".into(), "controller:".into()));
        assert!(names.learn("h:2", "c2") && !names.learn("h:2", "c2") && names.learn("h:1", "c3"));
        assert_eq!(names.audience("h:1"), "controller:c3");
        (0..2 * NAMES_MAX).for_each(|number| _ = names.learn(&number.to_string(), "c"));
        assert!(names.names().len() <= NAMES_MAX);
    }
}
