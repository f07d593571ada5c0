//! `#PBS` lines of scripts that were written for Torque or PBS Pro, as options of sbatch. The meanings are those that
//! sbatch 22.05 gave them.

/// The result of [`translate`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Translation {
    /// Each as `--name` or `--name=value`.
    pub options: Vec<String>,
    /// Options and resources for which sbatch has nothing, as they were written.
    pub unknown: Vec<String>,
}

/// Options whose value stays as it is.
const RENAMED: [(char, &str); 11] = [
    ('A', "account"),
    ('d', "chdir"),
    ('e', "error"),
    ('J', "array"),
    ('M', "mail-user"),
    ('N', "job-name"),
    ('o', "output"),
    ('p', "nice"),
    ('q', "partition"),
    ('t', "array"),
    ('w', "chdir"),
];
/// Options without a value.
const FLAGS: &str = "hIVXz";

/// `words`: those of all lines.
#[must_use]
pub fn translate(words: &[String]) -> Translation {
    let (mut out, mut words) = (Translation::default(), words.iter());
    while let Some(word) = words.next() {
        let mut letters = word.chars();
        let (Some('-'), Some(letter)) = (letters.next(), letters.next()) else {
            out.unknown.push(word.clone());
            continue;
        };
        let is_separate = letters.as_str().is_empty() && !FLAGS.contains(letter);
        out.option(letter, if is_separate { words.next().map_or("", String::as_str) } else { letters.as_str() });
    }
    out
}

impl Translation {
    fn add(&mut self, name: &str, value: impl std::fmt::Display) {
        self.options.push(format!("--{name}={value}"));
    }

    fn option(&mut self, letter: char, value: &str) {
        if let Some((_, name)) = RENAMED.iter().find(|(known, _)| *known == letter) {
            return self.add(name, value);
        }
        match (letter, value) {
            // sbatch does these by default.
            ('V', _) | ('j', "oe" | "eo") => {}
            ('h', _) => self.options.push("--hold".to_owned()),
            ('r', "y") => self.options.push("--requeue".to_owned()),
            ('r', "n") => self.options.push("--no-requeue".to_owned()),
            ('v', _) => self.add("export", format!("ALL,{value}")),
            ('m', _) => self.mail(value),
            ('l', _) => value.split(',').for_each(|resource| self.resource(resource)),
            ('W', _) if value.starts_with("depend=") => self.add("dependency", &value["depend=".len()..]),
            _ => self.unknown.push(format!("-{letter} {value}").trim_end().to_owned()),
        }
    }

    fn mail(&mut self, letters: &str) {
        let all = [('b', "BEGIN"), ('e', "END"), ('a', "FAIL")];
        let types: Vec<&str> = all.iter().filter(|(letter, _)| letters.contains(*letter)).map(|(_, it)| *it).collect();
        self.add("mail-type", if types.is_empty() { "NONE".to_owned() } else { types.join(",") });
    }

    fn resource(&mut self, text: &str) {
        let (name, value) = text.split_once('=').unwrap_or((text, ""));
        let size = value.trim_end_matches(['b', 'B']);
        match name {
            "walltime" => self.add("time", value),
            // First, so that `walltime` wins.
            "cput" | "pcput" => self.options.insert(0, format!("--time={value}")),
            "mem" => self.add("mem", size),
            "file" => self.add("tmp", size),
            "nice" => self.add("nice", value),
            "ncpus" => self.add("mincpus", value),
            "mpiprocs" => self.add("ntasks-per-node", value),
            "gpus" | "ngpus" | "naccelerators" => self.add("gres", format!("gpu:{value}")),
            "nodes" => self.nodes(value),
            "select" if !value.contains('+') => self.select(value),
            _ => self.unknown.push(format!("-l {text}")),
        }
    }

    /// Torque: `2:ppn=4:gpus=1+host:ppn=2`.
    fn nodes(&mut self, text: &str) {
        let (mut nodes, mut tasks, mut hosts) = (0_u32, 0_u32, Vec::new());
        for chunk in text.split('+') {
            let first = chunk.split(':').next().unwrap_or_default();
            // `1+ppn=2`: a chunk without nodes gives the processors of the others.
            if let Some(each) = number(first, "ppn=").filter(|_| nodes > 0) {
                tasks = nodes.saturating_mul(each);
                continue;
            }
            let count = first.parse::<u32>().inspect_err(|_| hosts.push(first)).unwrap_or(1);
            nodes = nodes.saturating_add(count);
            tasks = tasks.saturating_add(count.saturating_mul(number(chunk, "ppn=").unwrap_or(1)));
            chunk.split(':').skip(1).filter(|part| number(part, "ppn=").is_none()).for_each(|part| self.resource(part));
        }
        self.add("nodes", nodes);
        if text.contains("ppn=") {
            self.add("ntasks", tasks);
        }
        if !hosts.is_empty() {
            self.add("nodelist", hosts.join(","));
        }
    }

    /// PBS Pro: `2:ncpus=4:mpiprocs=2:mem=1gb`.
    fn select(&mut self, chunk: &str) {
        let mut parts = chunk.split(':').peekable();
        self.add("nodes", parts.next_if(|part| !part.contains('=')).unwrap_or("1"));
        parts.for_each(|part| self.resource(part));
        if let Some((cpus, tasks)) = number(chunk, "ncpus=").zip(number(chunk, "mpiprocs="))
            && cpus > tasks
            && cpus.is_multiple_of(tasks)
        {
            self.add("cpus-per-task", cpus / tasks);
        }
    }
}

fn number(chunk: &str, key: &str) -> Option<u32> {
    chunk.split(':').find_map(|part| part.strip_prefix(key)?.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(line: &str) -> Translation {
        translate(&line.split(' ').map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn lines_become_options_of_sbatch() {
        for (line, options) in [
            ("-N a -V -qshort -j oe -m abe", "--job-name=a --partition=short --mail-type=BEGIN,END,FAIL"),
            ("-l walltime=1:02:03,mem=2gb -W depend=singleton", "--time=1:02:03 --mem=2g --dependency=singleton"),
            ("-l nodes=1+ppn=2", "--nodes=1 --ntasks=2"),
            ("-l nodes=2:ppn=3:gpus=1+n7", "--gres=gpu:1 --nodes=3 --ntasks=7 --nodelist=n7"),
            ("-l select=2:ncpus=4:mpiprocs=2", "--nodes=2 --mincpus=4 --ntasks-per-node=2 --cpus-per-task=2"),
        ] {
            assert_eq!((of(line).options.join(" ").as_str(), of(line).unknown.len()), (options, 0));
        }
    }

    #[test]
    fn what_has_no_counterpart_is_named() {
        assert_eq!(
            of("-S /bin/sh -l nodes=1:ib,vmem=1gb - -z").unknown,
            ["-S /bin/sh", "-l ib", "-l vmem=1gb", "-", "-z"]
        );
    }
}
