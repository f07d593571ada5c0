#!/bin/bash
# The comparison of deploy/sweep catches a wrong answer and a missing one, in each family and beside each accepted difference.
exec python3 -B "$(dirname "$0")/../sweep/planted.py"
