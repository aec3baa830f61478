//! Absent commands: the error for a command that Sojourn does not know.
//!
//! If Redis has the command, the error says that it is left out on purpose, so that nobody looks
//! for a typing error or a newer version.

use bytes::Bytes;

use super::reply::Reply;

/// Most bytes of a word that an error repeats, and of all arguments: Redis's own value.
const SHOWN_BYTES_MAX: usize = 128;

/// Commands of Redis that Sojourn does not have, and what the error says about them.
const ABSENT: &[(&str, &str)] = &[
    (
        "xack xackdel xautoclaim xclaim xgroup xnack xpending xreadgroup",
        "Sojourn has streams, but no consumer groups; keep what needs them in Redis",
    ),
    (
        "xcfgset xdelex xinfo",
        "Sojourn lacks this command for streams, and has no consumer groups; it has XLEN, XRANGE and XDEL",
    ),
    (
        "bitcount bitop bitpos getbit setbit",
        "Sojourn lacks this command for bitmaps; it has BITFIELD",
    ),
    ("pfadd pfcount pfmerge", "Sojourn has no HyperLogLogs"),
    (
        "geoadd geodist geohash geopos georadius georadius_ro georadiusbymember georadiusbymember_ro geosearch \
         geosearchstore",
        "Sojourn has no geospatial indexes",
    ),
    (
        "sort sort_ro",
        "Sojourn has no SORT; sort in the app, or use a sorted set",
    ),
    (
        "fcall fcall_ro function",
        "Sojourn has no functions; use EVAL",
    ),
    (
        "blmpop bzmpop lmpop zmpop",
        "Sojourn lacks this command; use LPOP, BLPOP, ZPOPMIN, BZPOPMIN or their counterparts",
    ),
    (
        "zdiff zdiffstore zinter zintercard zrandmember zrangestore zunion",
        "Sojourn lacks this command for sorted sets; it has ZRANGE, ZINTERSTORE and ZUNIONSTORE",
    ),
    (
        "dump migrate restore",
        "Sojourn lacks this command; `sojourn import` copies keys from Redis, and `sojourn export` to Redis",
    ),
    (
        "bgrewriteaof bgsave failover psync replicaof save shutdown slaveof sync",
        "Sojourn saves and replicates by itself; operators use the command `sojourn`",
    ),
    (
        "debug lcs lolwut module move swapdb",
        "Sojourn lacks this command of Redis",
    ),
];

fn shorten(word: &[u8]) -> String {
    String::from_utf8_lossy(&word[..word.len().min(SHOWN_BYTES_MAX)]).into_owned()
}

/// Why Sojourn lacks a command, in brackets; `None` if Redis lacks it, too.
fn explanation(name: &str) -> Option<String> {
    let is_listed = |names: &str| {
        names
            .split(' ')
            .any(|absent| absent.eq_ignore_ascii_case(name))
    };
    let (_, why) = ABSENT.iter().find(|(names, _)| is_listed(names))?;
    Some(format!("({why})"))
}

pub fn unknown_command(call: &[Bytes]) -> Reply {
    let name = call.first().map(|name| shorten(name)).unwrap_or_default();
    let mut args = String::new();
    for word in call.iter().skip(1) {
        if args.len() >= SHOWN_BYTES_MAX {
            break;
        }
        args += &format!("'{}' ", shorten(word));
    }
    let why = explanation(&name).unwrap_or_default();
    let text = format!("ERR unknown command '{name}', with args beginning with: {args}{why}");
    Reply::error_from_bytes(text.as_bytes())
}

/// The error in a script. It begins as that of Redis, which does not name the command.
pub(super) fn unknown_command_in_script(name: &[u8]) -> Reply {
    let name = shorten(name);
    let why = explanation(&name).map_or(String::new(), |why| format!(" {why}"));
    let text = format!("ERR Unknown Redis command called from script: '{name}'{why}");
    Reply::error_from_bytes(text.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decide::redis::find_command;

    #[test]
    fn only_commands_of_redis_are_explained() {
        let error = |name: &'static str| format!("{:?}", unknown_command(&[name.into()]));
        assert!(error("XGROUP").starts_with(
            "-ERR unknown command 'XGROUP', with args beginning with: (Sojourn has streams, but no consumer groups"
        ));
        assert!(error("DUMP").contains("`sojourn export`"));
        assert!(!error("NOSUCH").contains("Sojourn"));
        let in_script = format!("{:?}", unknown_command_in_script(b"sort"));
        assert!(in_script.contains("script: 'sort' (Sojourn has no SORT"));
    }

    #[test]
    fn explained_commands_are_absent() {
        for name in ABSENT.iter().flat_map(|(names, _)| names.split(' ')) {
            assert!(find_command(name.as_bytes()).is_none(), "{name}");
        }
    }
}
