//! Bypass attempts: requests that a service could read differently than the access rules do.
//!
//! Overridden methods, WebDAV destinations, ambiguous paths and hosts, forged cookies and tokens of
//! other services.

use reqwest::StatusCode;
use serde_json::json;

use super::{ENDPOINTS, ask, caddy, identity, node, person, status};
use crate::harness::{TestBrowser, body};

#[tokio::test]
async fn overridden_method_needs_access_for_both_methods() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    assert_eq!(
        (
            status(&ada, "POST", "/files").await,
            status(&ada, "DELETE", "/files").await
        ),
        (200, 403)
    );
    for uri in [
        "/files?_method=delete",
        "/files?a&%5Fmethod=DELET%45&_method=PUT",
        "/files?.method=DELETE",
    ] {
        assert_eq!(status(&ada, "POST", uri).await, 403, "{uri}");
    }
    assert_eq!(
        status(&ada, "POST", "/files?_method=put&method=delete").await,
        200
    );
    for header in [
        "X-HTTP-Method-Override",
        "X-HTTP-Method",
        "X-Method-Override",
    ] {
        let mut headers = caddy("POST", "app.example.com", "/files").to_vec();
        headers.push((header, "delete"));
        assert_eq!(
            ask(&ada, "/api/authz/forward-auth", &headers)
                .await
                .status(),
            StatusCode::FORBIDDEN,
            "{header}"
        );
    }
}

#[tokio::test]
async fn method_override_counts_in_every_spelling() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    for query in [
        "%20_method=DELETE",
        "+_method=DELETE",
        "_method%00=DELETE",
        "_method%00x=DELETE",
        "a=1;_method=DELETE",
        "_method=purge",
        "_method=DELETE%00",
        "_method=a&_method=b&_method=c&_method=d&_method=e",
    ] {
        assert_eq!(
            status(&ada, "POST", &format!("/files?{query}")).await,
            403,
            "{query}"
        );
    }
    let overridden = async |header, value| {
        let headers = [
            &caddy("POST", "app.example.com", "/files")[..],
            &[(header, value)],
        ]
        .concat();
        ask(&ada, "/api/authz/forward-auth", &headers)
            .await
            .status()
            .as_u16()
    };
    for (header, value) in [
        ("X-HTTP-Method-Override", "DELETE, x"),
        ("X-HTTP-Method-Override", "x,DELETE"),
        ("X-HTTP-Method-Override", "DELETE;"),
        ("X_HTTP_Method_Override", "DELETE"),
        ("X.HTTP-Method", "DELETE"),
    ] {
        assert_eq!(overridden(header, value).await, 403, "{header}: {value}");
    }
    assert_eq!(overridden("X-HTTP-Method-Override", "PUT,").await, 200);
}

#[tokio::test]
async fn webdav_copy_needs_access_to_destination() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    for (destination, expected) in [
        ("/y", 200),
        ("http://app.example.com/y", 200),
        ("/admin/x", 403),
        ("http://app.example.com/admin/x", 403),
        ("https://APP.example.com:443/admin/x", 403),
        ("/drafts/x", 403),
        // services may ignore the host, and truncate or resolve the path
        ("http://wiki.example.org/admin/x", 403),
        ("/y/../admin/x", 403),
        ("/y?/../../admin/x", 403),
        ("admin/x", 403),
        ("", 403),
    ] {
        for method in ["COPY", "MOVE"] {
            let headers = [
                &caddy(method, "app.example.com", "/x")[..],
                &[("Destination", destination)],
            ]
            .concat();
            let response = ask(&ada, "/api/authz/forward-auth", &headers).await;
            assert_eq!(
                response.status().as_u16(),
                expected,
                "{method} {destination}"
            );
        }
    }
}

#[tokio::test]
async fn destination_stays_on_a_host_without_path_rules() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &[]).await;
    for (destination, expected) in [("/a%2Fb", 200), ("//app.example.com/admin", 403)] {
        let copy = caddy("COPY", "files.example.org", "/a//b");
        let headers = [&copy[..], &[("Destination", destination)]].concat();
        let response = ask(&ada, "/api/authz/forward-auth", &headers).await;
        assert_eq!(response.status(), expected, "{destination}");
    }
}

#[tokio::test]
async fn ambiguous_request_is_refused_in_every_dialect() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff", "admins"]).await;
    for uri in [
        "/x/../admin",
        "/%2e%2e/x",
        "/x%2fy",
        "//x",
        "/x%5cy",
        "/x\\y",
        "/x%00",
        "/%ff",
        "/%2561",
        "x",
        "/x#y",
        "/..;/x",
    ] {
        for endpoint in ENDPOINTS {
            let response = ask(&ada, endpoint, &caddy("GET", "app.example.com", uri)).await;
            assert_eq!(
                (response.status().as_u16(), identity(&response)),
                (403, [None; 4]),
                "{endpoint} {uri}"
            );
        }
    }
    for host in [
        "u@app.example.com",
        "app.example.com, b",
        "",
        "a..b",
        "app%2eexample.com",
    ] {
        let response = ask(
            &ada,
            "/api/authz/forward-auth",
            &caddy("GET", host, "/open"),
        )
        .await;
        assert_eq!(response.status(), StatusCode::FORBIDDEN, "{host}");
    }
    for host in [
        "APP.example.com",
        "app.example.com.",
        "app.example.com:8443",
    ] {
        let admin = ask(
            &node.visitor(),
            "/api/authz/forward-auth",
            &caddy("GET", host, "/admin"),
        )
        .await;
        assert_eq!(admin.status(), StatusCode::UNAUTHORIZED, "{host}");
        let open = ask(
            &node.visitor(),
            "/api/authz/forward-auth",
            &caddy("GET", host, "/open"),
        )
        .await;
        assert_eq!(open.status(), StatusCode::OK, "{host}");
    }
    for more in [
        ("X-Forwarded-Uri", "/open"),
        ("X-Forwarded-Host", "app.example.com"),
        ("X-Original-URL", "https://app.example.com/open"),
        ("X-Original-URI", "/open"),
        ("X-Original-Method", "POST"),
        ("X-Forwarded-Proto", "gopher"),
    ] {
        let headers = [&caddy("GET", "app.example.com", "/x")[..], &[more]].concat();
        for endpoint in ENDPOINTS {
            assert_eq!(
                ask(&ada, endpoint, &headers).await.status(),
                StatusCode::FORBIDDEN,
                "{endpoint} {more:?}"
            );
        }
    }
    // if a rule depends on the method, the proxy must send it
    let without_method = ("X-Original-URL", "https://app.example.com/posts");
    for headers in [
        &[without_method][..],
        &[without_method, ("X-Forwarded-Method", "GET")],
    ] {
        let response = ask(&ada, "/api/authz/auth-request", headers).await;
        assert_eq!(response.status(), StatusCode::FORBIDDEN);
        assert!(
            body(response).await["detail"]
                .as_str()
                .is_some_and(|detail| detail.contains("X-Original-Method"))
        );
    }
}

#[tokio::test]
async fn host_from_nginx_outranks_host_from_client() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    let check = async |browser: &TestBrowser, host: &str| {
        let headers = [("X-Forwarded-Uri", "/admin"), ("X-Forwarded-Host", host)];
        ask(browser, "/oauth2/auth", &headers)
            .await
            .status()
            .as_u16()
    };
    // the host that the client names is open to every approved user
    assert_eq!(check(&ada, "wiki.example.org").await, 403);
    assert_eq!(check(&node.visitor(), "wiki.example.org").await, 403);
    assert_eq!(
        (
            check(&ada, "app.example.com").await,
            check(&node.visitor(), "app.example.com").await
        ),
        (403, 401)
    );
}

#[tokio::test]
async fn only_own_tokens_decide_access() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &["staff"]).await;
    let mut create_token = async |scope: &str| {
        let created = ada
            .post("/api/v1/tokens", &json!({"name": "a", "scopes": [scope]}))
            .await;
        body(created).await["token"]
            .as_str()
            .expect("read the token")
            .to_owned()
    };
    let good = create_token("profile").await;
    let narrow = create_token("sessions").await;
    let headers = caddy("GET", "app.example.com", "/x");
    let check = async |browser: &TestBrowser, authorization: &str| {
        let headers = [&headers[..], &[("Authorization", authorization)]].concat();
        let response = ask(browser, "/api/authz/forward-auth", &headers).await;
        (
            response.status().as_u16(),
            identity(&response)[1].map(str::to_owned),
        )
    };
    let passes = (200, Some("ada@example.com".to_owned()));
    let anonymous = node.visitor();
    assert_eq!(check(&anonymous, &format!("Bearer {good}")).await, passes);
    assert_eq!(
        check(&anonymous, &format!("Bearer {narrow}")).await,
        (403, None)
    );
    let last = if good.ends_with('x') { 'y' } else { 'x' };
    for bad in [
        "Bearer sjt_",
        "Bearer sjt_x",
        &format!("Bearer {}{last}", &good[..39]),
    ] {
        assert_eq!(check(&anonymous, bad).await, (401, None));
        assert_eq!(
            check(&ada, bad).await,
            (401, None),
            "an invalid token outranks valid cookies"
        );
    }
    let challenge = async |authorization: &str| {
        let headers = [&headers[..], &[("Authorization", authorization)]].concat();
        let response = ask(&anonymous, "/api/authz/forward-auth", &headers).await;
        response.headers()[reqwest::header::WWW_AUTHENTICATE]
            .to_str()
            .expect("read the header")
            .to_owned()
    };
    assert_eq!(
        challenge("Bearer sjt_x").await,
        "Bearer realm=\"sojourn\", error=\"invalid_token\""
    );
    assert_eq!(
        challenge("Bearer glpat-x").await,
        "Cookie realm=\"sojourn\""
    );
    for other in ["Bearer glpat-x", "Basic eDp5", "Negotiate x"] {
        assert_eq!(check(&anonymous, other).await, (401, None), "{other}");
        assert_eq!(check(&ada, other).await, passes, "{other}");
    }
}

#[tokio::test]
async fn forged_cookies_are_refused() {
    let node = node().await;
    let ada = person(&node, "ada@example.com", &["staff"]).await;
    let name = ada.cookies[0].0.clone();
    let headers = caddy("GET", "app.example.com", "/x");
    for value in [
        "",
        "x",
        "s%3A",
        "s%3Ax.y",
        "s:a.b",
        "\"",
        "%00",
        "s%3A%",
        &ada.session_cookie()[..20],
    ] {
        let mut forger = node.visitor();
        forger.cookies.push((name.clone(), value.to_owned()));
        for endpoint in ENDPOINTS {
            let response = ask(&forger, endpoint, &headers).await;
            assert_eq!(
                response.status(),
                StatusCode::UNAUTHORIZED,
                "{endpoint} {value}"
            );
        }
    }
    let eve = person(&node, "eve@example.com", &["staff"]).await;
    for (other, status) in [
        ("another", StatusCode::OK),
        (eve.session_cookie(), StatusCode::UNAUTHORIZED),
    ] {
        let mut two = node.visitor();
        two.cookies = vec![
            (name.clone(), other.to_owned()),
            (name.clone(), ada.session_cookie().to_owned()),
        ];
        assert_eq!(
            ask(&two, "/api/authz/forward-auth", &headers)
                .await
                .status(),
            status,
            "{other}"
        );
    }
}
