-- The library `bit` of scripts: operations on 32 bits, with signed results. It is a part of the prelude's chunk.
local bit = {}
do
  local pack, unpack_number = string.pack, string.unpack
  -- a sum with this number has the rounded addend in its lowest bits
  local BIAS = 2 ^ 52 + 2 ^ 51

  local function bits_argument(value, position, name)
    return (unpack_number('<i4', pack('<d', number_argument(value, position, name) + BIAS)))
  end

  local function signed(bits) return bits >= 2 ^ 31 and bits - 2 ^ 32 or bits end

  function bit.tobit(value) return bits_argument(value, 1, 'tobit') end

  for name, change in {bnot = bit32.bnot, bswap = bit32.byteswap} do
    bit[name] = function(value) return signed(change(bits_argument(value, 1, name))) end
  end

  for name, combine in {band = bit32.band, bor = bit32.bor, bxor = bit32.bxor} do
    bit[name] = function(...)
      local values = {...}
      local result = bits_argument(values[1], 1, name)
      for at = 2, select('#', ...) do result = combine(result, bits_argument(values[at], at, name)) end
      return signed(result)
    end
  end

  local shifts = {
    lshift = bit32.lshift, rshift = bit32.rshift, arshift = bit32.arshift, rol = bit32.lrotate, ror = bit32.rrotate,
  }
  for name, shift in shifts do
    bit[name] = function(value, count)
      return signed(shift(bits_argument(value, 1, name), bits_argument(count, 2, name) % 32))
    end
  end

  -- a negative number of digits asks for capitals
  function bit.tohex(value, digits)
    value = bits_argument(value, 1, 'tohex') % 2 ^ 32
    digits = bits_argument(digits or 8, 2, 'tohex')
    local text = string.format(digits < 0 and '%08X' or '%08x', value)
    return string.sub(text, 9 - math.min(math.abs(digits), 8))
  end
end
