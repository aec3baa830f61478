//! Test mailbox: a mail server inside the test process that keeps what it accepts.

use std::io;
use std::sync::Arc;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use parking_lot::Mutex;
use serde::Deserialize;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::{TcpListener, TcpStream};

use super::{PASSWORD, TestBrowser, eventually};

/// A mail as its recipient sees it.
#[derive(Debug, Clone, Deserialize)]
pub struct ReceivedMail {
    pub to: String,
    pub subject: String,
    pub text: String,
}

impl ReceivedMail {
    /// The code beside the link, if there is one.
    pub fn code(&self) -> Option<&str> {
        self.text
            .lines()
            .find_map(|line| line.strip_prefix("Code: "))
    }

    /// The path of the link, which has a line of its own.
    pub fn path(&self) -> &str {
        let link = self
            .text
            .lines()
            .find_map(|line| line.strip_prefix("http://"))
            .expect("find the link");
        &link[link.find('/').expect("find the path of the link")..]
    }
}

/// The mails of all recipients.
#[derive(Clone)]
pub struct TestMailbox {
    /// The value of `mail.smtp`.
    pub url: String,
    mails: Arc<Mutex<Vec<ReceivedMail>>>,
    /// A command that it refuses, and its answer.
    refusal: Arc<Mutex<Option<(&'static str, &'static str)>>>,
}

impl TestMailbox {
    /// Starts a mail server on a free port.
    pub async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0")
            .await
            .expect("bind an address");
        let mailbox = Self::of_server(format!(
            "smtp://{}",
            listener.local_addr().expect("read the address")
        ));
        let receiver = mailbox.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = listener.accept().await {
                let receiver = receiver.clone();
                // fails if the node stops meanwhile
                tokio::spawn(async move { _ = receiver.serve(stream).await });
            }
        });
        mailbox
    }

    /// An empty mailbox for another mail server, which calls [`deliver`](Self::deliver).
    pub fn of_server(url: String) -> Self {
        Self {
            url,
            mails: Arc::default(),
            refusal: Arc::default(),
        }
    }

    /// Gives this answer to a command from now on, such as `RCPT`.
    pub fn refuse(&self, command: &'static str, answer: &'static str) {
        *self.refusal.lock() = Some((command, answer));
    }

    pub fn accept_again(&self) {
        *self.refusal.lock() = None;
    }

    pub fn deliver(&self, mail: ReceivedMail) {
        self.mails.lock().push(mail);
    }

    /// Waits for a mail whose subject begins like this, and removes it.
    pub async fn receive(&self, to: &str, subject: &str) -> ReceivedMail {
        let mut received = None;
        eventually(&format!("a mail to {to}: {subject}"), async || {
            let mut mails = self.mails.lock();
            let found = mails
                .iter()
                .position(|mail| mail.to == to && mail.subject.starts_with(subject));
            received = found.map(|at| mails.remove(at));
            received.is_some()
        })
        .await;
        received.expect("receive the mail")
    }

    /// How many mails the test has not read yet.
    pub fn count(&self) -> usize {
        self.mails.lock().len()
    }

    /// Speaks as much SMTP as a client needs to deliver a mail.
    async fn serve(&self, stream: TcpStream) -> io::Result<()> {
        let mut stream = BufReader::new(stream);
        stream.write_all(b"220 test\r\n").await?;
        let mut line = String::new();
        let mut message = None::<String>;
        while stream.read_line(&mut line).await? > 0 {
            let refusal = *self.refusal.lock();
            if let Some((_, answer)) =
                refusal.filter(|(command, _)| message.is_none() && line.starts_with(command))
            {
                stream.write_all(format!("{answer}\r\n").as_bytes()).await?;
                line.clear();
                continue;
            }
            let answer = match (message.take(), line.trim_end()) {
                (Some(text), ".") => {
                    self.deliver(parse_message(&text));
                    "250 accepted\r\n"
                }
                (Some(text), _) => {
                    message = Some(text + &line);
                    ""
                }
                (None, "DATA") => {
                    message = Some(String::new());
                    "354 go on\r\n"
                }
                (None, "QUIT") => "221 bye\r\n",
                (None, _) => "250 ok\r\n",
            };
            stream.write_all(answer.as_bytes()).await?;
            line.clear();
        }
        Ok(())
    }
}

/// Reads a mail whose first part is plain text.
fn parse_message(message: &str) -> ReceivedMail {
    let (head, parts) = message
        .split_once("\r\n\r\n")
        .expect("find the end of the header");
    let (part_head, first_part) = parts
        .split_once("\r\n\r\n")
        .expect("find the end of the part's header");
    // a line of the text may begin with `--` too
    let boundary = part_head.lines().find(|line| line.starts_with("--"));
    let boundary = boundary.expect("find the boundary");
    let (text, _) = first_part
        .split_once(&format!("\r\n{boundary}"))
        .expect("find the end of the part");
    let unfolded = head.replace("\r\n ", " ");
    let header = |name: &str| {
        let value = unfolded.lines().find_map(|line| line.strip_prefix(name));
        decode_words(value.expect("find a header"))
    };
    let text = if part_head.contains("base64") {
        decode_base64(&text.replace("\r\n", ""))
    } else if part_head.contains("quoted-printable") {
        decode_quoted_printable(text)
    } else {
        text.to_owned()
    };
    ReceivedMail {
        to: header("To: "),
        subject: header("Subject: "),
        text: text.replace("\r\n", "\n"),
    }
}

/// Decodes the words of a header that are not ASCII (RFC 2047).
fn decode_words(header: &str) -> String {
    let joined = header.replace("?= =?", "?==?");
    let mut pieces = joined.split("=?utf-8?b?");
    let mut decoded = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (word, rest) = piece.split_once("?=").expect("find the end of a word");
        decoded += &(decode_base64(word) + rest);
    }
    decoded
}

fn decode_base64(text: &str) -> String {
    String::from_utf8(BASE64_STANDARD.decode(text).expect("decode base64")).expect("decode UTF-8")
}

fn decode_quoted_printable(text: &str) -> String {
    let joined = text.replace("=\r\n", "");
    let mut pieces = joined.split('=');
    let mut bytes = pieces.next().unwrap_or_default().as_bytes().to_vec();
    for piece in pieces {
        let (hex, rest) = piece.split_at(2);
        bytes.push(u8::from_str_radix(hex, 16).expect("decode a byte"));
        bytes.extend(rest.bytes());
    }
    String::from_utf8(bytes).expect("decode UTF-8")
}

impl TestBrowser {
    /// Signs up by the link in a mail. The browser is signed in then.
    pub async fn sign_up_by_mail(&mut self, mailbox: &TestMailbox, email: &str) {
        let asked = self.form("/signup", &[("email", email)]).await;
        assert_eq!(asked.status(), 200, "ask for the mail");
        let mail = mailbox.receive(email, "Create your account").await;
        let created = self
            .form(
                mail.path(),
                &[("first_name", "Ada"), ("password", PASSWORD)],
            )
            .await;
        assert_eq!(created.status(), 303, "create the account");
    }
}
