//! Random commands, for tests that compare the replies of two servers.

use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::seeded_rng::SeededRng;

/// Generates random commands from shapes such as [`SHAPES`].
pub struct CommandGenerator {
    pub rng: SeededRng,
    pub shapes: Vec<&'static str>,
}

/// Commands with placeholders: `k` a key, `v` a value, `n` a number, `t` a time in the distant
/// future, `f` a fraction, `m` a member, `p` a pattern, and `a/b` one of these words. Other words
/// are literal.
pub const SHAPES: &[&str] = &[
    "SET k v",
    "SET k v EX t",
    "SET k v nx",
    "SET k v XX GET",
    "SET k v PX t KEEPTTL",
    "SET k v KEEPTTL",
    "SET k v GET",
    "SET k n",
    "SETNX k v",
    "SETEX k t v",
    "PSETEX k t v",
    "GET k",
    "GETSET k v",
    "GETDEL k",
    "GETEX k",
    "GETEX k PERSIST",
    "GETEX k EX t",
    "MGET k k k",
    "MSET k v k v",
    "MSET k v k",
    "MSETNX k v k v",
    "INCR k",
    "DECR k",
    "INCRBY k n",
    "DECRBY k n",
    "APPEND k v",
    "STRLEN k",
    "GETRANGE k n n",
    "SUBSTR k n n",
    // an offset beyond the limit would undo a whole transaction, unlike in Redis
    "SETRANGE k 0/1/2/5/100/1000/100000/-1/x/1.5 v",
    "BITFIELD k INCRBY u8/i5/u16/i64/u63 0/3/#2 n GET i8/u1 0/5",
    "BITFIELD k OVERFLOW SAT/FAIL/WRAP SET u8/i5/i64/u63/u64 0/3/#2/-1 n",
    "BITFIELD_RO k GET u8/i5/i64 0/3/#2/100000",
    "DEL k k",
    "UNLINK k",
    "EXISTS k k",
    "TOUCH k",
    "TYPE k",
    "EXPIRE k t",
    "EXPIRE k t NX/XX",
    "PEXPIRE k t",
    "PERSIST k",
    "EXPIREAT k t",
    "RENAME k k",
    "RENAMENX k k",
    "COPY k k",
    "COPY k k REPLACE",
    "KEYS p",
    "DBSIZE",
    "ECHO v",
    "PING",
    "PING v",
    "SELECT n",
    "SELECT 0",
    "NOSUCH k v",
    "GET",
    "SET k",
    "EXPIRE k",
    "HSET k m v",
    "HSET k m v m v",
    "HSET k m",
    "HMSET k m v",
    "HSETNX k m v",
    "HGET k m",
    "HMGET k m m",
    "HDEL k m m",
    "HEXISTS k m",
    "HLEN k",
    "HSTRLEN k m",
    "HINCRBY k m n",
    "HGETALL k",
    "HKEYS k",
    "HVALS k",
    "SADD k m m",
    "SREM k m",
    "SISMEMBER k m",
    "SMISMEMBER k m m",
    "SCARD k",
    "SMEMBERS k",
    "SMOVE k k m",
    "SINTER k k",
    "SUNION k k",
    "SDIFF k k",
    "SINTERCARD n k k",
    "SINTERCARD 2 k k LIMIT n",
    "SINTERCARD 1 k LIMIT",
    "SUNIONSTORE k k k",
    "SDIFFSTORE k k k",
    "SINTERSTORE k k k",
    "ZADD k f m",
    "ZADD k NX/XX/GT/LT/CH f m f m",
    "ZADD k INCR f m",
    "ZREM k m",
    "ZSCORE k m",
    "ZMSCORE k m m",
    "ZCARD k",
    "ZRANK k m",
    "ZREVRANK k m",
    "ZINCRBY k f m",
    "ZRANGE k n n",
    "ZRANGE k n n WITHSCORES",
    "ZREVRANGE k n n",
    "ZRANGEBYSCORE k f f",
    "ZRANGEBYSCORE k -inf +inf WITHSCORES LIMIT n n",
    "ZREVRANGEBYSCORE k f f",
    "ZCOUNT k f f",
    "ZREMRANGEBYSCORE k f f",
    "ZREMRANGEBYRANK k n n",
    "ZPOPMIN k",
    "ZPOPMAX k n",
    "ZINTERSTORE k 2 k k",
    "ZUNIONSTORE k 2 k k AGGREGATE MIN/MAX",
    "LPUSH/RPUSH k m m",
    "LPUSH/RPUSH k v m m",
    "LPUSHX/RPUSHX k m",
    "LPOP/RPOP k",
    "LPOP/RPOP k n",
    "LLEN k",
    "LRANGE k n n",
    "LRANGE k 0 -1",
    "LINDEX k n",
    "LSET k n m",
    "LTRIM k n n",
    "LREM k n m",
    "LINSERT k BEFORE/AFTER m m",
    "LPOS k m",
    "LPOS k m RANK/COUNT/MAXLEN 2",
    "LMOVE k k LEFT/RIGHT LEFT/RIGHT",
    "RPOPLPUSH k k",
    "MULTI",
    "EXEC",
    "EXEC",
    "EXEC",
    "DISCARD",
    "WATCH k",
    "UNWATCH",
    "OBJECT REFCOUNT nokey",
    "SCAN x",
    // with a smaller count, the cursor would depend on the order of the keys
    "SCAN 00 MATCH nosuch COUNT 1000",
    "SCAN  MATCH nosuch COUNT 1000",
    "SCAN 18446744073709551616",
    "ZSCAN k 0",
    "ZINCRBY k -0 m",
    "ZADD k 1e17 m",
    "PEXPIREAT k 9223372036854775807",
    "CONFIG GET nosuch",
    "CONFIG GET TimeOut",
    "CONFIG SET timeout 0",
    "CONFIG SET timeout 0 TIMEOUT 0",
    "CONFIG SET timeout",
    "CONFIG SET hash-max-ziplist-entries n",
    "CONFIG SET set-max-intset-entries n list-compress-depth n",
    "CONFIG SET list-max-listpack-size n",
    "CONFIG GET hash-max-listpack-entries",
    "CONFIG GET set-max-intset-entries",
    "CONFIG GET list-max-ziplist-size",
    "CONFIG NOSUCH",
    "CLIENT NOSUCH",
    "CLIENT ID x",
    "CLIENT KILL TYPE pubsub",
    "CLIENT KILL USER nobody",
    "OBJECT NOSUCH",
    "OBJECT ENCODING",
    "SCRIPT LOAD",
    "SCRIPT EXISTS nosuch",
];

impl CommandGenerator {
    pub fn next(&mut self) -> Vec<Vec<u8>> {
        let shape = self.shapes[self.rng.below(self.shapes.len() as u64) as usize];
        shape.split(' ').map(|word| self.word(word)).collect()
    }

    fn word(&mut self, word: &str) -> Vec<u8> {
        let mut one_of = |choices: &[&str]| {
            choices[self.rng.below(choices.len() as u64) as usize]
                .as_bytes()
                .to_vec()
        };
        match word {
            "k" => one_of(&["a", "b", "c", "d", "e", "f", "g", "h"]),
            "v" => one_of(&[
                "",
                "x",
                "hello",
                "10",
                "-3",
                "3.5",
                "a\r\nb",
                "\u{e9}",
                " 7",
                "9223372036854775807",
                "xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx",
            ]),
            "n" => one_of(&[
                "0",
                "1",
                "2",
                "5",
                "100",
                "1000",
                "100000",
                "-1",
                "-2",
                "-100",
                "x",
                "",
                "1.5",
                "9223372036854775807",
                "99999999999999999999",
            ]),
            "t" => one_of(&[
                "100000",
                "1000000",
                "2000000",
                "0",
                "-1",
                "-100000",
                "x",
                "1.5",
                "99999999999999999999",
            ]),
            "f" => one_of(&[
                "0", "1", "2", "-1", "1.5", "3.14159", "1e3", "-0.25", "inf", "-inf", "(1", "nan",
                "x", "0.1",
            ]),
            "m" => one_of(&["m1", "m2", "m3", "", "10"]),
            "p" => one_of(&["*", "[ab]", "?", "[^a]", "a*", "\\a", "nothing"]),
            word if word.contains('/') => one_of(&word.split('/').collect::<Vec<_>>()),
            word => word.as_bytes().to_vec(),
        }
    }
}

/// Whether the elements of the reply have no defined order.
pub fn has_no_order(words: &[Vec<u8>]) -> bool {
    let name = String::from_utf8_lossy(&words[0]).to_uppercase();
    [
        "KEYS",
        "SMEMBERS",
        "SINTER",
        "SUNION",
        "SDIFF",
        "HGETALL",
        "HKEYS",
        "HVALS",
        "EXEC",
        "EVAL",
        "SCAN",
        "SSCAN",
        "HSCAN",
        "SPOP",
        "SRANDMEMBER",
        "HRANDFIELD",
    ]
    .contains(&name.as_str())
}

pub async fn run_raw(client: &mut RespClient, words: &[Vec<u8>]) -> Vec<u8> {
    let words: Vec<&[u8]> = words.iter().map(Vec::as_slice).collect();
    client.send_bytes(&encode_command(&words)).await;
    client.try_read_raw_reply().await.expect("read the reply")
}

/// The sorted lines of a reply.
pub fn sorted(reply: &[u8]) -> Vec<&[u8]> {
    let mut lines: Vec<&[u8]> = reply.split(|byte| *byte == b'\n').collect();
    lines.sort_unstable();
    lines
}
