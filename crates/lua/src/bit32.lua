-- The library bit32 of Lua 5.2, which the Lua 5.3 of RHEL 8 still has. Source: section 6.7 of the manual of Lua 5.2.
local ALL, floor, ipairs = 0xffffffff, math.floor, ipairs

local function word(number) return floor(number) & ALL end
local function folding(first, join)
  return function(...)
    local result = first
    for _, number in ipairs { ... } do result = join(result, word(number)) end
    return result
  end
end
local function mask(width) return (1 << (width or 1)) - 1 end

local library = {
  band = folding(ALL, function(a, b) return a & b end),
  bor = folding(0, function(a, b) return a | b end),
  bxor = folding(0, function(a, b) return a ~ b end),
}
function library.btest(...) return library.band(...) ~= 0 end
function library.bnot(number) return ~word(number) & ALL end
function library.lshift(number, by) return word(number) << by & ALL end
function library.rshift(number, by) return word(number) >> by & ALL end
function library.arshift(number, by)
  local sign = by > 0 and word(number) > ALL >> 1 and ~(ALL >> by) or 0
  return (word(number) >> by | sign) & ALL
end
function library.lrotate(number, by) return (word(number) << by % 32 | word(number) >> 32 - by % 32) & ALL end
function library.rrotate(number, by) return library.lrotate(number, -by) end
function library.extract(number, field, width) return word(number) >> field & mask(width) end
function library.replace(number, value, field, width)
  return word(number) & ~(mask(width) << field) | (word(value) & mask(width)) << field
end

bit32, package.loaded.bit32 = library, library
