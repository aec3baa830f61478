//! Mail over TLS: `smtps` and `STARTTLS` deliver only to a server with a trusted certificate.

use std::io;

use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader, copy_bidirectional};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

use crate::harness::flood::LoopbackTls;
use crate::harness::{TestMailbox, TestNode};
use crate::mail_failures::fail_to_mail;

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

        settings.push(("outbound.ca_file", tls.ca_file()));
        let node = TestNode::with(&settings).await;
        node.done(&["user", "add", ADA]).await;
        node.done(&["user", "link", ADA, "--mail"]).await;
        mailbox.receive(ADA, "Choose a new password").await;
    }
}
