//! `EnvExclude` and `RunTimeEnvExclude`: extended regular expressions of POSIX, which the C library matches.

use std::ffi::CString;
use std::mem::MaybeUninit;

use anyhow::{Result, ensure};
use muster_dialect::raw;
use nix::libc::{REG_EXTENDED, REG_NOSUB, regcomp, regexec, regfree};

use crate::stepd::plan::environment::Environment;

/// The variables whose `NAME=value` does not match. An empty pattern excludes nothing.
pub(super) fn without_matches(env: &Environment, pattern: &str) -> Result<Environment> {
    let mut kept = env.clone();
    if pattern.is_empty() {
        return Ok(kept);
    }
    let (text, mut compiled) = (CString::new(pattern)?, MaybeUninit::uninit());
    // SAFETY: regcomp fills the structure, and the text is a C string.
    let status = unsafe { regcomp(compiled.as_mut_ptr(), text.as_ptr(), REG_EXTENDED | REG_NOSUB) };
    ensure!(status == 0, "oci.conf: {pattern} is no extended regular expression");
    // SAFETY: the structure is filled, and no places of matches are asked for.
    let matches = |pair: CString| unsafe { regexec(compiled.as_ptr(), pair.as_ptr(), 0, std::ptr::null_mut(), 0) == 0 };
    kept.retain(|name, value| !CString::new(raw::bytes(&format!("{name}={value}"))).is_ok_and(matches));
    // SAFETY: the structure is filled, and not used afterwards.
    unsafe { regfree(compiled.as_mut_ptr()) };
    Ok(kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pattern_is_matched_against_name_and_value() {
        let pairs = [("SLURM_CONF", "a"), ("SLURM_CONF_SERVER", "b"), ("SLURM_CONFIG", "c"), ("X", "SLURM_CONF=")];
        let env: Environment = pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
        let kept = without_matches(&env, "^(SLURM_CONF|SLURM_CONF_SERVER)=").unwrap();
        assert_eq!(kept.keys().collect::<Vec<_>>(), ["SLURM_CONFIG", "X"]);
        assert_eq!(without_matches(&env, "").unwrap(), env);
        assert!(without_matches(&env, "(").is_err());
    }
}
