//! Password hashes: our own, and those of other programs (passlib, argon2-cffi, bcrypt, Django,
//! hashlib).

use proptest::prelude::*;

use super::*;

mod exported;
mod worker_pool;

const COST: Argon2Cost = Argon2Cost::PRODUCTION;

/// In form C. The hashes below are based on its UTF-8.
const PASSWORD: &str = "correct horse battery st\u{e5}ple";

/// Hashes of `PASSWORD` by other implementations.
const FOREIGN: [&str; 21] = [
    "$argon2id$v=19$m=1024,t=2,p=2$w/ZAOQCrya1njgWY3oWV4w$5HpwbGh77EH7buIvlDRe7u9aDGTuhDv2IgxaZ9M/Pag",
    "$argon2i$v=19$m=512,t=2,p=1$MDEyMzQ1Njc4OWFiY2RlZg$KtFdYN+i7auju+17xfLp4+c2I1nNiYsyObuIFAqaHfA",
    "$argon2i$v=16$m=512,t=2,p=1$MDEyMzQ1Njc4OWFiY2RlZg$GsaCjN6YFriYKLtdxgsKOdChR4THvDSLPsDKbfb2LGI",
    "$argon2i$m=512,t=2,p=1$MDEyMzQ1Njc4OWFiY2RlZg$GsaCjN6YFriYKLtdxgsKOdChR4THvDSLPsDKbfb2LGI",
    "$argon2d$v=19$m=512,t=2,p=1$MDEyMzQ1Njc4OWFiY2RlZg$/+aLQZ2ardX2N6z24AraQa8bE9FXq+s8L4xyYjKduBE",
    "$argon2d$v=16$m=512,t=2,p=1$MDEyMzQ1Njc4OWFiY2RlZg$V57ssXbQRDRC0MlI7UXmXZKl7aBNgdfyEIlDbYBO0Y4",
    "$argon2id$v=19$m=32768,t=1,p=1$fhwBNkcezmGkvEcRjxtTcA$/Mws+OxC8N0lHBVFQkD6OR3j1rGrs5WnLKDJeNMbHg8",
    "$argon2id$v=19$m=256,t=1,p=4$prS2tjaGcE6JUapVSmmNUQ$DkmbWcggSPncqeGJ6EzT0CVU+paNUXIyUqXzht3GFIM",
    "$2a$04$XdXnLdn2gMTXn2uldhPieeILir8ZGibxRi1Qu3j92kfXGBTHrs.V.",
    "$2b$04$dEWzCiAmQyfRLg122ISW..p.PoCE/StwndJHTB4O7B.M9.9Xn4McO",
    "$2y$04$I.tPEX2tkcFYFF2ERT9qLebzAgOENX2ApiOmLWMKkqOajhIG5hBP2",
    "$scrypt$ln=10,r=8,p=2$AcCY09qbc+4dA0DIWWuttQ$7fTO7jou2/sJE52pFhBKe07t8C6iLBJXHqZyf6hQcKs",
    "$scrypt$ln=9,r=4,p=1$c2FsdC1vZi0xNi1ieXRlcw$THQ0kGOWbqNHqb0HahG3sIunSL1Onk+EC7FhPBz51O4",
    "$pbkdf2-sha256$1000$Rghh7P2fU0oJISTkXMu5Fw$/Va3w6PPa2Y3k33OiDfzwXSApREBjYe/tSX30q98/zE",
    "$pbkdf2-sha512$1000$4hyjlJLS.p9T6h1jjHGOUQ$jLmu/7nAJ/RWpThQUIAjSPHd6Jb9vjdu7dS/w61KmDWbf1V.c81/zlEYT0l//RGo\
     PyIlI3uMG4eJlKM76PJjfw",
    "$pbkdf2-sha256$i=1200,l=32$c2FsdC1vZi0xNi1ieXRlcw$Q9tHfmB+4nY+21u/Z1lABozK9B7/tyhn11LAyW6iJ1E",
    "$pbkdf2-sha512$i=1200$c2FsdC1vZi0xNi1ieXRlcw$nrnDx2rdlxee1IaGQTOfcSYa18VNcgmGRbgmNBHUaJ1pFaPUSsdNPUdICQFsCZfR\
     K8vt3Sk8XUVs0ANI9Utgvg",
    "pbkdf2_sha256$1000$Fl3EzPMbYe9Y$RkxCixKGdFs3dny4VFTUc4D845gXi3QZfhnre8dfpWA=",
    "pbkdf2_sha256$1500$AbCdEf0123456789abcdef$xRdnlOeoP3YhXwBlBkkLzXnVmbXXHKcsydH+YV06ybo=",
    // the same parameters in another order, with padding
    "$argon2id$v=19$t=2,p=2,m=1024$w/ZAOQCrya1njgWY3oWV4w==$5HpwbGh77EH7buIvlDRe7u9aDGTuhDv2IgxaZ9M/Pag=",
    // a salt whose last character has unused bits set
    "$2b$04$dEWzCiAmQyfRLg122ISW.Np.PoCE/StwndJHTB4O7B.M9.9Xn4McO",
];

/// A bcrypt hash of `password`.
const SEED: &str = "$2y$12$7Mj1fG3bdlpmRcXtZpwimOI4pItCQcj5x2.ZqydPbR5wWlKGVaQVe";

const REQUESTER: Requester<'_> = Requester {
    email: "a@example.org",
    address: None,
    is_known: false,
};

fn pool() -> HashPool {
    HashPool::new(1, COST).expect("start a thread")
}

fn check(is_match: bool, needs_rehash: bool) -> PasswordCheck {
    PasswordCheck {
        is_match,
        needs_rehash,
    }
}

async fn verify(pool: &HashPool, password: &str, stored: &str) -> PasswordCheck {
    pool.verify(password, Some(stored), REQUESTER)
        .await
        .expect(stored)
        .0
}

#[tokio::test]
async fn only_the_exact_password_matches() {
    let pool = pool();
    let hash = pool.hash("pass\0wörd ", REQUESTER).await.expect("hash");
    assert!(
        hash.starts_with("$argon2id$v=19$m=19456,t=2,p=1$"),
        "{hash}"
    );
    assert_ne!(
        hash,
        pool.hash("pass\0wörd ", REQUESTER).await.expect("hash"),
        "each hash has its own salt"
    );
    assert_eq!(
        verify(&pool, "pass\0wörd ", &hash).await,
        check(true, false)
    );
    for other in [
        "pass\0wörd",
        " pass\0wörd ",
        "pass",
        "Pass\0wörd ",
        "pass\0word ",
        "",
    ] {
        assert_eq!(
            verify(&pool, other, &hash).await,
            PasswordCheck::MISMATCH,
            "{other:?}"
        );
    }
}

#[tokio::test]
async fn foreign_hashes_match_and_need_a_rehash() {
    let pool = pool();
    for hash in FOREIGN {
        assert_eq!(
            verify(&pool, PASSWORD, hash).await,
            check(true, true),
            "{hash}"
        );
        assert_eq!(
            verify(&pool, "correct horse battery staple", hash).await,
            PasswordCheck::MISMATCH,
            "{hash}"
        );
    }
    assert_eq!(verify(&pool, "password", SEED).await, check(true, true));
    assert_eq!(
        verify(&pool, "Password", SEED).await,
        PasswordCheck::MISMATCH
    );
}

#[tokio::test]
async fn refusals_take_as_long_as_the_slowest() {
    let pool = pool();
    let ours = pool.hash(PASSWORD, REQUESTER).await.expect("hash");
    let wait = async |stored: Option<&str>| {
        pool.verify("wrong", stored, REQUESTER)
            .await
            .expect("verify")
            .1
    };
    assert_eq!(
        (wait(None).await, wait(Some(&ours)).await),
        (Duration::ZERO, Duration::ZERO)
    );
    // bcrypt of cost 12 costs more than our own hashes
    assert_eq!(
        wait(Some(SEED)).await,
        Duration::ZERO,
        "it is itself the slowest"
    );
    for stored in [None, Some(ours.as_str()), Some(FOREIGN[13])] {
        let mut waited = false;
        for _ in 0..5 {
            // a check that a busy machine slowed down has no wait of its own
            waited |= wait(stored).await > Duration::ZERO;
        }
        assert!(waited, "{stored:?}");
    }
}

#[test]
fn cheap_hash_costs_a_current_one_too() {
    let mut memory = Argon2Memory::default();
    let cheap = parse_hash(FOREIGN[13]).expect("parse PBKDF2");
    let checked = check_candidates(
        &candidate_forms("wrong"),
        Some(&cheap),
        COST,
        Argon2Memory::matches,
        &mut memory,
    )
    .expect("check");
    assert_eq!(checked, PasswordCheck::MISMATCH);
    assert!(!memory.blocks.is_empty(), "argon2 ran as well");
}

#[tokio::test]
async fn only_weaker_hashes_need_a_rehash() {
    let pool = pool();
    let ours = pool.hash(PASSWORD, REQUESTER).await.expect("hash");
    let strong = parse_hash(&ours.replace("m=19456", "m=32768")).expect("parse");
    assert!(
        COST.is_met_by(&strong) && !COST.is_cost_of(&strong),
        "strong enough, but costlier"
    );
    assert!(
        COST.is_cost_of(&COST.dummy_hash()) && COST.is_cost_of(&parse_hash(&ours).expect("parse"))
    );
    for weaker in ["m=9216,t=2", "m=19456,t=1"] {
        assert!(
            !COST.is_met_by(&parse_hash(&ours.replace("m=19456,t=2", weaker)).expect("parse")),
            "{weaker}"
        );
    }
    assert!(!COST.is_met_by(&parse_hash(&ours.replace("argon2id", "argon2i")).expect("parse")));
    assert!(!COST.is_met_by(&parse_hash(&ours.replace("v=19", "v=16")).expect("parse")));
}

#[tokio::test]
async fn composed_and_decomposed_spellings_match() {
    let pool = pool();
    let decomposed = "correct horse battery sta\u{30a}ple";
    let hash = pool.hash(decomposed, REQUESTER).await.expect("hash");
    assert_eq!(verify(&pool, PASSWORD, &hash).await, check(true, false));
    assert!(verify(&pool, decomposed, &hash).await.is_match);
    // an import based on the decomposed bytes: only those match, and the account moves to form C
    let imported = "$2b$04$CBtCzlCmc9Ae.J7Pd9WWq.5ygRope2mPRQITfhbc8KzNY5cT5eaeS";
    assert_eq!(verify(&pool, decomposed, imported).await, check(true, true));
    assert_eq!(
        verify(&pool, PASSWORD, imported).await,
        PasswordCheck::MISMATCH
    );
    assert!(
        verify(&pool, decomposed, FOREIGN[9]).await.is_match,
        "based on form C"
    );
}

#[tokio::test]
async fn only_bcrypt_cuts_passwords_at_72_bytes() {
    let pool = pool();
    let imported = "$2b$04$BB9S0le99dj44Lv9wGWo7uAj9qLvPA.uEIYxR4fAjIUgRRMw0Jd3W";
    let long = format!("{}yz-beyond", "x".repeat(71));
    assert!(verify(&pool, &long, imported).await.is_match);
    assert!(!verify(&pool, &long[..71], imported).await.is_match);
    let hash = pool.hash(&long, REQUESTER).await.expect("hash");
    assert!(!verify(&pool, &long[..72], &hash).await.is_match);
    assert!(!verify(&pool, &format!("{long}!"), &hash).await.is_match);
    // nor does a NUL end them
    let empty = "$2b$04$ReFXr12fJFyw5nK0I4UPnuod9cIdaEMvvBpuE7DPAAOddvEp0pnPm";
    assert!(
        verify(&pool, "", empty).await.is_match && !verify(&pool, "x\0y", empty).await.is_match
    );
}

#[tokio::test]
async fn missing_hash_costs_the_same_work() {
    let pool = pool();
    for nothing in [None, Some("")] {
        assert_eq!(
            pool.verify("", nothing, REQUESTER).await.expect("verify").0,
            PasswordCheck::MISMATCH
        );
        assert_eq!(
            pool.verify(PASSWORD, nothing, REQUESTER)
                .await
                .expect("verify")
                .0,
            PasswordCheck::MISMATCH
        );
    }
    let mut memory = Argon2Memory::default();
    check_candidates(
        &candidate_forms(PASSWORD),
        None,
        COST,
        Argon2Memory::matches,
        &mut memory,
    )
    .expect("check");
    assert_eq!(
        memory.blocks.len(),
        COST.memory_kib as usize,
        "a current hash was computed"
    );
    assert!(COST.is_met_by(&COST.dummy_hash()));
}

#[tokio::test]
async fn overlong_password_costs_no_hash() {
    let full = HashPool::single_threaded(0);
    let long = "x".repeat(sojourn_base::limits::PASSWORD_BYTES_MAX + 1);
    assert!(matches!(
        full.hash(&long, REQUESTER).await,
        Err(Error::Invalid {
            field: "password",
            ..
        })
    ));
    assert_eq!(
        full.verify(&long, None, REQUESTER).await.expect("verify").0,
        PasswordCheck::MISMATCH
    );
    let pool = pool();
    let longest = &long[1..];
    let hash = pool.hash(longest, REQUESTER).await.expect("hash");
    assert!(verify(&pool, longest, &hash).await.is_match);
}

#[tokio::test]
async fn unreadable_stored_hash_is_an_internal_error() {
    assert!(matches!(
        pool().verify("x", Some("plain text"), REQUESTER).await,
        Err(Error::Internal(_))
    ));
}

#[test]
fn overly_costly_hashes_are_refused_unverified() {
    let salt = "MDEyMzQ1Njc4OWFiY2RlZg";
    let hash = "KtFdYN+i7auju+17xfLp4+c2I1nNiYsyObuIFAqaHfA";
    let heads = "$argon2id$v=19$m=1048577,t=1,p=1 $argon2id$v=19$m=1048576,t=9,p=1 \
        $argon2id$v=19$m=4294967295,t=4294967295,p=1 $argon2id$v=19$m=65536,t=1,p=256 $scrypt$ln=21,r=8,p=1 \
        $scrypt$ln=63,r=8,p=1 $scrypt$ln=255,r=8,p=1 $scrypt$ln=300,r=8,p=1 $scrypt$ln=1,r=4294967295,p=4294967295 \
        $scrypt$ln=16,r=8,p=1000 $pbkdf2-sha256$10000001 $pbkdf2-sha512$i=10000001";
    for head in heads.split(' ') {
        let why = parse_hash(&format!("{head}${salt}${hash}")).expect_err(head);
        assert!(why.contains("cost too much"), "{head}: {why}");
    }
    for costly_hash in [
        SEED.replace("$12$", "$17$"),
        format!("pbkdf2_sha256$10000001$salt${hash}="),
    ] {
        assert!(
            parse_hash(&costly_hash)
                .expect_err("too costly")
                .contains("cost too much"),
            "{costly_hash}"
        );
    }
    assert!(
        parse_hash(&format!("$argon2id$v=19$m=1048576,t=8,p=1${salt}${hash}")).is_ok(),
        "at the limit"
    );
}

#[test]
fn damaged_hashes_are_refused() {
    let ours = "$argon2id$v=19$m=19456,t=2,p=1$MDEyMzQ1Njc4OWFiY2RlZg$KtFdYN+i7auju+17xfLp4+c2I1nNiYsyObuIFAqaHfA";
    assert!(parse_hash(ours).is_ok());
    for (from, to) in [
        ("v=19", "v=20"),
        ("m=19456", "m=+19456"),
        ("m=19456", "m=7"),
        ("t=2", "t=0"),
        ("p=1", "p=0"),
        (",p=1", ""),
        ("p=1", "p=1,t=3"),
        ("p=1", "p=1,keyid=AAAA"),
        ("MDEyMzQ1Njc4OWFiY2RlZg", ""),
        ("MDEyMzQ1Njc4OWFiY2RlZg", "MDEy"),
        ("KtFdYN+i7auju+17xfLp4+c2I1nNiYsyObuIFAqaHfA", ""),
        ("KtFdYN+i7auju+17xfLp4+c2I1nNiYsyObuIFAqaHfA", "KtFdYA"),
        ("KtFd", "Kt d"),
        ("$argon2id", "argon2id"),
    ] {
        let changed = ours.replace(from, to);
        assert!(parse_hash(&changed).is_err(), "{changed}");
    }
    for invalid in [
        "",
        "password",
        "$",
        "$2y$12$short",
        "$2x$12$7Mj1fG3bdlpmRcXtZpwimOI4pItCQcj5x2.ZqydPbR5wWlKGVaQVe",
    ] {
        assert!(parse_hash(invalid).is_err(), "{invalid}");
    }
    assert!(parse_hash(&SEED.replace("$12$", "$03$")).is_err());
    assert!(
        parse_hash("$pbkdf2-sha256$i=1200,l=31$c2FsdA$Q9tHfmB+4nY+21u/Z1lABozK9B7/tyhn11LAyW6iJ1E")
            .is_err()
    );
    assert!(parse_hash(&format!("{ours}{}", "A".repeat(500))).is_err());
}

#[test]
fn debug_output_contains_only_the_scheme() {
    assert_eq!(format!("{:?}", parse_hash(SEED).expect("parse")), "Bcrypt");
}

proptest! {
    #[test]
    fn parsing_never_panics(text in "(\\$|pbkdf2_sha256|argon2id|scrypt|2b|[a-z]=[0-9]{0,10}|,|[./A-Za-z0-9+=]|\\PC){0,40}") {
        let _ = parse_hash(&text);
    }
}
