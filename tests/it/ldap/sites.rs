//! Sites: a learner has the leader ask the directory. Here, only the leader trusts its certificate.

use std::sync::Arc;

use futures_util::future::join_all;
use sojourn_base::limits::ACCOUNT_PASSWORD_ATTEMPTS;
use sojourn_base::tls_provider::tls_provider;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;

use super::*;
use crate::fixtures::ldap::server::{BindAnswer, TestDirectory, password_of};
use crate::fixtures::ldap::{ADA, SETTINGS, accepts, assert_has, connect, signed_in, table};

async fn start_chain() -> (TestNode, TestNode, TestDirectory) {
    let own = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).unwrap();
    let tls = ServerConfig::builder_with_provider(tls_provider())
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![own.cert.der().clone()], own.signing_key.into())
        .unwrap();
    let directory = TestDirectory::start(&["ada"], Some(TlsAcceptor::from(Arc::new(tls)))).await;
    directory.data().make_windows_user("ada");
    let mut core = TestNode::with(&SETTINGS).await;
    let ca_file = core.write_file("ca.pem", own.cert.pem());
    core.set("outbound.ca_file", &ca_file);
    core.restart().await;
    connect(
        &core,
        &table(&[&directory.url]).replace("'ldap'", "'active-directory'"),
    )
    .await;
    let shop = core.add_learner(&SETTINGS).await;
    (core, shop, directory)
}

#[tokio::test(flavor = "multi_thread")]
async fn learner_checks_passwords_through_the_leader() {
    let (_core, shop, directory) = start_chain().await;
    let password = password_of("ada");
    let mut earlier = signed_in(&shop, "ada").await;
    assert!(accepts(&shop, "CORP\\ada", &password).await);

    directory
        .data()
        .set("ada", "pwdlastset", "199000000000000000");
    assert!(signed_in(&shop, "ada").await.is_signed_in().await);
    assert!(!earlier.is_signed_in().await, "a new password revokes it");

    directory.data().is_down = true;
    let fields = [("email", "ada"), ("password", &password)];
    let refusal = shop.visitor().form("/login", &fields).await;
    assert_has(
        &refusal.text().await.unwrap(),
        &["directory cannot be reached"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn guesses_at_a_learner_share_the_limit() {
    let (core, shop, directory) = start_chain().await;
    let limit = ACCOUNT_PASSWORD_ATTEMPTS.free_attempts as usize;
    let refusals = join_all((0..limit).map(|_| accepts(&shop, ADA, "a wrong password"))).await;
    assert!(!refusals.contains(&true));
    for node in [&shop, &core] {
        let response = node.visitor().sign_in(ADA, &password_of("ada")).await;
        assert_eq!(response.status(), StatusCode::TOO_MANY_REQUESTS);
    }
    assert_eq!(directory.user_binds().len(), limit);
}

#[tokio::test(flavor = "multi_thread")]
async fn every_node_explains_a_restricted_account() {
    let (core, shop, directory) = start_chain().await;
    for (node, text) in [
        (&core, "error, data 531, v1db1"),
        (&shop, "error, data 530, v1db1"),
    ] {
        directory.data().bind_answer = BindAnswer {
            code: 49,
            text,
            control: None,
        };
        let response = node.visitor().sign_in(ADA, &password_of("ada")).await;
        assert_eq!(response.status(), StatusCode::UNPROCESSABLE_ENTITY);
        assert_has(&response.text().await.unwrap(), &["on certain computers"]);
    }
}
