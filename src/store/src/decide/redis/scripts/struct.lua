-- The library `struct` of scripts: packs numbers and texts into bytes, and reads them again. It is a part of
-- the prelude's chunk.
--
-- Luau's `string.pack` converts single numbers. Its formats differ from those of `struct`, so they are read here.
local struct = {}
do
  local pack, unpack_number, sub, rep, find, match = string.pack, string.unpack, string.sub, string.rep, string.find,
    string.match
  local INTEGER_BYTES_MAX = 8
  local FIXED_SIZES = {b = 1, B = 1, h = 2, H = 2, l = 8, L = 8, T = 8, f = 4, d = 8, x = 1, s = 0}
  local DEFAULT_SIZES = {i = 4, I = 4, c = 1, ['!'] = 8}
  local IS_SIGNED = {b = true, h = true, l = true, i = true}

  -- Calls `visit` for each field of a format, with its letter, its size, its byte order and its offset. `visit` returns
  -- how many bytes the field takes. Returns the offset behind the last field.
  local function each_field(format, name, offset, visit)
    format = text_argument(format, 1, name)
    local order, alignment, at = '<', 1, 1
    while at <= #format do
      local letter = sub(format, at, at)
      local digits = DEFAULT_SIZES[letter] and match(format, '^%d*', at + 1) or ''
      local size = tonumber(digits) or DEFAULT_SIZES[letter] or FIXED_SIZES[letter]
      at = at + 1 + #digits
      if letter == '<' or letter == '>' then
        order = letter
      elseif letter == '!' then
        if math.frexp(size) ~= 0.5 then error('alignment ' .. size .. ' is not a power of 2') end
        alignment = size
      elseif size then
        if letter ~= 'c' and letter ~= 's' then
          if size < 1 or size > INTEGER_BYTES_MAX then error('integral size ' .. size .. ' is not from 1 to 8') end
          offset = offset + -offset % math.min(size, alignment)
        end
        offset = offset + visit(letter, size, order, offset)
      elseif letter ~= ' ' then
        refuse(1, name, "invalid format option '" .. letter .. "'")
      end
    end
    return offset
  end

  -- the lowest bytes of the whole part of a number, as a cast in C gives them
  local function pack_integer(number, size, order)
    number = math.modf(number)
    local bytes = pack(order .. 'i8', number >= 2 ^ 63 and number - 2 ^ 64 or number)
    return order == '<' and sub(bytes, 1, size) or sub(bytes, -size)
  end

  function struct.pack(format, ...)
    local values, taken, parts, length = {...}, 0, {}, 0
    local function take(check)
      taken = taken + 1
      return check(values[taken], taken + 1, 'pack')
    end
    each_field(format, 'pack', 0, function(letter, size, order, offset)
      local bytes
      if letter == 'x' then
        bytes = '\0'
      elseif letter == 's' then
        bytes = take(text_argument) .. '\0'
      elseif letter == 'c' then
        bytes = take(text_argument)
        if #bytes < size then refuse(taken + 2, 'pack', 'string too short') end
        if size > 0 then bytes = sub(bytes, 1, size) end
      elseif letter == 'f' or letter == 'd' then
        bytes = pack(order .. letter, take(number_argument))
      else
        bytes = pack_integer(take(number_argument), size, order)
      end
      parts[#parts + 1] = rep('\0', offset - length) .. bytes
      length = offset + #bytes
      return #bytes
    end)
    return table.concat(parts)
  end

  -- returns the values, and then the position behind them
  function struct.unpack(format, data, from)
    data = text_argument(data, 2, 'unpack')
    from = math.modf(number_argument(from or 1, 3, 'unpack'))
    if not (from >= 1) then refuse(3, 'unpack', 'offset must be 1 or greater') end
    local values = {}
    local behind = each_field(format, 'unpack', from - 1, function(letter, size, order, offset)
      if letter == 'c' and size == 0 then
        size = tonumber(values[#values])
        if not size then error("format 'c0' needs a previous size") end
        size, values[#values] = math.modf(size), nil
      end
      if not (size >= 0 and offset + size <= #data) then refuse(2, 'unpack', 'data string too short') end
      if letter == 's' then
        local zero = find(data, '\0', offset + 1, true) or error('unfinished string in data')
        values[#values + 1] = sub(data, offset + 1, zero - 1)
        return zero - offset
      elseif letter == 'c' then
        values[#values + 1] = sub(data, offset + 1, offset + size)
      elseif letter == 'f' or letter == 'd' then
        values[#values + 1] = unpack_number(order .. letter, data, offset + 1)
      elseif letter ~= 'x' then
        values[#values + 1] = unpack_number(order .. (IS_SIGNED[letter] and 'i' or 'I') .. size, data, offset + 1)
      end
      return size
    end)
    values[#values + 1] = behind + 1
    return unpack(values)
  end

  function struct.size(format)
    return each_field(format, 'size', 0, function(letter, size)
      if size == 0 then refuse(1, 'size', "option '" .. (letter == 's' and 's' or 'c0') .. "' has no fixed size") end
      return size
    end)
  end
end

