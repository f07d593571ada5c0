# Hosts on one machine. Each has a real systemd as its first process, and its own network, files, boot id and cgroups.
# A host sees the files of the machine, or of $HOSTS_ROOT, and keeps its changes in memory.
# shellcheck shell=bash disable=SC2034

HOSTS=/run/hosts

# isolate_hosts SCRIPT ARGS...: runs the script again in namespaces and a cgroup of its own, and exits with its code.
# The kernel ends all hosts with it. Returns 1 and sets WHY if this machine cannot run hosts.
isolate_hosts() {
  [ $$ -ne 1 ] || { prepare_hosts || exit 1; return; }
  local isolate=(unshare --mount --net --pid --fork --kill-child --mount-proc) mount group
  "${isolate[@]}" true 2>/dev/null || { WHY="it needs root and namespaces"; return 1; }
  grep -qw overlay /proc/filesystems || { WHY="it needs the overlay file system"; return 1; }
  mount=$(findmnt -nft cgroup2 -o TARGET)
  group=$mount$(sed -n 's/^0:://p' /proc/self/cgroup)/hosts-$$
  if [ -z "$mount" ] || ! mkdir "$group" 2>/dev/null; then WHY="it needs a writable cgroup v2"; return 1; fi
  # shellcheck disable=SC2064 # the variable is local
  trap "kill -9 \$(jobs -p) 2>/dev/null; remove_cgroup '$group'" EXIT
  HOSTS_CGROUP=$group "${isolate[@]}" bash "$@" </dev/null &
  wait $!
  exit
}

# From here on, changes to the system's folders are thrown away.
cover_system() {
  local folder
  for folder in etc usr var opt; do
    mkdir -p "$DIR"/{upper,scratch}/"$folder"
    mount -t overlay -o "lowerdir=/$folder,upperdir=$DIR/upper/$folder,workdir=$DIR/scratch/$folder" cover "/$folder"
  done
  # resolv.conf may be a link into /run.
  cp -L /etc/resolv.conf "$DIR" && mv "$DIR/resolv.conf" /etc
  mount -t tmpfs -o mode=755 run /run
}

# Waits until the processes in it have ended.
remove_cgroup() {
  for _ in $(seq 300); do
    find "$1" -depth -type d -exec rmdir {} + 2>/dev/null
    [ -d "$1" ] || return 0
    sleep 0.1
  done
  return 1
}

prepare_hosts() {
  mount -t tmpfs -o mode=755 hosts /run && mkdir -p "$HOSTS"/{home,root} &&
    mount --bind "${HOSTS_ROOT:-/}" "$HOSTS/root" && ip link add switch up type bridge
}

# add_host NAME: a new host that is off. /home is shared.
add_host() {
  add_name "$1"
  connect_host "$1" "$(address_of "$1")"
}

# add_name NAME: it gets the next address. All hosts that boot afterwards know it.
add_name() {
  [ -e "$HOSTS/names" ] || echo "127.0.0.1 localhost" >"$HOSTS/names"
  local address
  address=10.88.0.$(wc -l <"$HOSTS/names")
  echo "$address $1" >>"$HOSTS/names"
}

address_of() { awk -v name="$1" '$2 == name { print $1 }' "$HOSTS/names"; }

connect_host() {
  ip netns add "$1"
  ip link add name "$1" master switch type veth peer name eth0 netns "$1" address "$(printf 02:00:00:00:00:%02x "${2##*.}")"
  ip -n "$1" -batch - <<<"addr add $2/24 dev eth0"$'\nlink set eth0 up\nlink set lo up'
}

# set_system NAME FOLDER: this host sees the files of another system than the other hosts. Call it before power_on.
set_system() { mkdir -p "$HOSTS/$1" && ln -s "$2" "$HOSTS/$1/system"; }

# power_on NAME: returns when systemd has started everything.
power_on() {
  mkdir -p "$HOSTS/$1"/{disk,work,root} "$HOSTS_CGROUP/$1"
  ip link set dev "$1" up
  (
    echo $BASHPID >"$HOSTS_CGROUP/$1/cgroup.procs"
    exec nsenter --net="/run/netns/$1" unshare --mount --uts --ipc --pid --cgroup --fork \
      bash -c "HOSTS=$HOSTS; $(declare -f boot_host clean_image mount_devices); boot_host $1"
  ) </dev/null >>"$HOSTS/$1/console" 2>&1 &
  local pid=$!
  disown
  while kill -0 $pid 2>/dev/null; do
    [[ $(on "$1" systemctl is-system-running --wait 2>&1) =~ ^(running|degraded)$ ]] && return 0
    sleep 0.2
  done
  cat "$HOSTS/$1/console"
  return 1
}

# power_off NAME: a power cut. The network is silent first, so no connection is closed.
power_off() {
  ip link set dev "$1" down
  kill -9 "$(first_process "$1")"
  remove_cgroup "$HOSTS_CGROUP/$1"
  # The sockets of the old kernel must not answer after the next boot.
  ip link del dev "$1" && ip netns del "$1" && connect_host "$1" "$(address_of "$1")"
}

# save_image NAME, restore_image NAME: the disk of a diskless host, which has no machine id. The host must be off.
save_image() { cp -a "$HOSTS/$1/disk" "$HOSTS/$1/image" && : >"$HOSTS/$1/image/etc/machine-id"; }
restore_image() { rm -rf "$HOSTS/$1"/{disk,work} && cp -a "$HOSTS/$1/image" "$HOSTS/$1/disk"; }

first_process() { head -n 1 "$HOSTS_CGROUP/$1/init.scope/cgroup.procs" 2>/dev/null; }

# on NAME COMMAND...: as root in /root.
on() {
  nsenter --target "$(first_process "$1")" --mount --uts --ipc --net --pid --root --wd \
    env -i -C /root HOME=/root TERM=dumb LC_ALL=C.UTF-8 PATH=/usr/sbin:/usr/bin:/sbin:/bin "${@:2}"
}

# The first process of a host.
boot_host() {
  set -e
  local host=$HOSTS/$1 system=$HOSTS/root
  if [ -e "$host/system" ]; then system=$host/system; fi
  mount -t overlay -o "lowerdir=$system,upperdir=$host/disk,workdir=$host/work" disk "$host/root"
  cd "$host/root"
  [ -e "$host/disk/etc/hostname" ] || clean_image "$1"
  [ -s etc/machine-id ] || tr -d - </proc/sys/kernel/random/uuid >etc/machine-id
  mount_devices
  mount -t tmpfs -o mode=755 run run
  mount -t tmpfs -o mode=700 root root
  mount -t tmpfs tmp tmp
  mount --bind "$HOSTS/home" home
  # The host's own name is as Debian's installer writes it.
  sed "s/.* $(cat etc/hostname)\$/127.0.1.1 $(cat etc/hostname)/" "$HOSTS/names" >etc/hosts
  # The settings of the kernel are those of the machine.
  mount -t proc proc proc
  mount --bind -o ro proc/sys proc/sys
  mount -t sysfs -o ro sys sys
  mount -t cgroup2 cgroup sys/fs/cgroup
  cat /proc/sys/kernel/random/uuid >run/boot_id
  mount --bind run/boot_id proc/sys/kernel/random/boot_id
  mkdir -p run/old
  pivot_root . run/old
  umount --lazy /run/old
  exec env -i container=muster /lib/systemd/systemd --log-target=console --unit=multi-user.target
}

# Takes out what belongs to the machine: its services, its cluster, and what makes apt slow.
clean_image() {
  rm -rf etc/systemd/system/* etc/rc?.d/* etc/{fstab,hosts,hostname,machine-id,resolv.conf} etc/slurm/* \
    var/lib/muster var/lib/dbus/machine-id var/lib/apt/lists/* var/lib/man-db/auto-update usr/sbin/policy-rc.d
  touch etc/hosts
  echo "$1" >etc/hostname
  local unit
  for unit in systemd-{binfmt,sysctl,modules-load,random-seed,udevd,udev-trigger,pstore,update-done}.service \
    {ldconfig,console-getty,systemd-journal-catalog-update}.service proc-sys-fs-binfmt_misc.automount; do
    ln -s /dev/null "etc/systemd/system/$unit"
  done
}

mount_devices() {
  local name
  mount -t tmpfs -o mode=755 dev dev
  for name in null zero full random urandom tty; do touch dev/$name && mount --bind /dev/$name dev/$name; done
  mkdir dev/pts dev/shm
  mount -t devpts -o newinstance,ptmxmode=0666,mode=620,gid=5 pts dev/pts
  ln -s pts/ptmx dev/ptmx
}
