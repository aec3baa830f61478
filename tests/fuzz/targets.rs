//! Fuzz targets: the invariants of every parser that reads input from clients or a directory.
//!
//! They cover Redis commands, patterns and scripts, the session cookie, the headers of proxies, the
//! access rules, new passkeys and LDAP responses. `cargo fuzz` runs them for as long as you like
//! (`fuzz_targets`), and `tests/it/bad_input/fuzz.rs` for some seconds.

#[path = "scripts.rs"]
mod scripts;

use std::net::IpAddr;
use std::sync::LazyLock;

use bytes::{Bytes, BytesMut};
use hyper::header::{HeaderMap, HeaderName, HeaderValue};
use ipnet::IpNet;
use percent_encoding::percent_decode_str;
use sojourn_access::{AccessDecision, AccessRules, AccessTarget, Subject};
use sojourn_base::config::{AccessRule, Policy, Target};
use sojourn_base::limits::REDIS_CHANNEL_BYTES_MAX;
use sojourn_base::limits::ldap::{MESSAGE_DEPTH_MAX, SIGN_IN_BYTES_MAX};
use sojourn_identity::cookie::Signer;
use sojourn_identity::factors::cbor::{Item, find_member};
use sojourn_identity::ldap::{BadResponse, check_response};
use sojourn_redis::keyspace::Glob;
use sojourn_redis::resp::decode::{Decoder, RequestLimits};
use sojourn_web::authz::ProxyDialect;
use sojourn_web::authz::original_request::OriginalRequest;
use sojourn_web::server::request;

/// The name of a target and of its corpus, and the function that checks one input.
pub type FuzzTarget = (&'static str, fn(&[u8]));

/// Every target.
pub const ALL: [FuzzTarget; 8] = [
    ("frames", frames),
    ("cookie", cookie),
    ("forwarded", forwarded),
    ("access", access),
    ("glob", glob),
    ("cbor", cbor),
    ("ldap", ldap),
    ("script", scripts::script),
];

/// Decodes input that arrives in fragments; returns the commands and the error that ended decoding.
fn decode_all<'d>(
    fragments: impl Iterator<Item = &'d [u8]>,
    limits: RequestLimits,
) -> (Vec<Vec<Bytes>>, Option<String>) {
    let mut decoder = Decoder::default();
    let mut input = BytesMut::new();
    let mut commands = Vec::new();
    for fragment in fragments {
        input.extend_from_slice(fragment);
        loop {
            match decoder.decode(&mut input, limits) {
                Ok(Some(command)) => commands.push(command),
                Ok(None) => break,
                Err(error) => return (commands, Some(format!("{error:?}"))),
            }
        }
    }
    (commands, None)
}

/// Invariant: commands decode the same in fragments and at once, and survive encoding and decoding.
///
/// The first byte selects the limits and the length of the fragments; the rest is the input.
pub fn frames(data: &[u8]) {
    let Some((&mode, input)) = data.split_first() else {
        return;
    };
    // a line that is too long is refused earlier if it arrives in fragments
    let input = &input[..input.len().min(4_096)];
    let limits = if mode % 2 == 0 {
        RequestLimits::AUTHENTICATED
    } else {
        RequestLimits::UNAUTHENTICATED
    };
    let decoded = decode_all(std::iter::once(input), limits);
    let fragmented = decode_all(input.chunks(1 + usize::from(mode / 2)), limits);
    assert_eq!(
        decoded,
        fragmented,
        "in fragments of {} bytes",
        1 + mode / 2
    );
    let mut encoded = Vec::new();
    for command in &decoded.0 {
        assert!(!command.is_empty());
        encoded.extend_from_slice(format!("*{}\r\n", command.len()).as_bytes());
        for word in command {
            encoded.extend_from_slice(format!("${}\r\n", word.len()).as_bytes());
            encoded.extend_from_slice(word);
            encoded.extend_from_slice(b"\r\n");
        }
    }
    assert_eq!(
        decode_all(
            std::iter::once(encoded.as_slice()),
            RequestLimits::AUTHENTICATED
        ),
        (decoded.0, None)
    );
}

static SIGNER: LazyLock<Signer> =
    LazyLock::new(|| Signer::new(&["keyboard cat", "the secret before"]));

/// Invariant: an accepted cookie equals, after decoding, the cookie that the signer produces for
/// its session id. Every signed cookie is accepted, unless it is too long.
pub fn cookie(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else {
        return;
    };
    let decode = |text: &str| percent_decode_str(text).collect::<Vec<u8>>();
    if let Some(verified) = SIGNER.verify(text) {
        let previous = Signer::new(&["the secret before"]);
        let expected = if verified.is_outdated {
            previous.sign(&verified.sid)
        } else {
            SIGNER.sign(&verified.sid)
        };
        assert_eq!(decode(text), decode(&expected));
    }
    let signed = SIGNER.sign(text);
    if signed.len() <= sojourn_identity::cookie::COOKIE_MAX {
        assert_eq!(
            SIGNER.verify(&signed).map(|it| it.sid),
            Some(text.to_owned()).filter(|text| !text.is_empty())
        );
    }
    // a missing or additional character makes the signature invalid
    assert!(SIGNER.verify(&signed[..signed.len() - 1]).is_none());
    assert!(SIGNER.verify(&format!("{signed}A")).is_none());
}

const HEADERS: [&str; 8] = [
    "x-forwarded-for",
    "x-forwarded-proto",
    "x-original-url",
    "x-original-uri",
    "x-original-method",
    "x-forwarded-host",
    "x-forwarded-uri",
    "x-forwarded-method",
];

/// The host of the node that answers the checks.
const OWN_HOST: &str = "login.example.com";

/// Invariants: forwarding headers of untrusted peers are ignored, addresses left of the first
/// untrusted one too, and contradictory headers about the original request are refused.
///
/// The first line is the peer's address. Every other line is a header: its first byte selects the
/// name, the rest is the value.
pub fn forwarded(data: &[u8]) {
    let mut lines = data.split(|byte| *byte == b'\n');
    let peer = lines
        .next()
        .and_then(|line| std::str::from_utf8(line).ok()?.parse().ok());
    let peer: IpAddr = peer.unwrap_or(IpAddr::from([10, 0, 0, 1]));
    let trusted: [IpNet; 2] =
        ["10.0.0.0/8", "fd00::/8"].map(|net| net.parse().expect("parse the network"));
    let parse_header = |line: &[u8]| {
        let (index, value) = line.split_first()?;
        let name = HeaderName::from_static(HEADERS[usize::from(*index) % HEADERS.len()]);
        Some((name, HeaderValue::from_bytes(value).ok()?))
    };
    let pairs: Vec<_> = lines.filter_map(parse_header).collect();
    let headers: HeaderMap =
        pairs
            .iter()
            .cloned()
            .fold(HeaderMap::new(), |mut all, (name, value)| {
                all.append(name, value);
                all
            });
    let address = request::client_address(peer, &headers, &trusted);
    let https = request::is_https(peer, &headers, &trusted);
    if !request::is_trusted_proxy(peer.to_canonical(), &trusted) {
        assert_eq!(
            (address, https),
            (peer.to_canonical(), false),
            "an untrusted peer set the address or the scheme"
        );
    }
    if !request::is_trusted_proxy(address, &trusted) {
        let mut extended = HeaderMap::new();
        extended.append(HEADERS[0], HeaderValue::from_static("6.6.6.6, garbage"));
        pairs
            .into_iter()
            .for_each(|(name, value)| _ = extended.append(name, value));
        assert_eq!(
            request::client_address(peer, &extended, &trusted),
            address,
            "an address left of the first untrusted one was used"
        );
    }
    for dialect in [
        ProxyDialect::AuthRequest,
        ProxyDialect::ForwardAuth,
        ProxyDialect::Verify,
    ] {
        let Ok(original) = OriginalRequest::from_headers(&headers, dialect, OWN_HOST) else {
            continue;
        };
        let other = format!("{}/other", original.target().path().unwrap_or_default());
        for (name, value) in [
            ("x-original-uri", other.clone()),
            ("x-forwarded-uri", other.clone()),
        ] {
            let mut contradictory = headers.clone();
            let Ok(value) = HeaderValue::from_str(&value) else {
                continue;
            };
            contradictory.append(name, value);
            assert!(
                OriginalRequest::from_headers(&contradictory, dialect, OWN_HOST).is_err(),
                "contradictory paths were accepted"
            );
        }
        let mut contradictory = headers.clone();
        contradictory.append(
            "x-forwarded-host",
            HeaderValue::from_static("other.invalid"),
        );
        assert!(
            OriginalRequest::from_headers(&contradictory, dialect, OWN_HOST).is_err(),
            "contradictory hosts were accepted"
        );
    }
}

static RULES: LazyLock<AccessRules> = LazyLock::new(|| {
    let rule = |path: &str, public: bool, methods: &[&str], groups: &[&str]| AccessRule {
        target: Target::parse(&format!("{} app.example.com{path}", methods.join(",")))
            .expect("parse the target"),
        policy: if public {
            Policy::public()
        } else {
            Policy::for_groups(groups.iter().copied())
        },
    };
    AccessRules::new(&[
        rule("", false, &[], &["staff"]),
        rule("/public", true, &[], &[]),
        rule("/public/inner", false, &[], &["admins"]),
        rule("/api", true, &["GET"], &[]),
        rule("/admin", false, &[], &["admins"]),
    ])
});

/// Reduces a path segment as some services do.
type Shorten = fn(&str) -> &str;

/// Keeps a segment, removes its parameters, or removes its file extension or stream name.
const SHORTENINGS: [Shorten; 3] = [
    |part| part,
    |part| part.split(';').next().unwrap_or_default(),
    |part| {
        if part.starts_with(['.', ':']) {
            part
        } else {
            part.split(['.', ':']).next().unwrap_or_default()
        }
    },
];

/// The first two segments of a path as a lenient service reads it: decoded several times, in lower
/// case, with dots resolved, slashes merged and each segment shortened.
fn read_leniently(raw: &str, decodings: usize, shorten: Shorten) -> (String, String) {
    let mut path = raw.to_owned();
    for _ in 0..decodings {
        path = percent_decode_str(&path).decode_utf8_lossy().into_owned();
    }
    let path = path.replace('\\', "/").to_ascii_lowercase();
    let path = path.split(['?', '#']).next().unwrap_or_default();
    let mut parts: Vec<&str> = Vec::new();
    for part in path.split('/') {
        match shorten(part) {
            "" | "." => {}
            ".." => _ = parts.pop(),
            part => parts.push(part),
        }
    }
    let part = |at: usize| parts.get(at).copied().unwrap_or_default().to_owned();
    (part(0), part(1))
}

/// Invariant: a request passes anonymously only if its path is public for every service, whether
/// that decodes the path never, once or twice, and whether it cuts segments at a semicolon, dot or
/// colon.
///
/// The input has three lines: host, path and method.
pub fn access(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else {
        return;
    };
    let mut lines = text.split('\n');
    let host = lines.next().unwrap_or_default();
    let raw = lines.next().unwrap_or_default();
    let method = lines.next();
    let Ok(target) = AccessTarget::parse(host, raw, method) else {
        return;
    };
    let Some(path) = target.path() else {
        let decision = RULES.decide(&target.clone().into(), &Subject::assumed(None).into());
        let has_rules = target.host() == "app.example.com";
        assert_eq!(
            matches!(decision, AccessDecision::Ambiguous(_)),
            has_rules,
            "{raw}"
        );
        return;
    };
    assert!(
        path.starts_with('/') && !path.contains("//") && !path.contains('\\'),
        "{path}"
    );
    assert!(
        !path.split('/').any(|part| matches!(part, "." | "..")),
        "{path}"
    );
    assert_eq!(
        percent_decode_str(path).decode_utf8_lossy(),
        path,
        "the path is still encoded"
    );
    assert_eq!(target.host(), target.host().to_ascii_lowercase());
    let decision = RULES.decide(&target.clone().into(), &Subject::assumed(None).into());
    assert!(
        !matches!(decision, AccessDecision::Pass | AccessDecision::Waits),
        "an anonymous request passed as a user"
    );
    if decision == AccessDecision::PassAnonymous {
        assert_eq!(target.host(), "app.example.com");
        // a path with encoded characters, read without decoding, is one that no rule names
        let decodings = if raw.contains('%') { 1..=2 } else { 0..=2 };
        for times in decodings {
            for shorten in SHORTENINGS {
                match read_leniently(raw, times, shorten) {
                    (first, second) if first == "public" => assert_ne!(second, "inner", "{raw}"),
                    (first, _) => assert!(
                        first == "api" && matches!(method, Some("GET" | "HEAD")),
                        "{raw}"
                    ),
                }
            }
        }
    }
}

/// Matches a pattern like Redis's own function: element by element, with backtracking at each star.
fn matches_by_backtracking(pattern: &[u8], text: &[u8]) -> bool {
    let Some((first, rest)) = pattern.split_first() else {
        return text.is_empty();
    };
    if *first == b'*' {
        return (0..=text.len()).any(|from| matches_by_backtracking(rest, &text[from..]));
    }
    let Some((byte, after)) = text.split_first() else {
        return false;
    };
    match (first, rest) {
        (b'?', _) => matches_by_backtracking(rest, after),
        (b'\\', [literal, rest @ ..]) => literal == byte && matches_by_backtracking(rest, after),
        (b'[', _) => {
            let is_negated = rest.first() == Some(&b'^');
            let mut rest = &rest[usize::from(is_negated)..];
            let mut is_in = false;
            loop {
                let (found, length) = match rest {
                    [] => break,
                    [b']', ..] => {
                        rest = &rest[1..];
                        break;
                    }
                    [b'\\', literal, ..] => (literal == byte, 2),
                    [from, b'-', to, ..] => ((*from.min(to)..=*from.max(to)).contains(byte), 3),
                    [literal, ..] => (literal == byte, 1),
                };
                is_in |= found;
                rest = &rest[length..];
            }
            is_in != is_negated && matches_by_backtracking(rest, after)
        }
        _ => first == byte && matches_by_backtracking(rest, after),
    }
}

/// Invariant: short patterns match the same texts as with backtracking. A comparison takes at most
/// one step for each 64 bytes of the pattern and byte of the text.
///
/// The first line is the pattern, the rest is the text.
pub fn glob(data: &[u8]) {
    let end = data
        .iter()
        .position(|byte| *byte == b'\n')
        .unwrap_or(data.len());
    let pattern = &data[..end];
    let text = data.get(end + 1..).unwrap_or_default();
    let Ok(glob) = Glob::new(pattern) else {
        assert!(
            pattern.len() > REDIS_CHANNEL_BYTES_MAX,
            "a short pattern was refused"
        );
        return;
    };
    let is_match = glob.matches(text);
    assert!(glob.steps(text.len()) <= (pattern.len() / 64 + 1) * (text.len() + 1));
    // the time of backtracking doubles with each star
    if pattern.len() <= 12 && text.len() <= 16 {
        assert_eq!(is_match, matches_by_backtracking(pattern, text));
    }
    // an escaped text between two stars matches every text that contains it
    let literal: Vec<u8> = text
        .iter()
        .take(REDIS_CHANNEL_BYTES_MAX / 2 - 1)
        .flat_map(|byte| [b'\\', *byte])
        .collect();
    let containing =
        Glob::new(&[b"*", literal.as_slice(), b"*"].concat()).expect("parse the pattern");
    assert!(containing.matches(text) && containing.matches(&[pattern, text, pattern].concat()));
}

/// Invariant: a member of a passkey's CBOR is found only in a complete map, whatever follows it, and
/// the content of a byte string is never read as members.
pub fn cbor(data: &[u8]) {
    let data = &data[..data.len().min(4_096)];
    let longer = [data, b"\x21\x00"].concat();
    for key in [Item::Integer(-2), Item::Integer(3), Item::Text(b"authData")] {
        let found = find_member(data, key);
        if found.is_some() {
            assert_eq!(find_member(&longer, key), found);
        }
        let in_half = find_member(&data[..data.len() / 2], key);
        assert!(in_half.is_none() || in_half == found);
    }
    // {1: data, -2: 7}
    let length = u16::try_from(data.len()).expect("fit the length");
    let map = [
        b"\xa2\x01\x59",
        &length.to_be_bytes()[..],
        data,
        b"\x21\x07",
    ]
    .concat();
    assert_eq!(find_member(&map, Item::Integer(1)), Some(Item::Bytes(data)));
    assert_eq!(find_member(&map, Item::Integer(-2)), Some(Item::Integer(7)));
}

/// Invariant: no LDAP response panics. One is accepted only if it is complete and within the budget,
/// and nothing below the deepest level is parsed.
pub fn ldap(data: &[u8]) {
    let data = &data[..data.len().min(4_096)];
    let Some((_, shorter)) = data.split_last() else {
        return;
    };
    if check_response(data, SIGN_IN_BYTES_MAX).is_ok() {
        assert!(check_response(shorter, SIGN_IN_BYTES_MAX).is_err());
        assert!(check_response(&data.repeat(2), SIGN_IN_BYTES_MAX).is_err());
        assert!(check_response(data, data.len()).is_err());
    }
    let mut nested = data.to_vec();
    for _ in 0..MESSAGE_DEPTH_MAX {
        let length = u16::try_from(nested.len()).expect("fit the length");
        let [high, low] = length.to_be_bytes();
        nested = [vec![0x30, 0x82, high, low], nested].concat();
    }
    assert_eq!(
        check_response(&nested, SIGN_IN_BYTES_MAX),
        Err(BadResponse::TooDeep)
    );
}
