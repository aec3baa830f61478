//! Credentials: through the examples, a service gets its signed identity and its own `Authorization`,
//! but never a key.

use reqwest::header::{AUTHORIZATION, WWW_AUTHENTICATE};

use super::front::RunningProxy;
use super::services::HeaderEchoService;
use super::{request_through, send, services, signed_in};
use crate::fixtures::processes::{free_address, place};
use crate::harness::PASSWORD;
use crate::harness::program::NodeProcess;

const ADA: &str = "ada@example.com";
const RULES: &str = r#"
[[access]]
host = "app.example.com"
keys = true
sign = true
[[access]]
host = "127.0.0.1"
keys = true
"#;

async fn check_credentials(start: fn(&NodeProcess, &str) -> RunningProxy) {
    let setup = place();
    std::fs::write(setup.file("sojourn.toml"), RULES).expect("write the file");
    let node = setup.start();
    let added = setup.run_with(
        &["user", "add", ADA, "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    let add_key = |host| {
        let key = setup.done(&["token", "add", ADA, "--name", host, "--only", host]);
        key.trim().to_owned()
    };
    let key = add_key("app.example.com");
    let ada = signed_in(&node).await;
    let service = HeaderEchoService::echo();
    let proxy = start(&node, &service.address);
    let name = proxy.name;

    let program = || request_through(&node.visitor(), &proxy, "/x");
    let own = "Bearer for-the-service";
    for (request, has_own) in [
        (program().bearer_auth(&key), false),
        (program().basic_auth("ada", Some(&key)), false),
        (
            program()
                .header("Sojourn-Token", &key)
                .header(AUTHORIZATION, own),
            true,
        ),
        (
            request_through(&ada, &proxy, "/x").header(AUTHORIZATION, own),
            true,
        ),
    ] {
        let (status, _, body) = send(request.header("Remote-Jwt", "forged")).await;
        assert_eq!(
            (status, body.contains(own)),
            (200, has_own),
            "{name}: {body}"
        );
        for secret in ["sjk_", "Basic ", "forged"] {
            assert!(!body.contains(secret), "{name}: {body}");
        }
        let mut identity = services::remote(&body).into_iter();
        let is_signed =
            identity.any(|(header, value)| header == "remote-jwt" && value.starts_with("eyJ"));
        assert!(is_signed, "{name}: {body}");
    }
    let refused = program().send().await.expect("send the request");
    let challenges = refused.headers().get_all(WWW_AUTHENTICATE);
    assert_eq!(challenges.iter().count(), 1, "{name}: {refused:?}");

    let upstream = free_address();
    let proxy = start(&node, &upstream);
    let key = add_key("127.0.0.1");
    let done = setup.run(&[
        "doctor",
        &proxy.url,
        "--upstream",
        &upstream,
        "--token",
        &key,
    ]);
    assert_eq!(done.status, 0, "{name}: {}{}", done.out, done.err);
    assert!(
        done.out.contains("can serve other domains"),
        "{name}: {}",
        done.out
    );
    assert!(!done.out.contains("not tested") && !done.out.contains(&key));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs reverse proxies (.ci/run)"]
async fn nginx_and_caddy_replace_keys_by_identities() {
    check_credentials(RunningProxy::nginx).await;
    check_credentials(RunningProxy::caddy).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Traefik (tests/all)"]
async fn traefik_replaces_keys_by_identities() {
    check_credentials(RunningProxy::traefik).await;
}
