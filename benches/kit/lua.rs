//! Lua: the scripts that `resp` runs.

/// A script that takes one key.
#[derive(Clone, Copy)]
pub enum LuaScript {
    /// Reads the key and computes a little.
    Short,
    /// Counts a request in a fixed window, as rate-limit-redis does.
    Limiter,
    /// The limiter after 3 KB of branches that are not taken, as in libraries with many options.
    Long,
}

const SHORT: &str = "local value = redis.call('get', KEYS[1]) return value and #value or 0";
const LIMITER: &str = "
local window = 60000
local remaining = redis.call('PTTL', KEYS[1])
if remaining <= 0 then
  redis.call('SET', KEYS[1], 1, 'PX', window)
  return { 1, window }
end
return { redis.call('INCR', KEYS[1]), remaining }";
const LONG_BYTES: usize = 3_000;

impl LuaScript {
    pub fn name(self) -> &'static str {
        match self {
            Self::Short => "short",
            Self::Limiter => "limiter",
            Self::Long => "3KB",
        }
    }

    /// The key, as a pattern of redis-benchmark.
    pub fn key(self) -> &'static str {
        match self {
            Self::Short => "key:__rand_int__",
            Self::Limiter | Self::Long => "limit:__rand_int__",
        }
    }

    pub fn text(self) -> String {
        match self {
            Self::Short => SHORT.to_owned(),
            Self::Limiter => LIMITER.to_owned(),
            Self::Long => long_text(),
        }
    }
}

/// The padding is code, because comments would cost the compiler nothing.
fn long_text() -> String {
    let mut text = String::new();
    let mut weight = 0;
    while text.len() + LIMITER.len() < LONG_BYTES {
        weight += 1;
        text += &format!(
            "if ARGV[1] == 'weight-{weight}' then\n\
             local used = redis.call('INCRBY', KEYS[1], {weight})\n\
             return {{ used, redis.call('PTTL', KEYS[1]) }}\n\
             end\n"
        );
    }
    text + LIMITER
}
