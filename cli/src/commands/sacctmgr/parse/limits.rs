//! Limits: how options name them, and how their values are written.

use muster_dialect::time::TimeLimit;
use muster_dialect::tres::{TresList, TresName};
use muster_fields::accounts::NO_LIMIT;
use muster_proto::durable::{Limit, LimitKind};

use super::word::Word;

/// How the value of an option is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Form {
    Count,
    /// A time, which is kept in minutes.
    Wall,
    /// `cpu=4,mem=2G`
    Tres,
    /// A number of this resource.
    Of(&'static str),
}

/// An option that sets a limit.
pub(in super::super) struct LimitOption {
    pub(in super::super) name: &'static str,
    /// Least letters of the name.
    letters: usize,
    /// The name in messages.
    title: &'static str,
    kind: LimitKind,
    form: Form,
}

const fn option(name: &'static str, letters: usize, title: &'static str, kind: LimitKind, form: Form) -> LimitOption {
    LimitOption { name, letters, title, kind, form }
}

/// Those of accounts, users and the cluster.
pub(in super::super) const ASSOCIATION_LIMITS: &[LimitOption] = &[
    option("grpcpumins", 7, "GrpCPUMins", LimitKind::GrpTresMins, Form::Of("cpu")),
    option("grpcpurunmins", 7, "GrpCPURunMins", LimitKind::GrpTresRunMins, Form::Of("cpu")),
    option("grpcpus", 7, "GrpCPUs", LimitKind::GrpTres, Form::Of("cpu")),
    option("grpjobs", 4, "GrpJobs", LimitKind::GrpJobs, Form::Count),
    option("grpjobsaccrue", 8, "GrpJobsAccrue", LimitKind::GrpJobsAccrue, Form::Count),
    option("grpmemory", 4, "GrpMemory", LimitKind::GrpTres, Form::Of("mem")),
    option("grpnodes", 4, "GrpNodes", LimitKind::GrpTres, Form::Of("node")),
    option("grpsubmitjobs", 4, "GrpSubmitJobs", LimitKind::GrpSubmitJobs, Form::Count),
    option("grptres", 7, "GrpTRES", LimitKind::GrpTres, Form::Tres),
    option("grptresmins", 8, "GrpTRESMins", LimitKind::GrpTresMins, Form::Tres),
    option("grptresrunmins", 8, "GrpTRESRunMins", LimitKind::GrpTresRunMins, Form::Tres),
    option("grpwall", 4, "GrpWall", LimitKind::GrpWall, Form::Wall),
    option("maxcpuminsperjob", 7, "MaxCPUMins", LimitKind::MaxTresMinsPerJob, Form::Of("cpu")),
    option("maxcpusperjob", 7, "MaxCPUs", LimitKind::MaxTresPerJob, Form::Of("cpu")),
    option("maxjobs", 4, "MaxJobs", LimitKind::MaxJobs, Form::Count),
    option("maxjobsaccrue", 8, "MaxJobsAccrue", LimitKind::MaxJobsAccrue, Form::Count),
    option("maxnodesperjob", 4, "MaxNodes", LimitKind::MaxTresPerJob, Form::Of("node")),
    option("maxsubmitjobs", 4, "MaxSubmitJobs", LimitKind::MaxSubmitJobs, Form::Count),
    option("maxtresperjob", 7, "MaxTRES", LimitKind::MaxTresPerJob, Form::Tres),
    option("maxtrespj", 9, "MaxTRES", LimitKind::MaxTresPerJob, Form::Tres),
    option("maxtresminsperjob", 8, "MaxTRESMins", LimitKind::MaxTresMinsPerJob, Form::Tres),
    option("maxtresminspj", 13, "MaxTRESMins", LimitKind::MaxTresMinsPerJob, Form::Tres),
    option("maxtrespernode", 11, "MaxTRESPerNode", LimitKind::MaxTresPerNode, Form::Tres),
    option("maxtrespn", 9, "MaxTRESPerNode", LimitKind::MaxTresPerNode, Form::Tres),
    option("maxwalldurationperjob", 4, "MaxWall", LimitKind::MaxWallPerJob, Form::Wall),
    option("minpriothreshold", 4, "MinPrioThresh", LimitKind::MinPrioThreshold, Form::Count),
];

/// Those of a QOS.
pub(in super::super) const QOS_LIMITS: &[LimitOption] = &[
    option("grpcpumins", 7, "GrpCPUMins", LimitKind::GrpTresMins, Form::Of("cpu")),
    option("grpcpurunmins", 7, "GrpCPURunMins", LimitKind::GrpTresRunMins, Form::Of("cpu")),
    option("grpcpus", 7, "GrpCPUs", LimitKind::GrpTres, Form::Of("cpu")),
    option("grpjobs", 4, "GrpJobs", LimitKind::GrpJobs, Form::Count),
    option("grpjobsaccrue", 8, "GrpJobsAccrue", LimitKind::GrpJobsAccrue, Form::Count),
    option("grpmemory", 4, "GrpMemory", LimitKind::GrpTres, Form::Of("mem")),
    option("grpnodes", 4, "GrpNodes", LimitKind::GrpTres, Form::Of("node")),
    option("grpsubmitjobs", 4, "GrpSubmitJobs", LimitKind::GrpSubmitJobs, Form::Count),
    option("grptres", 7, "GrpTRES", LimitKind::GrpTres, Form::Tres),
    option("grptresmins", 8, "GrpTRESMins", LimitKind::GrpTresMins, Form::Tres),
    option("grptresrunmins", 8, "GrpTRESRunMins", LimitKind::GrpTresRunMins, Form::Tres),
    option("grpwall", 4, "GrpWall", LimitKind::GrpWall, Form::Wall),
    option("maxcpuminsperjob", 7, "MaxCPUMins", LimitKind::MaxTresMinsPerJob, Form::Of("cpu")),
    option("maxcpusperjob", 7, "MaxCPUs", LimitKind::MaxTresPerJob, Form::Of("cpu")),
    option("maxcpusperuser", 11, "MaxCPUsPerUser", LimitKind::MaxTresPerUser, Form::Of("cpu")),
    option("maxcpuspu", 9, "MaxCPUsPerUser", LimitKind::MaxTresPerUser, Form::Of("cpu")),
    option("maxjobsaccruepa", 15, "MaxJobsAccruePA", LimitKind::MaxJobsAccruePerAccount, Form::Count),
    option("maxjobsaccrueperaccount", 17, "MaxJobsAccruePA", LimitKind::MaxJobsAccruePerAccount, Form::Count),
    option("maxjobsaccruepu", 15, "MaxJobsAccruePU", LimitKind::MaxJobsAccrue, Form::Count),
    option("maxjobsaccrueperuser", 17, "MaxJobsAccruePU", LimitKind::MaxJobsAccrue, Form::Count),
    option("maxjobspa", 9, "MaxJobsPA", LimitKind::MaxJobsPerAccount, Form::Count),
    option("maxjobsperaccount", 11, "MaxJobsPA", LimitKind::MaxJobsPerAccount, Form::Count),
    option("maxjobsperuser", 4, "MaxJobsPU", LimitKind::MaxJobs, Form::Count),
    option("maxjobspu", 9, "MaxJobsPU", LimitKind::MaxJobs, Form::Count),
    option("maxnodesperjob", 4, "MaxNodesPerJob", LimitKind::MaxTresPerJob, Form::Of("node")),
    option("maxnodesperuser", 12, "MaxNodesPerUser", LimitKind::MaxTresPerUser, Form::Of("node")),
    option("maxnodespu", 10, "MaxNodesPerUser", LimitKind::MaxTresPerUser, Form::Of("node")),
    option("maxsubmitjobspa", 15, "MaxSubmitJobsPA", LimitKind::MaxSubmitJobsPerAccount, Form::Count),
    option("maxsubmitjobsperaccount", 17, "MaxSubmitJobsPA", LimitKind::MaxSubmitJobsPerAccount, Form::Count),
    option("maxsubmitjobsperuser", 4, "MaxSubmitJobsPU", LimitKind::MaxSubmitJobs, Form::Count),
    option("maxsubmitjobspu", 15, "MaxSubmitJobsPU", LimitKind::MaxSubmitJobs, Form::Count),
    option("maxsubmitpa", 11, "MaxSubmitJobsPA", LimitKind::MaxSubmitJobsPerAccount, Form::Count),
    option("maxsubmitpu", 11, "MaxSubmitJobsPU", LimitKind::MaxSubmitJobs, Form::Count),
    option("maxtrespa", 9, "MaxTRESPerAccount", LimitKind::MaxTresPerAccount, Form::Tres),
    option("maxtresperaccount", 11, "MaxTRESPerAccount", LimitKind::MaxTresPerAccount, Form::Tres),
    option("maxtrespernode", 11, "MaxTRESPerNode", LimitKind::MaxTresPerNode, Form::Tres),
    option("maxtrespn", 9, "MaxTRESPerNode", LimitKind::MaxTresPerNode, Form::Tres),
    option("maxtresperuser", 11, "MaxTRESPerUser", LimitKind::MaxTresPerUser, Form::Tres),
    option("maxtrespu", 9, "MaxTRESPerUser", LimitKind::MaxTresPerUser, Form::Tres),
    option("maxtresperjob", 7, "MaxTRES", LimitKind::MaxTresPerJob, Form::Tres),
    option("maxtrespj", 9, "MaxTRES", LimitKind::MaxTresPerJob, Form::Tres),
    option("maxtresminsperjob", 8, "MaxTRESMins", LimitKind::MaxTresMinsPerJob, Form::Tres),
    option("maxtresminspj", 13, "MaxTRESMins", LimitKind::MaxTresMinsPerJob, Form::Tres),
    option("maxtresrunminspa", 16, "MaxTRESRunMinsPA", LimitKind::MaxTresRunMinsPerAccount, Form::Tres),
    option("maxtresrunminsperaccount", 18, "MaxTRESRunMinsPA", LimitKind::MaxTresRunMinsPerAccount, Form::Tres),
    option("maxtresrunminspu", 9, "MaxTRESRunMinsPU", LimitKind::MaxTresRunMinsPerUser, Form::Tres),
    option("maxtresrunminsperuser", 18, "MaxTRESRunMinsPU", LimitKind::MaxTresRunMinsPerUser, Form::Tres),
    option("maxwalldurationperjob", 4, "MaxWall", LimitKind::MaxWallPerJob, Form::Wall),
    option("mincpus", 7, "MinCPUs", LimitKind::MinTresPerJob, Form::Of("cpu")),
    option("minpriothreshold", 4, "MinPrioThresh", LimitKind::MinPrioThreshold, Form::Count),
    option("mintresperjob", 7, "MinTRES", LimitKind::MinTresPerJob, Form::Tres),
];

impl LimitOption {
    pub(in super::super) fn is_meant(&self, word: &Word) -> bool {
        word.is(self.name, self.letters)
    }

    /// The limits that `word` sets or removes, or what is wrong with it.
    pub(in super::super) fn read(&self, word: &Word) -> Result<Vec<Limit>, String> {
        let limit = |tres: &str, value| Limit { kind: self.kind.into(), tres: tres.to_owned(), value };
        let value = word.value();
        match self.form {
            Form::Count => Ok(vec![limit("", count(value).ok_or_else(|| invalid(self.title, value))?)]),
            Form::Of(tres) => Ok(vec![limit(tres, count(value).ok_or_else(|| invalid(self.title, value))?)]),
            Form::Wall => {
                let minutes = wall(value).ok_or_else(|| format!(" Bad {} time format: {}", self.title, word.text))?;
                Ok(vec![limit("", minutes)])
            }
            Form::Tres => value.split(',').map(|item| tres(item).map(|(name, value)| limit(&name, value))).collect(),
        }
    }
}

/// A number. A negative one removes the limit.
fn count(text: &str) -> Option<u64> {
    let is_negative = text.strip_prefix('-').is_some_and(|digits| digits.parse::<u64>().is_ok());
    if is_negative { Some(NO_LIMIT) } else { text.parse().ok().filter(|number| *number < NO_LIMIT) }
}

/// Minutes.
fn wall(text: &str) -> Option<u64> {
    match TimeLimit::parse(text).ok()? {
        TimeLimit::Minutes(minutes) => Some(minutes.into()),
        TimeLimit::Unlimited => Some(NO_LIMIT),
    }
}

/// `cpu=4`, `mem=2G`; `cpu=-1` removes the limit. `cpu+=4` gives the name `+cpu`.
fn tres(item: &str) -> Result<(String, u64), String> {
    let error = |why: &str| format!("sacctmgr: error: slurmdb_format_tres_str: {why}");
    let Some((name, amount)) = item.split_once('=') else {
        let is_known = TresName::parse(item).is_some();
        return Err(error(&if is_known {
            format!("no TRES id found for {item}")
        } else {
            "no value given as TRES type/id.".to_owned()
        }));
    };
    if let Some(plain) = name.strip_suffix(['+', '-']).filter(|plain| !plain.ends_with(['+', '-'])) {
        let sign = &name[plain.len()..];
        return match tres(&format!("{plain}={amount}"))? {
            (_, NO_LIMIT) => Err(invalid(plain, amount)),
            (known, amount) => Ok((format!("{sign}{known}"), amount)),
        };
    }
    let known = TresName::parse(name).ok_or_else(|| error(&format!("no TRES known by type {name}")))?;
    if amount == "-1" {
        return Ok((known.to_string(), NO_LIMIT));
    }
    let list = TresList::parse(item).map_err(|_| invalid(name, amount))?;
    Ok((known.to_string(), list.0.values().next().copied().unwrap_or(NO_LIMIT)))
}

pub(in super::super) fn invalid(title: &str, value: &str) -> String {
    format!("sacctmgr: error: Invalid value for {title} ({value})")
}

#[cfg(test)]
mod tests {
    use muster_fields::accounts::texts::limits::shown;

    use super::*;

    fn read(table: &[LimitOption], text: &str) -> Result<String, String> {
        let word = Word::parse(text);
        let option = table.iter().find(|option| option.is_meant(&word)).expect("an option");
        let limits = option.read(&word)?;
        let kind = limits[0].kind();
        Ok(format!("{kind:?} {}", shown(&limits, kind).unwrap_or_default()))
    }

    #[test]
    fn options_may_be_cut_as_in_slurm() {
        for (text, expected) in [
            ("maxj=3", "MaxJobs 3"),
            ("maxtres=cpu=4,mem=2G", "MaxTresPerJob cpu=4,mem=2G"),
            ("maxwall=0:30", "MaxWallPerJob 00:01:00"),
            ("grpcpus=5", "GrpTres cpu=5"),
            ("grpwall=2-0", "GrpWall 2-00:00:00"),
            ("maxjobs=-1", "MaxJobs NONE"),
            ("grptres=cpu=-1", "GrpTres NONE"),
            ("grptres=node=2,mem-=8G,gres/gpu+=2", "GrpTres node=2,mem-=8G,gres/gpu+=2"),
        ] {
            assert_eq!(read(ASSOCIATION_LIMITS, text).as_deref(), Ok(expected), "{text}");
        }
        assert_eq!(read(QOS_LIMITS, "maxjobspa=3").as_deref(), Ok("MaxJobsPerAccount 3"));
        assert_eq!(read(QOS_LIMITS, "maxtrespu=cpu=3").as_deref(), Ok("MaxTresPerUser cpu=3"));
    }

    #[test]
    fn wrong_values_are_named() {
        let why = |text| read(QOS_LIMITS, text).unwrap_err();
        assert_eq!(why("maxjobspu=abc"), "sacctmgr: error: Invalid value for MaxJobsPU (abc)");
        assert!(why("grptres=bogus=3").ends_with("no TRES known by type bogus"));
        assert_eq!(why("maxwall=abc"), " Bad MaxWall time format: maxwall=abc");
    }
}
