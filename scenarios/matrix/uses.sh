# Makes the cluster use the thing of a row once. It fails if a command fails. USE is the column of the table.
# shellcheck shell=bash

# A command that waits for a thing that hangs must not stop the cell.
bounded() { timeout -k 1 40 "$@" </dev/null; }

AS_BOB=(setpriv --reuid bob --regid bob --init-groups)

use_thing() {
  case $USE in
    time | snapshot) ;;
    # More tasks than a small controller has workers.
    batch) bounded sbatch -J use -o /dev/null -a 1-6 --wrap true ;;
    mail) bounded sbatch -J use -o /dev/null -a 1-6 --mail-type=ALL,ARRAY_TASKS --wrap true ;;
    step) bounded srun -J use -w n1 true ;;
    device) bounded srun -J use -w n1 --gres=gpu:1 true ;;
    broadcast) bounded srun -J use -w n1 --bcast /bin/true ;;
    buffer) bounded "${AS_BOB[@]}" srun -J use -w n1 --bb='#BB_LUA' true ;;
    container) bounded "${AS_BOB[@]}" srun -J use -w n1 --container "$WORK/bundle" /bin/cat /mark ;;
    x11) DISPLAY=:7 XAUTHORITY=$WORK/cookies bounded "${AS_BOB[@]}" srun -J use -w n1 --x11 true ;;
    purge) purge_old_job ;;
    reconfigure) reconfigure ;;
    reservation) bounded scontrol create reservation Start=now EndTime=now+3 Nodes=n1 Users=root Flags=OVERLAP,IGNORE_JOBS ;;
    reboot) reboot_node ;;
    power) power_up ;;
    power-down) power_up && sleep 1 && bounded scontrol update NodeName=v1 State=POWER_DOWN_FORCE ;;
    fence) bounded muster fence n2 --dry-run ;;
    token) ask_with_token ;;
    https) bounded curl -sS --noproxy '*' --cacert cert -o /dev/null https://127.0.0.1:6830/ ;;
    socket) bounded curl -sS --unix-socket "$THING" -o /dev/null http://localhost/ ;;
    shutdown) shut_down_once && bounded srun -J use -w n1 true ;;
    failover) fail_over_once && bounded srun -J use -w n1 true ;;
    handover) bounded muster replica transfer ;;
    *) wrong "the table has the unknown use $USE" ;;
  esac
}

reconfigure() {
  echo "# $EPOCHREALTIME" >>"$SLURM_CONF"
  bounded scontrol reconfigure
}

# The leader purges when an age changes. The load gives it a job that is older than each of these ages.
purge_old_job() {
  bounded sacctmgr archive load "$WORK"/old/* || return
  sed -i '/^PurgeJobAfter=/d' "$SLURM_CONF"
  echo "PurgeJobAfter=$((1 + SECONDS % 47))hours" >>"$SLURM_CONF"
  bounded scontrol reconfigure
}

# The program reboots nothing, so the request before this one is still open.
reboot_node() {
  bounded scontrol cancel_reboot n2
  bounded scontrol update NodeName=n2 State=DOWN Reason=again
  bounded scontrol update NodeName=n2 State=RESUME
  bounded scontrol reboot n2
}

# No daemon starts on v1, so ResumeFailProgram follows ResumeProgram.
power_up() {
  [[ $(bounded sinfo -hN -n v1 -o %T) != down* ]] || bounded scontrol update NodeName=v1 State=RESUME
  bounded scontrol update NodeName=v1 State=POWER_UP
}

ask_with_token() {
  local token
  token=$(bounded scontrol token) || return
  bounded curl -fsS --noproxy '*' -H "X-SLURM-USER-TOKEN: ${token#*=}" -o /dev/null http://127.0.0.1:6830/slurm/v0.0.45/ping
}

# The nodes must then find another controller. FIRST_LEADER is known from before the fault.
fail_over_once() {
  [ ! -e failed-over ] || return 0
  touch failed-over
  kill_daemons "$FIRST_LEADER"
}

# A controller removes its pid file when it ends. If it does not end, each later use fails too.
shut_down_once() {
  if [ ! -e failed-over ]; then
    touch failed-over
    kill "$(<"$DIR/run/$FIRST_LEADER.pid")"
    eventually 6 is_gone "$FIRST_LEADER" || echo "$FIRST_LEADER has not ended after SIGTERM" >stuck
  fi
  ! cat stuck 2>/dev/null
}
