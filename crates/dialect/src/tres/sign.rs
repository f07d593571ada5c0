//! `cpu+=4` and `cpu-=4` of sacctmgr.

/// The sign and the resource of a relative change of a limit, which names it as `+cpu` or `-cpu`.
pub fn split_sign(name: &str) -> Option<(char, &str)> {
    ['+', '-'].into_iter().find_map(|sign| Some((sign, name.strip_prefix(sign)?)))
}
