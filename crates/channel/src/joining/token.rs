//! The text of a join token: `muster1.SECRET.FINGERPRINT@HOST:PORT,HOST:PORT`.

use std::io::Read;
use std::path::Path;

use muster_dialect::text;

use super::error::JoinError;
use crate::files::read_text;
use crate::peers::identity::KeyId;

const PREFIX: &str = "muster1.";
/// In place of the fingerprint, for a cluster without TLS.
const NO_AUTHORITY: &str = "plain";
/// The text of a join token, bytes: room for nine controllers with the longest host names.
const JOIN_TOKEN_BYTES_MAX: u64 = 4096;

/// Everything that a host needs to join. It has no `Debug`, so that it does not get into a log.
#[derive(Clone, PartialEq, Eq)]
pub struct JoinToken {
    /// Proves to the cluster that the host may join.
    pub secret: [u8; 16],
    /// The key of the cluster's authority. Proves the cluster to the host. `None`: the cluster has no TLS.
    pub authority: Option<KeyId>,
    /// `host:port` of the controllers.
    pub controllers: Vec<String>,
}

impl JoinToken {
    /// Parses a token, or the whole line that `muster token create` prints.
    ///
    /// # Errors
    /// [`JoinError::NotAToken`].
    pub fn parse(text: &str) -> Result<Self, JoinError> {
        let parsed = || {
            let token = text.split_whitespace().find_map(|word| word.trim_matches('\'').strip_prefix(PREFIX))?;
            let (keys, controllers) = token.split_once('@')?;
            let (secret, authority) = keys.split_once('.')?;
            let authority = if authority == NO_AUTHORITY { None } else { Some(from_hex(authority)?) };
            let controllers: Vec<String> = controllers.split(',').map(str::to_owned).collect();
            let has_port = |address: &String| address.rsplit_once(':').is_some_and(|it| it.1.parse::<u16>().is_ok());
            controllers.iter().all(has_port).then_some(Self { secret: from_hex(secret)?, authority, controllers })
        };
        parsed().filter(|_| text.len() as u64 <= JOIN_TOKEN_BYTES_MAX).ok_or(JoinError::NotAToken)
    }

    /// Reads it from a file. `-` is standard input.
    ///
    /// # Errors
    /// The file cannot be read, or has no token.
    pub fn read(path: &Path) -> Result<Self, JoinError> {
        let read = |from: &mut dyn Read| read_text(from, JOIN_TOKEN_BYTES_MAX as usize, text::nowhere);
        let text = match path == Path::new("-") {
            true => read(&mut std::io::stdin()),
            false => std::fs::File::open(path).and_then(|mut file| read(&mut file)),
        };
        let text = text.map_err(|why| std::io::Error::other(format!("{}: {why}", path.display())))?;
        Self::parse(&text)
    }

    /// The text, with the secret.
    pub fn reveal(&self) -> String {
        let authority = self.authority.map_or_else(|| NO_AUTHORITY.to_owned(), |key| hex::encode(key));
        format!("{PREFIX}{}.{authority}@{}", hex::encode(self.secret), self.controllers.join(","))
    }
}

fn from_hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    hex::decode(text).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_token_is_read_as_it_was_printed_and_a_damaged_one_is_refused() {
        let controllers = vec!["a.example:6817".to_owned(), "[fd00::1]:1".to_owned()];
        let token = JoinToken { secret: [0xa7; 16], authority: Some([1; 32]), controllers };
        let plain = JoinToken { authority: None, ..token.clone() };
        assert!(JoinToken::parse(&format!("muster join '{}'\n", token.reveal())).unwrap() == token);
        assert!(JoinToken::parse(&plain.reveal()).unwrap() == plain);
        let text = token.reveal();
        let without_fingerprint = text.replace(&hex::encode([1; 32]), "");
        for bad in
            ["", &text[1..], &text[..60], &text[..text.len() - 1], &text.replace("a7", "é"), &without_fingerprint]
        {
            assert!(JoinToken::parse(bad).is_err(), "{bad}");
        }
    }
}
