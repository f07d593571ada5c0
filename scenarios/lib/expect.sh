# Assertions. Each ends the scenario with one line if it does not hold. WHAT is a text for that line.
# shellcheck shell=bash

# Waits are so many times as long as a scenario says, because several scenarios share the machine.
WAIT_FACTOR=${WAIT_FACTOR:-3}

# wrong TEXT
wrong() {
  echo "line ${BASH_LINENO[-2]}: $*" | one_line
  exit 1
}

# fail WANTED GOT [WHAT]
fail() { wrong "${3:+$3: }expected $1, got $2"; }

# need PROGRAM...: without them the scenario is not tried.
need() {
  [ "$(type -P "$@" | wc -l)" -eq $# ] && return 0
  echo "it needs $*"
  exit 77
}

one_line() { awk '{ printf "%s%s", (NR > 1 ? " / " : ""), $0 } END { print "" }'; }

# expect WANTED GOT [WHAT]
expect() { [ "$2" = "$1" ] || fail "'$1'" "'$2'" "${3:-}"; }

# expect_part PART GOT [WHAT]
expect_part() { [[ $2 == *"$1"* ]] || fail "'...$1...'" "'$2'" "${3:-}"; }

# expect_match REGEX GOT [WHAT]: the whole text.
expect_match() { [[ $2 =~ ^($1)$ ]] || fail "/$1/" "'$2'" "${3:-}"; }

# expect_near WANTED GOT TOLERANCE [WHAT]
expect_near() {
  awk -v wanted="$1" -v got="$2" -v most="$3" \
    'BEGIN { exit !(got != "" && wanted - got <= most && got - wanted <= most) }' || fail "$1 (+-$3)" "$2" "${4:-}"
}

# await SECONDS PATTERN COMMAND...: repeats the command until its output matches the shell pattern.
await() {
  local limit=$((SECONDS + $1 * WAIT_FACTOR)) pattern=$2 got
  shift 2
  while true; do
    got=$("$@" 2>&1)
    # shellcheck disable=SC2053 # it is a pattern
    [[ $got == $pattern ]] && return 0
    [ $SECONDS -lt $limit ] || fail "'$pattern' from $*" "'$got'"
    sleep 0.2
  done
}

# eventually SECONDS COMMAND...: repeats the command until it succeeds. Returns 1 if it never does.
eventually() {
  local limit=$((SECONDS + $1 * WAIT_FACTOR))
  shift
  until "$@" >/dev/null 2>&1; do
    [ $SECONDS -lt $limit ] || return 1
    sleep 0.2
  done
}

# has_lines FILE COUNT: at least so many.
has_lines() { [ "$(wc -l <"$1")" -ge "$2" ]; }

# run COMMAND...: one step of a scenario. Sets RC, OUT and ERR.
run() {
  OUT=$("$@" 2>"$DIR/run/stderr" </dev/null)
  RC=$?
  ERR=$(<"$DIR/run/stderr")
  [ $RC -ne 0 ] || end_step
}

# words COMMAND...: its output and errors in one line.
words() { "$@" 2>&1 | xargs -d '\n' | tr -s ' ' | sed 's/^ //; s/ $//'; }

# without_progress [FILE]: on a busy machine, any start of muster dev or muster inside may say that it is slow.
without_progress() { sed '/^muster: the start is slow/d' "$@"; }

# must COMMAND...: a step that has to succeed.
must() {
  run "$@"
  [ $RC -eq 0 ] || fail "'$*' to succeed" "exit code $RC: $OUT $ERR"
}
