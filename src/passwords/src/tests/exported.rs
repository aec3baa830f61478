//! Hashes that other programs export. The rows of `tests/data/password-hashes` come from the real
//! libraries, or name where they are published.

use base64::Engine as _;
use serde::Deserialize;

use super::super::encoding::{BASE64, encode_hex};
use super::*;

const ROWS: &str = include_str!("../../../../tests/data/password-hashes/hashes.jsonl");

/// MD5 of `password`.
const MD5: &str = "5f4dcc3b5aa765d61d8327deb882cf99";

#[derive(Deserialize)]
struct Row {
    source: String,
    password: String,
    hash: ExportedHash,
    is_fast: bool,
}

fn rows() -> Vec<Row> {
    ROWS.lines()
        .map(|line| serde_json::from_str(line).expect(line))
        .collect()
}

fn row(source: &str) -> Row {
    rows()
        .into_iter()
        .find(|row| row.source.contains(source))
        .expect(source)
}

fn text(hash: &str, salt: &str, scheme: &str) -> ExportedHash {
    ExportedHash::Text {
        hash: hash.into(),
        salt: salt.into(),
        scheme: scheme.into(),
    }
}

fn named(hash: &str) -> ExportedHash {
    text(hash, "", "")
}

fn read(hash: &ExportedHash) -> ImportedHash {
    hash.read().expect("read").expect("a password")
}

async fn store(pool: &HashPool, hash: &ExportedHash) -> String {
    pool.to_stored(read(hash), REQUESTER).await.expect("store")
}

fn assert_refused(hash: &ExportedHash, cause: &str) {
    let why = hash.read().expect_err(cause);
    assert!(why.contains(cause), "{cause}: {why}");
    assert_eq!(why.matches("; hint: ").count(), 1, "{why}");
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn every_row_matches_only_its_password() {
    let pool = pool();
    for Row {
        source,
        password,
        hash,
        is_fast,
    } in rows()
    {
        let imported = hash.read().expect(&source).expect(&source);
        assert_eq!(imported.is_fast(), is_fast, "{source}");
        let stored = pool.to_stored(imported, REQUESTER).await.expect(&source);
        let is_plain = serde_json::to_string(&hash)
            .expect("JSON")
            .contains(&password);
        assert_eq!(
            verify(&pool, &password, &stored).await,
            check(true, !is_plain),
            "{source}"
        );
        assert_eq!(
            verify(&pool, &format!("x{password}"), &stored).await,
            PasswordCheck::MISMATCH,
            "{source}"
        );
    }
}

#[tokio::test]
async fn fast_hashes_are_never_stored() {
    let pool = pool();
    for row in rows().iter().filter(|row| row.is_fast) {
        let stored = store(&pool, &row.hash).await;
        assert!(!stored.contains(&row.password), "{}", row.source);
        let PasswordHash::Wrapped { recipes, wrapper } = parse_hash(&stored).expect("parse") else {
            assert_eq!(scheme_name(&stored), "argon2id", "{}", row.source);
            continue;
        };
        assert!(COST.is_met_by(&PasswordHash::Argon2(wrapper)));
        for recipe in recipes {
            let digest = recipe.derive(row.password.as_bytes()).expect("derive");
            for part in [BASE64.encode(&digest[..9]), encode_hex(&digest[..9])] {
                assert!(!stored.contains(&part), "{}", row.source);
            }
        }
    }
}

#[tokio::test]
async fn digest_is_no_password_for_wrapped_hash() {
    let pool = pool();
    let stored = store(&pool, &text(MD5, "", "md5")).await;
    assert!(verify(&pool, "password", &stored).await.is_match);
    assert!(!verify(&pool, MD5, &stored).await.is_match);
    assert!(
        !COST.is_cost_of(&parse_hash(&stored).expect("parse")),
        "refusals wait for it"
    );
}

#[tokio::test]
async fn imported_hashes_are_stored_under_their_scheme() {
    let pool = pool();
    for (source, scheme) in [
        ("scrypt:1024", "scrypt"),
        ("pbkdf2:sha512", "pbkdf2"),
        ("{bcrypt}", "bcrypt"),
        ("{noop}", "argon2id"),
        ("Keycloak argon2i", "argon2"),
        ("Keycloak pbkdf2-sha256", "pbkdf2"),
        ("pbkdf2_sha1", "pbkdf2"),
        ("bcrypt_sha256", "bcrypt-sha256"),
        ("sha512_crypt", "sha-crypt"),
        ("firebase", "firebase-scrypt"),
        ("{SSHA}", "wrapped"),
    ] {
        let hash = row(source).hash;
        assert_eq!(scheme_name(&store(&pool, &hash).await), scheme, "{source}");
    }
}

#[tokio::test]
async fn stored_hashes_can_be_imported_again() {
    let pool = pool();
    for source in [
        "{SSHA}",
        "firebase",
        "sha256_crypt",
        "bcrypt_sha256",
        "Laravel",
    ] {
        let stored = store(&pool, &row(source).hash).await;
        assert_eq!(store(&pool, &named(&stored)).await, stored, "{source}");
    }
    for hash in FOREIGN {
        let stored = store(&pool, &named(hash)).await;
        assert!(verify(&pool, PASSWORD, &stored).await.is_match, "{hash}");
    }
}

#[tokio::test]
async fn slow_hashes_are_stored_without_the_threads() {
    let full = HashPool::single_threaded(0);
    assert_eq!(store(&full, &named(SEED)).await, SEED);
    let fast = read(&text(MD5, "", "md5"));
    assert!(matches!(
        full.to_stored(fast, REQUESTER).await,
        Err(Error::Unavailable(_))
    ));
}

#[tokio::test]
async fn longest_salt_fits_into_a_stored_hash() {
    let with_salt = |length| named(&format!("sha1${}${}", "s".repeat(length), "0".repeat(40)));
    assert!(parse_hash(&store(&pool(), &with_salt(128)).await).is_ok());
    assert_refused(&with_salt(129), "longer than 128 bytes");
}

#[tokio::test]
async fn plain_text_keeps_spaces_and_signs() {
    let pool = pool();
    for (exported, password) in [
        (" a b ", " a b "),
        ("!bang", "!bang"),
        ("$5", "$5"),
        ("{noop}{a}b ", "{a}b "),
    ] {
        let stored = store(&pool, &text(exported, "", "plain")).await;
        assert!(
            verify(&pool, password, &stored).await.is_match,
            "{exported}"
        );
    }
    assert_refused(&text(&"x".repeat(1025), "", "plain"), "longer than");
}

#[test]
fn scheme_never_overrides_a_named_hash() {
    for (scheme, _) in HASH_SCHEMES {
        assert_eq!(read(&text(SEED, "salt", scheme)), read(&named(SEED)));
        assert_refused(&text("{SSHA}short", "", scheme), "damaged");
        assert_refused(&text("{OTHER}abcd", "", scheme), "not supported");
    }
}

#[test]
fn every_scheme_has_a_row() {
    for (name, _) in HASH_SCHEMES {
        let uses_it =
            |row: &Row| matches!(&row.hash, ExportedHash::Text { scheme, .. } if scheme == name);
        assert!(rows().iter().any(uses_it), "{name}");
    }
}

#[test]
fn prefixes_are_read_in_any_case() {
    let hash = "W6ph5Mm5Pz8GgiULbPgzG37mj9g=";
    assert_eq!(
        read(&named(&format!(" {{sha}}{hash}\r\n"))),
        read(&named(&format!("{{SHA}}{hash}")))
    );
    assert!(!read(&named(&format!("{{BCRYPT}}$2a$10${}", ".".repeat(53)))).is_fast());
}

#[test]
fn unusable_passwords_are_read_as_none() {
    let django = format!("!{}", "aB3x".repeat(10));
    for hash in [
        "",
        " ",
        "!",
        "!!",
        "*",
        &django,
        &format!("!{SEED}"),
        "{CRYPT}*",
        "{crypt}!$6$a$b",
    ] {
        for scheme in ["", "md5", "plain"] {
            assert_eq!(text(hash, "", scheme).read(), Ok(None), "{hash}");
        }
    }
}

#[test]
fn bare_hashes_need_a_fitting_scheme() {
    assert_refused(
        &named(MD5),
        "looks like MD5; hint: name it with --hash-scheme, one of md5, ",
    );
    assert_refused(&named("hunter2"), "looks like plain text");
    assert_refused(&text(MD5, "", "sha1"), "does not fit --hash-scheme sha1");
    assert_refused(
        &text(MD5, "pinch", "md5"),
        "use md5-salt-first or md5-salt-last",
    );
    assert_refused(&text(MD5, "", "md5-salt-last"), "has no salt");
    assert_refused(&text(MD5, "", "md6"), "--hash-scheme is unknown");
}

#[test]
fn unsupported_schemes_are_named() {
    assert_refused(&named("{CRYPT}$y$j9T$salt$hash"), "yescrypt");
    assert_refused(&named("{CRYPT}abJnggxhB/yWI"), "DES crypt");
    assert_refused(&named("{SASL}ada@EXAMPLE.ORG"), "{SASL}");
    assert_refused(&named(&format!("{{MD4}}{MD5}")), "MD4");
    let auth0 = |more: &str| {
        ExportedHash::Auth0(format!(
            r#"{{"hash": {{"value": "{MD5}", "encoding": "hex"}}, {more}}}"#
        ))
    };
    assert_refused(&auth0(r#""algorithm": "md4""#), "MD4");
    assert_refused(
        &auth0(r#""algorithm": "md5", "password": {"encoding": "utf16le"}"#),
        "password.encoding",
    );
    assert_refused(
        &auth0(r#""algorithm": "bcrypt", "salt": {"value": "a"}"#),
        "separate salt",
    );
}

#[test]
fn firebase_needs_the_parameters_of_the_project() {
    let ExportedHash::Firebase {
        hash,
        salt,
        parameters,
    } = row("firebase/scrypt").hash
    else {
        panic!("a row of Firebase");
    };
    let with = |hash: &str, parameters: &str| ExportedHash::Firebase {
        hash: hash.into(),
        salt: salt.clone(),
        parameters: parameters.into(),
    };
    assert_refused(&with(&hash, ""), "--firebase-parameters");
    assert_refused(
        &with(&hash, &parameters.replace("rounds", "r")),
        "no valid rounds",
    );
    assert_refused(
        &with(&hash, &parameters.replace("cost: 14", "cost: 30")),
        "cost too much",
    );
    assert_refused(
        &with("UkVEQUNURUQ=", &parameters),
        "left the password hash out",
    );
    assert_eq!(with("", "").read(), Ok(None));
}

#[test]
fn costly_exported_hashes_are_refused() {
    let hex = "0".repeat(64);
    let wrapper = "$argon2id$v=19$m=1048576,t=8,p=1$MDEyMzQ1Njc4OWFiY2RlZg$MDEyMzQ1Njc4OWFiY2RlZg";
    for hash in [
        format!("scrypt:2097152:8:1$salt${hex}"),
        format!("pbkdf2:sha256:10000001$salt${hex}"),
        format!("pbkdf2_sha1$4000000000$salt${hex}"),
        format!("{{scrypt}}$ff0801$c2FsdA==${hex}"),
        format!("$5$rounds=999999999$salt${}", ".".repeat(43)),
        format!("$P$Ssaltsalt{}", ".".repeat(22)),
        format!(
            "$bcrypt-sha256$v=2,t=2b,r=31${}${}",
            ".".repeat(22),
            ".".repeat(31)
        ),
        format!("$imported$symfony,sha512,4294967295,48,${hex}"),
        format!("$wrapped$salt-first,md5,1,16,{wrapper}"),
    ] {
        assert_refused(&named(&hash), "cost too much");
    }
}

#[test]
fn debug_output_hides_exported_hashes() {
    let hash = text("hunter2", "", "plain");
    assert_eq!(
        format!("{hash:?} {:?}", read(&hash)),
        "ExportedHash { .. } ImportedHash { .. }"
    );
}

/// The texts in an exported hash.
fn members(hash: &mut ExportedHash) -> Vec<&mut String> {
    match hash {
        ExportedHash::Text { hash, .. } | ExportedHash::Auth0(hash) => vec![hash],
        ExportedHash::Keycloak {
            secret_data,
            credential_data,
        } => vec![secret_data, credential_data],
        ExportedHash::Firebase {
            hash,
            salt,
            parameters,
        } => vec![hash, salt, parameters],
    }
}

#[test]
fn damaged_rows_never_panic_or_leak() {
    let config = ProptestConfig {
        cases: 5_000,
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    let hashes: Vec<ExportedHash> = rows().into_iter().map(|row| row.hash).collect();
    let index = any::<prop::sample::Index>;
    let damages = (
        prop::sample::select(hashes),
        index(),
        index(),
        prop_oneof![0..3usize, 0..200usize],
        "(QzQz|[${}:,;=\"0-9ä€]){0,3}",
    );
    proptest!(config, |((mut hash, member, start, removed, inserted) in damages)| {
        let mut texts = members(&mut hash);
        let text = member.get_mut(&mut texts);
        let mut chars: Vec<char> = text.chars().collect();
        let start = start.index(chars.len());
        chars.splice(start..chars.len().min(start + removed), inserted.chars());
        **text = chars.iter().collect();
        let tail: String = chars[chars.len().saturating_sub(20)..].iter().collect();
        if let Err(why) = hash.read() {
            prop_assert!(why.contains("; hint: "), "{why}");
            prop_assert!(!why.contains("QzQz"), "{why}");
            prop_assert!(tail.len() < 20 || !why.contains(&tail), "{why}");
        }
    });
}
