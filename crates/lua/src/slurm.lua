-- The functions of the table `slurm`. `native` has what Rust provides.
local native = ...
local error, format, setmetatable = error, string.format, setmetatable

-- A native function returns its value and an error. Level 3 is the line of the script.
local function checked(value, why)
  if why then error(why, 3) end
  return value
end

local function remote(read, write)
  return setmetatable({}, {
    __index = function(_, key) return (checked(read(key))) end,
    __newindex = function(_, key, value) checked(write(key, value)) end,
  })
end

local levels = { user = -2, error = -1, info = 0, verbose = 1, debug = 2, debug2 = 3, debug3 = 4, debug4 = 5 }
for name, level in pairs(levels) do
  slurm['log_' .. name] = function(...)
    local is_valid, text = pcall(format, ...)
    if not is_valid then error(text, 2) end
    native.log(level, text)
  end
end

function slurm.log(level, text) native.log(math.max(level, 0), tostring(text)) end
function slurm.error(text) native.log(levels.error, tostring(text)) end
function slurm.user_msg(text) native.log(levels.user, tostring(text)) end
function slurm.get_qos_priority(name) return (checked(native.read('qos_priority', name))) end
function slurm.from_yaml(text) return (checked(native.read('yaml', text))) end
function slurm.from_json(text) return (checked(native.from_json(text))) end
slurm.time_str2mins = native.minutes
slurm.to_json = native.to_json
-- JSON is YAML.
slurm.to_yaml = native.to_json

-- Scripts read few fields of many jobs. So the first read of a field fetches it for all of them.
local function jobs(ids)
  local all, places, columns, record = {}, {}, {}, {}
  function record.__index(job, key)
    -- The scripts of all jobs would be too large.
    if key == 'script' then return (checked(native.read('job_script', format('%d', places[job] - 1)))) end
    columns[key] = columns[key] or checked(native.read('jobs', tostring(key))) or {}
    return columns[key][places[job]]
  end
  for place, id in ipairs(ids) do
    all[id] = setmetatable({}, record)
    places[all[id]] = place
  end
  return all
end

-- `jobs` and `reservations` are fetched once in a call.
local fetched = {}
setmetatable(slurm, {
  __index = function(_, key)
    if fetched[key] == nil then
      local value = checked(native.read('slurm', tostring(key)))
      fetched[key] = key == 'jobs' and jobs(value or {}) or value
    end
    return fetched[key]
  end,
})

local pcall = pcall
local function call(...)
  fetched = {}
  return pcall(...)
end

return remote, call
