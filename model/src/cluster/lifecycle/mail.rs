//! Mails to users. They are rows of the outbox, which the leader sends.

use muster_proto::durable::Notify;

use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::tables::cluster::Cluster;

/// Unsent mails of one user. Further ones are dropped.
pub const USER_MAILS_MAX: usize = 10_000;

/// Bytes of one address: 64 before the "@" and 255 after it (RFC 5321).
const ADDRESS_BYTES_MAX: usize = 320;
/// Bytes of `--mail-user`: several addresses, separated by commas.
const ADDRESSES_BYTES_MAX: usize = 1_024;

/// Whether `text` consists only of user names or addresses, separated by commas. Mail programs interpret `|` as a
/// command, `/` and `+` as a file, and `-` as an option.
pub fn is_address(text: &str) -> bool {
    is_address_with(text, b"._+@-")
}

/// Like [`is_address`], but an address may also name a messenger for the site's `MailProg`, as in `slack:@alice` or `slack:#jobs`.
pub fn is_address_or_messenger(text: &str) -> bool {
    // sendmail reads the file after `:include:`.
    is_address_with(text, b"._+@-:#") && !text.split(',').any(|address| address.starts_with(':'))
}

fn is_address_with(text: &str, signs: &[u8]) -> bool {
    let is_one = |address: &str| {
        let known = |byte: u8| byte.is_ascii_alphanumeric() || signs.contains(&byte);
        (1..=ADDRESS_BYTES_MAX).contains(&address.len())
            && !address.starts_with(['+', '-'])
            && address.bytes().all(known)
    };
    text.len() <= ADDRESSES_BYTES_MAX && text.split(',').all(is_one)
}

const ADDRESS_RULE: &str = "only letters, digits and . _ + @ - : # are allowed, and no + - or : at the beginning";

/// Whether a job's mails can be sent to `text`. Empty: to the job's user.
pub(super) fn is_recipient(text: &str) -> bool {
    text.is_empty() || is_address_or_messenger(text)
}

/// For the user of a new job that will get no mail; else empty. A job is accepted with any address.
pub(crate) fn address_warning(notify: &Notify) -> String {
    if notify.mail_types == 0 || is_recipient(&notify.mail_user) {
        return String::new();
    }
    format!("warning: no mail is sent to {:?}: {ADDRESS_RULE}", notify.mail_user)
}

impl Cluster {
    pub(crate) fn finish_outbox(&mut self, ids: &[u64]) -> CommandResult {
        for id in ids {
            self.outbox.remove(*id, &mut self.changed);
        }
        Ok(done())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_is_nothing_that_a_mail_program_takes_for_something_else() {
        for good in ["alice", "a.b+slurm@example.org", "a@x,b@y", "root"] {
            assert!(is_address(good), "{good}");
        }
        let long = "x".repeat(ADDRESS_BYTES_MAX + 1);
        let bad = [
            "",
            "|/tmp/own",
            "/tmp/file",
            "./file",
            "-f",
            "+folder",
            "a,|/tmp/own",
            "a,-f",
            "a,",
            "a b",
            "a\nBcc: b",
            "a;id",
            "$(id)",
            "`id`",
            "<a@x>",
            "a,:include:file",
        ];
        for bad in bad.into_iter().chain([&long[..]]) {
            assert!(!is_address_or_messenger(bad), "{bad}");
        }
        assert!(is_address_or_messenger("slack:@alice,telegram:123") && !is_address("slack:@alice"));
    }
}
