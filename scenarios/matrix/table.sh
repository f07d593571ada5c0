# Reads the table of the matrix. MATRIX is its folder.
# shellcheck shell=bash

# rows_of FILE: its lines without comments.
rows_of() { grep -v -e '^#' -e '^$' "$MATRIX/$1"; }

# The columns are separated by "|" alone.
rows() { rows_of table | sed 's/ *| */|/g'; }

# read_row KEY: sets a variable for each column.
# shellcheck disable=SC2034 # the callers read them
read_row() {
  IFS='|' read -r _ KIND FAULTS USED_BY NAMED_BY USE CONFIGURATION < <(rows | awk -F'|' -v key="$1" '$1 == key')
}

# Those of the row that was read last.
faults() {
  case $KIND:$FAULTS in
    none:*) ;;
    output:all | folder:all | place:all | scratch:all) echo hangs slow missing full read-only ;;
    *:all) echo hangs slow missing garbage ;;
    *) echo "$FAULTS" ;;
  esac
}
