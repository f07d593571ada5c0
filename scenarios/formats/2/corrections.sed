# Elapsed was a second less than End less Start.
s/^((5016|5016\.batch)\|COMPLETED\|[a-z]+=[^|]*)\|0\|/\1|1|/
