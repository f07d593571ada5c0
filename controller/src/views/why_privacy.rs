//! `muster why`: what an explanation may name. It says nothing that a listing would hide from the same caller.

use std::collections::BTreeSet;

use super::reservations;
use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Caller, Refusal, Visibility};

pub(super) struct Privacy {
    /// Root or SlurmUser, who may also run the commands of `muster fence`.
    pub(super) is_admin: bool,
    /// Whether nodes that the job does not have may be named.
    pub(super) shows_nodes: bool,
    /// Whether partitions that the job has not asked for may be named.
    pub(super) shows_partitions: bool,
    /// Whose use of a limit may be told.
    pub(super) usage: Visibility,
    /// The names that may be told. `None`: all.
    reservations: Option<BTreeSet<String>>,
}

impl Privacy {
    pub(super) async fn of(
        controller: &ControllerContext,
        member: &ReplicaContext,
        caller: &Caller,
    ) -> Result<Self, Refusal> {
        let shows = |subject| member.visibility(caller, subject) == Visibility::All;
        let mut names = None;
        if !shows("reservations") {
            let listed = reservations(controller, member, caller).await?.reservations;
            names = Some(listed.into_iter().filter_map(|info| Some(info.row?.name)).collect());
        }
        Ok(Self {
            is_admin: caller.admin,
            shows_nodes: shows("nodes"),
            shows_partitions: shows("partitions"),
            usage: member.visibility(caller, "usage"),
            reservations: names,
        })
    }

    pub(super) fn shows_reservation(&self, name: &str) -> bool {
        self.reservations.as_ref().is_none_or(|names| names.contains(name))
    }
}
