//! Cookies: Express and Sojourn read each other's session cookies, ten thousand in each direction.

use std::io::Write as _;
use std::process::Stdio;

use serde::Deserialize;
use serde_json::json;
use sojourn_identity::cookie::Signer;

use super::command;
use crate::fixtures::clients::scripts;
use crate::fixtures::seeded_rng::SeededRng;

const COUNT: usize = 10_000;
const SECRET: &str = "пароль für Zwölf: a secret of apps";
const URL_SAFE: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
const BASE64: &[u8; 64] = b"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/// The output of `cookies.cjs`: the cookies that Express refuses, and new ones of its own with
/// their session ids.
#[derive(Deserialize)]
struct ExpressCookieResult {
    refused: Vec<(String, String)>,
    cookies: Vec<(String, String)>,
}

fn seeded_rng() -> SeededRng {
    let (rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    rng
}

fn below(rng: &mut SeededRng, end: usize) -> usize {
    usize::try_from(rng.below(end as u64)).expect("convert a small number")
}

/// Has Express verify our cookies and create its own.
fn exchange_cookies(ours: &[(String, String)]) -> ExpressCookieResult {
    let mut command = command("cookies.cjs");
    command
        .current_dir(scripts())
        .stdin(Stdio::piped())
        .stdout(Stdio::piped());
    let mut node = command.spawn().expect("start Node.js");
    let input = json!({"secret": SECRET, "cookies": ours}).to_string();
    node.stdin
        .take()
        .expect("take the piped input")
        .write_all(input.as_bytes())
        .expect("write the input");
    let output = node.wait_with_output().expect("wait for Node.js");
    assert!(output.status.success());
    serde_json::from_slice(&output.stdout).expect("parse the output")
}

fn verified_sid(signer: &Signer, cookie: &str) -> Option<String> {
    signer.verify(cookie).map(|verified| verified.sid)
}

#[test]
#[ignore = "needs real clients (.ci/run)"]
fn express_and_sojourn_accept_each_others_cookies() {
    let signer = Signer::new(&[SECRET]);
    let mut rng = seeded_rng();
    let new_sid = |rng: &mut SeededRng| {
        (0..32)
            .map(|_| URL_SAFE[below(rng, 64)] as char)
            .collect::<String>()
    };
    let ours: Vec<_> = (0..COUNT)
        .map(|_| new_sid(&mut rng))
        .map(|sid| (sid.clone(), signer.sign(&sid)))
        .collect();
    let theirs = exchange_cookies(&ours);
    assert!(
        theirs.refused.is_empty(),
        "Express refuses {:?}",
        &theirs.refused[..1]
    );
    assert_eq!(theirs.cookies.len(), COUNT);
    for (expected, cookie) in &theirs.cookies {
        assert_eq!(
            verified_sid(&signer, cookie).as_ref(),
            Some(expected),
            "{cookie}"
        );
        assert_eq!(
            &signer.sign(expected),
            cookie,
            "Express and Sojourn sign differently"
        );
        assert_changes_are_refused(&signer, cookie, &mut rng);
    }
}

#[test]
#[ignore = "needs real clients (.ci/run)"]
fn changed_cookies_refused_by_express_are_refused() {
    let signer = Signer::new(&[SECRET]);
    let mut rng = seeded_rng();
    let changed = |number: usize| {
        let sid = format!("{number:032}");
        let cookie = signer.sign(&sid);
        (sid, flip_bit(&cookie, &mut rng))
    };
    let changed: Vec<_> = (0..1_000)
        .map(changed)
        .filter(|(sid, cookie)| *cookie != signer.sign(sid))
        .collect();
    let theirs = exchange_cookies(&changed);
    for (expected, cookie) in &changed {
        let express_accepts = !theirs.refused.iter().any(|(_, refused)| refused == cookie);
        let we_accept = verified_sid(&signer, cookie).as_ref() == Some(expected);
        // we may be stricter than Express, but not the other way round
        assert!(express_accepts || !we_accept, "{cookie}");
    }
    assert!(
        theirs.refused.len() > 900,
        "{} were refused",
        theirs.refused.len()
    );
}

/// The cookie with one flipped bit that leaves it a valid cookie value.
fn flip_bit(cookie: &str, rng: &mut SeededRng) -> String {
    let mut bytes = cookie.as_bytes().to_vec();
    loop {
        let at = below(rng, bytes.len());
        let bit = below(rng, 7);
        bytes[at] ^= 1 << bit;
        let is_cookie_octet = |b: &u8| b.is_ascii_graphic() && !b";,\"\\ ".contains(b);
        if bytes.iter().all(is_cookie_octet) {
            return String::from_utf8(bytes).expect("decode ASCII");
        }
        bytes[at] ^= 1 << bit;
    }
}

/// Asserts that flipped bits, other base64 of the signature, padding and a missing part make a
/// cookie invalid.
fn assert_changes_are_refused(signer: &Signer, cookie: &str, rng: &mut SeededRng) {
    let decode = |text: &str| percent_encoding::percent_decode_str(text).collect::<Vec<u8>>();
    let other = flip_bit(cookie, rng);
    if decode(&other) != decode(cookie) {
        assert_eq!(verified_sid(signer, &other), None, "{other}");
    }
    // the last character has four unused bits, so 16 characters decode to the same signature; only
    // one is accepted
    let last = cookie.chars().last().expect("read the last character");
    let replacement = BASE64
        .iter()
        .map(|b| *b as char)
        .filter(|c| *c != last)
        .nth(below(rng, 63))
        .expect("pick another character");
    let escaped = match replacement {
        '+' => "%2B".to_owned(),
        '/' => "%2F".to_owned(),
        other => other.to_string(),
    };
    let head = cookie
        .strip_suffix(last)
        .expect("remove the last character");
    // replacing the last character of an escape would leave a broken escape
    let is_escaped = cookie.as_bytes()[cookie.len() - 3] == b'%';
    if !is_escaped {
        assert_eq!(verified_sid(signer, &format!("{head}{escaped}")), None);
    }
    for wrong in [
        format!("{cookie}%3D"),
        format!("{cookie}="),
        format!("{cookie}A"),
        head.to_owned(),
        cookie.replacen("s%3A", "", 1),
        cookie.replacen("s%3A", "j%3A", 1),
        cookie
            .rsplit_once('.')
            .expect("split off the signature")
            .0
            .to_owned(),
        format!("{cookie} "),
    ] {
        assert_eq!(verified_sid(signer, &wrong), None, "{wrong}");
    }
}
