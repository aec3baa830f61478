//! Budget: limits the steps and the time of a script, and collects its garbage.
//!
//! Luau lets its host interrupt a script only at calls and loops. The code between two of these can
//! take minutes: a script has room for ten thousand additions to a text of seven million digits. So
//! every instruction is counted, through the hook for debuggers that single-step, and every attempt
//! to match a pattern.

use std::cell::{Cell, RefCell};
use std::ffi::c_int;
use std::time::Duration;

use mlua::Lua;
use mlua::ffi::{self, lua_Debug, lua_State};

use crate::decide::overlay::Stopwatch;

/// Steps between two checks of the time. One step may take some milliseconds.
const STEPS_PER_CLOCK_CHECK: u64 = 8;
/// Bytes that cost a step.
const BYTES_PER_STEP: usize = 16;

thread_local! {
    /// Steps left for the script on this thread.
    static STEPS_LEFT: Cell<u64> = const { Cell::new(0) };
    /// The stopwatch, and its value when the time is over.
    static TIME_LIMIT: RefCell<Option<(Stopwatch, Duration)>> = const { RefCell::new(None) };
    /// The memory that the script may use, KiB.
    static MEMORY_MAX_KIB: Cell<c_int> = const { Cell::new(0) };
    /// Memory use that triggers a garbage collection, KiB.
    static COLLECT_AT_KIB: Cell<c_int> = const { Cell::new(0) };
}

/// The script used up its steps or its time.
#[derive(Debug)]
pub(super) struct BudgetExceeded;

impl From<BudgetExceeded> for mlua::Error {
    fn from(_: BudgetExceeded) -> Self {
        Self::runtime("the script ran for too long")
    }
}

/// Resets the budget of this thread for the next script. `time_limit`: the stopwatch, and its value
/// when the time is over.
pub(super) fn reset(steps: u64, time_limit: Option<(Stopwatch, Duration)>) {
    STEPS_LEFT.set(steps);
    TIME_LIMIT.replace(time_limit);
}

/// Sets the memory limit for the next script in `lua`.
pub(super) fn limit_memory(lua: &Lua, bytes: usize) -> mlua::Result<()> {
    lua.set_memory_limit(bytes)?;
    MEMORY_MAX_KIB.set((bytes >> 10) as c_int);
    COLLECT_AT_KIB.set(MEMORY_MAX_KIB.get() / 2);
    Ok(())
}

/// Spends steps.
///
/// # Errors
/// If the steps or the time are used up. All later calls fail, too.
pub(super) fn spend(steps: u64) -> Result<(), BudgetExceeded> {
    let left = STEPS_LEFT.get();
    let after = left.saturating_sub(steps);
    STEPS_LEFT.set(after);
    if left / STEPS_PER_CLOCK_CHECK != after / STEPS_PER_CLOCK_CHECK {
        check_time();
    }
    if is_exceeded() {
        Err(BudgetExceeded)
    } else {
        Ok(())
    }
}

/// Spends the steps for work on this many bytes.
pub(super) fn spend_bytes(bytes: usize) -> Result<(), BudgetExceeded> {
    spend(1 + steps_for_bytes(bytes))
}

pub(super) fn steps_for_bytes(bytes: usize) -> u64 {
    (bytes / BYTES_PER_STEP) as u64
}

pub(super) fn is_exceeded() -> bool {
    STEPS_LEFT.get() == 0
}

/// Ends the script, also if it catches the returned error.
pub(super) fn exhaust() -> BudgetExceeded {
    STEPS_LEFT.set(0);
    BudgetExceeded
}

fn check_time() {
    TIME_LIMIT.with_borrow(|limit| {
        if limit
            .as_ref()
            .is_some_and(|(stopwatch, ends_at)| stopwatch() > *ends_at)
        {
            STEPS_LEFT.set(0);
        }
    });
}

/// Installs the hooks that count the work of all scripts in `lua`.
pub(super) fn install_hooks(lua: &Lua) -> mlua::Result<()> {
    // SAFETY: the state is alive, and the callbacks are what Luau expects of debuggers
    unsafe {
        lua.exec_raw((), |state| {
            let callbacks = ffi::lua_callbacks(state);
            (*callbacks).debugstep = Some(on_instruction);
            (*callbacks).interrupt = Some(on_interrupt);
            ffi::lua_singlestep(state, 1);
        })
    }
}

unsafe extern "C-unwind" fn on_instruction(state: *mut lua_State, _: *mut lua_Debug) {
    let is_check_due = STEPS_LEFT.get().is_multiple_of(STEPS_PER_CLOCK_CHECK);
    // SAFETY: Luau calls this with its state
    unsafe { spend_or_raise(state, is_check_due) }
}

/// Luau calls this at calls, in loops and at each attempt to match a pattern, which may take long.
unsafe extern "C-unwind" fn on_interrupt(state: *mut lua_State, collected: c_int) {
    if collected < 0 {
        check_time();
        // SAFETY: Luau calls this with its state
        unsafe { spend_or_raise(state, true) }
    }
}

/// Spends a step; raises a Lua error if none is left.
///
/// # Safety
/// `state` must be running a script, at a point where it may allocate.
unsafe fn spend_or_raise(state: *mut lua_State, is_check_due: bool) {
    // as required above; nothing here has a destructor that an error could skip
    unsafe {
        if is_check_due && ffi::lua_gc(state, ffi::LUA_GCCOUNT, 0) > COLLECT_AT_KIB.get() {
            // Luau's own collector takes the same step for each allocation, however large, and
            // falls behind with long strings
            ffi::lua_gc(state, ffi::LUA_GCCOLLECT, 0);
            let live = ffi::lua_gc(state, ffi::LUA_GCCOUNT, 0);
            COLLECT_AT_KIB.set((live + MEMORY_MAX_KIB.get()) / 2);
            _ = spend_bytes((live as usize) << 10);
        }
        if spend(1).is_err() {
            ffi::lua_rawcheckstack(state, 2);
            ffi::luaL_error(state, c"the script ran for too long".as_ptr());
        }
    }
}
