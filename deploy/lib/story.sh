# What the stories of `deploy/demo --fence` and `--recover` share. The demo starts a story as process 1 of new namespaces, so
# everything ends with it. The story's first argument is its folder, with the programs in bin/.
# shellcheck shell=bash
set -u -o pipefail
LIB=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")
DIR=$1 BIN=$1/bin
. "$LIB/cluster.sh"
. "$LIB/machines.sh"
trap 'exit 130' INT TERM

fail() {
  echo "demo: $*; the logs are in $DIR/log" >&2
  exit 1
}

mkdir -p /run/netns "$DIR"/{etc,log,run,spool,state,work}
mount -t tmpfs machines /run/netns || exit 1
export PATH=$BIN:$PATH:/usr/sbin SLURM_CONF=$DIR/etc/slurm.conf
