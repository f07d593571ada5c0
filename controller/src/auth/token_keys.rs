//! Reads the keys of JSON web tokens from the files that `AuthAltParameters` names.
//!
//! May wait: only `WebTokens::read_files` and the trials read the keys.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use jsonwebtoken::DecodingKey;
use muster_channel::outside::Thing;
use muster_dialect::conf::Config;
use serde_json::Value as Json;

/// Largest file with keys.
const FILE_BYTES_MAX: u64 = 1 << 20;
/// RFC 7518, 3.2: a key for HS256 is at least as long as the hash.
const SECRET_BYTES_MIN: usize = 32;
const DEFAULT_SECRET: &str = "jwt_hs256.key";
/// Bits of a file's mode: all access by others, and their right to write.
const OTHERS_ALL: u32 = 0o007;
const OTHERS_WRITE: u32 = 0o002;

/// The keys of one controller. It has no `Debug`, because of the secret.
#[derive(Default)]
pub(super) struct TokenKeys {
    /// For HS256.
    pub(super) secret: Option<Vec<u8>>,
    /// For RS256, by `kid`.
    pub(super) public: BTreeMap<String, DecodingKey>,
}

impl TokenKeys {
    /// `own_key`: that of `muster init`, which counts if the site has none. `Err`: a text for the administrator.
    pub(super) fn read(config: &Config, own_key: Option<&Path>) -> Result<Self, String> {
        let public = named(config, "jwks").map(|path| read_public(&path)).transpose()?;
        let secret = match named(config, "jwt_key") {
            Some(path) => Some(read_secret(&path)?),
            None if public.is_some() => None,
            None => Some(read_secret(default_secret(&site_secret(config), config.has_auth_jwt(), own_key))?),
        };
        Ok(Self { secret, public: public.unwrap_or_default() })
    }

    /// Reads only the files that `parameters` name.
    pub(super) fn read_named(parameters: &BTreeMap<String, String>) -> Result<Self, String> {
        let public = parameters.get("jwks").map(|path| read_public(Path::new(path))).transpose()?;
        let secret = parameters.get("jwt_key").map(|path| read_secret(Path::new(path))).transpose()?;
        Ok(Self { secret, public: public.unwrap_or_default() })
    }
}

/// The files of the keys, for the controller's trials.
pub(crate) fn token_key_things(config: &Config, own_key: Option<&Path>) -> Vec<Thing> {
    let mut things = api_key_things(config, own_key);
    let parameters = config.http_auth_parameters();
    if !parameters.is_empty() {
        let read = move || TokenKeys::read_named(&parameters).map(drop);
        things.push(Thing::new("SlurmctldHttpAuthParameters", "its keys", read));
    }
    things
}

fn api_key_things(config: &Config, own_key: Option<&Path>) -> Vec<Thing> {
    let mut things = Vec::new();
    if !config.takes_web_tokens(own_key.is_some()) {
        return things;
    }
    if let Some(path) = named(config, "jwks") {
        things.push(Thing::new("jwks", path.display().to_string(), move || read_public(&path).map(drop)));
    }
    if let Some(path) = named(config, "jwt_key") {
        things.push(Thing::new("jwt_key", path.display().to_string(), move || read_secret(&path).map(drop)));
    }
    if things.is_empty() {
        let of_site = site_secret(config);
        let has_auth_jwt = config.has_auth_jwt();
        let own_key = own_key.map(Path::to_owned);
        things.push(Thing::new("jwt_key", "its default file", move || {
            read_secret(default_secret(&of_site, has_auth_jwt, own_key.as_deref())).map(drop)
        }));
    }
    things
}

fn named(config: &Config, word: &str) -> Option<PathBuf> {
    config.auth_alt_parameters.get(word).filter(|_| config.has_auth_jwt()).map(PathBuf::from)
}

fn site_secret(config: &Config) -> PathBuf {
    Path::new(&config.state_save_location).join(DEFAULT_SECRET)
}

/// The file that counts if the configuration names none.
fn default_secret<'a>(of_site: &'a Path, has_auth_jwt: bool, own_key: Option<&'a Path>) -> &'a Path {
    match own_key {
        Some(own_key) if !(has_auth_jwt && of_site.exists()) => own_key,
        _ => of_site,
    }
}

fn read_public(path: &Path) -> Result<BTreeMap<String, DecodingKey>, String> {
    read(path, OTHERS_WRITE, public_keys)
}

fn read_secret(path: &Path) -> Result<Vec<u8>, String> {
    read(path, OTHERS_ALL, secret)
}

/// `forbidden`: bits that the file's mode must not have.
fn read<T>(path: &Path, forbidden: u32, parse: fn(Vec<u8>) -> Result<T, String>) -> Result<T, String> {
    let content = || -> std::io::Result<(u32, Vec<u8>)> {
        let (file, mut bytes) = (File::open(path)?, Vec::new());
        let mode = file.metadata()?.mode();
        file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes)?;
        Ok((mode, bytes))
    };
    let parsed = match content() {
        Err(why) => Err(why.to_string()),
        Ok((mode, _)) if mode & forbidden != 0 => Err(format!("its mode {:o} allows others too much", mode & 0o777)),
        Ok((_, bytes)) if bytes.len() as u64 > FILE_BYTES_MAX => Err("it is larger than 1 MiB".to_owned()),
        Ok((_, bytes)) => parse(bytes),
    };
    parsed.map_err(|why| format!("{}: {why}", path.display()))
}

fn secret(bytes: Vec<u8>) -> Result<Vec<u8>, String> {
    if bytes.len() < SECRET_BYTES_MIN {
        return Err(format!("a key needs at least {SECRET_BYTES_MIN} bytes"));
    }
    Ok(bytes)
}

/// As in Slurm, keys for other algorithms are skipped.
fn public_keys(bytes: Vec<u8>) -> Result<BTreeMap<String, DecodingKey>, String> {
    let text = muster_channel::read_text(&bytes[..], bytes.len(), muster_channel::OddBytes::Anywhere);
    let set: Json = serde_json::from_str(&text.map_err(|why| why.to_string())?).map_err(|why| why.to_string())?;
    let is_rs256 = |key: &&Json| {
        key["kty"] == "RSA" && key["use"] != "enc" && key["alg"].as_str().is_none_or(|name| name == "RS256")
    };
    let by_id = |key: &Json| {
        let text = |name: &str| key[name].as_str().ok_or(format!("a key has no {name}"));
        let public = DecodingKey::from_rsa_raw_components(&number(text("n")?)?, &number(text("e")?)?);
        Ok((text("kid")?.to_owned(), public))
    };
    let keys = set["keys"].as_array().into_iter().flatten().filter(is_rs256).map(by_id);
    let keys = keys.collect::<Result<BTreeMap<_, _>, String>>()?;
    if keys.is_empty() { Err("it has no key for RS256".to_owned()) } else { Ok(keys) }
}

/// Some providers pad the text, use the other alphabet of base64, or begin the number with a zero byte.
fn number(text: &str) -> Result<Vec<u8>, String> {
    let plain = text.trim_end_matches('=').replace('+', "-").replace('/', "_");
    let bytes = BASE64_URL_SAFE_NO_PAD.decode(plain).map_err(|why| format!("a key is not base64: {why}"))?;
    Ok(bytes.into_iter().skip_while(|byte| *byte == 0).collect())
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    use super::*;

    #[test]
    fn a_secret_that_is_short_or_that_others_can_read_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("key");
        let with = |bytes: usize, mode: u32| {
            fs::write(&path, vec![7; bytes]).unwrap();
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
            read(&path, OTHERS_ALL, secret).map_err(|why| why.split_once(": ").unwrap().1.to_owned())
        };
        assert_eq!(with(32, 0o640), Ok(vec![7; 32]));
        assert_eq!(with(31, 0o600), Err("a key needs at least 32 bytes".to_owned()));
        assert_eq!(with(32, 0o604), Err("its mode 604 allows others too much".to_owned()));
    }

    #[test]
    fn of_a_key_set_only_rs256_counts() {
        let ids = |text: &str| public_keys(text.into()).map(|keys| Vec::from_iter(keys.into_keys()));
        let set = r#"{"keys": [{"kty": "EC"}, {"kty": "RSA", "alg": "RSA-OAEP"}, {"kty": "RSA", "kid": "a", "n": "AQAB", "e": "AQAB"}]}"#;
        assert_eq!(ids(&format!("\u{feff}{set}\r\n")), Ok(vec!["a".to_owned()]));
        assert_eq!(ids(r#"{"keys": [{"kty": "EC"}]}"#), Err("it has no key for RS256".to_owned()));
    }
}
