//! Completion for zsh, by `_arguments` of zshcompsys(1).

use muster_dialect::options::{Opt, Takes};

use super::command::{Command, lister, spellings};

pub(super) fn script(command: &Command) -> String {
    let tree = command.tree();
    let mut script = format!("#compdef {}\n# Written by `muster manuals`.\n", command.name);
    let mut specs: Vec<String> = command.options().flat_map(specs).collect();
    if !tree.is_empty() {
        specs.push(format!("1:command:({})", tree.keys().copied().collect::<Vec<_>>().join(" ")));
        script += "case $CURRENT:$words[2]:$PREFIX in\n";
        for (verb, following) in &tree {
            let options: String = following.options.iter().map(|name| format!(" --{name}")).collect();
            let words: String = following.words.iter().map(|word| format!(" {word}")).collect();
            script += &format!("  <3->:{verb}:-*) compadd --{options} && return ;;\n");
            script += &format!("  3:{verb}:*) compadd --{words} && return ;;\n");
        }
        script += "esac\n";
    }
    specs.push("*:file:_files".to_owned());
    let quoted: String = specs.iter().map(|spec| format!(" \\\n  {}", muster_dialect::shell::quoted(spec))).collect();
    format!("{script}_arguments -s -S{quoted}\n")
}

fn specs(opt: &Opt) -> Vec<String> {
    let escaped = |text: &str| text.replace('[', r"\[").replace(']', r"\]").replace(':', r"\:");
    let action = lister(opt).map_or_else(|| "_files".to_owned(), |lister| format!("{{compadd -- $({lister})}}"));
    let (about, value) = (escaped(opt.about), escaped(opt.value));
    let spec = |name: String| match (opt.takes, name.starts_with("--")) {
        (Takes::No, _) => format!("*{name}[{about}]"),
        (Takes::Required, true) => format!("{name}=[{about}]:{value}:{action}"),
        (Takes::Required, false) => format!("{name}+[{about}]:{value}:{action}"),
        (Takes::Optional, true) => format!("{name}=-[{about}]::{value}:{action}"),
        (Takes::Optional, false) => format!("{name}-[{about}]::{value}:{action}"),
    };
    spellings(opt).into_iter().map(spec).collect()
}
