//! Replaces functions such as `feature{gpu}` in the host lists of a request, so that the log has only names.
//!
//! A list with an unknown function stays as it is, and apply refuses it like any unknown name.

use muster_proto::durable::JobSpec;
use muster_proto::wire::request::Body;

use super::call::Call;

impl Call<'_> {
    /// For the requests of administrators.
    pub(super) fn expand_host_lists(&self, body: &mut Body) {
        match body {
            Body::UpdateNode(update) => self.expand(&mut update.names),
            Body::RebootNodes(reboot) => self.expand(&mut reboot.names),
            Body::PutReservation(reservation) => reservation.nodes.iter_mut().for_each(|list| self.expand(list)),
            Body::UpdatePartition(update) => {
                let lists = update.keys.iter_mut().filter(|(key, _)| key.starts_with("Nodes"));
                lists.for_each(|(_, list)| self.expand(list));
            }
            _ => {}
        }
    }

    /// For `--nodelist` and `--exclude` of a new or changed job.
    pub(super) fn expand_job_lists(&self, spec: &mut JobSpec) {
        self.expand(&mut spec.request.required_nodes);
        if let Some(names) = self.expanded(&spec.request.excluded_nodes) {
            spec.request.excluded_nodes = names;
        }
    }

    /// A list without any node stays too, because an empty one would mean "any" or "all".
    fn expand(&self, list: &mut String) {
        if let Some(names) = self.expanded(list).filter(|names| !names.is_empty()) {
            *list = names;
        }
    }

    fn expanded(&self, list: &str) -> Option<String> {
        if !list.contains('{') {
            return None;
        }
        self.member.local.read(|cluster| cluster.inventory()).expand_functions(list)
    }
}
