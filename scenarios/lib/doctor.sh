# Follows an advice of `muster doctor`: cause the fault, call `advised`, do what the advice says, and call `await_cure`.
# `cargo xtask verify` fails if the doctor has an advice that no call of `advised` names.
# shellcheck shell=bash

# A scenario sets it to ask as another user, on another host, or with test jobs.
DOCTOR='muster doctor --no-jobs'

# Prints each finding in one line: "LEVEL CHECK HOSTS: WHAT to do: ADVICE".
findings() { $DOCTOR 2>&1 | sed -z 's/\n *to do:/ to do:/g' | tr -s ' '; }

advice_for() { findings | grep -E "^$1.* to do: " | sed 's/.* to do: //' | sort -u; }
has_advice() { [ "$(advice_for "$1")" = "$2" ]; }

# advised REGEX ADVICE: waits for a finding whose line begins with REGEX, and which has exactly this advice.
advised() {
  FINDING=$1
  eventually 40 has_advice "$1" "$2" || fail "'$1' with the advice '$2'" "$(findings | grep -v '^ok ')"
}

# A doctor that gives up early shows no finding either. It has not if it names the check of fencing.
is_cured() {
  local found
  found=$(findings)
  [[ $found == *' fencing cluster: '* ]] && ! grep -qE "^$FINDING" <<<"$found"
}

# Waits until the finding of the last `advised` has gone.
await_cure() { eventually 60 is_cured || fail "the end of '$FINDING'" "$(findings | grep -v '^ok ')"; }

# await_service NODE: also checks that the node runs a job again.
await_service() {
  await_cure
  must srun --immediate=120 -w "$1" true
}

# expect_in_manual PAGE HEADING TEXT: this section of docs/operating/PAGE.md has the text.
expect_in_manual() {
  local section
  section=$(sed -n "/^##* $2\$/,/^## /p" "$SCENARIOS/../docs/operating/$1.md" | tr '\n' ' ')
  expect_part "$3" "$section" "$1.md, $2"
}

# add_firewall RULE: a rule of nft for outgoing packets.
add_firewall() {
  need nft
  must nft "table ip doctor { chain output { type filter hook output priority 0; $1; }; }"
}

refuse_connections() { add_firewall "$1 reject with tcp reset"; }
allow_connections() { must nft delete table ip doctor; }
