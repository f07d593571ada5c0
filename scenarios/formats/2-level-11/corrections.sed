# sreport listed a removed account after all others.
/^pol\|science\|/,/^pol\|lattice\|bob\|/ { H; d }
/^pol\|closed\|carol\|/ { G; s/\n\n/\n/ }
