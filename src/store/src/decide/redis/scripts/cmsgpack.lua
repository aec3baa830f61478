-- The library `cmsgpack` of scripts: writes and reads MessagePack. It is a part of the prelude's chunk.
--
-- Like that of Redis, it knows neither binary nor extension types.
local cmsgpack = {}
do
  local pack, unpack_number, char, sub = string.pack, string.unpack, string.char, string.sub
  -- deeper tables are written as nil, so a cycle ends
  local DEPTH_MAX = 16
  local NIL, FALSE, TRUE, FLOAT, DOUBLE = 0xc0, 0xc2, 0xc3, 0xca, 0xcb

  -- The forms of each type, from the shortest. `first` is its first byte. A number from `low` and below `high`
  -- follows in `format`, or is added to that byte. It is the value itself, or its length.
  local function form(first, low, high, format) return {first = first, low = low, high = high, format = format} end
  local FORMS = {
    number = {
      form(0x00, 0, 2 ^ 7), form(0x100, -32, 0),
      form(0xcc, 0, 2 ^ 8, '>I1'), form(0xcd, 0, 2 ^ 16, '>I2'), form(0xce, 0, 2 ^ 32, '>I4'),
      -- Redis reads this one as signed
      form(0xcf, 0, 2 ^ 63, '>i8'),
      form(0xd0, -2 ^ 7, 0, '>i1'), form(0xd1, -2 ^ 15, 0, '>i2'), form(0xd2, -2 ^ 31, 0, '>i4'),
      form(0xd3, -2 ^ 63, 0, '>i8'),
    },
    string = {form(0xa0, 0, 32), form(0xd9, 0, 2 ^ 8, '>I1'), form(0xda, 0, 2 ^ 16, '>I2'), form(0xdb, 0, 2 ^ 32, '>I4')},
    array = {form(0x90, 0, 16), form(0xdc, 0, 2 ^ 16, '>I2'), form(0xdd, 0, 2 ^ 32, '>I4')},
    map = {form(0x80, 0, 16), form(0xde, 0, 2 ^ 16, '>I2'), form(0xdf, 0, 2 ^ 32, '>I4')},
  }

  -- nil if no form has room for the number
  local function encode_head(kind, number)
    for _, form in FORMS[kind] do
      if number >= form.low and number < form.high then
        return form.format and char(form.first) .. pack(form.format, number) or char(form.first + number)
      end
    end
  end

  local function encode_number(number)
    local integer = number % 1 == 0 and encode_head('number', number)
    if integer then return integer end
    local float = pack('>f', number)
    return unpack_number('>f', float) == number and char(FLOAT) .. float or char(DOUBLE) .. pack('>d', number)
  end

  -- returns the number of members, and whether their keys are 1, 2, 3 and so on
  local function measure(members)
    local count, last = 0, 0
    for key in next, members do
      count = count + 1
      local is_position = type(key) == 'number' and key >= 1 and key % 1 == 0
      last = is_position and math.max(last, key) or math.huge
    end
    return count, last == count
  end

  local function encode(value, parts, depth)
    local kind = type(value)
    if kind == 'number' then
      parts[#parts + 1] = encode_number(value)
    elseif kind == 'string' then
      parts[#parts + 1] = encode_head('string', #value)
      parts[#parts + 1] = value
    elseif kind == 'boolean' then
      parts[#parts + 1] = char(value and TRUE or FALSE)
    elseif kind == 'table' and depth < DEPTH_MAX then
      local count, is_array = measure(value)
      parts[#parts + 1] = encode_head(is_array and 'array' or 'map', count)
      if is_array then
        for at = 1, count do encode(value[at], parts, depth + 1) end
      else
        for key, member in next, value do
          encode(key, parts, depth + 1)
          encode(member, parts, depth + 1)
        end
      end
    else
      parts[#parts + 1] = char(NIL)
    end
  end

  function cmsgpack.pack(...)
    local values, count, parts = {...}, select('#', ...), {}
    if count == 0 then refuse(0, 'pack', 'MessagePack pack needs input.') end
    for at = 1, count do encode(values[at], parts, 0) end
    return table.concat(parts)
  end

  -- by first byte: the type, and the number or its format
  local HEADS = {[FLOAT] = {kind = 'number', format = '>f'}, [DOUBLE] = {kind = 'number', format = '>d'}}
  for kind, forms in FORMS do
    for _, form in forms do
      if form.format then
        HEADS[form.first] = {kind = kind, format = form.format}
      else
        for number = form.low, form.high - 1 do HEADS[form.first + number] = {kind = kind, number = number} end
      end
    end
  end

  local function require_bytes(data, at, count)
    if at + count - 1 > #data then error('Missing bytes in input.') end
  end

  -- returns the value that begins at this position, and the position behind it
  local function decode(data, at)
    require_bytes(data, at, 1)
    local first = string.byte(data, at)
    at = at + 1
    if first == NIL then return nil, at end
    if first == FALSE or first == TRUE then return first == TRUE, at end
    local head = HEADS[first] or error('Bad data format in input.')
    local number = head.number
    if head.format then
      require_bytes(data, at, string.packsize(head.format))
      number, at = unpack_number(head.format, data, at)
    end
    if head.kind == 'number' then return number, at end
    if head.kind == 'string' then
      require_bytes(data, at, number)
      return sub(data, at, at + number - 1), at + number
    end
    local members = {}
    for position = 1, number do
      local key, member = position, nil
      if head.kind == 'map' then key, at = decode(data, at) end
      member, at = decode(data, at)
      members[key] = member
    end
    return members, at
  end

  -- returns the offset behind the values, which is -1 at the end of the data, and then the values
  local function decode_many(name, data, limit, offset)
    data = text_argument(data, 1, name)
    offset = math.modf(number_argument(offset or 0, name == 'unpack_one' and 2 or 3, name))
    if not (offset >= 0 and limit >= 0) then
      error('Invalid request to unpack with offset of ' .. offset .. ' and limit of ' .. limit .. '.')
    end
    if offset > #data then error('Start offset ' .. offset .. ' greater than input length ' .. #data .. '.') end
    local values, count, at = {}, 0, offset + 1
    while at <= #data and count < limit do
      local value
      value, at = decode(data, at)
      count = count + 1
      values[count] = value
    end
    return at > #data and -1 or at - 1, unpack(values, 1, count)
  end

  function cmsgpack.unpack(data) return select(2, decode_many('unpack', data, math.huge)) end

  function cmsgpack.unpack_one(data, offset) return decode_many('unpack_one', data, 1, offset) end

  function cmsgpack.unpack_limit(data, limit, offset)
    limit = math.modf(number_argument(limit, 2, 'unpack_limit'))
    if limit == 0 and (offset or 0) == 0 then return cmsgpack.unpack(data) end
    return decode_many('unpack_limit', data, limit, offset)
  end
end
