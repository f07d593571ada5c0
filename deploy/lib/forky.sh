# Debian forky in a folder. It has Slurm 26.05, which Debian 12 lacks. Sourced after packages.sh.
# shellcheck shell=bash

# make_forky FOLDER: a minimal system that can install packages from the mirror of this machine. One that exists stays.
make_forky() {
  local mirror
  need_packages debootstrap debian-archive-keyring
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | head -n 1)
  [ -d "$1/usr" ] || debootstrap --variant=minbase --include=ca-certificates forky "$1" "$mirror" /usr/share/debootstrap/scripts/sid || return 1
  cp /etc/resolv.conf /etc/hosts "$1/etc/"
  cp /etc/ssl/certs/ca-certificates.crt "$1/etc/ssl/certs/"
  # No package starts its daemon.
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
}
