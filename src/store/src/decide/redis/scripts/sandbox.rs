//! Sandbox: a Luau state that contains only what scripts may use.
//!
//! Creating a sandbox takes longer than most scripts, so each thread keeps one. Scripts cannot
//! leave data for one another: everything they share is frozen. A sandbox is discarded if its
//! script was stopped or its memory has grown.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::sync::{Arc, OnceLock};

use mlua::chunk::{ChunkMode, Compiler};
use mlua::{Function, Lua, LuaOptions, LuaString, MultiValue, StdLib, Table, Value};
use sojourn_base::limits::{SCRIPT_ARGS_MAX, SCRIPT_MEMORY_BYTES_MAX, SCRIPT_SEARCH_WORK_MAX};

use super::bytecode::Bytecode;
use super::convert::{ReplyFields, ScriptRespVersion};
use super::{budget, cjson, sha1_hex, table_limit};

/// The chunk that creates the globals of scripts.
const PRELUDE_TEXT: &str = concat!(
    include_str!("arguments.lua"),
    include_str!("bit.lua"),
    include_str!("cmsgpack.lua"),
    include_str!("struct.lua"),
    include_str!("prelude.lua")
);

/// Most memory of a sandbox that is used again. An empty one uses about 700 KiB.
const REUSED_BYTES_MAX: usize = 2 << 20;

thread_local! {
    static IDLE_SANDBOX: RefCell<Option<Sandbox>> = const { RefCell::new(None) };
    #[cfg(test)]
    pub static SANDBOXES_CREATED: std::cell::Cell<u32> = const { std::cell::Cell::new(0) };
}

pub(super) struct Sandbox {
    globals: Table,
    run: Function,
    last_script: Option<LoadedScript>,
    rng_state: Rc<Cell<u64>>,
    pub reply_fields: ReplyFields,
    pub lua: Lua,
}

/// Its function has no upvalues and frozen globals, so it keeps nothing from an earlier call.
struct LoadedScript {
    code: Bytecode,
    function: Function,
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
        let libraries = StdLib::STRING | StdLib::TABLE | StdLib::MATH | StdLib::BIT | StdLib::DEBUG;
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
        let rng_state = Rc::default();
        let (globals, run) = prelude.call(host_functions(&lua, Rc::clone(&rng_state))?)?;
        let reply_fields = ReplyFields::new(&lua)?;
        budget::limit_memory(&lua, SCRIPT_MEMORY_BYTES_MAX)?;
        budget::install_hooks(&lua)?;
        table_limit::install_hooks(&lua)?;
        Ok(Self {
            globals,
            run,
            last_script: None,
            rng_state,
            reply_fields,
            lua,
        })
    }

    /// Turns a script's bytecode into a function.
    ///
    /// Only the last script stays loaded, so that it takes none of another script's memory.
    ///
    /// # Errors
    /// If memory runs out.
    pub fn load(&mut self, code: Bytecode) -> Result<Function, String> {
        self.last_script
            .take_if(|last| !Arc::ptr_eq(&last.code, &code));
        if let Some(last) = &self.last_script {
            return Ok(last.function.clone());
        }
        let script = self
            .lua
            .load(&*code)
            .set_name("@user_script")
            .set_mode(ChunkMode::Binary);
        let function = script
            .set_environment(self.globals.clone())
            .into_function()
            .map_err(|_| "not enough memory".to_owned())?;
        let loaded = self.last_script.insert(LoadedScript { code, function });
        Ok(loaded.function.clone())
    }

    /// Runs a script. `command` runs the Redis commands that it calls, and `seed` starts `math.random`.
    /// The cluster's `format` decides which libraries it gets.
    ///
    /// # Errors
    /// If the budget is used up, or memory runs out even for the error.
    pub fn run(
        &self,
        script: Function,
        command: Function,
        keys: Table,
        args: Table,
        seed: u64,
    ) -> mlua::Result<ScriptOutcome> {
        self.rng_state.set(seed);
        let (version, is_done, result, line): (Value, bool, Value, _) =
            self.run.call((script, command, keys, args))?;
        Ok(ScriptOutcome {
            resp_version: ScriptRespVersion::from_lua(Some(&version)),
            result: if is_done { Ok(result) } else { Err(result) },
            line,
        })
    }
}

/// The functions and limits that the prelude gets from Rust.
fn host_functions(lua: &Lua, rng_state: Rc<Cell<u64>>) -> mlua::Result<Table> {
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
    // drand48, as in Redis
    let seeded_state = Rc::clone(&rng_state);
    let seed = move |_: &Lua, seed: f64| {
        seeded_state.set((seed as i64 as u64) << 16 | 0x330e);
        Ok(())
    };
    rust.raw_set("seed", lua.create_function(seed)?)?;
    let draw = move |_: &Lua, ()| {
        let last = rng_state.get();
        let next = last.wrapping_mul(0x5_deec_e66d).wrapping_add(0xb) & ((1 << 48) - 1);
        rng_state.set(next);
        let max = f64::from(i32::MAX);
        Ok((next >> 17) as f64 % max / max)
    };
    rust.raw_set("draw", lua.create_function(draw)?)?;
    Ok(rust)
}
