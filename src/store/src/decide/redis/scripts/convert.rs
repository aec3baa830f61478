//! Convert: replies as Lua values and back, by the rules in Redis's documentation of `EVAL`.

use bytes::Bytes;
use mlua::{Lua, LuaString, MultiValue, Table, Value};
use sojourn_base::limits::SCRIPT_RESULT_BYTES_MAX;

use super::budget;
use super::stop::RESULT_TOO_LARGE;
use crate::decide::redis::number::format_double;
use crate::decide::redis::reply::Reply;

/// Deepest nesting of a script's result.
const REPLY_DEPTH_MAX: usize = 64;

/// The protocol version whose types a script gets: RESP2, unless it calls `redis.setresp`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ScriptRespVersion {
    Resp2,
    Resp3,
}

impl ScriptRespVersion {
    /// From the number that a script gave.
    pub fn from_lua(version: Option<&Value>) -> Self {
        if version.and_then(Value::as_i64) == Some(3) {
            Self::Resp3
        } else {
            Self::Resp2
        }
    }
}

/// The bytes that a copy of these values takes. Lua stores a string once, however often it is repeated.
pub(super) fn copied_bytes(values: &MultiValue) -> usize {
    values.iter().map(string_length).sum()
}

/// 0 for values of other types.
fn string_length(value: &Value) -> usize {
    value.as_string().map_or(0, |text| text.as_bytes().len())
}

/// Converts the arguments of `redis.call` to a command.
///
/// # Errors
/// If there are none, or one is neither a string nor a number.
pub(super) fn command_words(values: &MultiValue) -> Result<Vec<Bytes>, Reply> {
    if values.is_empty() {
        return Err(Reply::err(
            "ERR Please specify at least one argument for this redis lib call",
        ));
    }
    let word = |value: &Value| match value {
        Value::String(text) => Ok(Bytes::copy_from_slice(&text.as_bytes())),
        Value::Number(n) => Ok(format_double(*n).into()),
        Value::Integer(n) => Ok(format_double(*n as f64).into()),
        _ => Err(Reply::err(
            "ERR Lua redis lib command arguments must be strings or integers",
        )),
    };
    values.iter().map(word).collect()
}

/// Creates a Lua string. This costs steps: Luau's string hash has no seed, and each colliding
/// string takes longer than the one before.
///
/// # Errors
/// If memory or the budget is used up.
pub(super) fn create_string(lua: &Lua, bytes: &[u8]) -> mlua::Result<LuaString> {
    budget::spend_bytes(bytes.len())?;
    lua.create_string(bytes)
}

/// Creates a Lua list of strings, for `KEYS` and `ARGV`.
pub(super) fn create_string_list(lua: &Lua, words: &[Bytes]) -> mlua::Result<Table> {
    let table = lua.create_table_with_capacity(words.len(), 0)?;
    words
        .iter()
        .try_for_each(|word| table.raw_push(create_string(lua, word)?))?;
    Ok(table)
}

/// Converts a reply to a Lua value.
pub(super) fn to_lua(
    lua: &Lua,
    reply: &Reply,
    resp_version: ScriptRespVersion,
) -> mlua::Result<Value> {
    let field = |name: &str, value: Value| {
        let table = lua.create_table()?;
        table.raw_set(name, value)?;
        Ok(Value::Table(table))
    };
    let text = |name: &str, text: &[u8]| field(name, Value::String(create_string(lua, text)?));
    let convert = |reply: &Reply| to_lua(lua, reply, resp_version);
    let string = |bytes: &[u8]| create_string(lua, bytes).map(Value::String);
    match reply {
        Reply::Status(status) => text("ok", status.as_bytes()),
        Reply::Error(error) | Reply::NotDone(error) | Reply::OutcomeUnknown(error) => {
            text("err", error.as_bytes())
        }
        Reply::Int(n) => Ok(Value::Number(*n as f64)),
        Reply::Bool(value) => Ok(Value::Boolean(*value)),
        Reply::Double(n) if resp_version == ScriptRespVersion::Resp3 => {
            field("double", Value::Number(*n))
        }
        Reply::Double(n) => string(format_double(*n).as_bytes()),
        Reply::Bulk(bytes) => string(bytes),
        // no command returns these
        Reply::RawStatus(bytes) | Reply::RawError(bytes) => string(bytes),
        Reply::Value(entry) => string(entry.value()),
        Reply::Verbatim(text) => string(text.as_bytes()),
        Reply::Null | Reply::NullArray if resp_version == ScriptRespVersion::Resp3 => {
            Ok(Value::Nil)
        }
        Reply::Null | Reply::NullArray => Ok(Value::Boolean(false)),
        Reply::Set(items) if resp_version == ScriptRespVersion::Resp3 => {
            let members = items
                .iter()
                .map(|item| Ok((convert(item)?, Value::Boolean(true))));
            field("set", create_table(lua, members)?)
        }
        Reply::Map(pairs) | Reply::NestedMap(pairs) if resp_version == ScriptRespVersion::Resp3 => {
            let members = pairs
                .iter()
                .map(|(name, value)| Ok((convert(name)?, convert(value)?)));
            field("map", create_table(lua, members)?)
        }
        Reply::Pairs(pairs) if resp_version == ScriptRespVersion::Resp3 => {
            create_pair_list(lua, pairs, resp_version)
        }
        Reply::NestedMap(pairs) => create_pair_list(lua, pairs, resp_version),
        Reply::Array(items) | Reply::Set(items) | Reply::Push(items) => {
            create_list(lua, items.iter().map(convert))
        }
        Reply::Map(pairs) | Reply::Pairs(pairs) => {
            create_list(lua, pairs.iter().flat_map(|(a, b)| [a, b]).map(convert))
        }
    }
}

/// Creates a Lua list. `nil` items keep their position.
fn create_list(lua: &Lua, items: impl Iterator<Item = mlua::Result<Value>>) -> mlua::Result<Value> {
    let table = lua.create_table()?;
    for (at, item) in items.enumerate() {
        table.raw_set(at + 1, item?)?;
    }
    Ok(Value::Table(table))
}

/// Creates a Lua list with a list of two items for each pair.
fn create_pair_list(
    lua: &Lua,
    pairs: &[(Reply, Reply)],
    resp_version: ScriptRespVersion,
) -> mlua::Result<Value> {
    let lists = pairs.iter().map(|(first, second)| {
        let items = [first, second].into_iter();
        create_list(lua, items.map(|item| to_lua(lua, item, resp_version)))
    });
    create_list(lua, lists)
}

fn create_table(
    lua: &Lua,
    members: impl Iterator<Item = mlua::Result<(Value, Value)>>,
) -> mlua::Result<Value> {
    let table = lua.create_table()?;
    for member in members {
        let (name, value) = member?;
        table.raw_set(name, value)?;
    }
    Ok(Value::Table(table))
}

/// The fields by which a table stands for another reply than a list, as in `{err = "…"}`.
///
/// A sandbox creates these strings once, because that takes longer than looking them up.
pub(super) struct ReplyFields {
    err: LuaString,
    ok: LuaString,
    double: LuaString,
    map: LuaString,
    set: LuaString,
}

impl ReplyFields {
    pub fn new(lua: &Lua) -> mlua::Result<Self> {
        Ok(Self {
            err: lua.create_string("err")?,
            ok: lua.create_string("ok")?,
            double: lua.create_string("double")?,
            map: lua.create_string("map")?,
            set: lua.create_string("set")?,
        })
    }
}

/// Converts a script's result to a reply.
///
/// # Errors
/// A message if the result is too large or too deeply nested.
pub(super) fn to_reply(
    value: &Value,
    resp_version: ScriptRespVersion,
    fields: &ReplyFields,
) -> Result<Reply, &'static str> {
    value_to_reply(
        value,
        REPLY_DEPTH_MAX,
        &mut ReplyContext {
            bytes: 0,
            fields,
            resp_version,
        },
    )
}

/// Size and protocol version of the reply that is being built.
struct ReplyContext<'a> {
    bytes: usize,
    fields: &'a ReplyFields,
    resp_version: ScriptRespVersion,
}

impl ReplyContext<'_> {
    /// Counts a part of the reply. Call it before the part is copied.
    fn reserve(&mut self, length: usize) -> Result<(), &'static str> {
        budget::spend_bytes(length).map_err(|_| "the script ran for too long")?;
        self.bytes += 32 + length;
        if self.bytes > SCRIPT_RESULT_BYTES_MAX {
            return Err(RESULT_TOO_LARGE);
        }
        Ok(())
    }
}

fn value_to_reply(
    value: &Value,
    depth: usize,
    context: &mut ReplyContext<'_>,
) -> Result<Reply, &'static str> {
    context.reserve(string_length(value))?;
    Ok(match value {
        Value::String(text) => Reply::bulk(text.as_bytes()),
        Value::Number(n) => Reply::Int(*n as i64),
        Value::Integer(n) => Reply::Int(*n),
        Value::Boolean(flag) if context.resp_version == ScriptRespVersion::Resp3 => {
            Reply::Bool(*flag)
        }
        Value::Boolean(true) => Reply::Int(1),
        Value::Table(_) if depth == 0 => return Err("reached lua stack limit"),
        Value::Table(table) => return table_to_reply(table, depth - 1, context),
        _ => Reply::Null,
    })
}

fn table_to_reply(
    table: &Table,
    depth: usize,
    context: &mut ReplyContext<'_>,
) -> Result<Reply, &'static str> {
    let fields = context.fields;
    if let Ok(Value::String(error)) = table.raw_get(&fields.err) {
        context.reserve(error.as_bytes().len())?;
        return Ok(Reply::error_from_bytes(&error.as_bytes()));
    }
    if let Ok(Value::String(status)) = table.raw_get(&fields.ok) {
        context.reserve(status.as_bytes().len())?;
        return Ok(Reply::status_from_bytes(&status.as_bytes()));
    }
    match table.raw_get::<Value>(&fields.double) {
        Ok(Value::Number(n)) => return Ok(Reply::Double(n)),
        Ok(Value::Integer(n)) => return Ok(Reply::Double(n as f64)),
        _ => {}
    }
    if let Ok(Value::Table(map)) = table.raw_get(&fields.map) {
        let pairs = map.pairs::<Value, Value>().flatten();
        let pairs = pairs.map(|(name, value)| {
            Ok((
                value_to_reply(&name, depth, context)?,
                value_to_reply(&value, depth, context)?,
            ))
        });
        return pairs.collect::<Result<_, _>>().map(Reply::Map);
    }
    if let Ok(Value::Table(set)) = table.raw_get(&fields.set) {
        let names = set.pairs::<Value, Value>().flatten();
        return names
            .map(|(name, _)| value_to_reply(&name, depth, context))
            .collect::<Result<_, _>>()
            .map(Reply::Set);
    }
    let mut items = Vec::new();
    for at in 1_i64.. {
        match table.raw_get::<Value>(at) {
            Ok(Value::Nil) | Err(_) => break,
            Ok(item) => items.push(value_to_reply(&item, depth, context)?),
        }
    }
    Ok(Reply::Array(items))
}
