//! Who sends a request: from a credential or a web token to a [`crate::request::Caller`].

mod administrators;
mod authenticator;
mod checked_tokens;
mod token_files;
mod token_headers;
mod token_identity;
mod token_keys;
mod token_signatures;
mod web_tokens;

pub(crate) use administrators::Administrators;
pub(crate) use authenticator::Authenticator;
pub(crate) use token_files::WebTokens;
pub(crate) use token_headers::token_in;
pub(crate) use token_keys::token_key_things;
pub(crate) use web_tokens::Login;
