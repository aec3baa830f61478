-- The globals of scripts, created once for each sandbox. The chunk gets functions of Rust, and returns the globals
-- and a function that runs a script.
--
-- If a function in this file fails, the error is reported for the line of the script that called it.
local rust = ...
local error, xpcall, type, tostring, unpack, info = error, xpcall, type, tostring, unpack, debug.info
local freeze, sort, format, find, match = table.freeze, table.sort, string.format, string.find, string.match
local modf, floor = math.modf, math.floor
local command, resp_version

local function line_of_script()
  for level = 2, 30 do
    local source, line = info(level, 'sl')
    if source == 'user_script' then return line end
  end
end

local function located(failure)
  -- the only errors that Rust raises
  if type(failure) == 'userdata' then return 'not enough memory' end
  local text = type(failure) == 'string' and match(failure, '^redis:%d+: (.*)')
  return text and 'user_script:' .. (line_of_script() or 0) .. ': ' .. text or failure
end

-- as in Redis, pcall returns the error of a command as text
local function caught(is_done, failure, ...)
  if not is_done and type(failure) == 'table' and type(failure.err) == 'string' then failure = failure.err end
  return is_done, failure, ...
end

-- wraps a function of Rust that returns an error message as its second value
local function raising(run)
  return function(...)
    local value, failure = run(...)
    if failure then error(failure, 2) end
    return value
  end
end

local function reply_of(field, text)
  if type(text) ~= 'string' then return {err = 'ERR wrong number or type of arguments'} end
  return {[field] = text}
end

local redis = {
  call = function(...)
    local reply, is_error = command(resp_version, ...)
    if is_error then error(reply) end
    return reply
  end,
  pcall = function(...) return (command(resp_version, ...)) end,
  error_reply = function(text)
    local reply = reply_of('err', text)
    reply.err = match(reply.err, '^%-?(.*)')
    -- an error code at the start is kept
    if not find(reply.err, ' ', 1, true) then reply.err = 'ERR ' .. reply.err end
    return reply
  end,
  status_reply = function(text) return reply_of('ok', text) end,
  sha1hex = function(...)
    if select('#', ...) ~= 1 then error({err = 'ERR wrong number of arguments'}) end
    return rust.sha1hex(tostring((...)))
  end,
  log = function() end,
  LOG_DEBUG = 0, LOG_VERBOSE = 1, LOG_NOTICE = 2, LOG_WARNING = 3,
  setresp = function(...)
    if select('#', ...) ~= 1 then error({err = 'ERR redis.setresp() requires one argument.'}) end
    local version = tonumber((...))
    if version ~= 2 and version ~= 3 then error({err = 'ERR RESP version must be 2 or 3.'}) end
    resp_version = version
  end,
  replicate_commands = function() return true end,
  set_repl = function() end,
  REPL_ALL = 3, REPL_AOF = 1, REPL_SLAVE = 2, REPL_REPLICA = 2, REPL_NONE = 0,
  breakpoint = function() return false end,
  debug = function() end,
  REDIS_VERSION = '7.0.15', REDIS_VERSION_NUM = 0x0007000f,
}

-- only functions of Lua 5.1, without Luau's additions
local function chosen(library, names)
  local functions = {}
  for name in string.gmatch(names, '%w+') do functions[name] = library[name] end
  return functions
end

local string_ = chosen(string, 'byte char format len lower rep reverse sub upper')
-- Luau does not count the steps of comparing a character class or plain text, or of captures in a replacement. So the
-- sizes are limited.
local function length(value) return type(value) == 'string' and #value or 0 end
for _, name in {'find', 'match', 'gmatch', 'gsub'} do
  local search = string[name]
  string_[name] = function(text, pattern, with, ...)
    if length(text) * length(pattern) + 32 * length(with) > rust.search_max then
      error('text and pattern are too long for a search', 2)
    end
    return search(text, pattern, with, ...)
  end
end
string_.gfind = string_.gmatch

local table_ = chosen(table, 'concat getn insert maxn remove')
-- a comparison in Lua costs steps, one in C does not
local function is_less(a, b) return a < b end
table_.sort = function(list, is_before)
  return sort(list, is_before and function(a, b) return is_before(a, b) end or is_less)
end
-- Luau's own are in C, where calls of other C functions cost no steps: nested calls could run for days
table_.foreach = function(list, call)
  for key, value in next, list do
    local result = call(key, value)
    if result ~= nil then return result end
  end
end
table_.foreachi = function(list, call)
  for at = 1, #list do
    local result = call(at, list[at])
    if result ~= nil then return result end
  end
end

local math_ = chosen(math, 'abs acos asin atan atan2 ceil cos cosh deg exp floor fmod frexp huge ldexp log log10 \
  max min modf pi pow rad sin sinh sqrt tan tanh')
math_.mod, math_.randomseed = math.fmod, rust.seed
math_.random = function(first, second)
  local random = rust.draw()
  if not first then return random end
  local low, high = second and modf(first) or 1, (modf(second or first))
  if low > high then
    error("bad argument #" .. (second and 2 or 1) .. " to 'random' (interval is empty)", 2)
  end
  return floor(random * (high - low + 1)) + low
end

local globals = {
  redis = redis, server = redis, string = string_, table = table_, math = math_, struct = struct,
  bit = bit, cmsgpack = cmsgpack,
  cjson = {encode = raising(rust.encode), decode = raising(rust.decode), null = rust.null, _NAME = 'cjson'},
  assert = assert, error = error, getmetatable = getmetatable, ipairs = ipairs, next = next, pairs = pairs,
  rawequal = rawequal, rawget = rawget, rawset = rawset, select = select, setmetatable = setmetatable,
  tonumber = tonumber, type = type, _VERSION = 'Lua 5.1',
  tostring = function(value) return type(value) == 'number' and format('%.14g', value) or tostring(value) end,
  unpack = function(list, from, to)
    from, to = from or 1, to or #list
    -- written so that NaN fails, too
    if not (to - from < rust.unpacked_max) then error('too many results to unpack', 2) end
    return unpack(list, from, to)
  end,
  collectgarbage = function() return 0 end,
  pcall = function(run, ...) return caught(xpcall(run, located, ...)) end,
  xpcall = function(run, explain)
    return xpcall(run, function(failure) return explain(located(failure)) end)
  end,
}
-- frozen, because scripts of different apps share them
for _, name in {'redis', 'string', 'table', 'math', 'bit', 'cjson', 'cmsgpack', 'struct'} do freeze(globals[name]) end
local strings = getmetatable('')
strings.__index = string_
freeze(strings)

-- frozen for scripts; KEYS and ARGV are set in `globals`, below it
local env, access = {}, {__index = globals}
globals._G = env
access.__newindex = function() error('Attempt to modify a readonly table', 2) end
freeze(setmetatable(env, access))
access.__metatable = false
setmetatable(globals, {
  __index = function(_, name)
    error("Script attempted to access nonexistent global variable '" .. tostring(name) .. "'", 2)
  end,
})

return env, function(script, ...)
  resp_version, command, globals.KEYS, globals.ARGV = 2, ...
  local line
  local is_done, result = xpcall(script, function(failure)
    failure, line = located(failure), line_of_script()
    if type(failure) ~= 'table' then return 'ERR ' .. tostring(failure) end
    return type(failure.err) == 'string' and failure.err or 'ERR unknown error'
  end)
  command, globals.KEYS, globals.ARGV = nil, nil, nil
  return resp_version, is_done, result, line
end
