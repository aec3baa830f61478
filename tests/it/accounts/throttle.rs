//! Throttling: limits wrong passwords per account and per address, and sign-ups per address.

use std::net::Ipv4Addr;

use futures_util::future::join_all;
use reqwest::header::RETRY_AFTER;
use reqwest::{Method, Response, StatusCode};
use serde_json::json;

use crate::harness::{PASSWORD, TestBrowser, TestNode, tuning};

const ADA: &str = "ada@example.com";
const WRONG: &str = "wrong horse battery";
/// Wrong passwords for one account before the first wait.
const ACCOUNT_ATTEMPTS: usize = 10;
/// Wrong passwords from one address before the first wait, for any accounts.
const ADDRESS_ATTEMPTS: usize = 60;

/// Sends a wrong password. Returns `Ok` if it was checked, and the seconds to wait if it was
/// throttled.
async fn guess(visitor: &mut TestBrowser, email: &str) -> Result<(), u64> {
    attempt_result(visitor.sign_in(email, WRONG).await)
}

fn attempt_result(response: Response) -> Result<(), u64> {
    match response.status() {
        StatusCode::UNAUTHORIZED => Ok(()),
        StatusCode::TOO_MANY_REQUESTS => {
            let wait = response.headers()[RETRY_AFTER]
                .to_str()
                .expect("read the header as text");
            Err(wait.parse().expect("read the seconds"))
        }
        other => panic!("a wrong password returned {other}"),
    }
}

async fn use_account_attempts(visitor: &mut TestBrowser, email: &str) {
    for n in 0..ACCOUNT_ATTEMPTS {
        assert_eq!(guess(visitor, email).await, Ok(()), "attempt {n}");
    }
}

#[tokio::test]
async fn right_password_is_rejected_after_ten_wrong_ones() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    visitor.sign_up(ADA).await;
    use_account_attempts(&mut visitor, ADA).await;
    assert_eq!(guess(&mut visitor, ADA).await, Err(30));
    let response = visitor.sign_in(ADA, PASSWORD).await;
    assert_eq!(response.status(), StatusCode::TOO_MANY_REQUESTS);
    assert_eq!(response.headers()[RETRY_AFTER], "30");
    let mut page = node.visitor();
    let fields = [("email", ADA), ("password", PASSWORD)];
    let response = page.form("/login", &fields).await;
    assert_eq!(
        (response.status(), &response.headers()[RETRY_AFTER]),
        (StatusCode::TOO_MANY_REQUESTS, &"30".parse().unwrap())
    );
    assert!(page.cookies.is_empty());
    let response = page.form("/api/v1/signin", &fields).await;
    assert_eq!(
        response.status(),
        StatusCode::TOO_MANY_REQUESTS,
        "attempts on all endpoints count"
    );
}

#[tokio::test]
async fn wait_doubles_up_to_one_hour() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    use_account_attempts(&mut visitor, ADA).await;
    for wait in [30, 60, 120, 240, 480, 960, 1_920, 3_600, 3_600] {
        assert_eq!(guess(&mut visitor, ADA).await, Err(wait));
        node.pass(wait as i64 - 1);
        assert_eq!(
            guess(&mut visitor, ADA).await,
            Err(1),
            "one second before the end of the wait"
        );
        node.pass(1);
        assert_eq!(guess(&mut visitor, ADA).await, Ok(()), "after {wait} s");
    }
}

#[tokio::test]
async fn successful_signin_resets_attempts() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    visitor.sign_up(ADA).await;
    use_account_attempts(&mut visitor, ADA).await;
    assert_eq!(guess(&mut visitor, ADA).await, Err(30));
    node.pass(30);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK
    );
    use_account_attempts(&mut visitor, ADA).await;
    assert_eq!(guess(&mut visitor, ADA).await, Err(30));
}

#[tokio::test]
async fn attempts_expire_after_one_day() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    for _ in 0..ACCOUNT_ATTEMPTS - 1 {
        assert_eq!(guess(&mut visitor, ADA).await, Ok(()));
    }
    node.pass(86_400);
    use_account_attempts(&mut visitor, ADA).await;
    assert_eq!(guess(&mut visitor, ADA).await, Err(30));
}

#[tokio::test]
async fn spellings_and_addresses_share_account_attempts() {
    let node = TestNode::start().await;
    let spellings = [
        "ada@example.com",
        " ADA@example.com",
        "Ada@EXAMPLE.com\t",
        "ａｄａ@example.com",
    ];
    let mut visitors = [
        node.visitor(),
        node.visitor().from(Ipv4Addr::new(127, 0, 0, 2)),
    ];
    for n in 0..ACCOUNT_ATTEMPTS {
        assert_eq!(
            guess(&mut visitors[n % 2], spellings[n % 4]).await,
            Ok(()),
            "attempt {n}"
        );
    }
    for spelling in spellings {
        for visitor in &mut visitors {
            assert_eq!(guess(visitor, spelling).await, Err(30), "{spelling:?}");
        }
    }
    assert_eq!(
        guess(&mut visitors[0], "adam@example.com").await,
        Ok(()),
        "another account has its own limit"
    );
}

#[tokio::test]
async fn concurrent_right_passwords_all_sign_in() {
    let node = TestNode::start().await;
    node.add_account(ADA).await;
    for _ in 1..ACCOUNT_ATTEMPTS {
        assert_eq!(guess(&mut node.visitor(), ADA).await, Ok(()));
    }
    let attempts = (0..16).map(|_| {
        let mut visitor = node.visitor();
        async move { visitor.sign_in(ADA, PASSWORD).await.status() }
    });
    assert_eq!(join_all(attempts).await, [StatusCode::OK; 16]);
}

#[tokio::test]
async fn concurrent_attempts_are_limited_too() {
    let node = TestNode::tuned(tuning::real_costs(), &[]).await;
    let attempts = (0..40).map(|_| {
        let mut visitor = node.visitor();
        async move { guess(&mut visitor, ADA).await.is_ok() }
    });
    let checked = join_all(attempts)
        .await
        .into_iter()
        .filter(|ok| *ok)
        .count();
    assert_eq!(checked, ACCOUNT_ATTEMPTS);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn address_is_limited_across_accounts() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let visitor = node.visitor();
    let mut refused = None;
    for n in 0..100 {
        let form = json!({"email": format!("user{n}@example.com"), "password": WRONG});
        let request = visitor.request(Method::POST, "/api/v1/signin").json(&form);
        let request = request
            .header("x-forwarded-for", format!("203.0.113.{n}"))
            .header("forwarded", format!("for=203.0.113.{n}"))
            .header("x-real-ip", format!("203.0.113.{n}"));
        if let Err(wait) = attempt_result(request.send().await.expect("send the request")) {
            refused = Some((n, wait));
            break;
        }
    }
    assert_eq!(refused, Some((ADDRESS_ATTEMPTS, 10)));
    let mut other_visitor = node.visitor().from(Ipv4Addr::new(127, 0, 0, 2));
    assert_eq!(
        other_visitor.sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK,
        "other addresses are not limited"
    );
    node.pass(10);
    assert_eq!(
        visitor.clone().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK
    );
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn clients_of_trusted_proxy_are_limited_separately() {
    let node = TestNode::with(&[("web.trusted_proxies", "127.0.0.0/8")]).await;
    let visitor = node.visitor();
    let from = async |client: &str, n: usize| {
        let form = json!({"email": format!("user{n}@example.com"), "password": WRONG});
        let request = visitor
            .request(Method::POST, "/api/v1/signin")
            .json(&form)
            .header("x-forwarded-for", client);
        attempt_result(request.send().await.expect("send the request"))
    };
    for n in 0..ADDRESS_ATTEMPTS {
        assert_eq!(from("203.0.113.7", n).await, Ok(()));
    }
    assert_eq!(from("203.0.113.7", 90).await, Err(10));
    assert_eq!(
        from("198.51.100.1, 203.0.113.7", 91).await,
        Err(10),
        "only the last address is trusted"
    );
    assert_eq!(from("203.0.113.8", 92).await, Ok(()));
    // an IPv6 client can use any address of its /64
    for n in 0..ADDRESS_ATTEMPTS {
        assert_eq!(from(&format!("2001:db8:1:2::{n}"), n + 100).await, Ok(()));
    }
    assert_eq!(from("2001:db8:1:2:ffff::1", 190).await, Err(10));
    assert_eq!(from("2001:db8:1:3::1", 191).await, Ok(()));
}

#[tokio::test]
async fn attempts_survive_restart() {
    let mut node = TestNode::start().await;
    use_account_attempts(&mut node.visitor(), ADA).await;
    node.restart().await;
    assert_eq!(guess(&mut node.visitor(), ADA).await, Err(30));
}

#[tokio::test]
async fn throttled_attempts_write_nothing() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    use_account_attempts(&mut visitor, ADA).await;
    let before = node.status().await.applied;
    for _ in 0..50 {
        assert_eq!(guess(&mut visitor, ADA).await, Err(30));
    }
    // the audit log writes the earlier refusals meanwhile, at most once a second
    let written = node.status().await.applied - before;
    assert!(written < 10, "{written} log entries for 50 attempts");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn correct_passwords_do_not_limit_address() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    visitor.sign_up(ADA).await;
    for _ in 0..ADDRESS_ATTEMPTS + 5 {
        assert_eq!(
            node.visitor().sign_in(ADA, PASSWORD).await.status(),
            StatusCode::OK
        );
    }
    assert_eq!(guess(&mut visitor, ADA).await, Ok(()));
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn signups_are_limited_per_address() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    visitor.sign_up(ADA).await;
    let again = json!({"email": ADA, "password": PASSWORD});
    for n in 1..60 {
        assert_eq!(
            visitor.post("/api/v1/signup", &again).await.status(),
            StatusCode::CONFLICT,
            "{n}"
        );
    }
    let response = visitor
        .post(
            "/api/v1/signup",
            &json!({"email": "bob@example.com", "password": PASSWORD}),
        )
        .await;
    assert_eq!(
        (response.status(), &response.headers()[RETRY_AFTER]),
        (StatusCode::TOO_MANY_REQUESTS, &"60".parse().unwrap())
    );
    let mut other_visitor = node.visitor().from(Ipv4Addr::new(127, 0, 0, 2));
    other_visitor.sign_up("bob@example.com").await;
    node.pass(60);
    visitor.sign_up("carol@example.com").await;
}

/// Concurrent password hashing is bounded. Further sign-ins get a 503, and other requests are not
/// delayed.
#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn signin_overload_does_not_affect_other_requests() {
    let node = TestNode::tuned(tuning::real_costs(), &[]).await;
    let mut ada = node.person(ADA).await;
    let signins = (0..240).map(|n| {
        let mut visitor = node.visitor().from(Ipv4Addr::new(127, 0, 1, (n % 6) as u8));
        async move {
            let response = visitor
                .sign_in(&format!("user{n}@example.com"), WRONG)
                .await;
            assert!(
                response.status() != StatusCode::SERVICE_UNAVAILABLE
                    || response.headers().contains_key(RETRY_AFTER)
            );
            response.status().as_u16()
        }
    });
    let requests = async {
        for _ in 0..50 {
            assert!(ada.is_signed_in().await);
        }
    };
    let (statuses, ()) = tokio::join!(join_all(signins), requests);
    assert!(
        statuses.iter().all(|s| matches!(s, 401 | 503)),
        "{statuses:?}"
    );
    let checked = statuses.iter().filter(|s| **s == 401).count();
    assert!(checked >= 10, "{checked} of 240 passwords were checked");
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK
    );
}
