# An OCI bundle that runc can run without root. A scenario sources this file after scenario.sh.
# shellcheck shell=bash

need_containers() {
  need runc busybox
  setpriv --reuid 65534 --regid 65534 --clear-groups unshare -rmpf --mount-proc true 2>/dev/null || need "user namespaces"
}

# make_bundle USER: the folder `bundle`, whose root has the file /mark and the programs sh, cat and sleep.
make_bundle() {
  # shellcheck disable=SC2016 # the user's shell expands them
  as "$1" sh -c 'mkdir -p bundle/rootfs/bin && cd bundle && runc spec --rootless && echo inside >rootfs/mark &&
    cp "$(command -v busybox)" rootfs/bin && for name in sh cat sleep; do ln -s busybox rootfs/bin/$name; done'
}
