//! The settings of the REST API and its tokens.

use super::Config;

const PORT_KEY: &str = "muster_rest_port";
const SOCKET_KEY: &str = "muster_rest_socket";

impl Config {
    /// The TCP port of the REST API. `Err`: a text for the administrator.
    pub fn rest_port(&self) -> Option<Result<u16, String>> {
        let text = self.slurmctld_parameters.get(PORT_KEY)?;
        Some(text.parse().map_err(|_| format!("SlurmctldParameters={PORT_KEY}={text} is not a port")))
    }

    /// The path of its unix socket.
    pub fn rest_socket(&self) -> Option<&str> {
        self.slurmctld_parameters.get(SOCKET_KEY).map(String::as_str)
    }

    /// `AuthAltTypes=auth/jwt` alone is not enough: clusters had that line while it had no effect.
    pub fn takes_web_tokens(&self) -> bool {
        let has_jwt = self.setting("AuthAltTypes").is_some_and(|types| types.to_string().contains("jwt"));
        has_jwt && (self.rest_port().is_some() || self.rest_socket().is_some())
    }
}
