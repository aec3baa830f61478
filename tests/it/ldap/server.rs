//! A directory inside the test process, which can fail at any request. `real` uses real servers.
//!
//! It sends small pages, the members of a group in ranges as Active Directory does, and a referral with
//! every page. Like OpenLDAP with `bind_anon_dn`, it accepts an empty password.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Buf as _, BytesMut};
use ldap3::asn1::{PL, StructureTag, TagClass, parse_tag, write};
use parking_lot::{Mutex, MutexGuard};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::TcpListener;
use tokio_rustls::TlsAcceptor;

pub const BASE: &str = "dc=example,dc=com";
pub const READER: &str = "cn=reader,dc=example,dc=com";
pub const READER_PASSWORD: &str = "the reader's passphrase";
const PAGE_ENTRIES: usize = 3;
const RANGE_VALUES: usize = 2;
pub const PASSWORD_POLICY: &str = "1.3.6.1.4.1.42.2.27.8.5.1";

/// Values by the attribute's name in lower case.
pub type Entry = BTreeMap<&'static str, Vec<String>>;

#[derive(Debug, Clone, Copy)]
pub enum Fault {
    Disconnect,
    /// This result code, after the entries of the page.
    Code(u8),
    Garbage,
    /// No response.
    Silence,
}

/// The response to the correct password of a user.
#[derive(Debug, Clone, Copy, Default)]
pub struct BindAnswer {
    pub code: u8,
    pub text: &'static str,
    /// Its OID and its value.
    pub control: Option<(&'static str, &'static [u8])>,
}

/// Bytes in place of a response.
pub struct RawResponse {
    pub start: Vec<u8>,
    /// Follows again and again, until the client disconnects.
    pub repeated: Vec<u8>,
}

#[derive(Default)]
pub struct Data {
    /// By DN.
    pub entries: BTreeMap<String, Entry>,
    /// The attributes that searches do not return.
    pub hidden: &'static [&'static str],
    /// Whether it closes each connection at the first request.
    pub is_down: bool,
    /// Applies to every search after this many more.
    pub fault: Option<(usize, Fault)>,
    /// A search that matches more entries fails after its first page.
    pub size_limit: Option<usize>,
    /// Applies to the binds of users.
    pub bind_fault: Option<Fault>,
    pub bind_answer: BindAnswer,
    /// Replaces [`READER_PASSWORD`].
    pub reader_password: Option<&'static str>,
    /// Delays every response, like a slow link.
    pub latency: Option<Duration>,
    /// Answers every search.
    pub raw_response: Option<Arc<RawResponse>>,
    /// The URL to which it refers.
    pub referral: String,
    /// The DN of each bind that it has received.
    pub binds: Vec<String>,
    pub unbinds: usize,
    added: u32,
}

pub struct TestDirectory {
    pub url: String,
    data: Arc<Mutex<Data>>,
}

pub fn dn_of(name: &str) -> String {
    format!("uid={name},ou=people,{BASE}")
}

pub fn group_dn(name: &str) -> String {
    format!("cn={name},ou=groups,{BASE}")
}

pub fn password_of(name: &str) -> String {
    format!("directory password of {name}")
}

impl Data {
    /// Adds a person with a new stable ID, and returns it.
    pub fn add(&mut self, name: &str) -> String {
        self.added += 1;
        let id = format!("00000000-0000-4000-8000-{:012}", self.added);
        let entry = [
            ("objectclass", "inetOrgPerson".to_owned()),
            ("entryuuid", id.clone()),
            ("uid", name.to_owned()),
            ("mail", format!("{name}@example.com")),
            ("givenname", name.to_owned()),
            ("sn", "Stout".to_owned()),
            ("userpassword", password_of(name)),
        ];
        let entry = entry.map(|(name, value)| (name, vec![value]));
        self.entries.insert(dn_of(name), entry.into());
        id
    }

    pub fn set(&mut self, name: &str, attribute: &'static str, value: &str) {
        let entry = self.entries.get_mut(&dn_of(name)).expect("find the entry");
        entry.insert(attribute, vec![value.to_owned()]);
    }

    /// Gives one person of the directory the attributes of Active Directory.
    pub fn make_windows_user(&mut self, name: &str) {
        for (attribute, value) in [
            ("objectclass", "user"),
            ("objectcategory", "person"),
            ("objectguid", "0123456789abcdef"),
            ("useraccountcontrol", "512"),
            ("accountexpires", "0"),
            ("pwdlastset", "132000000000000000"),
            ("samaccountname", name),
            ("userprincipalname", "a.stout@corp.example"),
        ] {
            self.set(name, attribute, value);
        }
    }

    pub fn remove(&mut self, name: &str) -> Entry {
        self.entries.remove(&dn_of(name)).expect("find the entry")
    }

    pub fn set_group(&mut self, name: &str, members: Vec<String>) {
        let entry = [
            ("objectclass", vec!["groupOfNames".to_owned()]),
            ("cn", vec![name.to_owned()]),
            ("member", members),
        ];
        self.entries.insert(group_dn(name), entry.into());
    }

    /// The responses to a request, each as the parts of a message after its id.
    fn answer(&mut self, request: &[StructureTag]) -> Result<Vec<Vec<StructureTag>>, Fault> {
        let operation = &request[1];
        match operation.id {
            0 if !self.is_down => self.bind(children(operation), request.get(2)),
            3 if !self.is_down => self.search(children(operation), request.get(2)),
            2 => {
                self.unbinds += 1;
                Err(Fault::Disconnect)
            }
            _ => Err(Fault::Disconnect),
        }
    }

    fn bind(
        &mut self,
        fields: &[StructureTag],
        controls: Option<&StructureTag>,
    ) -> Result<Vec<Vec<StructureTag>>, Fault> {
        let (dn, password) = (text(&fields[1]), text(&fields[2]));
        self.binds.push(dn.clone());
        let stored = self.entries.get(&dn).and_then(|it| it.get("userpassword"));
        let code = match self.bind_fault {
            _ if dn == READER => {
                49 * u8::from(password != self.reader_password.unwrap_or(READER_PASSWORD))
            }
            Some(Fault::Code(code)) => code,
            Some(fault) => return Err(fault),
            None if password.is_empty() || password.starts_with('\0') => 0,
            None if stored.is_some_and(|it| it.contains(&password)) => {
                return Ok(vec![self.bind_answer.to_parts(controls)]);
            }
            None => 49,
        };
        Ok(vec![vec![self.result(1, code)]])
    }

    fn search(
        &mut self,
        fields: &[StructureTag],
        controls: Option<&StructureTag>,
    ) -> Result<Vec<Vec<StructureTag>>, Fault> {
        let code = match &mut self.fault {
            Some((0, Fault::Code(code))) => *code,
            Some((0, fault)) => return Err(*fault),
            Some((left, _)) => {
                *left -= 1;
                0
            }
            None => 0,
        };
        let paging = children(&children(controls.expect("find the controls"))[0]);
        let (_, value) = parse_tag(bytes(&paging[1])).expect("parse the control");
        let first: usize = text(&children(&value)[1]).parse().unwrap_or(0);
        let base = text(&fields[0]);
        let mut wanted: Vec<String> = children(&fields[7]).iter().map(text).collect();
        wanted.retain(|name| !self.hidden.contains(&&*name.to_lowercase()));
        let entries = self.entries.iter();
        let found = entries.filter(|(dn, entry)| dn.ends_with(&base) && matches(&fields[6], entry));
        let is_too_many = self.size_limit.is_some_and(|it| found.clone().count() > it);
        let code = if is_too_many { 4 } else { code };
        let page = found.clone().skip(first).take(PAGE_ENTRIES);
        let mut responses: Vec<_> = page
            .map(|(dn, entry)| vec![encode_entry(dn, entry, &wanted)])
            .collect();
        responses.push(vec![application(19, vec![string(&self.referral)])]);
        let next = Some(first + PAGE_ENTRIES).filter(|next| *next < found.count());
        let cookie = next.map(|next| next.to_string()).unwrap_or_default();
        let value = encode(sequence(vec![primitive(2, &[0]), string(&cookie)]));
        let control = sequence(vec![paging[0].clone(), primitive(4, &value)]);
        let controls = constructed(TagClass::Context, 0, vec![control]);
        responses.push(vec![self.result(5, code), controls]);
        Ok(responses)
    }

    fn result(&self, operation: u64, code: u8) -> StructureTag {
        let mut fields = vec![primitive(10, &[code]), string(""), string("")];
        if code == 10 {
            fields.push(constructed(
                TagClass::Context,
                3,
                vec![string(&self.referral)],
            ));
        }
        application(operation, fields)
    }
}

impl BindAnswer {
    /// Like OpenLDAP, it sends the password policy control only on request.
    fn to_parts(self, requested: Option<&StructureTag>) -> Vec<StructureTag> {
        let fields = vec![primitive(10, &[self.code]), string(""), string(self.text)];
        let mut parts = vec![application(1, fields)];
        let mut requested = requested.into_iter().flat_map(children);
        if let Some((name, value)) = self.control
            && (name != PASSWORD_POLICY || requested.any(|it| text(&children(it)[0]) == name))
        {
            let control = sequence(vec![string(name), primitive(4, value)]);
            parts.push(constructed(TagClass::Context, 0, vec![control]));
        }
        parts
    }
}

fn matches(filter: &StructureTag, entry: &Entry) -> bool {
    let values = |name: &StructureTag| entry.get(&*text(name).to_lowercase());
    match filter.id {
        0 => children(filter).iter().all(|it| matches(it, entry)),
        1 => children(filter).iter().any(|it| matches(it, entry)),
        2 => !matches(&children(filter)[0], entry),
        3 => {
            let wanted = text(&children(filter)[1]);
            let mut stored = values(&children(filter)[0]).into_iter().flatten();
            stored.any(|it| it.eq_ignore_ascii_case(&wanted))
        }
        7 => values(filter).is_some(),
        // the only matching rule is Active Directory's bitwise AND
        9 => {
            let mask: u32 = text(&children(filter)[2]).parse().expect("read the mask");
            let mut stored = values(&children(filter)[1]).into_iter().flatten();
            stored.any(|it| it.parse::<u32>().is_ok_and(|bits| bits & mask == mask))
        }
        _ => false,
    }
}

fn encode_entry(dn: &str, entry: &Entry, wanted: &[String]) -> StructureTag {
    let attribute = |wanted: &String| {
        let (name, range) = wanted.split_once(";range=").unwrap_or((wanted, "0-*"));
        let first: usize = range
            .trim_end_matches("-*")
            .parse()
            .expect("read the range");
        let values = entry.get(&*name.to_lowercase())?.get(first..)?;
        let (name, values) = match values.get(..RANGE_VALUES) {
            Some(part) if name == "member" && values.len() > RANGE_VALUES => (
                format!("{name};range={first}-{}", first + RANGE_VALUES - 1),
                part,
            ),
            _ => (wanted.clone(), values),
        };
        let values = values.iter().map(|value| string(value)).collect();
        Some(sequence(vec![
            string(&name),
            constructed(TagClass::Universal, 17, values),
        ]))
    };
    let attributes = wanted.iter().filter_map(attribute).collect();
    application(4, vec![string(dn), sequence(attributes)])
}

fn children(tag: &StructureTag) -> &[StructureTag] {
    match &tag.payload {
        PL::C(children) => children,
        PL::P(_) => &[],
    }
}

fn bytes(tag: &StructureTag) -> &[u8] {
    match &tag.payload {
        PL::P(bytes) => bytes,
        PL::C(_) => &[],
    }
}

fn text(tag: &StructureTag) -> String {
    String::from_utf8_lossy(bytes(tag)).into_owned()
}

fn primitive(id: u64, bytes: &[u8]) -> StructureTag {
    let (class, payload) = (TagClass::Universal, PL::P(bytes.to_vec()));
    StructureTag { class, id, payload }
}

fn constructed(class: TagClass, id: u64, children: Vec<StructureTag>) -> StructureTag {
    let payload = PL::C(children);
    StructureTag { class, id, payload }
}

fn string(text: &str) -> StructureTag {
    primitive(4, text.as_bytes())
}

fn sequence(children: Vec<StructureTag>) -> StructureTag {
    constructed(TagClass::Universal, 16, children)
}

fn application(id: u64, children: Vec<StructureTag>) -> StructureTag {
    constructed(TagClass::Application, id, children)
}

fn encode(tag: StructureTag) -> BytesMut {
    let mut encoded = BytesMut::new();
    write::encode_into(&mut encoded, tag).expect("encode a tag");
    encoded
}

async fn serve(
    mut client: impl AsyncRead + AsyncWrite + Unpin,
    data: Arc<Mutex<Data>>,
) -> std::io::Result<()> {
    let mut received = BytesMut::new();
    loop {
        let Ok((rest, request)) = parse_tag(&received) else {
            if client.read_buf(&mut received).await? == 0 {
                return Ok(());
            }
            continue;
        };
        let length = received.len() - rest.len();
        received.advance(length);
        let request = children(&request);
        let raw = data.lock().raw_response.clone();
        if let Some(raw) = raw.filter(|_| request[1].id == 3) {
            client.write_all(&raw.start).await?;
            client.flush().await?;
            if raw.repeated.is_empty() {
                continue;
            }
            loop {
                client.write_all(&raw.repeated).await?;
            }
        }
        let latency = data.lock().latency;
        if let Some(latency) = latency {
            tokio::time::sleep(latency).await;
        }
        let answer = data.lock().answer(request);
        let responses = match answer {
            Ok(responses) => responses,
            Err(Fault::Garbage) => vec![vec![application(1, Vec::new())]],
            Err(Fault::Silence) => Vec::new(),
            Err(Fault::Disconnect | Fault::Code(_)) => return Ok(()),
        };
        let messages = responses
            .into_iter()
            .map(|parts| [&request[..1], &parts].concat());
        let sent: Vec<u8> = messages.flat_map(|it| encode(sequence(it))).collect();
        client.write_all(&sent).await?;
        client.flush().await?;
    }
}

impl TestDirectory {
    /// A directory with these people.
    pub async fn with(names: &[&str]) -> Self {
        Self::start(names, None).await
    }

    /// Like [`Self::with`], and with `ldaps://` if there is an acceptor.
    pub async fn start(names: &[&str], tls: Option<TlsAcceptor>) -> Self {
        let scheme = if tls.is_some() { "ldaps" } else { "ldap" };
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
        let url = format!(
            "{scheme}://{}",
            listener.local_addr().expect("read the port")
        );
        let data = Arc::<Mutex<Data>>::default();
        for name in names {
            data.lock().add(name);
        }
        let shared = data.clone();
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                let tls = tls.clone();
                let data = shared.clone();
                tokio::spawn(async move {
                    match tls {
                        Some(tls) => serve(tls.accept(client).await?, data).await,
                        None => serve(client, data).await,
                    }
                });
            }
        });
        Self { url, data }
    }

    pub fn data(&self) -> MutexGuard<'_, Data> {
        self.data.lock()
    }

    /// The DNs of the users whose passwords it has received.
    pub fn user_binds(&self) -> Vec<String> {
        let mut binds = self.data().binds.clone();
        binds.retain(|dn| dn != READER);
        binds
    }
}
