use muster_proto::durable::{JobRow, JobSpec};
use muster_proto::wire::{JobInfo, JobList, NodeDetail};
use prost::Message;
use serde_json::{Value as Json, json};

use super::Selection;
use crate::json::document::tests::read_selected;
use crate::json::{Writer, packed_jobs};
use crate::note::Problem;
use crate::records::PackedJobs;

fn selection(query: &str) -> Result<Option<Selection>, Problem> {
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    Selection::read("jobs", &pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect::<Vec<_>>())
}

fn selected(query: &str, members: impl FnOnce(&mut Writer<'_>)) -> Json {
    let all = read_selected(45, selection(query).unwrap().as_ref(), members);
    json!([all["jobs"], all["page"]])
}

/// The odd ones run. Every third one has no time limit.
fn jobs(count: u32) -> PackedJobs {
    let job = |job_id: u32| {
        let spec = Some(Box::new(JobSpec { name: format!("Run{}", job_id % 4), ..JobSpec::default() }));
        let row = Some(JobRow { job_id, spec, state: job_id % 2, ..JobRow::default() });
        let effective_time_limit_s = if job_id.is_multiple_of(3) { u32::MAX } else { 60 * job_id };
        let details =
            vec![NodeDetail { nodes: format!("n{job_id}"), sockets: 1, cores_per_socket: 2, ..NodeDetail::default() }];
        JobInfo { row, nodes: format!("n{job_id}"), details, effective_time_limit_s, ..JobInfo::default() }
    };
    let list = JobList { jobs: (1..=count).map(job).collect(), ..JobList::default() };
    PackedJobs::read(list.encode_to_vec().into(), "c").unwrap()
}

fn ids(count: u32, query: &str) -> Vec<u64> {
    let all = selected(&format!("fields=job_id&{query}"), |out| packed_jobs(out, &jobs(count)));
    all[0].as_array().unwrap().iter().map(|job| job["job_id"].as_u64().unwrap()).collect()
}

#[test]
fn all_filters_hold_and_numbers_compare_as_numbers() {
    assert_eq!(ids(12, "filter=job_id>=9&filter=job_state=RUNNING|FAILED"), [9, 11]);
    assert_eq!(ids(6, "filter=job_state!=RUNNING&filter=name~uN2"), [2, 6]);
    assert_eq!(ids(6, "filter=time_limit>4"), [3, 5, 6]);
    assert_eq!(ids(6, "filter=time_limit=infinite&filter=hold=false&filter=array_task_id="), [3, 6]);
}

#[test]
fn a_page_of_a_long_list_is_sorted_and_equal_records_keep_their_order() {
    assert_eq!(ids(5_000, "sort=name,-job_id&offset=1&limit=2"), [4_996, 4_992]);
    assert_eq!(ids(5_000, "sort=-name&offset=1&limit=2"), [7, 11]);
    assert_eq!(ids(5, "offset=3&limit=9"), [4, 5]);
}

#[test]
fn counts_are_of_all_records_that_match() {
    let counts = json!([{ "values": ["PENDING"], "count": 2 }, { "values": ["RUNNING"], "count": 3 }]);
    let all = selected("count_by=job_state&filter=job_id<6&limit=0", |out| packed_jobs(out, &jobs(9)));
    assert_eq!(all, json!([[], { "total": 5, "offset": 0, "counts": counts }]));
}

#[test]
fn a_table_and_a_tree_give_the_same_for_every_field() {
    let (packed, deeper) = (
        jobs(4),
        [
            "exit_code.return_code",
            "time_limit.set",
            "step_id.job_id",
            "job_resources.nodes",
            "job_resources.nodes.allocation.cpus.used",
        ],
    );
    let trees = selected("", |out| packed_jobs(out, &packed))[0].as_array().unwrap().clone();
    for path in trees[0].as_object().unwrap().keys().map(String::as_str).chain(deeper) {
        let query = format!("fields=job_id,{path}&sort=-{path}&count_by={path}");
        let of_trees = selected(&query, |out| out.key("jobs").list(&trees, |out, job| out.tree(job)));
        assert_eq!(selected(&query, |out| packed_jobs(out, &packed)), of_trees, "{path}");
    }
}

#[test]
fn a_query_that_is_malformed_or_too_large_is_refused() {
    let large = [
        format!("count_by={}", "a,".repeat(17)),
        format!("fields={}", "a,".repeat(257)),
        format!("filter=a={}", "|".repeat(256)),
    ];
    for query in ["limit=-1", "offset=x", "sort=a,a,a,a,a", "filter=name", "filter=a!b"]
        .into_iter()
        .chain(large.iter().map(String::as_str))
    {
        assert!(selection(query).is_err(), "{query}");
    }
    assert!(selection("other=1").unwrap().is_none());
}
