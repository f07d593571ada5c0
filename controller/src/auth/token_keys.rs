//! Reads the keys of JSON web tokens from the files that `AuthAltParameters` names.
//!
//! May wait: only `WebTokens::read_files` and the trials read the keys.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::Read;
use std::ops::RangeInclusive;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use muster_channel::outside::Thing;
use muster_dialect::conf::Config;
use ring::signature::RsaPublicKeyComponents;
use serde_json::Value as Json;

/// Largest file with keys.
const FILE_BYTES_MAX: u64 = 1 << 20;
/// RFC 7518, 3.2: a key for HS256 is at least as long as the hash.
const SECRET_BYTES_MIN: usize = 32;
/// The lengths of an RSA modulus whose signatures can be checked, bytes. RFC 7518, 3.3 demands at least 2,048 bits.
const MODULUS_BYTES: RangeInclusive<usize> = 256..=1_024;
const UNUSABLE_KEY: &str = "the token's RSA key has fewer than 2048 bits, or more than 8192";
const DEFAULT_SECRET: &str = "jwt_hs256.key";
/// Bits of a file's mode: all access by others, and their right to write.
const OTHERS_ALL: u32 = 0o007;
const OTHERS_WRITE: u32 = 0o002;

/// By `kid`. A key that cannot be used has the answer to its tokens, so that it does not disable the other keys.
type PublicKeys = BTreeMap<String, Result<RsaPublicKeyComponents<Vec<u8>>, &'static str>>;

/// The keys of one controller. It has no `Debug`, because of the secret.
#[derive(Default)]
pub(super) struct TokenKeys {
    /// For HS256.
    pub(super) secret: Option<Vec<u8>>,
    /// For RS256.
    pub(super) public: PublicKeys,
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
        let read = move || check_sizes(&TokenKeys::read_named(&parameters)?.public);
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
        things.push(Thing::new("jwks", path.display().to_string(), move || read(&path, OTHERS_WRITE, usable_keys)));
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

fn read_public(path: &Path) -> Result<PublicKeys, String> {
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
fn public_keys(bytes: Vec<u8>) -> Result<PublicKeys, String> {
    // A byte that is no text can only stand in a member that is not used, or in an id that no token has.
    let set: Json =
        serde_json::from_str(&muster_dialect::text::decode_unchecked(&bytes)).map_err(|why| why.to_string())?;
    let is_rs256 = |key: &&Json| {
        key["kty"] == "RSA" && key["use"] != "enc" && key["alg"].as_str().is_none_or(|name| name == "RS256")
    };
    let by_id = |key: &Json| {
        let text = |name: &str| key[name].as_str().ok_or(format!("a key has no {name}"));
        let (modulus, exponent) = (number(text("n")?)?, number(text("e")?)?);
        let public = if MODULUS_BYTES.contains(&modulus.len()) {
            Ok(RsaPublicKeyComponents { n: modulus, e: exponent })
        } else {
            Err(UNUSABLE_KEY)
        };
        Ok((text("kid")?.to_owned(), public))
    };
    let keys = set["keys"].as_array().into_iter().flatten().filter(is_rs256).map(by_id);
    let keys = keys.collect::<Result<BTreeMap<_, _>, String>>()?;
    if keys.is_empty() { Err("it has no key for RS256".to_owned()) } else { Ok(keys) }
}

fn usable_keys(bytes: Vec<u8>) -> Result<(), String> {
    check_sizes(&public_keys(bytes)?)
}

fn check_sizes(keys: &PublicKeys) -> Result<(), String> {
    match keys.iter().find(|(_, key)| key.is_err()) {
        Some((id, _)) => Err(format!("the tokens of key {id:?} are refused: an RSA key needs 2048 to 8192 bits")),
        None => Ok(()),
    }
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
    fn an_rsa_key_of_a_wrong_size_is_reported_and_leaves_the_others_in_use() {
        let set = |sizes: &[usize]| {
            let key = |bits: &usize| {
                let modulus = BASE64_URL_SAFE_NO_PAD.encode([vec![0], vec![0xff; bits / 8]].concat());
                serde_json::json!({ "kty": "RSA", "kid": bits.to_string(), "n": modulus, "e": "AQAB" })
            };
            serde_json::json!({ "keys": Vec::from_iter(sizes.iter().map(key)) }).to_string().into_bytes()
        };
        assert_eq!(usable_keys(set(&[2_048, 8_192])), Ok(()));
        for bits in [1_024, 2_040, 8_200] {
            let expected = format!("the tokens of key \"{bits}\" are refused: an RSA key needs 2048 to 8192 bits");
            assert_eq!(usable_keys(set(&[bits, 2_048])), Err(expected));
            assert!(public_keys(set(&[bits, 2_048])).unwrap()["2048"].is_ok());
        }
    }

    #[test]
    fn of_a_key_set_only_rs256_counts() {
        let ids = |text: &str| public_keys(text.into()).map(|keys| Vec::from_iter(keys.into_keys()));
        let set = r#"{"keys": [{"kty": "EC"}, {"kty": "RSA", "alg": "RSA-OAEP"}, {"kty": "RSA", "kid": "a", "n": "AQAB", "e": "AQAB"}]}"#;
        assert_eq!(ids(&format!("\u{feff}{set}\r\n")), Ok(vec!["a".to_owned()]));
        assert_eq!(ids(r#"{"keys": [{"kty": "EC"}]}"#), Err("it has no key for RS256".to_owned()));
    }
}
