-- Lua 5.1 joins the number 2.0 to a text as `2`, and later versions as `2.0`. No hook changes that, so this returns a
-- function that rewrites `a .. b` to `a .. JOIN .. b`. The operator groups from the right, so JOIN sees both sides.
local math_type, tointeger, getmetatable, setmetatable, type = math.type, math.tointeger, getmetatable, setmetatable, type
local error, concat = error, table.concat

local function whole(value) return math_type(value) == 'float' and tointeger(value) or value end
local function has_method(value) return (getmetatable(value) or {}).__concat end
local function is_plain(value) return type(value) == 'string' or type(value) == 'number' end

local right_side = {
  __concat = function(left, holder)
    local right = holder[1]
    if not (is_plain(left) and is_plain(right) or has_method(left) or has_method(right)) then
      error('attempt to concatenate a ' .. (is_plain(left) and type(right) or type(left)) .. ' value', 2)
    end
    return whole(left) .. whole(right)
  end,
}
-- Each text leads to the table `string`, whatever a script does with its globals.
string.muster_join = setmetatable({}, { __concat = function(_, right) return setmetatable({ right }, right_side) end })

-- Where the comment, text, number, name or operator that begins at `at` ends.
local function end_of_token(text, at)
  local level = text:match('^%-%-%[(=*)%[', at) or text:match('^%[(=*)%[', at)
  if level then return select(2, text:find(']' .. level .. ']', at, true)) or #text end
  local quote = text:match('^["\']', at)
  if quote then
    local found = text:find('[\\' .. quote .. ']', at + 1)
    while found and text:sub(found, found) == '\\' do found = text:find('[\\' .. quote .. ']', found + 2) end
    return found or #text
  end
  for _, pattern in ipairs { '^%-%-[^\n]*', '^%.%.%.?', '^%.?%d[%w.]*', '^[%w_]+', '^//', '^%s+' } do
    local _, last = text:find(pattern, at)
    if last then return last end
  end
  return at
end

-- A text that makes no fraction stays as it is, and keeps the names of variables in its error messages.
return function(text)
  local tokens, at, makes_fractions = {}, 1, false
  while at <= #text do
    local last = end_of_token(text, at)
    local token = text:sub(at, last)
    makes_fractions = makes_fractions or token == '/' or token == '^' or token:find('^%d*%.%d') or token:find('^%d+e')
    tokens[#tokens + 1], at = token == '..' and '..("").muster_join.. ' or token, last + 1
  end
  return makes_fractions and concat(tokens) or text
end
