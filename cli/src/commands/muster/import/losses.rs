//! What the old site restricts, and this cluster would not. An import changes nothing until the operator has accepted each.

use std::collections::BTreeMap;

use super::summary::printable;

/// Places of one loss that are printed. Of further ones only the number is.
const PLACES_SHOWN_MAX: usize = 20;

/// The places at which each loss occurs, by the name that `--accept` takes.
#[derive(Debug, Default)]
pub(super) struct Losses(BTreeMap<String, Vec<String>>);

impl Losses {
    pub(super) fn add(&mut self, name: &str, place: impl AsRef<str>) {
        self.0.entry(word_of(name)).or_default().push(printable(place.as_ref()));
    }

    /// The error lists the losses that are not among `accepted`, and the option that accepts them.
    pub(super) fn check(&self, accepted: &[String]) -> Result<(), String> {
        let mut lines = String::new();
        let mut names = accepted.to_vec();
        for (name, places) in self.0.iter().filter(|(name, _)| !is_accepted(name, accepted)) {
            names.push(name.clone());
            lines += &format!("  {name}:\n");
            for place in places.iter().take(PLACES_SHOWN_MAX) {
                lines += &format!("    {place}\n");
            }
            if places.len() > PLACES_SHOWN_MAX {
                lines += &format!("    and {} more\n", places.len() - PLACES_SHOWN_MAX);
            }
        }
        if lines.is_empty() {
            return Ok(());
        }
        Err(format!(
            "nothing was imported, because these limits and restrictions of Slurm would be lost:\n{lines}\
             Add what Muster lacks with \"muster config edit\", or change it in Slurm. To go on without them, add: --accept {}",
            names.join(",")
        ))
    }
}

pub(super) fn is_accepted(name: &str, accepted: &[String]) -> bool {
    let word = word_of(name);
    accepted.iter().any(|given| given.eq_ignore_ascii_case(&word))
}

/// The operator copies the name into a shell, and others have chosen parts of it.
fn word_of(name: &str) -> String {
    name.replace(|letter: char| !letter.is_ascii_alphanumeric() && !"-./:=@".contains(letter), "_")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_loss_has_to_be_named() {
        let mut losses = Losses::default();
        assert_eq!(losses.check(&[]), Ok(()));
        losses.add("MaxTRESRunMins", "of physics");
        losses.add("reservation/my res;", "its name has a blank");
        let why = losses.check(&["maxtresrunmins".to_owned()]).unwrap_err();
        assert!(why.ends_with("--accept maxtresrunmins,reservation/my_res_") && !why.contains("physics"), "{why}");
        assert_eq!(losses.check(&["MaxTRESRunMins".to_owned(), "reservation/my_res_".to_owned()]), Ok(()));
    }
}
