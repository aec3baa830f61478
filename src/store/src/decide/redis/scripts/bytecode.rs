//! Bytecode: compiles scripts within limits, and remembers the results.
//!
//! The cache is outside the sandboxes, so that a cached script takes none of another script's memory.

use std::collections::HashSet;
use std::sync::{Arc, LazyLock};
use std::thread;

use foldhash::quality::RandomState;
use mlua::chunk::Compiler;
use moka::sync::Cache;
use sojourn_base::clock::{add_helper_cpu_time, thread_cpu_time};
use sojourn_base::limits::SCRIPT_DISTINCT_TOKENS_MAX;

/// Put before each script. After it, Luau ignores `--!` directives. The mention of `getfenv` turns
/// off function inlining, which could turn a line into megabytes.
const SCRIPT_START: &[u8] = b"if false then getfenv() end ";
/// Longest script that is compiled on the calling thread.
const INLINE_COMPILE_MAX: usize = 2 << 10;
/// Stack for each byte of a script while it is compiled: two bytes may open another level of
/// nesting.
const STACK_PER_BYTE: usize = 512;
/// The size of the cache, and what it needs for an entry besides the text and the bytecode.
const CACHE_BYTES_MAX: u64 = 8 << 20;
const CACHE_ENTRY_BYTES: usize = 320;

pub(super) type Bytecode = Arc<[u8]>;

static CACHE: LazyLock<Cache<Vec<u8>, Bytecode, RandomState>> = LazyLock::new(|| {
    Cache::builder()
        .max_capacity(CACHE_BYTES_MAX)
        .weigher(|key: &Vec<u8>, code: &Bytecode| {
            u32::try_from(CACHE_ENTRY_BYTES + key.len() + code.len()).unwrap_or(u32::MAX)
        })
        .build_with_hasher(RandomState::default())
});

#[cfg(test)]
thread_local! {
    pub static COMPILATIONS: std::cell::Cell<u32> = const { std::cell::Cell::new(0) };
}

/// Includes the app, so that the time of a call reveals nothing about the scripts of others.
fn cache_key(app: &str, text: &[u8]) -> Vec<u8> {
    [app.as_bytes(), b"\0", text].concat()
}

pub(super) fn find_cached(app: &str, text: &[u8]) -> Option<Bytecode> {
    CACHE.get(&cache_key(app, text))
}

/// Compiles a script that has passed [`check_words`], and caches the result.
///
/// # Errors
/// The compiler's message, with the line.
pub(super) fn compile_and_cache(app: &str, text: &[u8]) -> Result<Bytecode, String> {
    #[cfg(test)]
    COMPILATIONS.set(COMPILATIONS.get() + 1);
    let code = Bytecode::from(compile(&[SCRIPT_START, text].concat())?);
    CACHE.insert(cache_key(app, text), code.clone());
    Ok(code)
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
