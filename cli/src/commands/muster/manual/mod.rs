//! `muster manuals DIR`: writes man pages and shell completions. They come from the tables of options and from the
//! texts of `help`, so they cannot differ from the commands.

mod bash;
mod command;
mod fence_conf;
mod fish;
mod roff;
mod zsh;

use std::path::Path;
use std::{fs, io};

use self::command::Command;
use super::command_line::Subcommand;
use super::told;
use crate::connect::os_error;

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("manuals", |it| run(it.operand()))
    .about("DIR", "write man pages and shell completions, in the layout of /usr/share")];

/// Writes the files in the layout of /usr/share.
fn run(dir: &str) -> u8 {
    let fence_conf = ("man/man5/fence.conf.5".to_owned(), fence_conf::page());
    for (path, text) in Command::all().iter().flat_map(files).chain([fence_conf]) {
        let path = Path::new(dir).join(path);
        if let Err(error) = write(&path, &text) {
            return told(&format!("{}: {}", path.display(), os_error(&error)));
        }
    }
    0
}

fn files(command: &Command) -> [(String, String); 4] {
    let name = command.name;
    [
        (format!("man/man1/{name}.1"), roff::page(command)),
        (format!("bash-completion/completions/{name}"), bash::script(command)),
        (format!("zsh/site-functions/_{name}"), zsh::script(command)),
        (format!("fish/vendor_completions.d/{name}.fish"), fish::script(command)),
    ]
}

fn write(path: &Path, text: &str) -> io::Result<()> {
    path.parent().map_or(Ok(()), fs::create_dir_all)?;
    fs::write(path, text)
}

#[cfg(test)]
mod tests {
    use muster_dialect::options::Support;

    use super::*;

    fn command(name: &str) -> Command {
        Command::all().into_iter().find(|command| command.name == name).unwrap()
    }

    /// What bash offers for the last word. `sinfo` knows two partitions.
    fn offers(line: &str) -> String {
        let words: Vec<&str> = line.split(' ').collect();
        let ask = format!(
            "{}\nsinfo() {{ echo debug long; }}\nCOMP_WORDS=(\"$@\") COMP_CWORD=$(($# - 1))\n_muster_$1\necho ${{COMPREPLY[*]}}",
            bash::script(&command(words[0]))
        );
        let output = std::process::Command::new("bash").args(["-c", &ask, "bash"]).args(words).output().unwrap();
        String::from_utf8(output.stdout).unwrap().trim().to_owned()
    }

    #[test]
    fn bash_completes_options_values_and_verbs() {
        assert_eq!(offers("sbatch --partit"), "--partition");
        assert_eq!(offers("sbatch --cluster-c"), "", "refused options are not offered");
        assert_eq!(offers("sbatch -p d"), "debug");
        assert_eq!(offers("srun --partition ="), "debug long");
        assert_eq!(offers("srun --partition = l"), "long");
        assert_eq!(offers("scontrol requ"), "requeue requeuehold");
        assert_eq!(offers("sacctmgr mod"), "modify");
        assert_eq!(offers("muster upgrade "), "check finish nodes status");
        assert_eq!(offers("muster upgrade nodes --b"), "--batch");
    }

    #[test]
    fn a_page_has_each_option_and_names_the_refused_ones() {
        let page = roff::page(&command("sbatch"));
        assert!(
            page.contains(".TP\n\\fB\\-A\\fR, \\fB\\-\\-account\\fR=\\fIname\\fR\ncharge the job to this account\n")
        );
        let (built, refused) = page.split_once(".SH NOT SUPPORTED").unwrap();
        assert!(refused.contains("\\-\\-layout") && !built.contains("\\-\\-layout"));
        assert!(Command::all().iter().all(|command| !command.summary.is_empty()));
    }

    #[test]
    fn the_pages_mark_each_option_that_is_refused_or_has_no_effect() {
        for command in Command::all() {
            let page = roff::page(&command);
            for opt in command.options().chain(command.refused()) {
                let mark = match opt.support {
                    Support::Acts => continue,
                    Support::Refused(why) => format!("{} (not supported: {why})", opt.about),
                    Support::Met(why) => format!("{} (no effect: {why})", opt.about),
                };
                assert!(page.contains(&roff::text(&mark)), "{} --{}", command.name, opt.long);
            }
        }
        let sbatch = command("sbatch");
        for name in ["mem-update", "profile", "mcs-label"] {
            assert!(sbatch.options().any(|opt| opt.long == name && matches!(opt.support, Support::Met(_))), "{name}");
        }
    }
}
