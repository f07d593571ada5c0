-- What scripts for Lua 5.1 and for a distribution's Lua expect. `version` is that of the site, or empty.
-- It returns a function through which the text of each script and module goes before it is compiled.
local version, architecture, with_whole_joins = ...
local has_floats = version == '5.3' or version == '5.4'
-- A script may use these names for its own globals.
local debug, math, table, tonumber, type = debug, math, table, tonumber, type
local format, execute, plain_tostring, unpack = string.format, os.execute, tostring, table.unpack

package.path = package.path .. ';/usr/share/lua/5.4/?.lua;/usr/share/lua/5.4/?/init.lua'
for _, folder in ipairs { 'lib/' .. architecture .. '-linux-gnu', 'lib64', 'lib' } do
  package.cpath = package.cpath .. ';/usr/' .. folder .. '/lua/5.4/?.so'
end

_G.unpack, _G.loadstring, string.gfind, math.mod = unpack, load, string.gmatch, math.fmod
function table.getn(list) return #list end
function table.maxn(list)
  local most = 0
  for key in pairs(list) do most = math.max(most, math.type(key) and key or 0) end
  return most
end
function math.pow(base, exponent) return base ^ exponent end
function math.log10(number) return math.log(number, 10) end

local function whole(value) return math.type(value) == 'float' and math.tointeger(value) or value end
if has_floats then whole = function(value) return value end end
function tostring(value) return plain_tostring(whole(value)) end

-- %d cuts a fraction, and %s prints 2.0 as 2. A number beyond 64 bits counts as the largest integer.
function string.format(form, ...)
  local values, at = table.pack(...), 0
  for letter in plain_tostring(form):gmatch('%%[-+ #%d.]*(.)') do
    at = at + (letter == '%' and 0 or 1)
    if letter == 's' then
      values[at] = whole(values[at])
    elseif letter:find('[diuxXoc]') and math.type(tonumber(values[at])) == 'float' then
      values[at] = math.tointeger((math.modf(values[at]))) or math.maxinteger
    end
  end
  local is_valid, text = pcall(format, form, unpack(values, 1, values.n))
  if not is_valid then error(text, 2) end
  return text
end

-- Success is 0 in Lua 5.1 and true later. 0 is also true in a condition, so it suits every file that does not compare
-- the result with `true`. These are the files that seem to, by the names of their chunks.
local wants_true, main = {}, nil
local function compares_with_true(text)
  for at in text:gmatch('os%.execute()') do
    if text:sub(at, at + 300):find('[=~]=%s*true') then return true end
  end
  return text:find('[=~]=%s*true') and not text:find('[=~]=%s*0')
end
function os.execute(command)
  local has_succeeded, how, code = execute(command)
  if has_floats then return has_succeeded, how, code end
  if version == '5.1' and command then return how == 'exit' and code * 256 or code end
  local caller = (debug.getinfo(2, 'S') or {}).source
  return has_succeeded and (wants_true[caller] or wants_true[main] or 0), how, code
end

local function prepared(name, text)
  main, wants_true[name] = main or name, compares_with_true(text)
  return has_floats and text or with_whole_joins(text)
end

local load, open, plain_loadfile, assert = load, io.open, loadfile, assert
function loadfile(path, mode, ...)
  local file = path and open(path, 'rb')
  local text = file and file:read('a')
  if file then file:close() end
  if not text or text:find('^\27') then return plain_loadfile(path, mode, ...) end
  text = text:gsub('^\239\187\191', ''):gsub('^#', '--')
  return load(prepared('@' .. path, text), '@' .. path, mode, ...)
end
local loadfile, plain_searcher = loadfile, package.searchers[2]
function dofile(path) return assert(loadfile(path))() end
package.searchers[2] = function(name)
  local found, path = plain_searcher(name)
  return path and assert(loadfile(path)) or found, path
end

-- The function with this level of the stack, or this function, and the number of its upvalue _ENV.
local function environment_of(which)
  local found = type(which) == 'function' and which or debug.getinfo((which or 1) + 2, 'f').func
  for at = 1, debug.getinfo(found, 'u').nups do
    if debug.getupvalue(found, at) == '_ENV' then return found, at end
  end
  return found
end

function getfenv(which)
  local found, at = environment_of(which)
  return at and select(2, debug.getupvalue(found, at)) or _G
end

function setfenv(which, environment)
  local found, at = environment_of(which)
  if at then debug.upvaluejoin(found, at, function() return environment end, 1) end
  return found
end

return prepared
