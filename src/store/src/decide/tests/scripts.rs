//! Scripts: those of common session libraries, and what scripts can access.

use std::time::Duration;

use sojourn_base::clock::thread_cpu_time;

use super::*;
use crate::decide::Locks;
use crate::decide::redis::{COMPILATIONS, SANDBOXES_CREATED};
use crate::decide::required_locks;

impl World {
    pub(super) fn eval(&self, script: &str, keys: &[&str], args: &[&str]) -> Reply {
        let count = keys.len().to_string();
        self.command(&[&["EVAL", script, &count], keys, args].concat())
    }
}

const RELEASE_PHPREDIS: &str = "if redis.call(\"get\",KEYS[1]) == ARGV[1] then return redis.call(\"del\",KEYS[1]) else return 0 end";

#[test]
fn only_the_owner_releases_a_lock() {
    // redis-py's Lock; phpredis and Laravel
    const RELEASE_REDIS_PY: &str = "
        local token = redis.call('get', KEYS[1])
        if not token or token ~= ARGV[1] then
            return 0
        end
        redis.call('del', KEYS[1])
        return 1
    ";
    for script in [RELEASE_REDIS_PY, RELEASE_PHPREDIS] {
        let world = World::new();
        assert_eq!(
            world.command(&["SET", "lock", "mine", "NX", "PX", "30000"]),
            Reply::OK
        );
        assert_eq!(
            world.command(&["SET", "lock", "theirs", "NX", "PX", "30000"]),
            Reply::Null
        );
        assert_eq!(world.eval(script, &["lock"], &["theirs"]), Reply::Int(0));
        assert_eq!(world.command(&["EXISTS", "lock"]), Reply::Int(1));
        assert_eq!(world.eval(script, &["lock"], &["mine"]), Reply::Int(1));
        assert_eq!(world.eval(script, &["lock"], &["mine"]), Reply::Int(0));
        assert_eq!(world.command(&["EXISTS", "lock"]), Reply::Int(0));
    }
}

#[test]
fn redis_py_extends_and_reacquires_its_lock() {
    const EXTEND: &str = "
        local token = redis.call('get', KEYS[1])
        if not token or token ~= ARGV[1] then
            return 0
        end
        local expiration = redis.call('pttl', KEYS[1])
        if not expiration then
            expiration = 0
        end
        if expiration < 0 then
            return 0
        end

        local newttl = ARGV[2]
        if ARGV[3] == \"0\" then
            newttl = ARGV[2] + expiration
        end
        redis.call('pexpire', KEYS[1], newttl)
        return 1
    ";
    const REACQUIRE: &str = "
        local token = redis.call('get', KEYS[1])
        if not token or token ~= ARGV[1] then
            return 0
        end
        redis.call('pexpire', KEYS[1], ARGV[2])
        return 1
    ";
    let world = World::new();
    world.command(&["SET", "lock", "mine", "PX", "30000"]);
    assert_eq!(
        world.eval(EXTEND, &["lock"], &["theirs", "1000", "0"]),
        Reply::Int(0)
    );
    assert_eq!(
        world.eval(EXTEND, &["lock"], &["mine", "1000", "0"]),
        Reply::Int(1)
    );
    assert_eq!(world.command(&["PTTL", "lock"]), Reply::Int(31_000));
    assert_eq!(
        world.eval(EXTEND, &["lock"], &["mine", "1000", "1"]),
        Reply::Int(1)
    );
    assert_eq!(world.command(&["PTTL", "lock"]), Reply::Int(1_000));
    assert_eq!(
        world.eval(REACQUIRE, &["lock"], &["mine", "5000"]),
        Reply::Int(1)
    );
    assert_eq!(world.command(&["PTTL", "lock"]), Reply::Int(5_000));
}

#[test]
fn laravel_adds_only_missing_keys() {
    const ADD: &str =
        "return redis.call('exists',KEYS[1])<1 and redis.call('setex',KEYS[1],ARGV[2],ARGV[1])";
    let world = World::new();
    assert_eq!(world.eval(ADD, &["cache:k"], &["v", "60"]), Reply::OK);
    assert_eq!(world.eval(ADD, &["cache:k"], &["w", "60"]), Reply::Null);
    assert_eq!(text(&world.command(&["GET", "cache:k"])), "v");
    assert_eq!(world.command(&["TTL", "cache:k"]), Reply::Int(60));
}

#[test]
fn django_redis_increments_only_existing_keys() {
    const INCR: &str = "
            local exists = redis.call('EXISTS', KEYS[1])
            if (exists == 1) then
                return redis.call('INCRBY', KEYS[1], ARGV[1])
            else return false end
            ";
    let world = World::new();
    assert_eq!(world.eval(INCR, &[":1:n"], &["5"]), Reply::Null);
    world.command(&["SET", ":1:n", "1"]);
    assert_eq!(world.eval(INCR, &[":1:n"], &["5"]), Reply::Int(6));
}

#[test]
fn litestar_renews_keys_and_deletes_by_pattern() {
    const GET_AND_RENEW: &str = "
        local key = KEYS[1]
        local renew = tonumber(ARGV[1])

        local data = redis.call('GET', key)
        local ttl = redis.call('TTL', key)

        if ttl > 0 then
            redis.call('EXPIRE', key, renew)
        end

        return data
        ";
    const DELETE_ALL: &str = "
        local cursor = 0

        repeat
            local result = redis.call('SCAN', cursor, 'MATCH', ARGV[1])
            for _,key in ipairs(result[2]) do
                redis.call('UNLINK', key)
            end
            cursor = tonumber(result[1])
        until cursor == 0
        ";
    let world = World::new();
    world.command(&["SET", "LITESTAR:a", "v", "EX", "10"]);
    assert_eq!(
        text(&world.eval(GET_AND_RENEW, &["LITESTAR:a"], &["100"])),
        "v"
    );
    assert_eq!(world.command(&["TTL", "LITESTAR:a"]), Reply::Int(100));
    assert_eq!(
        world.eval(GET_AND_RENEW, &["LITESTAR:none"], &["100"]),
        Reply::Null
    );
    for n in 0..50 {
        world.command(&["SET", &format!("LITESTAR:{n}"), "v"]);
        world.command(&["SET", &format!("other:{n}"), "v"]);
    }
    assert_eq!(world.eval(DELETE_ALL, &[], &["LITESTAR*"]), Reply::Null);
    assert_eq!(world.command(&["DBSIZE"]), Reply::Int(50));
}

#[test]
fn asp_net_stores_sessions_as_hashes() {
    // Microsoft.Extensions.Caching.StackExchangeRedis up to 7
    const SET: &str = "
                redis.call('HSET', KEYS[1], 'absexp', ARGV[1], 'sldexp', ARGV[2], 'data', ARGV[4])
                if ARGV[3] ~= '-1' then
                  redis.call('EXPIRE', KEYS[1], ARGV[3])
                end
                return 1";
    let world = World::new();
    assert_eq!(
        world.eval(
            SET,
            &["s"],
            &["-1", "12000000000", "1200", "\u{1}\u{0}data"]
        ),
        Reply::Int(1)
    );
    let stored = world.command(&["HMGET", "s", "absexp", "sldexp", "data"]);
    let expected = ["-1", "12000000000", "\u{1}\u{0}data"]
        .map(Reply::bulk)
        .to_vec();
    assert_eq!(
        (stored, world.command(&["TTL", "s"])),
        (Reply::Array(expected), Reply::Int(1_200))
    );
    assert_eq!(
        world.eval(SET, &["t"], &["-1", "-1", "-1", ""]),
        Reply::Int(1)
    );
    assert_eq!(world.command(&["TTL", "t"]), Reply::Int(-1));
}

#[test]
fn dot_net_session_provider_locks_and_releases() {
    const LOCK_AND_GET: &str = "
                local retArray = {}
                local lockValue = ARGV[1]
                local locked = redis.call('SETNX',KEYS[1],ARGV[1])
                local IsLocked = true

                if locked == 0 then
                    lockValue = redis.call('GET',KEYS[1])
                else
                    redis.call('EXPIRE',KEYS[1],ARGV[2])
                    IsLocked = false
                end

                retArray[1] = lockValue
                if lockValue == ARGV[1] then retArray[2] = redis.call('GET',KEYS[2]) else retArray[2] = '' end

                local SessionTimeout = redis.call('HGET', KEYS[3], 'SessionTimeout')
                if SessionTimeout ~= false then
                    retArray[3] = SessionTimeout
                    redis.call('EXPIRE',KEYS[2], SessionTimeout)
                    redis.call('EXPIRE',KEYS[3], SessionTimeout)
                else
                    retArray[3] = '-1'
                end

                retArray[4] = IsLocked
                return retArray
                ";
    const RELEASE: &str = "
                local writeLockValue = redis.call('GET',KEYS[1])
                if writeLockValue == ARGV[1] then
                    redis.call('DEL',KEYS[1])
                end
                local SessionTimeout = redis.call('HGET', KEYS[3], 'SessionTimeout')
                if SessionTimeout ~= false then
                    redis.call('EXPIRE',KEYS[2], SessionTimeout)
                    redis.call('EXPIRE',KEYS[3], SessionTimeout)
                end
                return 1";
    const REMOVE: &str = "
                if ARGV[1] ~= '' then
                    local lockValue = redis.call('GET',KEYS[1])
                    if lockValue ~= ARGV[1] then
                        return 1
                    end
                end
                redis.call('DEL',KEYS[2])
                redis.call('DEL',KEYS[3])
                redis.call('DEL',KEYS[1])
                ";
    let world = World::new();
    let keys = [
        "{/_id}_WriteLock",
        "{/_id}_SessionStateItemCollection",
        "{/_id}_Internal",
    ];
    world.command(&["SET", keys[1], "items"]);
    world.command(&["HSET", keys[2], "SessionTimeout", "1200"]);
    let first = world.eval(LOCK_AND_GET, &keys, &["lock1", "110"]);
    // a reply ends before the first nil; `false` becomes a null
    assert_eq!(
        first,
        Reply::Array(vec![
            Reply::bulk("lock1"),
            Reply::bulk("items"),
            Reply::bulk("1200"),
            Reply::Null
        ])
    );
    let second = world.eval(LOCK_AND_GET, &keys, &["lock2", "110"]);
    assert_eq!(
        second,
        Reply::Array(vec![
            Reply::bulk("lock1"),
            Reply::bulk(""),
            Reply::bulk("1200"),
            Reply::Int(1)
        ])
    );
    assert_eq!(world.command(&["TTL", keys[1]]), Reply::Int(1_200));
    assert_eq!(world.eval(RELEASE, &keys, &["lock1"]), Reply::Int(1));
    assert_eq!(world.command(&["EXISTS", keys[0]]), Reply::Int(0));
    assert_eq!(world.eval(REMOVE, &keys, &[""]), Reply::Null);
    assert_eq!(world.command(&["DBSIZE"]), Reply::Int(0));
}

#[test]
fn effects_before_a_script_error_are_kept() {
    let world = World::new();
    let failed = world.eval("redis.call('SET', KEYS[1], 'v') error('no')", &["k"], &[]);
    assert!(failed.is_error());
    assert_eq!(text(&world.command(&["GET", "k"])), "v");
}

/// This script crashes Redis 7.0.
#[test]
fn script_errors_without_message_are_reported() {
    let got = text(&World::new().eval("error({})", &[], &[]));
    assert!(got.starts_with("ERR unknown error script: "), "{got}");
}

#[test]
fn script_effects_become_one_change() {
    let world = World::new();
    let script =
        "for i = 1, 10 do redis.call('INCR', KEYS[1]) end return redis.call('GET', KEYS[1])";
    let (change, outcome) =
        world.decide(&commands(Scope::of_admin(), &[&["EVAL", script, "1", "n"]]));
    assert_eq!(text(&replies(outcome)[0]), "10");
    assert_eq!(
        change.effects.len(),
        1,
        "only the last effect on a key is kept"
    );
    assert!(
        world
            .entries
            .get(&Key::in_database(Database::DEFAULT, b"n"))
            .is_none(),
        "a decision changes nothing until it is applied"
    );
    world.apply(&change);
    assert_eq!(text(&world.command(&["GET", "n"])), "10");
}

#[test]
fn scripts_lock_the_keys_that_they_declare() {
    let world = World::new();
    let locks = |args: &[&str]| {
        required_locks(
            &commands(Scope::of_admin(), &[args]),
            &Overlay::new(&world.entries, NOW),
        )
    };
    assert_eq!(
        locks(&["EVAL", "return 1", "0"]),
        Locks::All,
        "it may access any key"
    );
    assert_eq!(
        locks(&["EVAL", "return 1", "1", "k", "x"]),
        Locks::Keys(vec![Key::in_database(Database::DEFAULT, b"k")])
    );
    assert_eq!(
        locks(&["EVAL_RO", "return 1", "0"]),
        Locks::All,
        "it may read any key"
    );
    for invalid in [
        &["EVAL", "return 1", "x"][..],
        &["EVAL", "return 1", "-1"],
        &["EVAL", "return 1", "99", "k"],
    ] {
        locks(invalid);
        assert!(world.command(invalid).is_error());
    }
}

#[test]
fn scripts_reach_only_keys_of_their_app() {
    let world = World::new();
    world.command(&["SET", "secret", "v"]);
    let scope = Scope::of_app("blog", "blog:");
    for script in [
        "return redis.call('GET', 'secret')",
        "return redis.call('DEL', 'secret')",
    ] {
        let got = world.call_as(&scope, &["EVAL", script, "0"]);
        assert!(text(&got).starts_with("NOPERM"), "{got:?}");
    }
    let got = world.call_as(&scope, &["EVAL", "return redis.call('KEYS', '*')", "0"]);
    assert_eq!(got, Reply::Array(Vec::new()));
}

#[test]
fn scripts_cannot_replace_tombstones() {
    let world = World::new();
    world.begin("a", "ada");
    world.run(&Op::EndSessions(vec![key("a")]));
    let script = "redis.call('SET', KEYS[1], 'v') redis.call('HSET', KEYS[1], 'f', 'v') \
                  redis.call('SADD', KEYS[1], 'v') redis.call('ZADD', KEYS[1], 1, 'v') \
                  return redis.call('EXISTS', KEYS[1])";
    let (change, outcome) = world.decide(&commands(
        Scope::of_admin(),
        &[&["EVAL", script, "1", "sess:a"]],
    ));
    assert!(change.is_empty() && replies(outcome) == [Reply::Int(0)]);
}

#[test]
fn compiled_code_and_unsafe_functions_are_unavailable() {
    let world = World::new();
    assert!(text(&world.eval("\u{1b}Lua", &[], &[])).starts_with("ERR Error compiling script"));
    let reach = "return type(rawget(_G, 'loadstring')) .. tostring(string.dump) .. tostring(rawget(_G, 'load'))";
    assert_eq!(text(&world.eval(reach, &[], &[])), "nilnilnil");
    let libraries = "coroutine os io debug package module";
    let functions = "load loadstring dofile loadfile require print getfenv setfenv newproxy";
    for name in functions.split(' ').chain(libraries.split(' ')) {
        let got = text(&world.eval(&format!("return {name}"), &[], &[]));
        assert!(got.contains("nonexistent global variable"), "{name}: {got}");
    }
}

#[test]
fn scripts_have_bit_operations() {
    let world = World::new();
    for script in [
        "return bit.band(3, 5)",
        "return cmsgpack.unpack('\\1')",
        "return redis.call('BITFIELD', KEYS[1], 'INCRBY', 'u8', 0, 1)[1]",
    ] {
        assert_eq!(world.eval(script, &["k"], &[]), Reply::Int(1), "{script}");
    }
}

#[test]
fn hostile_message_pack_ends_with_an_error() {
    let world = World::new();
    for (script, reason) in [
        (r"cmsgpack.unpack('\221\255\255\255\255')", "Missing bytes"),
        (r"cmsgpack.unpack('\219\255\255\255\255a')", "Missing bytes"),
        (
            r"cmsgpack.unpack(string.rep('\145', 1e5))",
            "stack overflow",
        ),
    ] {
        let reply = text(&world.eval(script, &["k"], &[]));
        assert!(reply.contains(reason), "{script}: {reply}");
    }
}

/// Scripts of different apps share a thread, and so its sandbox.
#[test]
fn scripts_leave_nothing_to_later_ones() {
    let world = World::new();
    let visible_state = || {
        text(&world.eval(
            "local seen = {}
            for _, library in ipairs({'redis', 'string', 'table', 'math', 'bit', 'cjson', 'cmsgpack', 'struct'}) do
                for name in pairs(_G[library]) do seen[#seen + 1] = library .. '.' .. tostring(name) end
            end
            table.sort(seen)
            return table.concat(seen, ' ') .. tostring(pcall(function() return left end)) .. tostring(getmetatable(_G))
                .. tostring(getmetatable('').left) .. tostring(getmetatable(string)) .. ('x'):rep(3)
                .. string.rep('y', 3) .. tostring(redis.call('HGETALL', KEYS[1]).map)
                .. #KEYS .. #ARGV .. type(next(KEYS))",
            &["k"],
            &[],
        ))
    };
    let before = visible_state();
    assert!(
        before.contains("redis.call") && before.contains("xxxyyy"),
        "{before}"
    );
    for change in [
        "left = 1",
        "_G.left = 1",
        "rawset(_G, 'left', 1)",
        "setmetatable(_G, {__index = function() return 'left' end})",
        "string.rep = function() return 'left' end",
        "rawset(string, 'rep', function() return 'left' end)",
        "table.insert(cjson, 'left')",
        "redis.call = nil",
        "struct.pack = nil",
        "bit.band = nil",
        "cmsgpack.left = 1",
        "math.left = 1",
        "setmetatable(string, {})",
        "getmetatable('').left = 1",
        "getmetatable('').__index = {rep = function() return 'left' end}",
        "rawset(getmetatable(''), 'left', 1)",
        "setmetatable(getmetatable(''), {__index = {left = 1}})",
        "getmetatable(_G).__index.left = 1",
        "redis.setresp(3)",
        "KEYS.left, ARGV.left = 1, 1",
    ] {
        world.eval(
            &format!("pcall(function() {change} end)"),
            &["k", "l"],
            &["x"],
        );
        assert_eq!(visible_state(), before, "{change}");
    }
}

/// Creating a sandbox costs far more than running a short script in it.
#[test]
fn short_scripts_start_quickly() {
    let world = World::new();
    world.eval(RELEASE_PHPREDIS, &["lock"], &["x"]);
    let sandboxes_before = SANDBOXES_CREATED.get();
    let cpu_before = thread_cpu_time();
    for _ in 0..1_000 {
        assert_eq!(
            world.eval(RELEASE_PHPREDIS, &["lock"], &["x"]),
            Reply::Int(0)
        );
    }
    assert_eq!(SANDBOXES_CREATED.get(), sandboxes_before);
    let each = (thread_cpu_time() - cpu_before) / 1_000;
    assert!(each < Duration::from_millis(20), "{each:?}");
}

#[test]
fn cached_script_compiles_once_and_keeps_nothing() {
    let world = World::new();
    let body = "local seen = {calls = 0} seen.calls = seen.calls + 1 KEYS[#KEYS + 1] = 'more' \
                return {seen.calls, #KEYS}";
    for padding in [0, 3_000] {
        let script = format!("{body}{}", " ".repeat(padding));
        let before = COMPILATIONS.get();
        let first = world.eval(&script, &["key"], &[]);
        assert_eq!(first.item_count(), 2);
        for _ in 0..3 {
            assert_eq!(world.eval(&script, &["key"], &[]), first);
        }
        assert_eq!(COMPILATIONS.get(), before + 1);
    }
}
