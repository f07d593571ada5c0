//! The man page of `fence.conf`, from the table of its keys.

use muster_dialect::conf::{FENCE_KEYS, FenceKey};

use super::roff::{head, section, text};

const DESCRIPTION: &str = "\
Muster runs the jobs of a lost node again only after proof that their old processes are gone. This file names the \
agents that switch such a node off, and says what else counts as proof. It is optional, lies next to `slurm.conf`, and \
has the same syntax. `muster config apply` puts it in force, and `muster fence NODE --dry-run` tries a node's agents.";

const END: &str = r#".SH EXAMPLE
.nf
MaxFences=3 FenceWindow=600
NodeName=n[1\-99] Agent=fence_ipmilan PasswordFile=/etc/slurm/bmc.key \e
  Parameters="ip=bmc\-%n username=fence lanplus=1"
.fi
.SH SEE ALSO
.BR muster (1),
.I /usr/share/doc/muster/docs/operating/failed\-nodes.md
"#;

pub(super) fn page() -> String {
    let keys = FENCE_KEYS.map(|(title, rows)| section(&title.to_uppercase(), rows.iter().map(entry).collect()));
    head("fence.conf", 5, "files", "how Muster proves that the jobs of a lost node have ended")
        + &section("DESCRIPTION", paragraph(DESCRIPTION))
        + &keys.concat()
        + END
}

fn entry((key, meaning): &FenceKey) -> String {
    let default = if key.default.is_empty() { String::new() } else { format!(" Default: `{}`.", key.default) };
    format!(".TP\n.B {}\n{}", key.name, paragraph(&format!("{meaning}{default}")))
}

/// Words between backticks become bold.
fn paragraph(marked: &str) -> String {
    let part = |(at, part): (usize, &str)| if at % 2 == 1 { format!("\\fB{part}\\fR") } else { part.to_owned() };
    text(marked).split('`').enumerate().map(part).collect::<String>() + "\n"
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_key_has_its_meaning_and_its_default() {
        let entry = ".TP\n.B FenceWindow\nSeconds over which \\fBMaxFences\\fR counts. Default: \\fB600\\fR.\n";
        assert!(super::page().contains(entry));
    }
}
