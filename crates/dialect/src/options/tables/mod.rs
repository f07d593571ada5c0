//! The options of each command, from the documentation and from the commands themselves (22.05.8 and 26.05.3).

mod sacct;
mod sacctmgr;
mod sattach;
mod sbcast;
mod scancel;
mod scontrol;
mod scrontab;
mod sdiag;
mod seff;
mod sgather;
mod sinfo;
mod sprio;
mod squeue;
mod sreport;
mod sshare;
mod sstat;
mod strigger;
mod swait;

pub use sacct::SACCT;
pub use sacctmgr::SACCTMGR;
pub use sattach::SATTACH;
pub use sbcast::SBCAST;
pub use scancel::SCANCEL;
pub use scontrol::SCONTROL;
pub use scrontab::SCRONTAB;
pub use sdiag::SDIAG;
pub use seff::SEFF;
pub use sgather::SGATHER;
pub use sinfo::SINFO;
pub use sprio::SPRIO;
pub use squeue::SQUEUE;
pub use sreport::SREPORT;
pub use sshare::SSHARE;
pub use sstat::SSTAT;
pub use strigger::STRIGGER;
pub use swait::SWAIT;

use super::Table;

/// Every table but those of sbatch, salloc and srun, which `muster_fields` has.
pub const OTHERS: &[Table] = &[
    SACCT, SACCTMGR, SATTACH, SBCAST, SCANCEL, SCONTROL, SCRONTAB, SDIAG, SEFF, SGATHER, SINFO, SPRIO, SQUEUE, SREPORT,
    SSHARE, SSTAT, STRIGGER, SWAIT,
];
