//! Scripts: generates random Lua programs from the functions that scripts may call, with unusual
//! arguments.

use std::fmt::Write as _;
use std::sync::OnceLock;

use sojourn_store::decide::decide;
use sojourn_store::decide::redis::{Call, Reply, Scope};
use sojourn_store::decide::{Commands, Op, Outcome, Overlay};
use sojourn_store::state::Entries;

const NOW: i64 = 1_800_000_000_000;
/// Approximate length of the longest program, in bytes.
const LENGTH_MAX: usize = 2_000;

const FUNCTIONS: &[&str] = &[
    "bit.band",
    "bit.rol",
    "bit.tohex",
    "cjson.decode",
    "cjson.encode",
    "cmsgpack.pack",
    "cmsgpack.unpack",
    "cmsgpack.unpack_limit",
    "error",
    "f",
    "getmetatable",
    "math.floor",
    "math.fmod",
    "math.ldexp",
    "math.max",
    "math.random",
    "next",
    "pcall",
    "rawget",
    "redis.call",
    "redis.error_reply",
    "redis.pcall",
    "redis.setresp",
    "redis.sha1hex",
    "redis.status_reply",
    "select",
    "setmetatable",
    "string.byte",
    "string.char",
    "string.find",
    "string.format",
    "string.gmatch",
    "string.gsub",
    "string.lower",
    "string.match",
    "string.rep",
    "string.reverse",
    "string.sub",
    "table.concat",
    "table.foreach",
    "table.getn",
    "table.insert",
    "table.maxn",
    "table.remove",
    "table.sort",
    "tonumber",
    "tostring",
    "type",
    "unpack",
    "xpcall",
];

const VALUES: &[&str] = &[
    "-1",
    "0",
    "1",
    "2",
    "7.5",
    "1e5",
    "1e9",
    "2147483647",
    "-2147483648",
    "9007199254740993",
    "1e308",
    "0/0",
    "nil",
    "true",
    "a",
    "b",
    "f",
    "i",
    "s",
    "t",
    "t",
    "''",
    "'a'",
    "'GET'",
    "'SET'",
    "'HGETALL'",
    "'fuzz:key'",
    "'%99.99f'",
    "'%q%s%d'",
    "'.-.-.-b'",
    "'(a*)*'",
    "'%f[a]%b()'",
    "'[%a-z]+'",
    "('a'):rep(60000)",
    "('a?'):rep(3000)",
    "('['):rep(1000)",
    "{}",
    "{1, 2, 3, a = t}",
    "function(x, y) return x, y end",
];

/// The remaining fuzzer input. Each byte makes one choice.
struct Choices<'d>(std::slice::Iter<'d, u8>);

impl Choices<'_> {
    fn below(&mut self, end: usize) -> usize {
        usize::from(*self.0.next().unwrap_or(&0)) % end
    }

    fn pick<'t>(&mut self, all: &[&'t str]) -> &'t str {
        all[self.below(all.len())]
    }

    fn value(&mut self, depth: usize) -> String {
        if depth == 0 {
            return self.pick(VALUES).to_owned();
        }
        match self.below(6) {
            0 | 1 => self.pick(VALUES).to_owned(),
            2 => format!(
                "({} {} {})",
                self.value(depth - 1),
                self.pick(OPERATORS),
                self.value(depth - 1)
            ),
            _ => self.call(depth - 1),
        }
    }

    fn call(&mut self, depth: usize) -> String {
        let function = self.pick(FUNCTIONS);
        let args: Vec<String> = (0..self.below(4)).map(|_| self.value(depth)).collect();
        format!("{function}({})", args.join(", "))
    }

    fn statement(&mut self, depth: usize) -> String {
        let kind = if depth == 0 {
            self.below(3)
        } else {
            self.below(9)
        };
        match kind {
            0 => format!("{} = {}", self.pick(&["a", "b", "s", "t"]), self.value(2)),
            1 => format!("local _ = {}", self.call(2)),
            2 => format!(
                "pcall(function() t[{}] = {} end)",
                self.value(1),
                self.value(2)
            ),
            3 => format!(
                "for i = 1, {} do {} end",
                self.value(0),
                self.statement(depth - 1)
            ),
            4 => format!(
                "while {} do {} end",
                self.value(1),
                self.statement(depth - 1)
            ),
            5 => format!(
                "if {} then {} end",
                self.value(1),
                self.statement(depth - 1)
            ),
            6 => format!(
                "function_ = nil local function f(x) {} return f(x) end",
                self.statement(depth - 1)
            ),
            _ => format!("pcall(function() {} end)", self.statement(depth - 1)),
        }
    }
}

const OPERATORS: &[&str] = &["..", "+", "*", "/", "%", "^", "==", "<", "and", "or"];

fn generate_program(data: &[u8]) -> String {
    let mut choices = Choices(data.iter());
    let mut text =
        "local a, b, s, t, i = 1, 'b', ('a'):rep(1000), {3, 1, 2}, 1 local function f(x) return x end".to_owned();
    while !choices.0.as_slice().is_empty() && text.len() < LENGTH_MAX {
        // without `pcall`, the first error would end the program
        let _ = write!(text, " pcall(function() {} end)", choices.statement(3));
    }
    text + " return t"
}

/// Runs a script with `EVAL`; returns its reply.
fn eval(entries: &Entries, script: &str) -> Reply {
    let scope = Scope {
        db: 0,
        app: None,
        session_prefix: "sess:".into(),
        delete_guard_ms: 0,
    };
    let calls = vec![Call::new(["EVAL", script, "1", "fuzz:key"])];
    let op = Op::RunCommands(Box::new(Commands {
        scope,
        calls,
        watched: Vec::new(),
        is_atomic: false,
    }));
    // without a time limit: the step limit ends the program, so the result does not depend on the
    // machine
    let mut overlay = Overlay::new(entries, NOW);
    match decide(&mut overlay, &op).1 {
        Outcome::Replies(mut replies) if replies.len() == 1 => replies.remove(0),
        other => panic!("the script returned {other:?}"),
    }
}

/// Invariant: every program ends, and leaves no change for the next script to see.
pub fn script(data: &[u8]) {
    let entries = Entries::new();
    let text = generate_program(data);
    eval(&entries, &text);
    let check = "local n = 0 for _, word in ipairs({'string', 'table', 'math', 'redis', 'bit', 'cjson', 'cmsgpack'}) do \
                 for _ in pairs(_G[word]) do n = n + 1 end end return {KEYS[1], #ARGV, ('x'):rep(3), n, tostring(0.1)}";
    static EXPECTED: OnceLock<Reply> = OnceLock::new();
    let reply = eval(&entries, check);
    assert!(
        !reply.is_error() && reply == *EXPECTED.get_or_init(|| reply.clone()),
        "a script changed the sandbox: {text}"
    );
}
