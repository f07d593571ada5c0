# The Lua scripts of a site. A scenario sources this file after scenario.sh.
# shellcheck shell=bash

# submit_filter <LUA: puts it in force as job_submit.lua, from its second line on. note(...) writes a line for `noted`.
submit_filter() {
  local note="function note(...) local t = table.pack(...) for i = 1, t.n do t[i] = tostring(t[i]) end"
  note+=" io.open('$RECORDS/notes', 'a'):write(table.concat(t, ' '), '\\n'):close() end"
  cat <(echo "$note function slurm_job_submit() end function slurm_job_modify() end") - >"$DIR/etc/job_submit.lua"
  must scontrol reconfigure
}

# The lines since the last time.
noted() { one_line <"$RECORDS/notes" && : >"$RECORDS/notes"; }

# job_values KEY...: of the job JOB.
job_values() {
  local key
  for key; do shown job "$JOB" "$key"; done | paste -sd' '
}
