//! Where: nodes, features, and how tasks are laid out over them.

use std::collections::BTreeSet;

use muster_dialect::distribution::{Distribution, DistributionError, NodeOrder, arbitrary};
use muster_dialect::errno;
use muster_dialect::hostlist::NODE_COUNTS_MAX;
use muster_dialect::options::Opt;
use muster_dialect::options::Takes::{No, Optional, Required};
use muster_dialect::time::parse_seconds;
use muster_proto::durable::{JobField, JobSpec, PlacementOptions, Sharing, UpdateJob};

use super::field::{ALL, BATCH, Input, RequestField, option, put};
use super::json_form::JsonForm;
use super::lua_member::lua_text;
use super::option_error::{OptionError, count, number};

pub(super) const FIELDS: &[RequestField] = &[
    option(BATCH, Opt::long("batch", Required).about("list", "features that the node of the batch script must have"))
        .json("batch_features", JsonForm::Text)
        .variables(&["SBATCH_BATCH"])
        .text(|job| &mut job.request.options_mut().batch_features),
    option(ALL, Opt::short('C', "constraint", Required).about("list", "features that the nodes must have"))
        .lua(lua_text!("features", Features, request.features))
        .json("constraints", JsonForm::Text)
        .variables(&["SBATCH_CONSTRAINT", "SALLOC_CONSTRAINT", "SLURM_CONSTRAINT"])
        .text(|job| &mut job.request.features)
        .update(&["F[eatures]"], JobField::Features),
    option(ALL, Opt::long("contiguous", No).about("", "the nodes must be neighbours"))
        .spelt_if_absent("unset")
        .json("contiguous", JsonForm::Flag)
        .flag(|job| &mut job.request.contiguous)
        .update_with(&["Con[tiguous]"], |update, input| {
            put(update, JobField::Contiguous, input.yes_or_no(), |job, on| job.request.contiguous = on)
        }),
    option(
        ALL,
        Opt::short('m', "distribution", Required).about("type", "how tasks are laid out over nodes, sockets and cores"),
    )
    .inherited()
    .json("distribution", JsonForm::Text)
    .variables(&["SBATCH_DISTRIBUTION", "SLURM_DISTRIBUTION"])
    .parsed(|job, input| distribution(input.text()).map(|text| job.request.distribution = text)),
    option(ALL, Opt::short('x', "exclude", Required).about("nodes", "nodes that must not be used"))
        .inherited()
        .lua(lua_text!("exc_nodes", ExcludedNodes, request.excluded_nodes))
        .json("excluded_nodes", JsonForm::Words)
        .text(|job| &mut job.request.excluded_nodes)
        .update(&["Exc[NodeList]"], JobField::ExcludedNodes),
    option(
        ALL,
        Opt::long("exclusive", Optional)
            .about("user|mcs|topo|allocation", "share neither nodes with other jobs nor CPUs with other steps"),
    )
    .spelt_if_absent("unset")
    .variables(&["SBATCH_EXCLUSIVE", "SALLOC_EXCLUSIVE", "SLURM_EXCLUSIVE"])
    .parsed(exclusive),
    option(ALL, Opt::short('L', "licenses", Required).about("name[:n]", "licenses that the job uses"))
        .lua(lua_text!("licenses", Licenses, request.licenses))
        .json("licenses", JsonForm::Text)
        .text(|job| &mut job.request.licenses)
        .update(&["L[icenses]"], JobField::Licenses),
    option(ALL, Opt::long("network", Required).about("type", "only unique-channel-per-segment takes effect"))
        .json("network", JsonForm::Text)
        .variables(&["SBATCH_NETWORK", "SALLOC_NETWORK", "SLURM_NETWORK"])
        .text(|job| &mut job.network),
    option(ALL, Opt::short('F', "nodefile", Required).about("file", "file with the nodes to use"))
        .text(|job| &mut job.request.required_nodes),
    option(ALL, Opt::short('w', "nodelist", Required).about("nodes|file", "nodes that must be used"))
        .lua(lua_text!("req_nodes", RequiredNodes, request.required_nodes))
        .json("required_nodes", JsonForm::Words)
        .text(|job| &mut job.request.required_nodes)
        .update(&["ReqNodeL[ist]", "NodeList"], JobField::RequiredNodes),
    option(ALL, Opt::short('N', "nodes", Required).about("min[-max]|list", "how many nodes"))
        .spelt_if_absent("1-0")
        .json("nodes", JsonForm::Text)
        .variables(&["SLURM_JOB_NUM_NODES", "SLURM_NNODES"])
        .parsed(node_counts)
        .update_with(&["NumNodes", "ReqNodes"], update_nodes),
    option(ALL, Opt::short('s', "oversubscribe", No).about("", "share the nodes with other jobs"))
        .spelt_if_absent("unset")
        .parsed(oversubscribe)
        .update_with(&["Ov[erSubscribe]", "Sh[ared]"], update_sharing),
    option(ALL, Opt::long("prefer", Required).about("list", "features that nodes should have"))
        .json("prefer", JsonForm::Text)
        .text(|job| &mut job.request.options_mut().prefer)
        .update(&["Pre[fer]"], JobField::Prefer),
    option(ALL, Opt::long("reboot", No).about("", "reboot the nodes first; for administrators only"))
        .inherited()
        .spelt_if_absent("unset")
        .json("reboot", JsonForm::Flag)
        .parsed(reboot)
        .update_with(&["Reb[oot]"], update_reboot),
    option(ALL, Opt::long("reservation", Required).about("names", "use what these reservations set aside"))
        .inherited()
        .lua(lua_text!("reservation", Reservation, policy.reservation))
        .json("reservation", JsonForm::Text)
        .variables(&["SBATCH_RESERVATION", "SALLOC_RESERVATION", "SLURM_RESERVATION"])
        .text(|job| &mut job.policy.reservation)
        .update(&["Res[ervationName]", "Reservation"], JobField::Reservation),
    option(ALL, Opt::long("segment", Required).about("n", "size of the segments that stay within a block"))
        .spelt_if_absent("unset")
        .json("segment_size", JsonForm::Count)
        .variables(&["SBATCH_SEGMENT_SIZE", "SALLOC_SEGMENT_SIZE", "SRUN_SEGMENT_SIZE"])
        .parsed(|job, input| {
            let size = number("segment", input.text()).map_err(|_| OptionError::Specification("segment"))?;
            job.tuning.get_or_insert_default().segment_size = size;
            Ok(())
        })
        .update(&["Seg[mentSize]"], JobField::SegmentSize),
    option(ALL, Opt::long("consolidate-segments", No).about("", "put all segments into one larger block"))
        .spelt_if_absent("unset")
        .flag(|job| &mut job.request.options_mut().consolidate_segments),
    option(ALL, Opt::long("spread-segments", No).about("", "put each segment on a block of its own"))
        .spelt_if_absent("unset")
        .flag(|job| &mut job.request.options_mut().spread_segments),
    option(ALL, Opt::long("spread-job", No).about("", "use as many nodes as possible"))
        .spelt_if_absent("unset")
        .switches(&["SBATCH_SPREAD_JOB", "SALLOC_SPREAD_JOB", "SLURM_SPREAD_JOB"])
        .flag(|job| &mut job.request.options_mut().spread_job),
    option(
        ALL,
        Opt::long("switches", Required).about("n[@time]", "at most so many switches, and how long to wait for it"),
    )
    .spelt_if_absent("unset")
    .variables(&["SBATCH_REQ_SWITCH", "SALLOC_REQ_SWITCH", "SLURM_REQ_SWITCH"])
    .parsed(|job, input| switches(job.request.options_mut(), input.text())),
    option(ALL, Opt::long("use-min-nodes", No).about("", "prefer the smaller of a range of nodes"))
        .spelt_if_absent("unset")
        .switches(&["SBATCH_USE_MIN_NODES", "SALLOC_USE_MIN_NODES", "SLURM_USE_MIN_NODES"])
        .flag(|job| &mut job.request.options_mut().use_min_nodes),
    option(ALL, Opt::long("node-watts", Required).exact().about("n", "power drawn on each node, for budgets"))
        .json("node_watts", JsonForm::Count)
        .parsed(|job, input| count("node-watts", input.text()).map(|watts| job.request.options_mut().watts = watts)),
];

/// `1-4`, or only some counts: `1,2,4`, `2-8:2`.
fn node_counts(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let (text, request) = (input.text(), &mut job.request);
    request.placement_options.iter_mut().for_each(|options| options.node_counts.clear());
    if !text.contains([',', ':']) {
        return nodes(text).map(|range| (request.min_nodes, request.max_nodes) = range);
    }
    let invalid = || OptionError::Usage(format!("\"{text}\" is not a valid node count"));
    let mut counts = BTreeSet::new();
    for part in text.split(',') {
        let (range, step) = part.split_once(':').unwrap_or((part, "1"));
        let ((least, most), step) = (nodes(range)?, step.parse().ok().filter(|step| *step > 0).ok_or_else(invalid)?);
        counts.extend((least..=most).step_by(step).filter(|count| *count != 0).take(NODE_COUNTS_MAX + 1));
        if counts.len() > NODE_COUNTS_MAX {
            return Err(OptionError::Usage(format!("a list of node counts has at most {NODE_COUNTS_MAX} of them")));
        }
    }
    (request.min_nodes, request.max_nodes) = counts.first().copied().zip(counts.last().copied()).ok_or_else(invalid)?;
    request.options_mut().node_counts = counts.into_iter().collect();
    Ok(())
}

/// `3`, `1-4`, `2k`. One number is both bounds.
fn nodes(text: &str) -> Result<(u32, u32), OptionError> {
    let count = |part: &str, told: &str| {
        thousands(part).ok_or_else(|| OptionError::Usage(format!("\"{told}\" is not a valid node count")))
    };
    let (least, most) = text.split_once('-').unwrap_or((text, text));
    // As in Slurm: if the first number of a range is valid, the message names the rest.
    let (least, most) = (count(least, text)?, count(most, most)?);
    if most < least {
        return Err(OptionError::Usage(format!("Maximum node count {most} is less than minimum node count {least}")));
    }
    if most == 0 {
        return Err(OptionError::Submission(errno::ESLURM_INVALID_NODE_COUNT));
    }
    Ok((least, most))
}

fn thousands(text: &str) -> Option<u32> {
    let (digits, unit) = match text.strip_suffix(['k', 'K']) {
        Some(digits) => (digits, 1024),
        None => match text.strip_suffix(['m', 'M']) {
            Some(digits) => (digits, 1024 * 1024),
            None => (text, 1),
        },
    };
    if digits.is_empty() || !digits.bytes().all(|b| b.is_ascii_digit()) {
        return None;
    }
    digits.parse::<u32>().ok()?.checked_mul(unit)
}

/// `count[@max-time]`. Without a time, the site's `max_switch_wait` holds.
fn switches(options: &mut PlacementOptions, text: &str) -> Result<(), OptionError> {
    let (count, time) = text.split_once('@').map_or((text, None), |(count, time)| (count, Some(time)));
    let seconds = time.map_or(Ok(None), parse_seconds).map_err(|_| OptionError::Specification("switches"))?;
    options.switches = number("switches", count)?;
    options.switch_wait_s = seconds.and_then(|seconds| seconds.try_into().ok()).unwrap_or(u32::MAX);
    Ok(())
}

/// In lower case, and with the defaults instead of `*`.
fn distribution(text: &str) -> Result<String, OptionError> {
    let parsed = Distribution::parse(text).map_err(|error| match error {
        DistributionError::Invalid => OptionError::Specification("distribution"),
        DistributionError::PlaneSize => OptionError::Usage(format!("{error}\n{}", DistributionError::Invalid)),
    })?;
    match parsed.nodes.unwrap_or(NodeOrder::Block) {
        NodeOrder::Plane(_) => Ok(text.to_ascii_lowercase()),
        NodeOrder::Arbitrary if arbitrary::is_arbitrary(text) => Err(OptionError::Specification("distribution")),
        NodeOrder::Arbitrary => Ok("arbitrary".to_owned()),
        nodes => Ok(Distribution { nodes: Some(nodes), ..parsed }.to_string()),
    }
}

fn update_nodes(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    put(update, JobField::MinNodes, input.range(), |job, (least, _)| job.request.min_nodes = least)?;
    put(update, JobField::MaxNodes, input.range(), |job, (_, most)| job.request.max_nodes = most)
}

fn exclusive(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    job.request.set_sharing(match input.text().to_ascii_lowercase().as_str() {
        "" | "1" | "allocation" => Sharing::Exclusive,
        "user" => Sharing::User,
        "topo" => Sharing::Topo,
        // Without `MCSPlugin` no job has a label that keeps it from another.
        "mcs" => Sharing::Partition,
        _ => return Err(OptionError::Specification("exclusive")),
    });
    Ok(())
}

fn oversubscribe(job: &mut JobSpec, _: &Input<'_>) -> Result<(), OptionError> {
    job.request.set_sharing(Sharing::Shared);
    Ok(())
}

fn update_sharing(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    let shares = input.text().eq_ignore_ascii_case("ok").then_some(true).or(input.yes_or_no());
    put(update, JobField::Sharing, shares, |job, shares| {
        job.request.set_sharing(if shares { Sharing::Shared } else { Sharing::Exclusive });
    })
}

/// Only whole nodes can reboot.
fn reboot(job: &mut JobSpec, _: &Input<'_>) -> Result<(), OptionError> {
    job.reboot = 1;
    // --exclusive=topo keeps other jobs off its nodes too.
    if job.request.sharing() != Sharing::Topo {
        job.request.set_sharing(Sharing::Exclusive);
    }
    Ok(())
}

fn update_reboot(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    if input.yes_or_no()? {
        update.set(JobField::Sharing, |job| job.request.set_sharing(Sharing::Exclusive));
    }
    put(update, JobField::Reboot, input.yes_or_no(), |job, reboots| job.reboot = reboots.into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_counts_are_one_number_or_two() {
        assert_eq!(nodes("3"), Ok((3, 3)));
        assert_eq!(nodes("1-4"), Ok((1, 4)));
        assert_eq!(nodes("0-2"), Ok((0, 2)));
        assert_eq!(nodes("0"), Err(OptionError::Submission(errno::ESLURM_INVALID_NODE_COUNT)));
        assert_eq!(nodes("1k"), Ok((1024, 1024)));
        assert_eq!(
            nodes("3-1"),
            Err(OptionError::Usage("Maximum node count 1 is less than minimum node count 3".into()))
        );
        assert_eq!(nodes("1-2-3"), Err(OptionError::Usage("\"2-3\" is not a valid node count".into())));
        assert_eq!(nodes("abc"), Err(OptionError::Usage("\"abc\" is not a valid node count".into())));
        assert!(nodes("4294967295k").is_err() && nodes("").is_err() && nodes("1-").is_err());
    }

    #[test]
    fn distributions_have_up_to_three_levels() {
        for good in ["block", "cyclic:block", "plane=3", "block:cyclic:fcyclic", "arbitrary"] {
            assert_eq!(distribution(good).as_deref(), Ok(good));
        }
        assert_eq!(["*:Block", "NoPack"].map(|text| distribution(text).unwrap()), ["block:block", "block,nopack"]);
        for bad in ["foo", "block:x", "block,x", "plane=0"] {
            assert!(distribution(bad).is_err(), "{bad}");
        }
    }
}
