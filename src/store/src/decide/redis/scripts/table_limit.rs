//! Table limit: stops a script when the hash part of one of its tables has become too large.
//!
//! Luau tells its host about each allocation, but not whether a block is the hash part of a table or
//! its array part, which may be larger. So a large block is examined once Luau has filled it. That is
//! when it frees the block that the table has outgrown.

use std::cell::Cell;
use std::ffi::{c_int, c_void};

use mlua::Lua;
use mlua::ffi::{self, lua_State};
use sojourn_base::limits::SCRIPT_TABLE_BYTES_MAX;

use super::budget;

/// Luau's memory category for tables. Its table of all strings has another.
const TABLE_MEMORY_CATEGORY: u8 = 1;
/// The bits of [`Slot::tag`] that hold the type.
const TYPE_BITS: u32 = 4;

/// Luau's `TValue`. An array part is a row of these; a hash part has one for each value and each key.
#[repr(C)]
struct Slot {
    value: [u32; 3],
    /// Above its type, a key has the distance to the next key with the same hash.
    tag: u32,
}

thread_local! {
    /// The large block that has not been examined yet.
    static NEW_BLOCK: Cell<Option<*const [Slot]>> = const { Cell::new(None) };
}

/// Installs the hooks that watch the tables of all scripts in `lua`.
pub(super) fn install_hooks(lua: &Lua) -> mlua::Result<()> {
    // a block of the thread's previous state is gone
    NEW_BLOCK.set(None);
    // SAFETY: the state is alive, and the callbacks have the types that Luau expects
    unsafe {
        lua.exec_raw((), |state| {
            let callbacks = ffi::lua_callbacks(state);
            (*callbacks).onallocate = Some(on_allocation);
            (*callbacks).onfree = Some(on_free);
            ffi::lua_setmemcat(state, c_int::from(TABLE_MEMORY_CATEGORY));
        })
    }
}

unsafe extern "C-unwind" fn on_allocation(
    _state: *mut lua_State,
    block: *mut c_void,
    size_before: usize,
    size: usize,
    category: u8,
    kind: c_int,
    _tag: c_int,
) {
    // strings and buffers have other kinds, and the stack grows in place
    let is_part_of_table =
        category == TABLE_MEMORY_CATEGORY && kind > ffi::LUA_TBUFFER && size_before == 0;
    if is_part_of_table && size >= SCRIPT_TABLE_BYTES_MAX {
        let slots = std::ptr::slice_from_raw_parts(block.cast(), size / size_of::<Slot>());
        NEW_BLOCK.set(Some(slots));
    }
}

/// The script ends at its next instruction, because an error raised here would leak the block.
unsafe extern "C-unwind" fn on_free(_state: *mut lua_State, freed: *mut c_void) {
    let Some(block) = NEW_BLOCK.take() else {
        return;
    };
    // SAFETY: this is the first block that Luau frees since it has allocated and filled the new one
    if !std::ptr::addr_eq(block, freed) && unsafe { has_colliding_keys(block) } {
        budget::exhaust();
    }
}

/// True for no array part. Among that many keys, only chosen ones do not collide, and these were quick to move.
///
/// # Safety
/// `block` must be allocated, and its tags initialised.
unsafe fn has_colliding_keys(block: *const [Slot]) -> bool {
    let first = block.cast::<Slot>();
    // SAFETY: as required above. The values of empty slots are not initialised, so only tags are read
    (0..block.len()).any(|at| unsafe { (*first.add(at)).tag } >> TYPE_BITS != 0)
}
