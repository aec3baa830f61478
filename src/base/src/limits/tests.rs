//! Tests of the limits: the documentation for operators states the same values.

use super::*;

fn format_secs(secs: i64) -> String {
    match secs {
        h if h >= 3_600 => format!("{} h", h / 3_600),
        m if m > 60 => format!("{} min", m / 60),
        s => format!("{s} s"),
    }
}

#[test]
fn strangers_leave_users_a_recovery_link() {
    let longest_wait = Duration::from_secs(MAIL_ATTEMPTS.wait_max_secs.unsigned_abs());
    assert!(
        longest_wait <= LINK_LIFETIME,
        "the last link expires before the next mail: {longest_wait:?}"
    );
}

#[test]
fn readme_lists_the_limits() {
    let page = include_str!("../../../../docs/reference/limits.md");
    let assert_listed = |row: String| assert!(page.contains(&row), "{row}");
    for (subject, policy) in [
        ("passwords for one account", ACCOUNT_PASSWORD_ATTEMPTS),
        ("passwords from one IP address", ADDRESS_PASSWORD_ATTEMPTS),
        ("passkeys from one IP address", ADDRESS_PASSWORD_ATTEMPTS),
        (
            "identity provider callbacks from one IP address",
            ADDRESS_PASSWORD_ATTEMPTS,
        ),
        ("MFA codes for one account", SECOND_FACTOR_ATTEMPTS),
        ("tokens created by one account", TOKEN_CREATION_ATTEMPTS),
        ("sign-ups from one IP address", SIGN_UP_ATTEMPTS),
        ("emails of one kind to one recipient", MAIL_ATTEMPTS),
        (
            "sets of recovery codes created by one account",
            RECOVERY_CODE_SETS,
        ),
        (
            "anonymous sessions from one IP address",
            ANONYMOUS_SESSION_ATTEMPTS,
        ),
    ] {
        let [wait, most, memory] = [
            policy.first_wait_secs,
            policy.wait_max_secs,
            policy.remembered_secs,
        ]
        .map(format_secs);
        let free = policy.free_attempts;
        let most = most.replace("60 s", "1 min");
        assert_listed(format!(
            "| {subject} | {free} | {wait}, doubling up to {most} | {memory} |"
        ));
    }

    let open_percent = 100 - SIGN_IN_RESERVE_PERCENT - APPS_RESERVE_PERCENT;
    assert_listed(format!(
        "| sessions of one approved account | {CLIENT_SHARE_PERCENT} %;"
    ));
    assert_listed(format!(
        "from one IP address (IPv6: /48) | {CLIENT_SHARE_PERCENT} % |"
    ));
    assert_listed(format!(
        "| accepted while less than {open_percent} % is in use |"
    ));
    assert_listed(format!(
        "| reserved for approved accounts | {SIGN_IN_RESERVE_PERCENT} % |"
    ));
    assert_listed(format!(
        "| reserved for the data of apps | {APPS_RESERVE_PERCENT} % |"
    ));
    assert_listed(format!(
        "| rate limit counters, once {open_percent} % is in use | {ATTEMPTS_RESERVE_PERCENT} % |"
    ));

    let thousands = |n: usize| format!("{},{:03}", n / 1_000, n % 1_000);
    let secs = |time: Duration| time.as_secs();
    let kib = |bytes: usize| format!("{} KiB", bytes >> 10);
    let hours = |time: Duration| time.as_secs() / 3_600;
    let [head, body, answer] = [HEADER_READ_TIMEOUT, BODY_TIMEOUT, REQUEST_TIMEOUT].map(secs);
    let [idle, handshake, drain] =
        [KEEP_ALIVE_TIMEOUT, TLS_HANDSHAKE_TIMEOUT, DRAIN_TIMEOUT].map(secs);
    for (subject, limit) in [
        (
            "password",
            format!("at most {PASSWORD_BYTES_MAX} bytes, at least {PASSWORD_MIN_FLOOR} characters"),
        ),
        (
            "passwords waiting to be hashed",
            format!("{HASH_QUEUE_MAX};"),
        ),
        (
            "request headers, request body",
            format!("{}, {} |", kib(HEADER_BYTES_MAX), kib(BODY_BYTES_MAX)),
        ),
        (
            "time to send the headers, to send the body, to respond",
            format!("{head} s, {body} s, {answer} s |"),
        ),
        (
            "idle connection, TLS handshake",
            format!("{idle} s, {handshake} s |"),
        ),
        ("connections", format!("{};", thousands(CONNECTIONS_MAX))),
        (
            "links that set a password or create the first admin",
            format!("single use, valid for {} h |", hours(LINK_LIFETIME)),
        ),
        (
            "links to sign up, or to confirm an email address or a second factor",
            format!("single use, valid for {} h |", hours(MAIL_LINK_LIFETIME)),
        ),
        (
            "invitations",
            format!(
                "single use, valid for {} days |",
                hours(INVITATION_LIFETIME) / 24
            ),
        ),
        (
            "requests in progress at shutdown",
            format!("{drain} s to finish;"),
        ),
        (
            "time to connect to an upstream",
            format!("{} s;", secs(proxy::CONNECT_TIMEOUT)),
        ),
        (
            "time from the end of a request to its response",
            format!("{} min;", secs(proxy::RESPONSE_TIMEOUT) / 60),
        ),
        (
            "open requests",
            format!(
                "{} for one app, and {} %",
                thousands(proxy::REQUESTS_PER_APP_MAX),
                proxy::CONNECTIONS_SHARE_PERCENT
            ),
        ),
        (
            "time until an open WebSocket or stream is checked again",
            format!("{} s |", secs(proxy::RECHECK_INTERVAL)),
        ),
        (
            "hosts with a certificate from ACME",
            format!("{} |", certificates::HOSTS_MAX),
        ),
        (
            "data of one session",
            format!("{} |", kib(SESSION_VALUE_BYTES_MAX)),
        ),
    ] {
        assert_listed(format!("| {subject} | {limit}"));
    }
}
