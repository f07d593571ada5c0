//! All that the display of a job and of its steps takes from the configuration
//! (docs/internals/accounting.md#what-a-run-stores).
//!
//! Each value comes from the job's row. A job that waits has none, and neither has a row of older stored data or of an
//! import: these follow the present configuration.

use std::borrow::Cow;

use muster_dialect::tres::TresName;
use muster_model::cluster::{Job, node_shape, request_values};
use muster_proto::durable::{GresAllocation, NodeShape, RequestValues};

use super::context::DisplayContext;

pub(super) fn request<'a>(context: &DisplayContext, job: &'a Job) -> Cow<'a, RequestValues> {
    match &job.row.run_values {
        Some(values) => Cow::Borrowed(&values.request),
        None => Cow::Owned(request_values(job, &context.inventory)),
    }
}

/// The hardware of one of the job's nodes. `gres`: the devices that the caller shows.
pub(super) fn shape<'a>(
    context: &DisplayContext,
    job: &'a Job,
    node: u32,
    gres: &[GresAllocation],
) -> Cow<'a, NodeShape> {
    let stored = job.row.run_values.as_ref().map_or(&[][..], |values| &values.nodes);
    match stored[..stored.partition_point(|shape| shape.first_node <= node)].last() {
        Some(shape) => Cow::Borrowed(shape),
        None => Cow::Owned(node_shape(context.nodes.get(&node).map(|node| &**node), gres)),
    }
}

/// The resources that the lists of the job and of its steps name.
pub(super) fn tracked<'a>(context: &'a DisplayContext, job: &Job) -> Cow<'a, [TresName]> {
    let Some(values) = &job.row.run_values else { return Cow::Borrowed(&context.inventory.tracked_tres) };
    TresName::built_in().chain(values.tracked.keys().filter_map(|name| TresName::parse(name))).collect()
}

/// `MailDomain`.
pub(super) fn mail_domain<'a>(context: &'a DisplayContext, job: &'a Job) -> &'a str {
    job.run_end().map_or(&context.mail_domain, |end| &end.mail_domain)
}
