-- Checks of the arguments of library functions, with the errors of Lua. This is the first part of the prelude's chunk.
local function refuse(position, name, why)
  error('bad argument #' .. position .. " to '" .. name .. "' (" .. why .. ')')
end

local function text_argument(value, position, name)
  if type(value) == 'number' then return string.format('%.14g', value) end
  if type(value) ~= 'string' then refuse(position, name, 'string expected, got ' .. type(value)) end
  return value
end

local function number_argument(value, position, name)
  return tonumber(value) or refuse(position, name, 'number expected, got ' .. type(value))
end
