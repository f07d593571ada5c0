//! The settings of the REST API and its tokens.

use super::Config;
use super::parameters::REST_PORT;

const SOCKET_KEY: &str = "muster_rest_socket";
const CERT_KEY: &str = "muster_rest_cert";
const PRIVATE_KEY: &str = "muster_rest_key";
const URL_KEY: &str = "muster_rest_url";
/// The port of a cluster for which `muster init` has made a key.
const DEFAULT_PORT: u16 = 6830;

impl Config {
    /// The TCP port of the REST API. `has_own_key`: `muster init` has made a key for tokens. `Err`: a text for the administrator.
    pub fn rest_port(&self, has_own_key: bool) -> Option<Result<u16, String>> {
        if !self.has_word(&REST_PORT) {
            return has_own_key.then_some(Ok(DEFAULT_PORT));
        }
        match self.word(&REST_PORT) {
            Some(port_or_none) => port_or_none.parse().ok().map(Ok),
            None => Some(Err(format!("{} {} is not {}", REST_PORT.key, REST_PORT.name, REST_PORT.takes))),
        }
    }

    /// The path of its unix socket.
    pub fn rest_socket(&self) -> Option<&str> {
        self.slurmctld_parameters.get(SOCKET_KEY).map(String::as_str)
    }

    /// The files with the site's own certificate for that port, and with its key. One file may have both.
    pub fn rest_certificate(&self) -> Option<(&str, &str)> {
        let [cert, key] = [CERT_KEY, PRIVATE_KEY].map(|word| self.slurmctld_parameters.get(word));
        Some((cert.or(key)?, key.or(cert)?))
    }

    /// The URL at which browsers reach this controller, if the site has said so. It has no slash at its end.
    pub fn rest_url(&self, controller: &str) -> Option<String> {
        Some(self.slurmctld_parameters.get(URL_KEY)?.trim_end_matches('/').replace("%n", controller))
    }

    /// `AuthAltTypes=auth/jwt`
    pub fn has_auth_jwt(&self) -> bool {
        self.setting("AuthAltTypes").is_some_and(|types| types.to_string().contains("jwt"))
    }

    /// `AuthAltTypes=auth/jwt` alone is not enough: clusters had that line while it had no effect.
    pub fn takes_web_tokens(&self, has_own_key: bool) -> bool {
        (self.has_auth_jwt() || has_own_key) && (self.rest_port(has_own_key).is_some() || self.rest_socket().is_some())
    }
}
