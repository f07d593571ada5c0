# Follows the examples of the guides. A scenario sources this file after scenario.sh, and calls read_guides.
#
# A block of the type `console` has commands and their output. The reader types the commands after "$ ", and alice those
# after "alice$ ". /etc/slurm and /var/lib/muster/state stand for the scenario's own folders.
# MUSTER_RENEW=1 writes the output into the pages.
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

# install_script PAGE NAME: saves the script whose second line is "# /etc/slurm/NAME".
install_script() {
  local script
  script=$(sed -n "\|^# /etc/slurm/$2\$|,/^\`\`\`/p" "$GUIDES/$1.md" | sed "\$d; s|/etc/slurm/|$DIR/etc/|g")
  [ -n "$script" ] || wrong "$1.md has no script $2"
  printf '%s\n' '#!/bin/sh' "$script" | install /dev/stdin "$DIR/etc/$2"
}

# add_settings PAGE REGEX: adds the lines of that block to slurm.conf, and puts them in force. Each replaces the line
# with the same key, or the line of the same node or partition. A list of parameters is extended, as the guides say.
add_settings() {
  local lines line start options
  lines=$(block "$1" "$2")
  [ -n "$lines" ] || wrong "$1.md has no block that begins with $2"
  while IFS= read -r line; do
    start=${line%%=*}=
    if [[ $line =~ ^(NodeName|NodeSet|PartitionName)= ]]; then start="${line%% *} "; fi
    if [[ $start == *Parameters= ]]; then
      options=$(sed -n "s/^$start//p" "$DIR"/etc/*.conf | tail -1)
      line=$start${options:+$options,}${line#*=}
    fi
    sed -i "/^$start/d" "$DIR"/etc/*.conf
    echo "$line" >>"$SLURM_CONF"
  done <<<"$lines"
  must scontrol reconfigure
}

# Dates and times differ from run to run. A new job can have the reason Priority for 30 s before it gets Resources.
# A scenario puts commands of sed for what else differs into VARYING.
comparable() {
  sed -E -e 's/[0-9]{4}-[0-9]{2}-[0-9]{2}/DATE/g; s/[0-9]+(:[0-9]{2})+/TIME/g; s/\(Priority\)/(Resources)/' -e "${VARYING:-}"
}

# typed LINE: prints what the command after the prompt prints, without blanks at the ends of lines. On a busy
# machine srun also says that it waits, which is left out.
typed() {
  local user=${1%%\$ *} command=${1#*\$ }
  if [[ $command == *\$URL* ]]; then await_api; fi
  as "${user:-$READER}" bash -c "${command//\/etc\/slurm\//$DIR/etc/}" 2>&1 </dev/null |
    sed -E "s|$DIR/etc/|/etc/slurm/|g; s|$DIR/state/|/var/lib/muster/state/|g; s/ *$//" |
    sed -E "/^srun: job [0-9]+ (queued and waiting|has been allocated)/d"
}

# These commands change nothing, so they can be repeated until the cluster has caught up.
QUERIES='squeue|sinfo|sacct |sprio|sshare|curl|ls |tail |grep |scontrol show'
QUERIES+='|muster (why|status|doctor --nagios|upgrade check|config drift|power show|fence history|snapshot (list|adopted))'
is_query() { [[ ${1#*\$ } =~ ^($QUERIES) ]]; }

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

# renew_example LINE OUTPUT: prints the command and its output. The old output stays if it would pass the comparison.
# Nothing tells when the new output of a query is ready, so it waits for some time.
renew_example() {
  local wanted got
  wanted=$(printf %s "$2" | comparable)
  if is_query "$1"; then eventually 3 prints "$1" "$wanted"; fi
  got=$(typed "$1")
  echo "$1"
  if [ "$(comparable <<<"$got")" = "$wanted" ]; then
    printf %s "$2"
  elif [ -n "$got" ]; then
    echo "$got"
  fi
}

# transcript PAGE HEADING: runs the console blocks between this heading and the next, and compares their output.
# The title of the page is its first heading.
transcript() {
  local page=$GUIDES/$1.md line heading is_console='' command='' output='' count=0
  heading=$(sed -n '1s/^# //p' "$page")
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
      if [ -n "${MUSTER_RENEW:-}" ]; then renew_example "$command" "$output" >&3; else check_example "$command" "$output" "$1.md"; fi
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
  # Another scenario may be reading the page.
  if [ -n "${MUSTER_RENEW:-}" ]; then cp "$DIR/run/renewed" "$page.$SRANDOM" && mv "$_" "$page"; fi
}
