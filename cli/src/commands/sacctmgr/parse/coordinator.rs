//! The words of `add` and `delete coordinator`.

use muster_proto::durable::Coordinators;

use super::super::stop::Stop;
use super::word::Word;

/// Words without a keyword are users.
pub(in super::super) fn read(words: &[Word]) -> Result<Coordinators, Stop> {
    let mut change = Coordinators::default();
    for word in words {
        if word.is_bare() || word.is("names", 1) || word.is("users", 1) {
            change.users.extend(word.required_names()?);
        } else if word.is("accounts", 1) || word.is("acct", 4) {
            change.accounts.extend(word.required_names()?);
        } else {
            return Err(word.unknown_option());
        }
    }
    Ok(change)
}
