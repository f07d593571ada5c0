# The device files and the cgroup.conf of the site sweep-gpu, for Muster and for Slurm. It needs a mount namespace of its own.
# shellcheck shell=bash

# No driver has these numbers. So a task that may open a file gets ENXIO, and another one EPERM.
make_sweep_devices() {
  local name minor=0
  mount -t tmpfs devices /dev/shm || return
  for name in gpu{0..4} mig{0,1}; do mknod -m 666 "/dev/shm/$name" c 60 $((minor++)) || return; done
}

sweep_cgroup_conf() {
  echo ConstrainDevices=yes
  # Slurm takes a hybrid host for one with version 2.
  [ ! -d /sys/fs/cgroup/freezer ] || echo CgroupPlugin=cgroup/v1
}
