//! Makes and checks JSON web tokens (RFC 7519), as Slurm's `auth/jwt` does.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use muster_dialect::conf::Config;
use muster_proto::wire::ClientUser;
use serde_json::{Value as Json, json};

use super::checked_tokens::{CheckedTokens, SignedClaims};
use super::token_identity::identity_in;
use super::token_keys::TokenKeys;
use super::token_signatures::{self, Algorithm};

/// Longest token. Identity providers put the user's groups into theirs.
const TOKEN_BYTES_MAX: usize = 16 * 1024;
/// The clock of a token's maker may be so far ahead.
const CLOCK_SKEW_S: f64 = 60.0;

/// No token can be revoked alone. So this is the limit for users at a site that has not asked for tokens.
const DEFAULT_LIFESPAN_S_MAX: u32 = 86_400;
/// The claim of a token that root or SlurmUser has made. The limits of users do not bind them.
const BY_ADMIN: &str = "muster_by_admin";

/// How long a link of `muster web` works.
const LINK_S: u64 = 120;
const LOGIN_USER: &str = "muster_login";
const LOGIN_END: &str = "muster_login_end";

/// A user's login to the web page. It is stored only in its tokens, so every controller knows it.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Login {
    pub(crate) user: String,
    pub(crate) end_s: u64,
}

/// The keys and rules for tokens. Without keys, every token is refused.
#[derive(Default)]
pub(crate) struct TokenRules {
    keys: TokenKeys,
    checked: CheckedTokens,
    /// `AuthAltParameters`
    parameters: BTreeMap<String, String>,
    /// The site has tokens only because `muster init` has made a key: `AuthAltTypes` does not name them.
    has_default_limit: bool,
}

impl TokenRules {
    /// `Err`: a text for the administrator.
    pub(super) fn read(config: &Config, own_key: Option<&Path>) -> Result<Self, String> {
        if !config.takes_web_tokens(own_key.is_some()) {
            return Ok(Self::default());
        }
        Ok(Self {
            keys: TokenKeys::read(config, own_key)?,
            parameters: config.auth_alt_parameters.clone(),
            has_default_limit: !config.has_auth_jwt(),
            ..Self::default()
        })
    }

    /// The rules of `SlurmctldHttpAuthParameters`.
    pub(super) fn read_for_metrics(config: &Config) -> Result<Self, String> {
        let parameters = config.http_auth_parameters();
        Ok(Self { keys: TokenKeys::read_named(&parameters)?, parameters, ..Self::default() })
    }

    /// `None`: this controller has no secret to sign with.
    pub(crate) fn create(&self, user: &str, now_s: u64, lifespan_s: u32) -> Option<String> {
        self.sign(&json!({ "exp": now_s + u64::from(lifespan_s), "iat": now_s, "sun": user }))
    }

    /// Like [`Self::create`], for a request of root or SlurmUser.
    pub(crate) fn create_as_admin(&self, user: &str, now_s: u64, lifespan_s: u32) -> Option<String> {
        if !self.has_default_limit {
            return self.create(user, now_s, lifespan_s);
        }
        self.sign(&json!({ "exp": now_s + u64::from(lifespan_s), "iat": now_s, "sun": user, BY_ADMIN: true }))
    }

    /// The code in a link of `muster web`. It has no `sun`, so it is no token for a request.
    pub(crate) fn login_code(&self, login: &Login, now_s: u64) -> Option<String> {
        self.sign(&json!({ "exp": login.end_s.min(now_s + LINK_S), LOGIN_USER: login.user, LOGIN_END: login.end_s }))
    }

    /// A token of a login, which ends at `end_s` or with the login.
    pub(crate) fn login_token(&self, login: &Login, end_s: u64) -> Option<String> {
        self.sign(&json!({ "exp": login.end_s.min(end_s), "sun": login.user, LOGIN_END: login.end_s }))
    }

    /// The login of a valid code or token. An identity provider cannot make one.
    pub(crate) fn login_of(&self, token: &str, now_s: u64) -> Option<Login> {
        let (_, claims) = self.signed_claims(token).ok().filter(|(algorithm, _)| *algorithm == Algorithm::Hs256)?;
        check_times(&claims, now_s as f64).ok()?;
        let user = claims[LOGIN_USER].as_str().or(claims["sun"].as_str())?.to_owned();
        Some(Login { user, end_s: claims[LOGIN_END].as_u64()? })
    }

    fn sign(&self, claims: &Json) -> Option<String> {
        Some(token_signatures::sign(claims, self.keys.secret.as_ref()?))
    }

    /// The longest lifespan that a user may ask for. 0: users get no token. A limit that is no number allows nothing.
    pub(crate) fn users_lifespan_max_s(&self) -> u32 {
        let configured_s = match self.parameters.get("max_token_lifespan") {
            _ if self.parameters.contains_key("disable_token_creation") => 0,
            Some(seconds) => seconds.parse().unwrap_or(0),
            None => u32::MAX,
        };
        if self.has_default_limit { configured_s.min(DEFAULT_LIFESPAN_S_MAX) } else { configured_s }
    }

    /// Ends a user's token after a day, whatever end it names. It may be from an older release, or from a time when the site
    /// had `AuthAltTypes`.
    pub(super) fn check_default_limit(&self, token: &str, now_s: u64) -> Result<(), &'static str> {
        if !self.has_default_limit {
            return Ok(());
        }
        let claims = self.valid_claims(token, now_s)?;
        let (now_s, limit_s) = (now_s as f64, f64::from(DEFAULT_LIFESPAN_S_MAX));
        // The tokens of a login have no start, and renew one another until the login ends.
        let end_s = claims[LOGIN_END].as_f64().or(claims["exp"].as_f64());
        let is_within = match claims["iat"].as_f64() {
            Some(start_s) => now_s < start_s + limit_s,
            None => end_s.is_some_and(|end_s| end_s <= now_s + limit_s + CLOCK_SKEW_S),
        };
        if is_within || claims[BY_ADMIN] == true {
            return Ok(());
        }
        Err("the token of a user lasts at most a day, unless the site has AuthAltTypes=auth/jwt")
    }

    /// The user of a valid token. `Err`: the reason, which contains nothing of the token.
    pub(super) fn user_of(&self, token: &str, now_s: u64) -> Result<String, &'static str> {
        let claims = self.valid_claims(token, now_s)?;
        let names = ["sun", "username"].into_iter().chain(self.parameters.get("userclaimfield").map(String::as_str));
        let name = names.filter_map(|name| claims[name].as_str()).next().ok_or("the token names no user")?;
        let is_own = |domain: &str| {
            self.parameters.get("muster_user_domain").is_some_and(|own| own.eq_ignore_ascii_case(domain))
        };
        Ok(name.rsplit_once('@').filter(|(_, domain)| is_own(domain)).map_or(name, |(user, _)| user).to_owned())
    }

    /// The uid and the user that a valid token describes. `None`: its user has to be looked up by name.
    pub(super) fn identity_of(&self, token: &str, now_s: u64) -> Result<Option<(u32, ClientUser)>, &'static str> {
        let is_required = self.parameters.contains_key("use_jwt_client_ids_only");
        if !is_required && !self.parameters.contains_key("use_jwt_client_ids") {
            return Ok(None);
        }
        let claims = self.valid_claims(token, now_s)?;
        let identity = identity_in(&claims);
        if is_required && identity.is_none() && self.login_of(token, now_s).is_none() {
            return Err("the token lacks the complete identity of its user");
        }
        Ok(identity)
    }

    fn valid_claims(&self, token: &str, now_s: u64) -> Result<Arc<Json>, &'static str> {
        let (algorithm, claims) = self.signed_claims(token)?;
        check_times(&claims, now_s as f64)?;
        if algorithm == Algorithm::Rs256 {
            self.check_provider(&claims)?;
        }
        Ok(claims)
    }

    fn signed_claims(&self, token: &str) -> Result<SignedClaims, &'static str> {
        if token.len() > TOKEN_BYTES_MAX {
            return Err("the token is longer than 16 KiB");
        }
        self.checked.claims(token, || token_signatures::verify(token, &self.keys))
    }

    /// An identity provider signs tokens for other services with the same keys.
    fn check_provider(&self, claims: &Json) -> Result<(), &'static str> {
        let has = |claim: &Json, wanted: &str| {
            claim == wanted || claim.as_array().is_some_and(|all| all.contains(&wanted.into()))
        };
        match (self.parameters.get("muster_audience"), self.parameters.get("muster_issuer")) {
            (Some(audience), _) if !has(&claims["aud"], audience) => Err("the token is for another audience"),
            (_, Some(issuer)) if claims["iss"] != **issuer => Err("the token is from another issuer"),
            _ => Ok(()),
        }
    }
}

fn check_times(claims: &Json, now_s: f64) -> Result<(), &'static str> {
    let has_begun = claims.get("nbf").is_none_or(|nbf| nbf.as_f64().is_some_and(|nbf| nbf <= now_s + CLOCK_SKEW_S));
    match claims["exp"].as_f64() {
        None => Err("the token has no end"),
        Some(end_s) if end_s <= now_s => Err("the token has expired"),
        Some(_) if !has_begun => Err("the token is not valid yet"),
        Some(_) => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: &[u8] = &[7; 32];

    fn tokens(parameters: &[(&str, &str)]) -> TokenRules {
        let parameters = parameters.iter().map(|(word, value)| (word.to_string(), value.to_string())).collect();
        TokenRules {
            keys: TokenKeys { secret: Some(SECRET.to_vec()), ..TokenKeys::default() },
            parameters,
            ..TokenRules::default()
        }
    }

    #[test]
    fn a_token_is_valid_for_its_lifespan_and_only_with_its_key() {
        let token = tokens(&[]).create("ann", 100, 50).unwrap();
        assert_eq!(tokens(&[]).user_of(&token, 149), Ok("ann".to_owned()));
        assert_eq!(tokens(&[]).user_of(&token, 150), Err("the token has expired"));
        assert_eq!(TokenRules::default().user_of(&token, 100), Err("this controller has no key for the token"));
        assert_eq!(TokenRules::default().create("ann", 100, 50), None);
        let claims = json!({ "sun": "ann", "exp": 200 });
        let of_other_key = token_signatures::sign(&claims, &[8; 32]);
        assert_eq!(tokens(&[]).user_of(&of_other_key, 100), Err("the token's signature is wrong"));
    }

    #[test]
    fn a_token_that_was_accepted_still_expires_and_lends_no_signature() {
        let rules = tokens(&[]);
        let [token, other] = ["ann", "bob"].map(|user| rules.create(user, 100, 50).unwrap());
        assert_eq!(rules.user_of(&token, 149), Ok("ann".to_owned()));
        assert_eq!(rules.user_of(&token, 150), Err("the token has expired"));
        let [ann, bob] = [&token, &other].map(|token| token.rsplit_once('.').unwrap());
        for mixed in [[ann.0, bob.1], [bob.0, ann.1]] {
            assert_eq!(rules.user_of(&mixed.join("."), 100), Err("the token's signature is wrong"));
        }
    }

    #[test]
    fn a_link_only_logs_in_and_no_token_outlives_its_login() {
        let (rules, login) = (tokens(&[]), Login { user: "ann".into(), end_s: 1_000 });
        let code = rules.login_code(&login, 100).unwrap();
        assert_eq!(rules.user_of(&code, 100), Err("the token names no user"));
        assert_eq!([rules.login_of(&code, 219).as_ref(), rules.login_of(&code, 220).as_ref()], [Some(&login), None]);
        let token = rules.login_token(&login, 5_000).unwrap();
        assert_eq!(rules.user_of(&token, 999), Ok("ann".to_owned()));
        assert_eq!(rules.user_of(&token, 1_000), Err("the token has expired"));
        assert_eq!(rules.login_of(&rules.create("ann", 100, 50).unwrap(), 100), None);
    }

    #[test]
    fn without_auth_alt_types_a_token_of_a_user_lasts_a_day_whenever_it_was_made() {
        const DAY: u32 = 86_400;
        let by_default = |parameters| TokenRules { has_default_limit: true, ..tokens(parameters) };
        let (chosen, default) = (tokens(&[]), by_default(&[]));
        let limited = [by_default(&[("max_token_lifespan", "60")]), by_default(&[("max_token_lifespan", "999999")])];
        let limits = [&chosen, &default, &limited[0], &limited[1]].map(TokenRules::users_lifespan_max_s);
        assert_eq!(limits, [u32::MAX, DAY, 60, DAY]);

        let next_day = 100 + u64::from(DAY);
        let earlier = chosen.create("ann", 100, 9 * DAY).unwrap();
        assert_eq!(
            [next_day - 1, next_day].map(|now| default.check_default_limit(&earlier, now).is_ok()),
            [true, false]
        );
        assert_eq!(chosen.check_default_limit(&earlier, next_day), Ok(()));
        let by_admin = default.create_as_admin("ann", 100, 9 * DAY).unwrap();
        assert_eq!(default.check_default_limit(&by_admin, next_day), Ok(()));

        let standby = |end_s| default.login_token(&Login { user: "ann".into(), end_s }, 700).unwrap();
        let is_valid = |end_s| default.check_default_limit(&standby(end_s), 100).is_ok();
        assert_eq!([next_day, 2 * next_day].map(is_valid), [true, false]);
    }

    #[test]
    fn a_claim_of_the_wrong_type_does_not_count_as_missing() {
        let tokens = tokens(&[("userclaimfield", "login")]);
        let user = |claims: Json| tokens.user_of(&token_signatures::sign(&claims, SECRET), 100);
        assert_eq!(user(json!({ "login": "ann", "exp": 200.5, "nbf": 160 })), Ok("ann".to_owned()));
        assert_eq!(user(json!({ "sun": "ann", "exp": 900, "nbf": 161 })), Err("the token is not valid yet"));
        assert_eq!(user(json!({ "sun": "ann", "exp": 200, "nbf": "1" })), Err("the token is not valid yet"));
        assert_eq!(user(json!({ "sun": "ann", "exp": "200" })), Err("the token has no end"));
        assert_eq!(user(json!({ "sun": 0, "exp": 200 })), Err("the token names no user"));
    }

    #[test]
    fn audience_and_issuer_count_where_they_are_set() {
        let strict = tokens(&[("muster_audience", "hpc"), ("muster_issuer", "idp")]);
        assert_eq!(strict.check_provider(&json!({ "aud": ["mail", "hpc"], "iss": "idp" })), Ok(()));
        assert_eq!(strict.check_provider(&json!({ "iss": "idp" })), Err("the token is for another audience"));
        assert_eq!(strict.check_provider(&json!({ "aud": "hpc" })), Err("the token is from another issuer"));
        assert_eq!(tokens(&[]).check_provider(&json!({ "aud": "mail" })), Ok(()));
    }
}
