//! The directives with which a job asks for a burst buffer, by Slurm's "Burst Buffer Guide".

/// The powers of 1000 or 1024, from the first.
const PREFIXES: [&str; 5] = ["K", "M", "G", "T", "P"];

/// The lines at the top of a script that begin with `prefix`, and belong to this component of the job.
pub fn directives<'a>(script: &'a str, prefix: &'a str, component: u32) -> impl Iterator<Item = &'a str> {
    head(script).filter(move |(of, line)| *of == component && line.starts_with(prefix)).map(|(_, line)| line.trim_end())
}

/// The last value of a key such as `pool=`.
pub fn value<'a>(directives: &'a str, key: &str) -> Option<&'a str> {
    directives.split_whitespace().rev().find_map(|word| word.strip_prefix(key))
}

/// The script as `burst_buffer.lua` reads it. `all`: the component's directives, those of options first. `fill` may change each.
pub fn script_copy(script: &str, prefix: &str, component: u32, all: &str, fill: impl Fn(&str) -> String) -> String {
    let (first, mut rest) = script.split_once('\n').unwrap_or(("#!/bin/bash", ""));
    let of_options = all.lines().count().saturating_sub(directives(rest, prefix, component).count());
    let mut copy = format!("{first}\n");
    copy.extend(all.lines().take(of_options).map(|line| fill(line) + "\n"));
    for (of, line) in head(rest) {
        rest = &rest[line.len()..];
        match line.starts_with(prefix) {
            true if of == component => copy += &fill(line),
            true => copy += &line.replacen('#', "#EXCLUDED ", 1),
            false => copy += line,
        }
    }
    copy + rest
}

/// Replaces symbols such as `%j`, up to a backslash. A value cannot begin a new line.
pub fn replace_symbols(line: &str, value_of: impl Fn(char) -> Option<String>) -> String {
    let (open, closed) = line.split_once('\\').unwrap_or((line, ""));
    let (mut letters, mut text) = (open.chars().peekable(), String::new());
    while let Some(letter) = letters.next() {
        let symbol = letters.peek().filter(|_| letter == '%');
        match symbol.and_then(|it| if *it == '%' { Some("%".to_owned()) } else { value_of(*it) }) {
            Some(value) => {
                text += &value.replace(char::is_control, "_");
                letters.next();
            }
            None => text.push(letter),
        }
    }
    text + closed.strip_prefix('\\').unwrap_or(closed)
}

/// `K` and `KiB` are 1024, and `KB` is 1000. `N` (nodes) counts as 1.
pub fn parse_size(text: &str) -> Option<u64> {
    let (digits, unit) = text.split_at(text.find(|it: char| !it.is_ascii_digit()).unwrap_or(text.len()));
    let unit = unit.to_ascii_uppercase();
    let factor = match (1..).zip(PREFIXES).find_map(|(power, prefix)| Some((power, unit.strip_prefix(prefix)?))) {
        Some((power, "" | "IB")) => 1024_u64.pow(power),
        Some((power, "B")) => 1000_u64.pow(power),
        None if unit.is_empty() || unit == "N" => 1,
        _ => return None,
    };
    digits.parse::<u64>().ok()?.checked_mul(factor)
}

/// With the largest unit that divides it.
pub fn print_size(size: u64) -> String {
    let units = (1..).zip(PREFIXES).flat_map(|(n, it)| [(1000_u64.pow(n), it, "B"), (1024_u64.pow(n), it, "iB")]);
    let unit = units.filter(|(factor, ..)| size != 0 && size.is_multiple_of(*factor)).last();
    unit.map_or_else(|| size.to_string(), |(factor, prefix, end)| format!("{}{prefix}{end}", size / factor))
}

/// The lines before the first command, with their line breaks. Each has the number of its component.
fn head(script: &str) -> impl Iterator<Item = (u32, &str)> {
    let lines = script.split_inclusive('\n').take_while(|it| it.trim_start().chars().next().is_none_or(|it| it == '#'));
    lines.scan(0, |component, line| {
        let word = line.strip_prefix("#SBATCH").and_then(|it| it.split_whitespace().next()).unwrap_or_default();
        *component += u32::from(["hetjob", "packjob"].iter().any(|it| it.eq_ignore_ascii_case(word)));
        Some((*component, line))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_component_sees_its_own_directives_and_a_name_adds_none() {
        let script = "#!/bin/sh\n#B a\n\n#SBATCH hetjob\n#B %x %%x %q \\%x\ntrue\n#B late";
        assert_eq!(Vec::from_iter(directives(script, "#B", 0)), ["#B a"]);
        let fill = |line: &str| replace_symbols(line, |it| (it == 'x').then(|| "n\n#B".to_owned()));
        assert_eq!(
            script_copy(script, "#B", 1, "#B option\n#B own", fill),
            "#!/bin/sh\n#B option\n#EXCLUDED B a\n\n#SBATCH hetjob\n#B n_#B %x %q %x\ntrue\n#B late"
        );
    }

    #[test]
    fn sizes_have_both_kinds_of_units() {
        let shown = ["0", "1500", "2kb", "10000K", "4GiB", "3N"].map(|it| print_size(parse_size(it).unwrap()));
        assert_eq!(shown, ["0", "1500", "2KB", "10000KiB", "4GiB", "3"]);
        assert_eq!(["", "x", "-1", "1.5G", "1Kx", "99999999P"].map(parse_size), [None; 6]);
    }
}
