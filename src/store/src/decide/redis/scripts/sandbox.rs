//! Sandbox: a Luau state that contains only what scripts may use.
//!
//! Creating a sandbox takes longer than most scripts, so each thread keeps one. Scripts cannot
//! leave data for one another: everything they share is frozen. A sandbox is discarded if its
//! script was stopped or its memory has grown.

use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::rc::Rc;
use std::sync::OnceLock;
use std::thread;

use mlua::chunk::{ChunkMode, Compiler};
use mlua::{Function, Lua, LuaOptions, LuaString, MultiValue, StdLib, Table, Value};
use sojourn_base::clock::{add_helper_cpu_time, thread_cpu_time};
use sojourn_base::limits::{
    SCRIPT_ARGS_MAX, SCRIPT_DISTINCT_TOKENS_MAX, SCRIPT_MEMORY_BYTES_MAX, SCRIPT_SEARCH_WORK_MAX,
};

use super::convert::ScriptRespVersion;
use super::{budget, cjson, sha1_hex};

/// The chunk that creates the globals of scripts.
const PRELUDE_TEXT: &str = concat!(include_str!("struct.lua"), include_str!("prelude.lua"));

/// Most memory of a sandbox that is used again. An empty one uses about 700 KiB.
const REUSED_BYTES_MAX: usize = 2 << 20;

/// Put before each script. After it, Luau ignores `--!` directives. The mention of `getfenv` turns
/// off function inlining, which could turn a line into megabytes.
const SCRIPT_START: &[u8] = b"if false then getfenv() end ";
/// Longest script that is compiled on the calling thread.
const INLINE_COMPILE_MAX: usize = 2 << 10;
/// Stack for each byte of a script while it is compiled: two bytes may open another level of
/// nesting.
const STACK_PER_BYTE: usize = 512;

thread_local! {
    static IDLE_SANDBOX: RefCell<Option<Sandbox>> = const { RefCell::new(None) };
    #[cfg(test)]
    pub static SANDBOXES_CREATED: std::cell::Cell<u32> = const { std::cell::Cell::new(0) };
}

pub(super) struct Sandbox {
    globals: Table,
    run: Function,
    pub lua: Lua,
}

pub(super) struct ScriptOutcome {
    pub resp_version: ScriptRespVersion,
    /// Its result, or the text of its error.
    pub result: Result<Value, Value>,
    /// The line that failed.
    pub line: Option<u32>,
}

impl Sandbox {
    /// Takes the sandbox of this thread, or creates one.
    pub fn acquire() -> mlua::Result<Self> {
        IDLE_SANDBOX.take().map_or_else(Self::new, Ok)
    }

    /// Keeps the sandbox for the next script on this thread, unless its script was stopped or its
    /// memory has grown.
    pub fn release(self) {
        if !budget::is_exceeded() && self.lua.used_memory() <= REUSED_BYTES_MAX {
            IDLE_SANDBOX.set(Some(self));
        }
    }

    fn new() -> mlua::Result<Self> {
        static PRELUDE: OnceLock<Vec<u8>> = OnceLock::new();
        #[cfg(test)]
        SANDBOXES_CREATED.set(SANDBOXES_CREATED.get() + 1);
        let libraries = StdLib::STRING | StdLib::TABLE | StdLib::MATH | StdLib::DEBUG;
        let lua = Lua::new_with(libraries, LuaOptions::new())?;
        let code = match PRELUDE.get() {
            Some(code) => code,
            None => {
                let code = Compiler::new().compile(PRELUDE_TEXT)?;
                PRELUDE.get_or_init(|| code)
            }
        };
        let prelude = lua
            .load(code.as_slice())
            .set_name("@redis")
            .set_mode(ChunkMode::Binary);
        let (globals, run) = prelude.call(host_functions(&lua)?)?;
        lua.set_memory_limit(SCRIPT_MEMORY_BYTES_MAX)?;
        budget::install_hooks(&lua)?;
        Ok(Self { globals, run, lua })
    }

    /// Compiles a script to a function.
    ///
    /// # Errors
    /// The compiler's message, with the line.
    pub fn load(&self, text: &[u8]) -> Result<Function, String> {
        let code = compile(&[SCRIPT_START, text].concat())?;
        let script = self
            .lua
            .load(code)
            .set_name("@user_script")
            .set_mode(ChunkMode::Binary);
        script
            .set_environment(self.globals.clone())
            .into_function()
            .map_err(|_| "not enough memory".to_owned())
    }

    /// Runs a script. `command` runs the Redis commands that it calls.
    ///
    /// # Errors
    /// If the budget is used up, or memory runs out even for the error.
    pub fn run(
        &self,
        script: Function,
        command: Function,
        keys: Table,
        args: Table,
    ) -> mlua::Result<ScriptOutcome> {
        let (version, is_done, result, line): (Value, bool, Value, _) =
            self.run.call((script, command, keys, args))?;
        Ok(ScriptOutcome {
            resp_version: ScriptRespVersion::from_lua(Some(&version)),
            result: if is_done { Ok(result) } else { Err(result) },
            line,
        })
    }
}

/// Compiles a script to bytecode.
///
/// Luau limits nesting only within one pair of brackets. A script of 16 KiB can therefore nest
/// deeper than a thread's stack allows, which would end the process. So longer scripts are compiled
/// on a thread with a larger stack.
///
/// Constant folding is off: `a..b` of 200 short constants can become 9,000 colliding strings.
fn compile(text: &[u8]) -> Result<Vec<u8>, String> {
    let compile = || {
        Compiler::new()
            .set_optimization_level(0)
            .compile(text)
            .map_err(|error| match error {
                mlua::Error::SyntaxError { message, .. } => format!("user_script:{message}"),
                other => other.to_string(),
            })
    };
    if compiles_quickly(text) {
        return compile();
    }
    let stack = (1 << 20) + text.len() * STACK_PER_BYTE;
    let compiled = thread::scope(|scope| {
        let compile = || (compile(), thread_cpu_time());
        let thread = thread::Builder::new()
            .name("compile".into())
            .stack_size(stack)
            .spawn_scoped(scope, compile);
        thread.map(|thread| thread.join())
    });
    match compiled {
        Ok(Ok((code, time))) => {
            add_helper_cpu_time(time);
            code
        }
        _ => Err("cannot start a thread to compile the script".into()),
    }
}

/// Whether a script is too short to take long in the compiler, which nothing can interrupt.
pub(super) fn compiles_quickly(text: &[u8]) -> bool {
    text.len() <= INLINE_COMPILE_MAX
}

/// Limits the number of different names in a script.
///
/// Luau's tables of names and constants have no seed, so a script can be written whose names all
/// collide. Compiling it takes quadratic time.
///
/// # Errors
/// A message like those of the compiler.
pub(super) fn check_words(text: &[u8]) -> Result<(), String> {
    if distinct_words(text) > SCRIPT_DISTINCT_TOKENS_MAX {
        return Err(format!(
            "user_script: more than {SCRIPT_DISTINCT_TOKENS_MAX} different names, numbers and strings"
        ));
    }
    Ok(())
}

/// An upper bound of the different names, numbers and strings in a script. It is found without
/// parsing, so words in comments count, too.
fn distinct_words(text: &[u8]) -> usize {
    let is_word = |byte: &u8| byte.is_ascii_alphanumeric() || *byte == b'_';
    let names = text
        .split(|byte| !is_word(byte))
        .filter(|word| !word.is_empty());
    let numbers = text
        .split(|byte| !is_word(byte) && *byte != b'.')
        .filter(|word| {
            word.contains(&b'.')
                && word
                    .iter()
                    .find(|byte| **byte != b'.')
                    .is_some_and(u8::is_ascii_digit)
        });
    let words: HashSet<&[u8]> = names.chain(numbers).collect();
    // an upper bound for string literals, counted by their delimiters
    let quotes = text
        .iter()
        .filter(|byte| matches!(byte, b'\'' | b'"' | b'`'))
        .count();
    let brackets = text
        .windows(2)
        .filter(|pair| matches!(*pair, b"[[" | b"[="))
        .count();
    words.len().max(quotes / 2 + brackets)
}

/// The functions and limits that the prelude gets from Rust.
fn host_functions(lua: &Lua) -> mlua::Result<Table> {
    let rust = lua.create_table()?;
    rust.raw_set("search_max", SCRIPT_SEARCH_WORK_MAX)?;
    rust.raw_set("unpacked_max", SCRIPT_ARGS_MAX)?;
    rust.raw_set("null", Value::NULL)?;
    rust.raw_set(
        "encode",
        lua.create_function(|lua, values: MultiValue| cjson::encode(lua, &values))?,
    )?;
    rust.raw_set(
        "decode",
        lua.create_function(|lua, values: MultiValue| cjson::decode(lua, &values))?,
    )?;
    let hex = |_: &Lua, text: LuaString| {
        budget::spend_bytes(text.as_bytes().len())?;
        Ok(sha1_hex(&text.as_bytes()))
    };
    rust.raw_set("sha1hex", lua.create_function(hex)?)?;
    // drand48, as in Redis: every script gets the same sequence
    let rng_state = Rc::new(Cell::new(0_u64));
    let seeded_state = Rc::clone(&rng_state);
    let seed = move |_: &Lua, seed: f64| {
        seeded_state.set((seed as i64 as u64) << 16 | 0x330e);
        Ok(())
    };
    rust.raw_set("seed", lua.create_function(seed)?)?;
    let draw = move |_: &Lua, ()| {
        rng_state.set(
            rng_state
                .get()
                .wrapping_mul(0x5_deec_e66d)
                .wrapping_add(0xb)
                & ((1 << 48) - 1),
        );
        let max = f64::from(i32::MAX);
        Ok((rng_state.get() >> 17) as f64 % max / max)
    };
    rust.raw_set("draw", lua.create_function(draw)?)?;
    Ok(rust)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn compiler_folds_no_string_constants() {
        let code =
            compile(b"local a, b = 'left', 'right' return a .. b").expect("compile the script");
        let has = |text: &[u8]| code.windows(text.len()).any(|part| part == text);
        assert!(has(b"left") && !has(b"leftright"));
    }
}
