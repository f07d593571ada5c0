//! From the attributes of a job template to the options and the script of sbatch.

use std::collections::BTreeMap;

use crate::categories::Categories;
use crate::error::{Code, Outcome};
use crate::native;

/// Attributes with one value.
pub(crate) const SCALARS: [&str; 13] = [
    "drmaa_remote_command",
    "drmaa_js_state",
    "drmaa_wd",
    "drmaa_job_category",
    "drmaa_native_specification",
    "drmaa_block_email",
    "drmaa_start_time",
    "drmaa_job_name",
    "drmaa_input_path",
    "drmaa_output_path",
    "drmaa_error_path",
    "drmaa_join_files",
    "drmaa_wct_hlimit",
];
/// Attributes with a list.
pub(crate) const VECTORS: [&str; 3] = ["drmaa_v_argv", "drmaa_v_env", "drmaa_v_email"];

const INDEX: &str = "$drmaa_incr_ph$";
const HOME: &str = "$drmaa_hd_ph$";
const DIRECTORY: &str = "$drmaa_wd_ph$";

#[derive(Default)]
pub(crate) struct Template(BTreeMap<&'static str, Vec<String>>);

impl Template {
    /// `names`: [`SCALARS`] or [`VECTORS`].
    pub(crate) fn set(&mut self, names: &[&'static str], name: &str, values: Vec<String>) -> Outcome {
        self.0.insert(known(names, name)?, values);
        Ok(())
    }

    pub(crate) fn get(&self, names: &[&'static str], name: &str) -> Outcome<&[String]> {
        known(names, name).map(|name| self.list(name))
    }

    /// A later option wins. So the attributes override the category, and the native specification overrides both.
    pub(crate) fn options(&self, categories: &Categories) -> Outcome<Vec<String>> {
        let mut of_category = native::options(categories.specification(self.one("drmaa_job_category"))?)?;
        let of_job = native::options(self.one("drmaa_native_specification").unwrap_or_default())?;
        if of_job.iter().any(|option| native::is_memory(option)) {
            of_category.retain(|option| !native::is_memory(option));
        }
        if self.joins_files() {
            of_category.retain(|option| !native::is_error_file(option));
        }
        let program = self.one("drmaa_remote_command").and_then(|path| path.rsplit('/').next());
        let default_name = Vec::from_iter(program.map(|name| format!("--job-name={name}")));
        Ok([default_name, of_category, self.attribute_options()?, of_job].concat())
    }

    fn joins_files(&self) -> bool {
        self.one("drmaa_join_files") == Some("y")
    }

    fn attribute_options(&self) -> Outcome<Vec<String>> {
        let is_joined = self.joins_files();
        let has_mail = self.one("drmaa_block_email") != Some("1") && !self.list("drmaa_v_email").is_empty();
        let valued = [
            ("job-name", self.one("drmaa_job_name").map(str::to_owned)),
            ("chdir", self.directory().filter(|path| !path.contains(INDEX))),
            ("input", self.file("drmaa_input_path")),
            ("output", self.file("drmaa_output_path")),
            ("error", self.file("drmaa_error_path").filter(|_| !is_joined)),
            ("begin", self.one("drmaa_start_time").map(start_time).transpose()?),
            ("time", self.one("drmaa_wct_hlimit").map(time_limit).transpose()?),
            ("mail-user", has_mail.then(|| self.list("drmaa_v_email").join(","))),
            ("mail-type", has_mail.then(|| "END,FAIL".to_owned())),
        ];
        let mut options: Vec<String> =
            valued.into_iter().filter_map(|(name, value)| Some(format!("--{name}={}", value?))).collect();
        options.extend((self.one("drmaa_js_state") == Some("drmaa_hold")).then(|| "--hold".to_owned()));
        Ok(options)
    }

    pub(crate) fn script(&self) -> Outcome<String> {
        let missing = || Code::InvalidAttributeValue.because("the template has no drmaa_remote_command");
        let program = self.one("drmaa_remote_command").ok_or_else(missing)?;
        let variables = self.list("drmaa_v_env");
        if let Some(odd) = variables.iter().find(|pair| !pair.contains('=')) {
            return Err(Code::InvalidAttributeFormat.because(format!("{odd} is not NAME=value")));
        }
        let all = |words: &[String]| words.iter().map(|word| format!(" {}", quoted(word))).collect::<String>();
        let enter =
            self.directory().filter(|path| path.contains(INDEX)).map(|path| format!("cd {} || exit\n", quoted(&path)));
        // env would take a program with `=` in its path for a variable.
        let start = format!("exec env --{} /bin/sh -c 'exec \"$@\"' sh", all(variables));
        Ok(format!(
            "#!/bin/sh\n{}{start} {}{}\n",
            enter.unwrap_or_default(),
            quoted(program),
            all(self.list("drmaa_v_argv"))
        ))
    }

    fn list(&self, name: &str) -> &[String] {
        self.0.get(name).map_or(&[], Vec::as_slice)
    }

    fn one(&self, name: &str) -> Option<&str> {
        self.list(name).first().map(String::as_str).filter(|value| !value.is_empty())
    }

    fn directory(&self) -> Option<String> {
        self.one("drmaa_wd").map(with_home)
    }

    /// `[host]:path` as a pattern of sbatch. All hosts see the same files.
    fn file(&self, name: &str) -> Option<String> {
        let value = self.one(name)?;
        let path = value.split_once(':').filter(|(host, _)| !host.contains('/')).map_or(value, |(_, path)| path);
        let path = with_home(path).replace(DIRECTORY, &self.directory().unwrap_or_else(|| ".".to_owned()));
        Some(path.replace(INDEX, "%a"))
    }
}

fn known(names: &[&'static str], name: &str) -> Outcome<&'static str> {
    let found = names.iter().find(|known| **known == name);
    found.copied().ok_or_else(|| Code::InvalidArgument.because(format!("{name} is no such attribute")))
}

fn with_home(path: &str) -> String {
    path.replace(HOME, &std::env::var("HOME").unwrap_or_default())
}

/// One word of the shell. Only the index of a bulk job is expanded.
fn quoted(word: &str) -> String {
    format!("'{}'", word.replace('\'', r"'\''").replace(INDEX, "'\"$SLURM_ARRAY_TASK_ID\"'"))
}

/// `[[h:]m:]s` as sbatch takes it.
fn time_limit(text: &str) -> Outcome<String> {
    let add = |sum: u32, part: &str| sum.checked_mul(60)?.checked_add(part.parse().ok()?);
    let seconds = text.splitn(3, ':').try_fold(0, add);
    let invalid = || Code::InvalidAttributeFormat.because(format!("drmaa_wct_hlimit {text} is not [[h:]m:]s"));
    seconds.map(|seconds| format!("{}:{}", seconds / 60, seconds % 60)).ok_or_else(invalid)
}

fn start_time(text: &str) -> Outcome<String> {
    match text.split_whitespace().collect::<Vec<_>>()[..] {
        [time] => Ok(time.to_owned()),
        [date, time] if date.len() == "2026/01/31".len() => Ok(format!("{}T{time}", date.replace('/', "-"))),
        _ => {
            Err(Code::InvalidAttributeFormat.because(format!("drmaa_start_time {text} is not [CCYY/MM/DD] hh:mm[:ss]")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn template(pairs: &[(&str, &str)]) -> Template {
        let (mut made, names) = (Template::default(), [&SCALARS[..], &VECTORS].concat());
        pairs.iter().for_each(|(name, value)| made.set(&names, name, vec![value.to_string()]).unwrap());
        made
    }

    #[test]
    fn attributes_become_options_and_the_native_ones_come_last() {
        let made = template(&[
            ("drmaa_native_specification", "-t 5  --comment='a b'"),
            ("drmaa_remote_command", "/bin/true"),
            ("drmaa_wd", "/w"),
            ("drmaa_output_path", "host:$drmaa_wd_ph$/o.$drmaa_incr_ph$"),
            ("drmaa_wct_hlimit", "1:00:30"),
        ]);
        let options =
            ["--job-name=true", "--chdir=/w", "--output=/w/o.%a", "--time=60:30", "--time=5", "--comment=a b"];
        assert_eq!(made.options(&Categories::default()).unwrap(), options);
        assert_eq!(
            template(&[("drmaa_native_specification", "-J 'a")]).options(&Categories::default()).unwrap_err().code,
            Code::InvalidAttributeFormat
        );
    }

    #[test]
    fn a_job_overrides_its_category() {
        let mut categories = Categories::default();
        categories.add("job_categories: { default: '-t 1:00 --mem-per-cpu 5' }").unwrap();
        assert_eq!(template(&[]).options(&categories).unwrap(), ["--time=1:00:00", "--mem-per-cpu=5"]);
        let made = template(&[("drmaa_wct_hlimit", "90"), ("drmaa_native_specification", "--mem=9")]);
        assert_eq!(made.options(&categories).unwrap(), ["--time=1:00:00", "--time=1:30", "--mem=9"]);
    }

    #[test]
    fn a_job_that_joins_its_files_does_not_get_the_error_file_of_its_category() {
        let mut categories = Categories::default();
        categories.add("job_categories: { default: '-e /a -e/b -N2' }").unwrap();
        assert_eq!(template(&[]).options(&categories).unwrap(), ["--error=/a", "-e/b", "-N2"]);
        assert_eq!(template(&[("drmaa_join_files", "y")]).options(&categories).unwrap(), ["-N2"]);
    }

    #[test]
    fn arguments_and_variables_stay_text() {
        let made =
            template(&[("drmaa_remote_command", "a=b"), ("drmaa_v_argv", "it's $(x)"), ("drmaa_v_env", "X=`y`")]);
        let script = "#!/bin/sh\nexec env -- 'X=`y`' /bin/sh -c 'exec \"$@\"' sh 'a=b' 'it'\\''s $(x)'\n";
        assert_eq!(made.script().unwrap(), script);
    }
}
