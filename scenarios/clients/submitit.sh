#!/bin/bash
# submitit runs tasks on two nodes and an array, resumes a job from its checkpoint, and cancels one.
# It takes a minute.
. "$(dirname "$0")/../lib/scenario.sh"
. "$(dirname "$0")/../lib/clients.sh"
use_tool submitit
start_clients_site
must_pass use_submitit.py
