//! Distinguished names (DNs): the names of entries in a directory, as RFC 4514 writes them.
//!
//! One DN has many spellings: a group may list `UID=Ada, DC=com` for the entry `uid=ada,dc=com`.

/// Whether the text is a distinguished name, and not a plain name that contains `=`.
pub fn is_valid(text: &str) -> bool {
    text.split_once('=').is_some_and(|(attribute, rest)| {
        let attribute = attribute.trim();
        let is_word = attribute.bytes().all(|byte| byte.is_ascii_alphabetic());
        attribute.eq_ignore_ascii_case("cn") || is_word && rest.contains(',')
    })
}

/// The values in a DN, from the root down: `com`, `example`, `staff` for `CN=staff,DC=example,DC=com`.
pub fn path(name: &str) -> Vec<String> {
    let mut path = Vec::new();
    for part in parts(name).iter().rev() {
        let value = part.split_once('=').map_or(&**part, |(_, value)| value);
        path.push(value.trim().to_owned());
    }
    path
}

/// The value of the first part: `staff` for `CN=staff,OU=Groups,DC=example,DC=com`.
pub fn first_value(name: &str) -> String {
    path(name).pop().unwrap_or_default()
}

/// Whether the DN `name` has `parents` in its middle.
///
/// Example: `uid=ada,cn=users,cn=accounts,dc=com` is below `cn=users,cn=accounts`.
pub fn is_below(name: &str, parents: &str) -> bool {
    normalize(name).contains(&format!("\n{}\n", normalize(parents)))
}

/// A key for comparing DNs, equal for all spellings, such as `CN=Ada, DC=com` and `cn=ada,dc=com`.
pub fn normalize(name: &str) -> String {
    let mut words = Vec::new();
    for part in parts(without_unique_id(name)) {
        // line feeds separate the words, so one in a value must differ from them
        let part = part.replace('\\', r"\\").replace('\n', r"\n");
        words.extend(part.splitn(2, '=').map(|word| word.trim().to_lowercase()));
    }
    words.join("\n")
}

/// Removes a suffix like `#'0101'B`, which may follow a DN in `uniqueMember` (RFC 4517, section 3.3.21).
fn without_unique_id(name: &str) -> &str {
    let split = name.strip_suffix("'B").and_then(|it| it.rsplit_once("#'"));
    let split = split.filter(|(_, bits)| bits.bytes().all(|bit| matches!(bit, b'0' | b'1')));
    split.map_or(name, |(name, _)| name)
}

/// Splits a DN at its commas and resolves escapes: `cn=Lee\, Kim,dc=com` gives `cn=Lee, Kim` and `dc=com`.
fn parts(name: &str) -> Vec<String> {
    let mut parts = Vec::new();
    let mut part = Vec::new();
    let mut rest = name.as_bytes();
    loop {
        rest = match rest {
            [b'\\', high, low, rest @ ..] if let Some(byte) = from_hex(*high, *low) => {
                part.push(byte);
                rest
            }
            [b',', rest @ ..] => {
                parts.push(std::mem::take(&mut part));
                rest
            }
            [b'\\', byte, rest @ ..] | [byte, rest @ ..] => {
                part.push(*byte);
                rest
            }
            [] => break,
        };
    }
    parts.push(part);
    parts
        .iter()
        .map(|part| String::from_utf8_lossy(part).into_owned())
        .collect()
}

fn from_hex(high: u8, low: u8) -> Option<u8> {
    let digit = |byte| char::from(byte).to_digit(16);
    u8::try_from(digit(high)? * 16 + digit(low)?).ok()
}
