//! The names of a user's groups. `AllowGroups` and reservations name groups, and apply cannot ask a name service.

use std::collections::{BTreeMap, BTreeSet};

use muster_model::cluster::Cluster;
use muster_proto::durable::{Identity, JobSpec};

use super::user::{User, Users, UsersError};

/// What a name service has said about the groups of one user.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GroupNames {
    /// The names of each of the user's groups. The first one is shown.
    known: BTreeMap<u32, Vec<String>>,
    /// Groups that the user may or may not be in.
    unknown: BTreeMap<String, UsersError>,
}

impl GroupNames {
    /// The names that came with the user.
    pub(super) fn of_user(user: &User) -> Self {
        let mut names = Self::default();
        user.groups.iter().for_each(|group| names.add(group.gid, group.name.clone()));
        names
    }

    /// An empty name is no name.
    pub(super) fn add(&mut self, gid: u32, name: String) {
        let names = self.known.entry(gid).or_default();
        if !name.is_empty() && !names.contains(&name) {
            names.push(name);
        }
    }

    pub(super) fn add_unknown(&mut self, name: String, why: UsersError) {
        self.unknown.insert(name, why);
    }

    pub(super) fn of(&self, gid: u32) -> Option<&str> {
        self.known.get(&gid)?.first().map(String::as_str)
    }

    /// The user is in these groups.
    pub(crate) fn all(&self) -> Vec<String> {
        self.known.values().flatten().cloned().collect()
    }

    /// Fails if it is unknown whether the user is in one of the `allowed` groups.
    pub(crate) fn check_decides(&self, allowed: &[String]) -> Result<(), UsersError> {
        let is_member = || self.known.values().flatten().any(|name| allowed.contains(name));
        match allowed.iter().find_map(|name| self.unknown.get_key_value(name)) {
            Some((name, UsersError::Unavailable(why))) if !is_member() => {
                Err(UsersError::Unavailable(format!("group {name}: {why}")))
            }
            _ => Ok(()),
        }
    }
}

/// The groups that partitions and reservations name.
#[derive(Debug)]
pub(crate) struct GroupRules {
    /// Of all of them, because a waiting job may be moved.
    named: BTreeSet<String>,
    /// Of each one that a job asks for.
    deciding: Vec<Vec<String>>,
}

impl GroupRules {
    pub(crate) fn of<'a>(cluster: &Cluster, jobs: impl IntoIterator<Item = &'a JobSpec>) -> Self {
        let (partitions, reservations) = (&cluster.partitions, cluster.reservations.in_force());
        let named = partitions.iter().flat_map(|it| it.allow_groups.iter().flatten());
        let named = named.chain(reservations.iter().flat_map(|it| &it.row.groups)).cloned().collect();
        let mut deciding = Vec::new();
        for policy in jobs.into_iter().map(|job| &job.policy) {
            let asked = policy.partitions.split(',').filter_map(|name| match name.trim() {
                "" => partitions.default(),
                name => partitions.get(name),
            });
            deciding.extend(asked.filter_map(|it| it.allow_groups.clone()));
            let asked = policy.reservation.split(',').filter_map(|name| reservations.get(name));
            deciding.extend(asked.map(|it| it.row.groups.clone()));
        }
        Self { named, deciding }
    }

    /// For the jobs, which run with the group `gid`. Fails if it is unknown whether they may use what they ask for.
    pub(crate) async fn identity(&self, users: &dyn Users, user: &User, gid: u32) -> Result<Identity, UsersError> {
        let mut names = users.group_names(user, &self.named, Some(gid)).await;
        // A token may name groups that the name service lacks.
        for group in &user.groups {
            names.add(group.gid, group.name.clone());
        }
        self.deciding.iter().try_for_each(|allowed| names.check_decides(allowed))?;
        Ok(Identity {
            uid: user.uid,
            gid,
            groups: user.groups.iter().map(|group| group.gid).collect(),
            user_name: user.name.clone(),
            group_name: names.of(gid).unwrap_or_default().to_owned(),
            group_names: names.all(),
            home: user.home.clone(),
            shell: user.shell.clone(),
        })
    }
}

/// The groups among `wanted` that a user is in. Fails if it is unknown whether there is one.
pub(crate) async fn groups_among(users: &dyn Users, uid: u32, wanted: &[String]) -> Result<Vec<String>, UsersError> {
    if wanted.is_empty() {
        return Ok(Vec::new());
    }
    let Some(user) = users.by_uid(uid).await? else { return Ok(Vec::new()) };
    let names = users.group_names(&user, &wanted.iter().cloned().collect(), None).await;
    names.check_decides(wanted).map(|()| names.all())
}
