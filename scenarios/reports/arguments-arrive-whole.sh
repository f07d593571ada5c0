#!/bin/bash
# Arguments of a batch script and of srun sh -c keep spaces, quotes, stars, line breaks and emptiness
# Source: github FairRootGroup/DDS#490
. "$(dirname "$0")/../lib/scenario.sh"
start_site plain

cat >job <<'S'
#!/bin/bash
printf '<%s>' "$@"; echo
srun sh -c 'printf "<%s>" "$@"; echo' x "$@"
S
id=$(new_job root -o out job 'a b' '' '*' "it's" '"q"' '$HOME' $'two\nlines' --time=5 -n)
eventually 30 is_over "$id" || wrong "did not end"
want=$(printf '<%s>' 'a b' '' '*' "it's" '"q"' '$HOME' $'two\nlines' --time=5 -n)
[ "$(cat out)" = "$want
$want" ] || wrong "$(cat out)"
