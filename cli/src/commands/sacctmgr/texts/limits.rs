//! Limits as Slurm shows them before it asks.

use muster_dialect::time;
use muster_fields::records::tres_text;
use muster_proto::durable::{Limit, LimitKind};

use super::super::parse::limits::NO_LIMIT;

/// The limits of a kind as Slurm shows them before it asks; `None`: they are not changed.
pub(super) fn shown(limits: &[Limit], kind: LimitKind) -> Option<String> {
    let own: Vec<&Limit> = limits.iter().filter(|limit| limit.kind() == kind).collect();
    let first = own.first()?;
    let is_time = matches!(kind, LimitKind::GrpWall | LimitKind::MaxWallPerJob);
    Some(match first.value {
        _ if !first.tres.is_empty() && own.iter().any(|limit| limit.value != NO_LIMIT) => {
            let set: Vec<Limit> = own.into_iter().filter(|limit| limit.value != NO_LIMIT).cloned().collect();
            tres_text(&set, kind)
        }
        NO_LIMIT => "NONE".to_owned(),
        minutes if is_time => time::long(minutes.saturating_mul(60)),
        number => number.to_string(),
    })
}

#[cfg(test)]
mod tests {
    use super::super::super::parse::limits::{ASSOCIATION_LIMITS, LimitOption, QOS_LIMITS};
    use super::super::super::parse::word::Word;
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
