# Adds guests of qemu to the hosts of deploy/lib/hosts.sh. They are emulated in software, and reach only its switch.
# shellcheck shell=bash

# The folder that make-system has filled.
SYSTEM=$(realpath -m "${SITE_CACHE:-/var/tmp/muster-site}/system")

# add_guest NAME: a new guest that is off, and has no disk yet.
add_guest() {
  add_name "$1"
  mkdir "$HOSTS/$1"
  ip tuntap add "$1" mode tap
  ip link set "$1" master switch up
}

make_disk() {
  local dir=$HOSTS/$1
  mkdir "$dir"/{upper,work,root}
  mount -t overlay -o "lowerdir=$SYSTEM/root,upperdir=$dir/upper,workdir=$dir/work" disk "$dir/root" || return
  cp "$HOSTS/names" "$dir/root/etc/hosts"
  mount --bind "$HOSTS/home" "$dir/root/home"
  chroot "$dir/root" /home/site/prepare-guest "$1" "$(address_of "$1")" || return
  umount "$dir/root/home"
  mke2fs -q -t ext4 -E lazy_itable_init=0 -d "$dir/root" "$dir/disk" 3G || return
  umount "$dir/root"
}

kernel_options() {
  echo console=ttyS0 quiet rw net.ifnames=0 panic=1 systemd.default_timeout_start_sec=600
  # These shorten the boot. cpus.service starts the other processors.
  echo maxcpus=1 mitigations=off nokaslr cryptomgr.notests nowatchdog init_on_alloc=0
  # On a busy machine, a guest cannot measure the rate of its clock.
  echo no_timer_check tsc=reliable "tsc_early_khz=$(awk '/MHz/ { printf "%d", $4 * 1000; exit }' /proc/cpuinfo)"
}

# switch_on NAME [OPTION OF THE KERNEL]: returns at once. Each of two sockets is a NUMA node with two cores of two threads.
switch_on() {
  local dir=$HOSTS/$1 qemu=$SYSTEM/qemu/usr address options i
  address=$(address_of "$1")
  options=(-L "$qemu/share/qemu" -L "$qemu/share/seabios" -nodefaults -display none -daemonize -pidfile "$dir/pid")
  options+=(-accel tcg -cpu 'Nehalem,+rdrand' -smp 'sockets=2,cores=2,threads=2' -m 1G -device i6300esb)
  for i in 0 1; do
    options+=(-object "memory-backend-ram,id=m$i,size=512M")
    options+=(-numa "node,nodeid=$i,memdev=m$i" -numa "cpu,node-id=$i,socket-id=$i")
  done
  options+=(-drive "file=$dir/disk,format=raw,if=virtio" -netdev "tap,id=net,ifname=$1,script=no,downscript=no")
  options+=(-device "virtio-net-pci,netdev=net,romfile=,mac=$(printf 02:00:00:00:01:%02x "${address##*.}")")
  options+=(-serial "file:$dir/console" -monitor "unix:$dir/monitor,server,nowait")
  options+=(-kernel "$SYSTEM/kernel" -initrd "$SYSTEM/initrd" -append "$(kernel_options | xargs) ${2:-}")
  "$qemu/lib/x86_64-linux-gnu/ld-linux-x86-64.so.2" --library-path "$qemu/lib/x86_64-linux-gnu" \
    "$qemu/bin/qemu-system-x86_64" "${options[@]}"
}

# switch_off NAME: a power cut.
switch_off() {
  local pid
  pid=$(<"$HOSTS/$1/pid")
  kill "$pid"
  eventually 100 test ! -e "/proc/$pid"
}

# qemu removes this file when it ends.
has_power() { [ -e "$HOSTS/$1/pid" ]; }

# The clocks of a paused guest stand still.
pause() { socat - "unix:$HOSTS/$1/monitor" <<<stop >/dev/null; }
unpause() { socat - "unix:$HOSTS/$1/monitor" <<<cont >/dev/null; }

cut_network() { ip link set "$1" nomaster; }
mend_network() { ip link set "$1" master switch; }

# guest NAME LINE: as root. A login is slow, so all calls share one connection.
guest() { on login1 ssh -n -i /home/site/key -o ControlMaster=auto -o ControlPath=/run/ssh-%h -o ControlPersist=yes "$@"; }

boot_id() { guest "$1" cat /proc/sys/kernel/random/boot_id; }

# await_boot NAME [ID OF THE BOOT BEFORE]
await_boot() {
  local limit=$((SECONDS + 900)) id
  until id=$(boot_id "$1" 2>/dev/null) && [ "$id" != "${2:-}" ]; do
    [ $SECONDS -lt $limit ] || wrong "$1 has not booted: $(tail -n 3 "$HOSTS/$1/console")"
    sleep 2
  done
  expect_match 'running|degraded' "$(guest "$1" systemctl is-system-running --wait)" "systemd on $1"
}

# The guests have no time service.
set_clock() { guest "$1" "date -s @$EPOCHSECONDS" >/dev/null; }
