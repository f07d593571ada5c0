-- What scripts for Lua 5.1 and for a distribution's Lua expect. `source` is the text of the script.
local source, architecture = ...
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

-- Success is 0 in Lua 5.1 and true later. 0 is also true in a condition, so it suits every script that does not
-- compare the result with `true`.
local success = 0
for at in source:gmatch('os%.execute()') do
  if source:sub(at, at + 300):find('[=~]=%s*true') then success = true end
end
function os.execute(command)
  local has_succeeded, how, code = execute(command)
  return has_succeeded and success, how, code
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
