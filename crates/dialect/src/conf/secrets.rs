//! What users and nodes must not read: the scripts of the controllers, the parameters of fence agents, and the password in
//! `JobCompLoc`.

use super::extensions::is_private;
use super::public_fence::FenceFile;

/// Stands in place of a password.
pub const HIDDEN_PASSWORD: &str = "***";

/// The files of a version that users and nodes get. The first one is slurm.conf.
pub fn public_files(files: &[(String, String)]) -> Vec<(String, String)> {
    let public = files.iter().filter(|(path, _)| !is_private(path, &files[0].0));
    let mut public: Vec<_> = public.map(|(path, text)| (path.clone(), public_text(text))).collect();
    let Some(fence) = FenceFile::of(files) else { return public };
    let Some(fence_text) = fence.public_text() else { return public };
    for (path, text) in &mut public {
        if path == fence.path {
            text.clone_from(&fence_text);
        } else if fence.includes.contains(path) {
            // Another file may include it too, if it has no settings.
            text.clear();
        }
    }
    public
}

/// It also changes comments, and lines that a later one overrides.
pub(super) fn public_text(text: &str) -> String {
    let mut public = text.to_owned();
    for (at, key) in text.to_ascii_lowercase().rmatch_indices("jobcomploc") {
        let rest = public[at + key.len()..].trim_start_matches([' ', '\t', '=', '"', '\\', '\r', '\n']);
        // A value may continue on the next line.
        let length =
            rest.replace("\\\r\n", "___").replace("\\\n", "__").find(char::is_whitespace).unwrap_or(rest.len());
        let (start, value) = (public.len() - rest.len(), public_url(&rest[..length]));
        public.replace_range(start..start + length, &value);
    }
    public
}

/// The URL may lack its scheme. A path stays as it is.
pub(super) fn public_url(url: &str) -> String {
    let (scheme, rest) = url.split_at(url.find("://").map_or(0, |at| at + 3));
    match rest.rsplit_once('@').and_then(|(login, place)| Some((login.split_once(':')?.0, place))) {
        Some((user, place)) if !user.contains('/') => format!("{scheme}{user}:{HIDDEN_PASSWORD}@{place}"),
        _ => url.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_password_is_hidden() {
        for (text, public) in [
            ("JobCompLoc=https://me:a:b@c@h:9/i # x@y\r\n", "JobCompLoc=https://me:***@h:9/i # x@y\r\n"),
            (
                "#jobcomploc = \"me:ä@h\"\nJobCompLoc=\\\n me:a\\\nb@h",
                "#jobcomploc = \"me:***@h\"\nJobCompLoc=\\\n me:***@h",
            ),
        ] {
            assert_eq!(public_text(text), public);
        }
        let plain = "JobCompLoc=/a:b@c\nJobCompLoc=http://me@h:9/i\nComment=a:b@c JobCompLoc";
        assert_eq!(public_text(plain), plain);
    }
}
