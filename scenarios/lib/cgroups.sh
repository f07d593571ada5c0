# For scenarios with `start_site confined`. They see cgroups of their own as the roots (deploy/lib/in-cgroups).
# shellcheck shell=bash

# need_controllers NAME...: without them the scenario is not tried.
need_controllers() {
  local name
  for name; do
    # Version 2 confines devices with a BPF program, and has no controller for that.
    [ "$name" = devices ] && [ -e /sys/fs/cgroup/cgroup.controllers ] && continue
    [ -d "/sys/fs/cgroup/$name" ] || grep -qsw "$name" /sys/fs/cgroup/cgroup.controllers && continue
    echo "it needs the cgroup controller $name"
    exit 77
  done
}

# The values of CgroupPlugin that choose different back ends on this host.
cgroup_plugins() {
  echo autodetect
  [ ! -d /sys/fs/cgroup/unified ] || echo cgroup/v1
}

# write_for_node FILE LINE...: replaces a file of the configuration, and puts it in force.
write_for_node() {
  printf '%s\n' "${@:2}" >"$DIR/etc/$1"
  must scontrol reconfigure
}

# confine LINE...: the new cgroup.conf.
confine() { write_for_node cgroup.conf "$@"; }

await_no_cgroups() { await 20 '' find /sys/fs/cgroup -type d \( -name slurm_n1 -o -name n1_slurmstepd.scope \); }
