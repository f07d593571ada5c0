//! The id of a job. Each cluster counts its own jobs, so an id carries its cluster, as in slurm-drmaa: `12.beta`.

use std::fmt;

use crate::error::{Code, Outcome};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct JobId<'a> {
    /// A number, or two for a task of an array. So it is never taken for an option or a list.
    pub(crate) number: &'a str,
    /// `None`: the cluster of this host.
    pub(crate) cluster: Option<&'a str>,
}

impl<'a> JobId<'a> {
    pub(crate) fn parse(text: &'a str) -> Outcome<Self> {
        let (number, cluster) = text.split_once('.').map_or((text, None), |(number, cluster)| (number, Some(cluster)));
        let is_number = |part: &str| part.bytes().all(|it| it.is_ascii_digit()) && part.parse::<u32>().is_ok();
        let is_one_cluster = |name: &str| !name.is_empty() && !name.contains(',') && !name.eq_ignore_ascii_case("all");
        if !number.splitn(2, '_').all(is_number) || !cluster.is_none_or(is_one_cluster) {
            return Err(Code::InvalidJob.because(format!("{text} is no job id")));
        }
        Ok(Self { number, cluster })
    }

    /// The id of a task of this array.
    pub(crate) fn task(self, task: i32) -> String {
        JobId { number: &format!("{}_{task}", self.number), cluster: self.cluster }.to_string()
    }
}

impl fmt::Display for JobId<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.cluster {
            Some(cluster) => write!(f, "{}.{cluster}", self.number),
            None => f.write_str(self.number),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_no_option_and_no_list() {
        for id in ["7", "7_2", "7.beta", "7_2.beta"] {
            assert!(JobId::parse(id).is_ok_and(|parsed| parsed.to_string() == id), "{id}");
        }
        for id in ["", "-u", "7,8", "7_", "+7", "7.", ".beta", "7.ALL", "7.a,b"] {
            assert!(JobId::parse(id).is_err(), "{id}");
        }
    }
}
