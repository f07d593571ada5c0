-- Gives a job a directory on fast storage, named in $BB_DIR. Copy this file beside slurm.conf, and set
-- BurstBufferType=burst_buffer/lua.
--
--   #BB_LUA pool=fast capacity=10G
--   #BB_LUA stage_in=%d/input        this file or directory is copied into $BB_DIR/in
--   #BB_LUA stage_out=%d/result-%j   this directory gets the content of $BB_DIR/out
--
-- All commands run as the job's user. Unless SlurmUser is root, it needs this line of sudoers on each controller:
--   slurm ALL=(ALL,!root:ALL,!root) NOPASSWD: /bin/sh
-- A new leader repeats the function that was running, so each one must be safe to repeat.

-- Controllers and nodes mount it. Its mode is 1777, like that of /tmp.
local FAST = '/fast'
-- Requests are counted against it. What a job writes is not limited.
local FAST_MIB = 1024 * 1024

local function quoted(text) return "'" .. text:gsub("'", [['\'']]) .. "'" end

local function directory(id) return FAST .. '/job-' .. id end

-- In `commands`, $1 is the job's directory and $2 is `path`. Users' texts are only arguments.
local function as_user(id, uid, gid, commands, path)
  local pipe = io.popen(string.format([[
    exec 2>&1; uid=%s gid=%s; set -- /bin/sh -ec %s sh %s %s
    if [ "$(id -u)" = 0 ]; then exec setpriv --reuid "$uid" --regid "$gid" --init-groups --reset-env "$@"; fi
    exec sudo -n -u "#$uid" -g "#$gid" "$@"]], uid, gid, quoted(commands), quoted(directory(id)), quoted(path or '')))
  local message = pipe:read(1000)
  while pipe:read(65536) do end
  if pipe:close() then return slurm.SUCCESS end
  return slurm.ERROR, message
end

-- A path is the rest of its line, so it may have spaces.
local function paths(script, key)
  local all = {}
  for line in io.lines(script) do
    if line:match('^%s*[^#%s]') then break end
    all[#all + 1] = line:match('^#BB_LUA%s+' .. key .. '=(.*)')
  end
  return all
end

local function copy(key, commands)
  return function(id, script, uid, gid)
    for _, path in ipairs(paths(script, key)) do
      local code, message = as_user(id, uid, gid, commands, path)
      if code ~= slurm.SUCCESS then return code, message end
    end
    return slurm.SUCCESS
  end
end

function slurm_bb_pools()
  return slurm.SUCCESS, string.format('{"pools":[{"id":"fast","quantity":%d,"granularity":1048576}]}', FAST_MIB)
end

function slurm_bb_job_process(script, uid, gid, job)
  for line in job.burst_buffer:gmatch('[^\n]+') do
    local path = line:match('^#BB_LUA%s+stage_in=(.*)') or line:match('^#BB_LUA%s+stage_out=(.*)') or ''
    if line:find('stage_') and not path:match('^/') and not path:match('^%%d') then
      return slurm.ERROR, 'stage_in and stage_out need a line of their own, and an absolute path'
    end
  end
  return slurm.SUCCESS
end

function slurm_bb_setup(id, uid, gid)
  return as_user(id, uid, gid, [[
    if [ -L "$1" ] || [ ! -O "$1" ]; then mkdir -m 700 "$1"; fi
    mkdir -p "$1/in" "$1/out"]])
end

slurm_bb_data_in = copy('stage_in', 'cp -RHf --preserve=mode,timestamps -- "$2" "$1/in"')
slurm_bb_data_out = copy('stage_out', 'mkdir -p -- "$2"; cp -Rf --preserve=timestamps -- "$1/out/." "$2"; sync -f -- "$2"')

function slurm_bb_paths(id, script, file)
  local variables = assert(io.open(file, 'w'))
  variables:write('BB_DIR=', directory(id), '\n')
  assert(variables:close())
  return slurm.SUCCESS
end

function slurm_bb_job_teardown(id, script, hurry, uid, gid)
  return as_user(id, uid, gid, 'if [ ! -L "$1" ] && [ -O "$1" ]; then chmod -R u+rwX "$1"; rm -rf "$1"; fi')
end

function slurm_bb_get_status()
  local pipe = io.popen('df -h ' .. quoted(FAST))
  local text = pipe:read('a')
  return pipe:close() and slurm.SUCCESS or slurm.ERROR, text
end

local function nothing() return slurm.SUCCESS end
slurm_bb_test_data_in, slurm_bb_real_size, slurm_bb_pre_run = nothing, nothing, nothing
slurm_bb_post_run, slurm_bb_test_data_out = nothing, nothing
