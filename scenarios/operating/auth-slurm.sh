#!/bin/bash
# A site changes from munge to auth/slurm while a step runs. Then a user whom only a login host knows runs jobs through
# sackd, and the key is replaced without a restart.
# Slurm's authentication.html; sackd(8); slurm.conf(5): AuthInfo
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain SlurmctldParameters=enable_configless "PartitionName=lab Nodes=n[3-4] AllowGroups=lab"

# change_to LINE...: replaces the lines with these keys, and restarts one daemon after the other.
change_to() {
  local line name
  for line; do sed -i -e "\$a$line" -e "/^${line%%=*}=/d" "$SLURM_CONF"; done
  must scontrol reconfigure
  for name in "${CONTROLLERS[@]}"; do
    eventually 20 grep -qF "$line" "$DIR/state/plain/$name/config" || wrong "$name lacks $line"
    kill "$(cat "$DIR/run/$name.pid")"
    until_true 60 "the end of $name" is_gone "$name" || exit 1
    start_controller "$name"
    until_true 60 "the controllers" do_all_vote || exit 1
  done
  for name in n{1..4}; do restart_node "$name"; done
}
new_key() { (umask 077 && head -c 32 /dev/urandom >"$1"); }
refused() { run "${@:2}" && expect_part "$1" "$ERR" && expect 1 "$RC"; }

submit alice -w 'n[1-2]' -D "$WORK" -o through \
  --wrap 'srun sh -c "echo begun; until [ -e end ]; do sleep 0.2; done" && srun id -un'
await 15 'begun?begun' cat through
new_key "$DIR/etc/slurm.key"
cp "$SLURM_CONF" "$DIR/etc/munge.conf"
change_to AuthAltTypes=auth/slurm
change_to AuthType=auth/slurm CredType=cred/slurm AuthAltTypes=auth/munge
touch end
await_state "$JOB" COMPLETED 30
expect "begun begun alice alice" "$(without_step_waits through | xargs)"
SLURM_CONF=$DIR/etc/munge.conf must as bob squeue
sed -i /^AuthAltTypes/d "$SLURM_CONF"
change_to AuthInfo=use_client_ids
SLURM_CONF=$DIR/etc/munge.conf refused "Invalid authentication credential" as bob squeue
kill "$(cat "$DIR/run/munged.pid")"

# The login host has its own users and sockets, and no slurm.conf.
mkdir -p login/run && cp /etc/{passwd,group} login
echo "dora:x:2000:2000::$WORK:/bin/sh" >>login/passwd
printf '%s\n' dora:x:2000: lab:x:2001:dora >>login/group
LOGIN=(env "SLURM_CONF=$WORK/login/conf/slurm.conf" "RUNTIME_DIRECTORY=$WORK/login" unshare --mount sh -ec
  'mount -B login/run /run/muster; mount -B login/passwd /etc/passwd; mount -B login/group /etc/group; exec "$@"' sh)
dora() { "${LOGIN[@]}" setpriv --reuid dora --regid dora --init-groups "$@"; }
ln -s muster-noded "$BIN/sackd"
refused "is sackd or the node daemon running?" dora env "SLURM_CONF=$SLURM_CONF" sbatch --wrap true
new_key other.key
refused "made with another slurm.key" "${LOGIN[@]}" sackd -D --conf-server 127.0.0.1 --key-file other.key
start sackd "${LOGIN[@]}" sackd -D --conf-server 127.0.0.1 --key-file "$DIR/etc/slurm.key" --jwks-file "$DIR/etc/slurm.jwks"
await 15 '*serving*' cat "$DIR/log/sackd.out"
must dora sbatch --parsable -p lab -H --wrap 'sbatch -p lab -o inner --wrap "id -G; printenv SLURM_JOB_USER"'
JOB=$OUT
expect "dora dora" "$(queued "$JOB" '%u %g')"
expect_refusal bob "User's group not permitted to use this partition" -p lab
# The next leader has seen no credential of the login host, and the node does not know the user.
kill_leader
must scontrol release "$JOB"
await 30 '2000 2001?dora' cat inner

mkdir old && cp -p "$DIR"/etc/{*.conf,slurm.key} old
entry() { echo "{\"alg\": \"HS256\", \"kty\": \"oct\", \"kid\": \"$1\", \"k\": \"$(base64 "$1")\", $2}"; }
write_keys() {
  echo "{\"keys\": [$(entry old/slurm.key "\"exp\": $1"), $(entry other.key '"use": "default"')]}" |
    install -m 600 /dev/stdin keys && mv keys "$DIR/etc/slurm.jwks"
}
write_keys $((EPOCHSECONDS + 3600))
must srun -N4 true
SLURM_CONF=$WORK/old/slurm.conf must squeue
write_keys 1
SLURM_CONF=$WORK/old/slurm.conf await 5 '*Invalid authentication credential*' squeue
await 15 2000 dora srun -Q id -u
