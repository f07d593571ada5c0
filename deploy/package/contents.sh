# What each package contains, in both formats. Sourced by deploy/release.
# shellcheck shell=bash disable=SC2034 # formats.sh reads the tables

# The first three have no file that Slurm has too, so they can be installed while Slurm still runs.
PACKAGES=(muster muster-controller muster-node muster-client muster-slurmctld muster-slurmd muster-libs)
declare -A SUMMARY=(
  [muster]="workload manager that behaves like Slurm: the command muster"
  [muster-controller]="workload manager that behaves like Slurm: the controller"
  [muster-node]="workload manager that behaves like Slurm: the node daemon"
  [muster-client]="workload manager that behaves like Slurm: sbatch, srun and the others"
  [muster-slurmctld]="workload manager that behaves like Slurm: the controller under the name slurmctld"
  [muster-slurmd]="workload manager that behaves like Slurm: the node daemon under the name slurmd"
  [muster-libs]="workload manager that behaves like Slurm: libdrmaa, libpmi, libpmi2 and libnss_slurm")
# The package that each one needs, if that is not muster.
declare -A BASE=([muster-slurmctld]=muster-controller [muster-slurmd]=muster-node [muster-libs]=muster-client)
declare -A UNIT=([muster]=muster-renew.timer [muster-controller]=muster-controller.service
  [muster-node]="muster-noded.service muster-sackd.service")
DESCRIPTION="Muster schedules jobs on a cluster. It has the commands and the configuration of
Slurm, and replicates its state on several controllers."

# fill_trees PROGRAMS: makes $WORK/PACKAGE with the files of each package. $MANUALS has what `muster manuals` wrote.
fill_trees() {
  local programs=$1 here=$ROOT/deploy/package folder
  put_program muster usr/bin "$programs/muster"
  put muster usr/lib/systemd/system "$here"/systemd/muster-renew.*
  put muster usr/share/doc/muster "$ROOT"/{*.md,LICENSE}
  for folder in "$ROOT"/docs/ "$ROOT"/docs/*/; do
    put muster "usr/share/doc/muster/${folder#"$ROOT"/}" "$folder"*.md
  done
  put muster usr/share/doc/muster/docs "$ROOT/docs/web.png"
  put muster usr/share/muster/examples "$here"/examples/*
  chmod 755 "$WORK/muster/usr/share/muster/examples/repair-nodes"
  put muster usr/share/muster/monitoring "$ROOT"/deploy/monitoring/*
  install -D -m 644 "$here/logrotate" "$WORK/muster/etc/logrotate.d/muster"
  install -D -m 644 "$here/needrestart.conf" "$WORK/muster/etc/needrestart/conf.d/muster.conf"
  put_manuals muster muster
  put muster usr/share/man/man5 "$MANUALS/man/man5/fence.conf.5"
  put_daemon muster-controller "$programs/muster-controller"
  put_program muster-controller usr/sbin "$programs/muster-migrate"
  put muster-controller usr/share/man/man8 "$MANUALS/man/man8/muster-migrate.8"
  put_daemon muster-node "$programs/muster-noded"
  put muster-node usr/lib/systemd/system "$here/systemd/muster-sackd.service"
  local page name
  mkdir -p "$WORK/muster-client/usr/bin" "$WORK/muster/usr/lib/muster/bin"
  for page in "$MANUALS"/man/man1/s*.1; do
    name=$(basename "$page" .1)
    ln -s muster "$WORK/muster-client/usr/bin/$name"
    # `muster env` names this folder.
    ln -s ../../../bin/muster "$WORK/muster/usr/lib/muster/bin/$name"
    put_manuals muster-client "$name"
  done
  put_slurms_name slurmctld muster-controller
  put muster-slurmctld usr/lib/systemd/system "$here/systemd/slurmdbd.service"
  put_slurms_name slurmd muster-noded
  put_library "$programs/libdrmaa.so" libdrmaa.so.1
  put_library "$programs/libpmi.so" libpmi.so.0
  put_library "$programs/libpmi.so" libpmi2.so.0
  put_library "$programs/libnss_slurm.so" libnss_slurm.so.2
  # Several other packages have headers of these names.
  put muster-libs usr/include/muster "$ROOT"/crates/{drmaa,pmi}/include/*.h
  put_notices muster muster-cli
  put_notices muster-controller muster-controller muster-migrate
  put_notices muster-node muster-noded
  for name in muster-{client,slurmctld,slurmd,libs}; do put_notices "$name"; done
  find "$WORK"/*/usr/share/man -type f -exec gzip -9n {} +
}

# put PACKAGE DIRECTORY FILE...
put() { install -D -m 644 -t "$WORK/$1/$2" "${@:3}"; }

# put_notices PACKAGE CRATE...
put_notices() {
  mkdir -p "$WORK/$1/usr/share/doc/$1"
  write_notices "${@:2}" >"$WORK/$1/usr/share/doc/$1/copyright"
}

put_program() {
  install -D -t "$WORK/$1/$2" "$3"
  # Most of a development build is debug information.
  [ "$COMPRESSION" != none ] || strip "$WORK/$1/$2/${3##*/}"
}

# put_slurms_name NAME DAEMON: the program and its unit get that name too, and the process has it.
put_slurms_name() {
  local tree=$WORK/muster-$1/usr
  mkdir -p "$tree"/{sbin,"lib/systemd/system/$2.service.d"}
  ln -s "$2" "$tree/sbin/$1"
  ln -s "$2.service" "$tree/lib/systemd/system/$1.service"
  printf '%s\n' '[Service]' 'ExecStart=' "ExecStart=/usr/sbin/$1 -D \$OPTIONS" >"$tree/lib/systemd/system/$2.service.d/$1.conf"
}

# put_library FILE SONAME: the linker cannot set that name, because one file becomes both libpmi and libpmi2.
put_library() {
  local folder=$WORK/muster-libs/usr/lib64
  install -D -m 644 "$1" "$folder/$2"
  patchelf --set-soname "$2" "$folder/$2"
  ln -s "$2" "$folder/${2%.*}"
}

put_manuals() {
  local file
  for file in "man/man1/$2.1" "bash-completion/completions/$2" "zsh/site-functions/_$2" "fish/vendor_completions.d/$2.fish"; do
    put "$1" "usr/share/${file%/*}" "$MANUALS/$file"
  done
}

put_daemon() {
  local name=${2##*/}
  put_program "$1" usr/sbin "$2"
  put "$1" usr/lib/systemd/system "$ROOT/deploy/package/systemd/$name.service"
  put "$1" usr/share/man/man8 "$MANUALS/man/man8/$name.8"
}

# write_manuals PROGRAMS: fills $MANUALS. The programs must run on this machine.
write_manuals() {
  "$1/muster" manuals "$MANUALS"
  mkdir -p "$MANUALS/man/man8"
  daemon_page "$1/muster-controller" "keep the state of a Muster cluster, and schedule its jobs" controllers.md
  daemon_page "$1/muster-noded" "start and end job steps on a compute node" nodes.md
  printf '%s\n' ".TH MUSTER-MIGRATE 8 \"\" \"Muster $VERSION\"" '.SH NAME' 'muster-migrate \- convert stored data of an older format' \
    '.SH DESCRIPTION' .nf "$("$1/muster-migrate" --help | sed 's/-/\\-/g')" .fi '.SH SEE ALSO' \
    '.I /usr/share/doc/muster/docs/reference/stability.md' >"$MANUALS/man/man8/muster-migrate.8"
}

# daemon_page PROGRAM SUMMARY GUIDE: a man page around the text of --help.
daemon_page() {
  local name=${1##*/} help
  help=$("$1" --help)
  cat >"$MANUALS/man/man8/$name.8" <<PAGE
.TH ${name^^} 8 "" "Muster $VERSION" "Muster daemons"
.SH NAME
$name \\- $2
.SH SYNOPSIS
.B $name
[OPTIONS]
.SH OPTIONS
.nf
$(sed -e 1d -e 's/\\/\\e/g; s/-/\\-/g; s/^/\\\&/' <<<"$help")
.fi
.SH FILES
.TP
.I /etc/default/$name
OPTIONS="..." in this file adds options to the command line of $name.service.
.SH SEE ALSO
.BR muster (1),
.BR fence.conf (5),
.IR /usr/share/doc/muster/docs/operating/install.md ,
.I /usr/share/doc/muster/docs/operating/$3
PAGE
}
