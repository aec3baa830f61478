//! Mail over TLS: `smtps` and `STARTTLS` deliver only to a server with a trusted certificate.

use std::io;
use std::sync::Arc;

use sojourn_base::tls_provider::tls_provider;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::PrivateKeyDer;

use crate::fixtures::accounts::fail_to_mail;
use crate::harness::flood::LoopbackTls;
use crate::harness::{TestMailbox, TestNode};

const ADA: &str = "ada@example.com";

/// Starts a relay that adds TLS to the mailbox. Returns the value for `mail.smtp`.
async fn start_relay(mailbox: &TestMailbox, tls: TlsAcceptor, uses_starttls: bool) -> String {
    let listener = TcpListener::bind("127.0.0.1:0")
        .await
        .expect("bind a free port");
    let address = listener.local_addr().expect("read the address");
    let target = mailbox.url.replace("smtp://", "");
    tokio::spawn(async move {
        while let Ok((client, _)) = listener.accept().await {
            // fails if the node refuses the certificate
            _ = relay(client, &target, &tls, uses_starttls).await;
        }
    });
    if uses_starttls {
        format!("smtp://{address}?tls=required")
    } else {
        format!("smtps://{address}")
    }
}

async fn relay(
    client: TcpStream,
    target: &str,
    tls: &TlsAcceptor,
    uses_starttls: bool,
) -> io::Result<()> {
    let mut client = BufReader::new(client);
    let mut mailbox = BufReader::new(TcpStream::connect(target).await?);
    if uses_starttls {
        let mut greeting = String::new();
        mailbox.read_line(&mut greeting).await?;
        client.write_all(greeting.as_bytes()).await?;
        // the last line is not encrypted, so the node must not take it for a later reply
        for reply in [
            "250-test\r\n250 STARTTLS\r\n",
            "220 go on\r\n554 injected\r\n",
        ] {
            client.read_line(&mut String::new()).await?;
            client.write_all(reply.as_bytes()).await?;
        }
    }
    let mut client = tls.accept(client).await?;
    copy_bidirectional(&mut client, &mut mailbox)
        .await
        .map(drop)
}

#[tokio::test]
async fn encrypted_email_needs_a_trusted_certificate() {
    let mailbox = TestMailbox::start().await;
    let tls = LoopbackTls::create();
    for uses_starttls in [false, true] {
        let url = start_relay(&mailbox, tls.acceptor.clone(), uses_starttls).await;
        let mut settings = vec![("mail.smtp", &*url), ("mail.from", "id@example.com")];
        let distrusting = TestNode::with(&settings).await;
        let error = fail_to_mail(&distrusting, ADA).await;
        assert!(error.contains("invalid peer certificate"), "{error}");
        assert!(error.contains("outbound.ca_file"), "{error}");

        settings.push(("outbound.ca_file", tls.ca_file()));
        let node = TestNode::with(&settings).await;
        node.done(&["user", "add", ADA]).await;
        node.done(&["user", "link", ADA, "--mail"]).await;
        mailbox.receive(ADA, "Choose a new password").await;
    }
}

#[tokio::test]
async fn listed_certificate_needs_its_name_and_dates() {
    let mailbox = TestMailbox::start().await;
    for (name, last_year, remedy) in [
        ("127.0.0.1", 4000, None),
        ("mail.test", 4000, Some("subject alternative name")),
        ("127.0.0.1", 2001, Some("renew")),
    ] {
        let key = rcgen::KeyPair::generate().expect("create a key");
        let mut params = rcgen::CertificateParams::new([name.to_owned()]).expect("name the host");
        params.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        params.not_after = rcgen::date_time_ymd(last_year, 1, 1);
        let certificate = params.self_signed(&key).expect("sign the certificate");
        let key = PrivateKeyDer::Pkcs8(key.serialize_der().into());
        let server = ServerConfig::builder_with_provider(tls_provider())
            .with_safe_default_protocol_versions()
            .expect("use TLS 1.2 and 1.3")
            .with_no_client_auth()
            .with_single_cert(vec![certificate.der().clone()], key)
            .expect("use the certificate");
        let url = start_relay(&mailbox, Arc::new(server).into(), true).await;
        let mut node =
            TestNode::with(&[("mail.smtp", &url), ("mail.from", "id@example.com")]).await;
        node.set(
            "outbound.ca_file",
            &node.write_file("ca.pem", certificate.pem()),
        );
        node.restart().await;
        node.done(&["user", "add", ADA]).await;
        let output = node.run_with(&["user", "link", ADA, "--mail"], "").await;
        assert_eq!(output.status == 0, remedy.is_none(), "{}", output.err);
        assert!(
            output.err.contains(remedy.unwrap_or_default()),
            "{}",
            output.err
        );
    }
}

#[tokio::test]
async fn wrong_kind_of_encryption_names_the_remedy() {
    let mailbox = TestMailbox::start().await;
    let starttls = start_relay(&mailbox, LoopbackTls::create().acceptor.clone(), true).await;
    let plain = starttls.replace("?tls=required", "");
    for url in [
        plain.replace("smtp:", "smtps:"),
        plain.replace("//", "//id:secret@"),
    ] {
        let node = TestNode::with(&[("mail.smtp", &url), ("mail.from", "id@example.com")]).await;
        let error = fail_to_mail(&node, ADA).await;
        assert!(error.contains("?tls=required"), "{error}");
    }
}
