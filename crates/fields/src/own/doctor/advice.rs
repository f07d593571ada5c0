//! Every advice of the doctor. No other file can make one, so `cargo xtask verify` can check that a scenario follows each.

/// What to do about a finding.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Advice(&'static str);

impl Advice {
    pub const NONE: Self = Self("");

    // The host of the command.
    pub const START_MUNGED: Self = Self("start munged here (sackd with auth/slurm)");
    pub const JOIN_THIS_HOST: Self = Self("run \"muster join\" on this host");
    pub const RUN_AS_ROOT: Self = Self("run this as root");
    pub const ASK_STATUS: Self = Self("run \"muster status\"");
    pub const ADD_ADDRESS: Self = Self("add it to DNS or /etc/hosts, or give its address in slurm.conf");
    pub const CHECK_RESOLVER: Self = Self("check DNS and /etc/hosts on this host");
    pub const OPEN_PORT_FOR_SRUN: Self =
        Self("check that muster-noded listens at that address, and open the port for this host");
    pub const WAIT_LONGER: Self = Self("give more time with --wait");
    pub const TRY_SRUN: Self = Self("try \"srun -v -w NAME true\", and see the node's log");

    // Controllers and nodes alike.
    pub const SHARE_KEY: Self =
        Self("run munged with the same munge.key on all hosts (with auth/slurm: copy slurm.key), and set their clocks");
    pub const RUN_NTP: Self = Self("run NTP on all hosts");
    pub const SET_UP_TLS: Self = Self("see docs/operating/security.md, Set up TLS with files");
    pub const RENEW: Self = Self(
        "run \"muster renew\" there. If slurm.conf names the files: run \"muster pki renew\", and copy them there",
    );
    pub const FINISH_UPGRADE: Self = Self("finish the upgrade: muster upgrade check");
    pub const CHECK_SERVER: Self = Self("check the server of that path, or change the setting");
    pub const FIX_TROUBLE: Self = Self("fix it on that host: docs/operating/monitor.md, Failing paths and programs");
    pub const REPAIR_LINK: Self = Self("check the routes and firewalls between these hosts");

    // Controllers.
    pub const START_CONTROLLER: Self = Self("start muster-controller there, and open SlurmctldPort");
    pub const RESTART_CONTROLLER: Self = Self("read its log, and restart it");
    pub const OPEN_REPLICA_PORT: Self = Self("see its log, and open muster_replica_port");
    pub const READ_LOG: Self = Self("see its log");
    pub const FIX_NAME_SERVICE: Self = Self("fix the look-up of users there");
    pub const LOOK_UP_USER: Self =
        Self("make \"getent passwd UID\" work there (is sssd offline?), and let the user submit again");
    pub const SET_CLOCK: Self = Self("set the clock there");
    pub const CORRECT_TIME: Self = Self("if the clocks are right: muster clock correct");
    pub const FREE_STATE_DISK: Self = Self("free space at StateSaveLocation");
    pub const RECOVER_STATE: Self = Self("leave the nodes running, and follow docs/operating/backup.md");
    pub const REPLACE_STORE: Self =
        Self("stop it, move its state directory aside, remove /var/lib/muster/controller.state, and start it");
    pub const MEND_STORE: Self = Self("see docs/operating/controllers.md, When a repair does not happen");
    pub const SEE_HEALTH_CHECKS: Self = Self("see docs/operating/controllers.md, Health checks");
    pub const SET_ADMIN_HOSTS: Self =
        Self("add muster_admin_hosts to the line of SlurmctldParameters: docs/operating/security.md");
    pub const ADD_CONTROLLERS: Self = Self("add controllers: docs/operating/controllers.md");

    // Nodes.
    pub const START_NEW_NODE: Self =
        Self("start muster-noded there, or run \"muster join\" if the host is new; see its log");
    pub const START_NODE: Self = Self("start muster-noded there; see its log");
    pub const CHECK_ALL_NODES: Self =
        Self("look for a cause that all nodes share, such as their network or their power");
    pub const SEE_REFUSALS: Self = Self("see docs/operating/troubleshoot.md, A node is refused");
    pub const JOIN_AGAIN: Self =
        Self("if the host is safe again: run \"muster token create node\", and the printed line there");
    pub const AWAIT_JOBS: Self = Self("keep its daemon running until they have ended: squeue -w NAME");
    pub const CONFIRM_DEAD: Self = Self(
        "if it is off: \"muster node confirm-dead NAME --why TEXT\" once it is DOWN. Else put it back into slurm.conf",
    );
    pub const RESUME: Self = Self("if that is over: scontrol update NodeName=NAME State=RESUME");
    pub const CHECK_OTHER_SYSTEM: Self = Self(
        "check the system that runs its work. If that does not resume it: scontrol update NodeName=NAME State=RESUME",
    );
    pub const COOL: Self = Self("cool it; the node then returns by itself");
    pub const CHANGE_POWER_RULE: Self = Self("change or delete it with \"muster power\"");

    // Drains that Muster has set.
    pub const REPAIR: Self = Self("remove the cause; the node then returns by itself");
    pub const REPAIR_AND_RESUME: Self =
        Self("remove the cause, which the node's log may name. Then: scontrol update NodeName=NAME State=RESUME");
    pub const REBOOT: Self =
        Self("reboot it. If it then stays out of service: scontrol update NodeName=NAME State=RESUME");
    pub const END_PROCESSES: Self = Self(
        "see its log for the processes. Once they have ended: scontrol update NodeName=NAME State=RESUME. Or reboot it",
    );
    pub const AWAIT_PAUSE: Self = Self("find out why these jobs have failed; the node returns by itself after a pause");
    pub const PROVIDE_DEVICES: Self = Self(
        "load the driver, or correct gres.conf and run \"scontrol reconfigure\". If it stays drained, restart muster-noded",
    );
    pub const CORRECT_NODE_LINE: Self = Self(
        "make its NodeName line agree with \"muster-noded -C\", run \"scontrol reconfigure\", and restart muster-noded",
    );
    pub const REPAIR_HELPER: Self = Self("repair the program of helpers.conf there, and restart muster-noded");
    pub const CHECK_SPOOL: Self = Self("check SlurmdSpoolDir there");
    pub const OPEN_PORT_FOR_LEADER: Self = Self(
        "check that muster-noded listens at that address, and open the port for the controllers; the drain then ends",
    );

    // Fencing and automatic actions.
    pub const CHOOSE_PROOF: Self =
        Self("name fence agents in fence.conf, or choose a ProofOfDeath: docs/operating/failed-nodes.md");
    pub const CHOOSE_OTHER_PROOF: Self = Self("choose another ProofOfDeath: docs/operating/failed-nodes.md");
    pub const SET_WATCHDOG: Self =
        Self("set WatchdogDevice, or use fence agents with ProofOfDeath=certain: docs/operating/failed-nodes.md");
    pub const MEND_DEVICE: Self = Self(
        "read its error in \"muster fence list\", correct the device or fence.conf, and run \"muster fence NAME --dry-run\"",
    );
    pub const RESUME_AUTOMATION: Self = Self("jobs of a dead node wait until you run \"muster automation resume\"");
    pub const ENFORCE_RULE: Self = Self("to let one act, run \"muster automation enforce RULE\"");
    pub const FIND_SHARED_CAUSE: Self = Self("look for a shared cause, such as a switch or a file server");
    pub const JUDGE_NODE: Self = Self("read the node's log, and drain the node yourself if the job is not the cause");
    pub const REMOVE_OBSTACLE: Self = Self("remove that obstacle, or let the job run to its end");

    // The other clusters of the site.
    pub const LIST_CLUSTERS: Self = Self("run \"muster cluster list\"");
    pub const EXAMINE_CLUSTER: Self = Self("run \"muster doctor\" there");
    pub const ADD_CLUSTER: Self = Self("run \"muster cluster add\" there");
    pub const SYNC_CLUSTER: Self = Self(
        "run \"muster cluster sync OTHER --overwrite\" in the cluster that has the right definitions. It deletes nothing",
    );

    pub(in crate::own) fn text(self) -> &'static str {
        self.0
    }
}
