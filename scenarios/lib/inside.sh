# The cases of muster inside that run with Slurm and with Muster as the outer system, on sites/outer.conf.
# shellcheck shell=bash

PRIVATE=/run/scenario/private
INSIDE="muster inside --tmp $PRIVATE"
PEER=${MUSTER_PEER_ROOT:-/var/tmp/slurm26}

# start_site calls it. The addresses are on the loopback interface of the scenario's own network.
write_site_files() {
  local n
  mkdir -m 1777 "$PRIVATE" "$PRIVATE.n2"
  for n in 1 2 3 4; do ip address add "192.0.2.$n" dev lo; done
}

# Starts real Slurm. n2 is a separate host, with its own name, network, and disk for $PRIVATE.
start_slurm() {
  local peer=$SCENARIOS/../deploy/peer libraries
  need "$PEER/usr/sbin/mariadbd" patchelf
  unset SCENARIO_KILL_LEADER
  make_directory
  add_users
  find "$BIN" -type l -delete
  ip link set lo up
  write_site_files
  echo users:x:100: >>/etc/group
  mount --bind /etc/passwd "$PEER/etc/passwd"
  mount --bind /etc/group "$PEER/etc/group"
  # Slurm's jobs run in another Debian, which lacks some libraries of a development build.
  libraries=$PEER/usr/lib/$(uname -m)-linux-gnu
  mkdir "$DIR/lib"
  ldd "$BIN"/muster* | awk '$2 == "=>" { print $3 }' | sort -u | xargs cp -t "$DIR/lib"
  mount -t overlay -o "lowerdir=$libraries:$DIR/lib" libraries "$libraries" || exit 1
  MUSTER_PEER_ADDRESS=192.0.2.1 MUSTER_PEER_SITE=$SCENARIOS/sites/outer env --default-signal "$peer" start "$DIR" >"$DIR/log/peer.out" 2>&1 ||
    fail Slurm "$(cat "$DIR/log/peer.out")"
  chmod 1777 "$WORK" "$PRIVATE"*
  ip address delete 192.0.2.2/32 dev lo
  ip netns add n2
  ip link add to-n2 up type veth peer name eth0 netns n2
  ip address add 192.0.2.254/24 dev to-n2
  ip -n n2 -batch - <<<$'address add 192.0.2.2/24 dev eth0\nlink set eth0 up\nlink set lo up'
  nsenter --net=/run/netns/n2 unshare --mount --uts sh -c \
    "hostname n2 && mount --bind $PRIVATE.n2 $PRIVATE && exec env --default-signal '$peer' run $DIR slurmd -N n2"
}

# in_slurm COMMAND...: for those of Slurm's commands that deploy/peer does not copy.
in_slurm() { "$SCENARIOS/../deploy/peer" run "$DIR" "$@"; }

# submit_inside NAME OPTION... <SCRIPT: alice's job runs the script inside, and writes NAME.out. Sets JOB.
submit_inside() {
  cat >"$1.sh"
  JOB=$(as alice sbatch --parsable -o "$1.out" "${@:2}" --wrap "$INSIDE bash $1.sh; echo exit \$?") || exit 1
}

# await_end NAME
await_end() {
  await 60 '*exit [0-9]*' cat "$1.out"
  OUT=$(without_progress "$1.out" | xargs -d '\n')
}

leftovers() {
  ps -u alice -o stat=,args= | awk '$1 !~ /Z/'
  find "$PRIVATE"* -mindepth 1 -maxdepth 1
}

expect_nothing_left() { await 15 '' leftovers; }

# bob has the first CPU and two GPUs of n1. alice gets the rest of n1, and all CPUs and GPUs of n2.
case_shares() {
  local neighbour
  neighbour=$(as bob sbatch --parsable -w n1 --gpus=2 -o bob.out --wrap 'grep Cpus_allowed_list /proc/self/status; sleep 600')
  await 20 'Cpus*' cat bob.out
  submit_inside shares -w 'n[1-2]' -n3 --gpus-per-task=2 -L matlab:2 -t 30 <<'SCRIPT'
sinfo -hN -o '%N %c %m %G'
gpus='echo "[${CUDA_VISIBLE_DEVICES-unset}]"'
srun -Q -w n1 --gpus=1 sh -c "$gpus"
srun -Q -w n1 --gpus=2 sh -c "$gpus"
srun -Q -w n1 sh -c "$gpus; grep Cpus_allowed_list /proc/self/status >inner.cpus"
grep Cpus_allowed_list /proc/self/status >outer.cpus
echo "${SLURM_JOB_ID-no} ${SLURM_NTASKS-variables} $MUSTER_OUTER_JOB_ID"
sbatch --parsable -p any -A any -q any --reservation any -C fast -L matlab:2 -M outer --gres=gpu:a100:1 -t 2-0 -N2 \
  --export=NONE -o names.out --wrap 'srun /bin/echo step'
exit 3
SCRIPT
  await_end shares
  expect_part 'n1 1 250 gpu:a100:2 n2 2 928 gpu:a100:4 ' "$OUT" "unequal shares"
  expect_part ' [2] [2,3] [] ' "$OUT" "the GPUs of inner jobs"
  expect "$(cat outer.cpus)" "$(cat inner.cpus)" "the CPUs of an inner job"
  expect_part " no variables $JOB " "$OUT" "the outer job's variables"
  expect_match ".* $((100000004 + JOB * 100000))(;outer)? exit 3" "$OUT" "the inner id and the exit code"
  expect 'step step' "$(xargs <names.out)" "a job with the site's names, which outlives the command"
  expect 4 "$(grep -cE '^ *[0-9]+ .* COMPLETED' muster-"$JOB".*.sacct)" "the jobs in the table"
  expect_nothing_left
  scancel "$neighbour"
}

# The login host has a name that the nodes do not know. Its user watches the inner queue.
case_login_host() {
  as alice salloc -Q -w n2 -J outer sh -c "exec $INSIDE srun -J inner sh -c 'echo runs; until [ -e watched ]; do sleep 0.2; done'" >login.out 2>&1 &
  await 60 runs without_progress login.out
  JOB=$(squeue -h -n outer -o %i)
  expect 'inner RUNNING' "$(as alice muster inside --job "$JOB" squeue -h -o '%j %T' 2>&1)" "the inner queue"
  run as alice muster inside --job "$JOB" scontrol show job 1
  expect_match '1 .*Invalid job id.*' "$RC $ERR" "the exit code of a command"
  expect_part "no private cluster of yours runs in job $JOB" "$(as alice muster inside --job "$JOB.9" squeue 2>&1)"
  touch watched
  expect_nothing_left
}

# start_busy NAME OPTION...: returns when an inner job runs on n1 and n2, with a detached child.
start_busy() {
  submit_inside "$@" -w 'n[1-2]' <<'SCRIPT'
echo "$SLURM_CONF" >"$0.conf"
srun -N2 -J busy sh -c 'setsid sleep 601 & echo runs; sleep 602'
sleep 603
SCRIPT
  await 30 '*runs*runs*' cat "$1.out"
}

case_other_user_and_scancel() {
  local conf
  start_busy private
  conf=$(cat private.sh.conf)
  expect_part 'Permission denied' "$(as bob ls "${conf%/*}/run" 2>&1)" "the sockets that sign"
  # bob knows all but the key.
  as bob mkdir bob
  install -o bob "${conf%/*}/pki/ca_cert.pem" bob
  sed "s|${conf%/*}/pki|$WORK/bob|" "$conf" >bob/slurm.conf
  head -c 32 /dev/urandom | install -o bob -m 600 /dev/stdin bob/slurm.key
  expect_part 'uthentication' "$(SLURM_CONF=$WORK/bob/slurm.conf as bob muster salloc true 2>&1)" "another user's salloc"
  scancel "$JOB"
  expect_nothing_left
}
