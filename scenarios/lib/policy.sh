# Accounts, QOS, partitions and reservations. SETTING is KEY=VALUE, as sacctmgr or scontrol takes it.
# shellcheck shell=bash

manage() { IS_SETUP=yes must sacctmgr -i "$@"; }

# add_… NAME [SETTING]...
add_account() { manage add account "$@"; }
add_qos() { manage add qos "$@"; }
add_partition() { must scontrol create PartitionName="$1" "${@:2}"; }
add_reservation() { must scontrol create ReservationName="$1" "${@:2}"; }

# add_user USER ACCOUNT [SETTING]...: if the site enforces workload keys, the user gets the key "pw".
add_user() {
  manage add user "$1" account="$2" "${@:3}"
  [[ $(conf AccountingStorageEnforce) == *wckeys* ]] || return 0
  IS_SETUP=yes run sacctmgr -i add user "$1" wckeys=pw
  IS_SETUP=yes run sacctmgr -i modify user "$1" set defaultwckey=pw
}

# priority JOB [FORMAT]: what sprio shows; by default the sum.
priority() { sprio -h -j "$1" -o "${2:-%Y}" | sed 's/ *$//'; }

# share ACCOUNT USER FIELDS: what sshare shows. An empty USER means the account itself.
share() { sshare -nP -a -A "$1" ${2:+-u "$2"} -o "account,user,$3" | sed -n "s/^ *$1|$2|//p"; }
