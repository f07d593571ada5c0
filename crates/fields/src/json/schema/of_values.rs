//! The schemas that all parts of the API share.

use super::component::{Component, List, declared, part, written};
use super::specimens;

const NUMBER: &str = "A number that may be missing or unlimited. A request may give a plain number in its place.";

pub(super) const COMPONENTS: &[Component] = &[
    written(
        "openapi_resp",
        "An answer without records.",
        specimens::envelope,
        "meta:openapi_meta errors:openapi_errors warnings:openapi_warnings",
    ),
    part("openapi_meta", "Who has asked, and which cluster answers.", "command:string_array"),
    part("openapi_error", "Slurm's number and text of an error. `source` is the field, or Muster's reason.", ""),
    part("openapi_warning", "Something was ignored, converted or not found.", ""),
    declared(
        "page",
        "Only with a selection. `total` and `counts` cover all records that match.",
        "total,offset:int counts:page_counts",
    ),
    declared("page_count", "The number of records with these values of `count_by`.", "values:words count:int"),
    declared("uint16_no_val_struct", NUMBER, "set,infinite:flag number:int"),
    declared("uint32_no_val_struct", NUMBER, "set,infinite:flag number:int"),
    declared("uint64_no_val_struct", NUMBER, "set,infinite:flag number:int"),
    declared("float64_no_val_struct", NUMBER, "set,infinite:flag number:float"),
    part("process_exit_code_verbose", "How a process ended: SUCCESS, ERROR or SIGNALED.", "signal/id:uint16"),
    part("tres", "An amount of a resource. In a limit, the count -1 removes it.", ""),
    declared("openapi_hostlist_req_resp", "A host list, such as `n[1-3]`.", "hostlist:text"),
    declared("openapi_hostnames_req_resp", "Single names of hosts.", "hostnames:hostlist_string"),
];

pub(super) const LISTS: &[List] = &[
    ("csv_string", "text"),
    ("hostlist", "text"),
    ("hostlist_string", "text"),
    ("openapi_errors", "openapi_error"),
    ("openapi_warnings", "openapi_warning"),
    ("page_counts", "page_count"),
    ("selected_step_list", "text"),
    ("string_array", "text"),
    ("string_list", "text"),
    ("tres_list", "tres"),
];
