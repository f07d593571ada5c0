# sacct listed the waiting tasks of an array before the others.
:rest
/^[0-9]+_\[/ {
  N
  /^([0-9]+)_.*\n\1_[0-9]/ { s/(.*)\n(.*)/\2\n\1/; P; s/.*\n//; b rest }
  P
  D
}
