# Follows the examples of the guides. A scenario sources this file after scenario.sh, and calls read_guides.
#
# A block of the type `console` has commands and their output. The reader types the commands after "$ ", and alice those
# after "alice$ ". /etc/slurm stands for the scenario's own folder. MUSTER_RENEW=1 writes the output into the pages.
# shellcheck shell=bash

# read_guides FOLDER USER: the pages are in this folder of docs/, and USER is their reader.
read_guides() {
  GUIDES=$SCENARIOS/../docs/$1
  READER=$2
}

# block PAGE REGEX: prints the first block of code whose first line begins with REGEX.
block() {
  awk -v start="^$2" '
    /^```/ { if (is_wanted) exit; fence = NR; next }
    fence && NR == fence + 1 && $0 ~ start { is_wanted = 1 }
    is_wanted' "$GUIDES/$1.md" | sed "s|/etc/slurm/|$DIR/etc/|g"
}

# add_settings PAGE REGEX: adds the lines of that block to slurm.conf, and puts them in force. Each replaces the line
# with the same key.
add_settings() {
  local lines line
  lines=$(block "$1" "$2")
  [ -n "$lines" ] || wrong "$1.md has no block that begins with $2"
  while IFS= read -r line; do
    [[ $line == NodeSet=* || $line == PartitionName=* ]] || sed -i "/^${line%%=*}=/d" "$DIR"/etc/*.conf
    echo "$line" >>"$SLURM_CONF"
  done <<<"$lines"
  must scontrol reconfigure
}

# Dates and times differ from run to run. A new job can have the reason Priority for 30 s before it gets Resources.
comparable() { sed -E 's/[0-9]{4}-[0-9]{2}-[0-9]{2}/DATE/g; s/[0-9]+(:[0-9]{2})+/TIME/g; s/\(Priority\)/(Resources)/'; }

# typed LINE: prints what the command after the prompt prints, without blanks at the ends of lines.
typed() {
  local user=${1%%\$ *} command=${1#*\$ }
  as "${user:-$READER}" bash -c "${command//\/etc\/slurm\//$DIR/etc/}" 2>&1 </dev/null | sed "s|$DIR/etc/|/etc/slurm/|g; s/ *$//"
}

# These commands change nothing, so they can be repeated until the cluster has caught up.
is_query() { [[ ${1#*\$ } =~ ^(squeue|sinfo|sacct\ |sprio|curl|scontrol\ show|muster\ why|muster\ power\ show) ]]; }

prints() { [ "$(typed "$1" | comparable)" = "$2" ]; }

# check_example LINE OUTPUT WHAT
check_example() {
  local wanted
  wanted=$(printf %s "$2" | comparable)
  if is_query "$1"; then
    eventually 20 prints "$1" "$wanted" || fail "'$wanted'" "'$(typed "$1")'" "$3: $1"
  else
    expect "$wanted" "$(typed "$1" | comparable)" "$3: $1"
    end_step
  fi
}

# renew_example LINE: prints the command and its output. No expected text tells when a query is ready, so it pauses.
renew_example() {
  if is_query "$1"; then sleep 3; fi
  echo "$1"
  typed "$1"
}

# transcript PAGE HEADING: runs the console blocks between this heading and the next, and compares their output.
transcript() {
  local page=$GUIDES/$1.md line heading='' is_console='' command='' output='' count=0
  while IFS= read -r line; do
    if [ -z "$is_console" ]; then
      if [[ $line =~ ^##+\ (.*) ]]; then heading=${BASH_REMATCH[1]}; fi
      if [[ $line == '```console' && $heading == "$2" ]]; then is_console=yes; fi
      echo "$line" >&3
      continue
    fi
    if [[ $line != '```' && ! $line =~ ^[a-z]*\$\  ]]; then
      output+=$line$'\n'
      continue
    fi
    if [ -n "$command" ]; then
      count=$((count + 1))
      if [ -n "${MUSTER_RENEW:-}" ]; then renew_example "$command" >&3; else check_example "$command" "$output" "$1.md"; fi
    fi
    command=$line
    output=''
    if [ "$line" = '```' ]; then
      echo "$line" >&3
      command=''
      is_console=''
    fi
  done <"$page" 3>"$DIR/run/renewed"
  [ $count -gt 0 ] || wrong "$1.md has no example under '$2'"
  if [ -n "${MUSTER_RENEW:-}" ]; then cp "$DIR/run/renewed" "$page"; fi
}
