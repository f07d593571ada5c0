//! What the components of a heterogeneous job mean for each other.

use std::collections::BTreeSet;

use muster_dialect::hostlist;
use muster_proto::durable::JobSpec;

/// Each component excludes the nodes that any component excludes or requires, except those that it requires itself.
pub fn exclude_across(components: &mut [JobSpec]) {
    if components.len() < 2 {
        return;
    }
    let lists = components.iter().flat_map(|it| [&it.request.required_nodes, &it.request.excluded_nodes]);
    // The controller names a list that is wrong.
    let Ok(lists) = lists.map(|list| hostlist::parse(list)).collect::<Result<Vec<_>, _>>() else { return };
    let named: BTreeSet<&String> = lists.iter().flatten().collect();
    for (component, own) in components.iter_mut().zip(lists.chunks(2)) {
        let [required, excluded] = [&own[0], &own[1]].map(BTreeSet::from_iter);
        let names = named.iter().filter(|name| !required.contains(*name) || excluded.contains(*name));
        component.request.excluded_nodes =
            hostlist::fold_sorted(&names.map(|name| (*name).clone()).collect::<Vec<_>>());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_component_excludes_what_the_others_name() {
        let mut all = [("n[1-2]", "n4"), ("n3", ""), ("", "")].map(|(required, excluded)| {
            let mut spec = JobSpec::default();
            (spec.request.required_nodes, spec.request.excluded_nodes) = (required.into(), excluded.into());
            spec
        });
        exclude_across(&mut all);
        assert_eq!(all.map(|it| it.request.excluded_nodes), ["n[3-4]", "n[1-2,4]", "n[1-4]"]);
    }
}
