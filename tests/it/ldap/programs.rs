//! Programs: Debian's OpenLDAP, Samba and 389 Directory Server on loopback, unpacked without their services.

use std::fs;
use std::io::Write as _;
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use tempfile::TempDir;

use super::server::{BASE, READER, READER_PASSWORD, dn_of, password_of};
use crate::harness::free_address;
use crate::kit::process::Process;

const ROOT_PASSWORD: &str = "R00t of the test";
/// 389 Directory Server first imports its entries, which is slow on a busy machine.
const START_TIMEOUT: Duration = Duration::from_secs(120);

/// The server ends when this is dropped.
pub struct RealDirectory {
    pub url: String,
    /// The value for `outbound.ca_file`.
    pub ca_file: String,
    /// The account that may change entries.
    root: String,
    program: Process,
    dir: TempDir,
}

/// The folder that stands for `/` in the package of a program in `usr/sbin`.
fn find_package(program: &str) -> PathBuf {
    let path = std::env::var_os("PATH").expect("read PATH");
    let found = std::env::split_paths(&path).find_map(|it| it.join(program).canonicalize().ok());
    let found = found.unwrap_or_else(|| panic!("find {program}; hint: tests/all installs it"));
    found
        .ancestors()
        .nth(3)
        .expect("find the package")
        .to_owned()
}

/// Its package also contains a library.
fn slapd() -> Command {
    let folder = format!("usr/lib/{}-linux-gnu", std::env::consts::ARCH);
    let mut command = Command::new("slapd");
    command.env("LD_LIBRARY_PATH", find_package("slapd").join(folder));
    command
}

fn run(command: &mut Command, input: &str) {
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let mut child = command
        .spawn()
        .unwrap_or_else(|e| panic!("{command:?}: {e}"));
    let stdin = child.stdin.take();
    let written = stdin.expect("open the input").write_all(input.as_bytes());
    let output = child.wait_with_output().expect("wait for the program");
    let errors = String::from_utf8_lossy(&output.stderr);
    assert!(
        output.status.success() && written.is_ok(),
        "{command:?}: {errors}"
    );
}

/// Writes `cert.pem` and `key.pem`. Without a name, the certificate has no subject alternative name.
fn write_certificate(dir: &Path, name: Option<&str>) {
    let names: Vec<String> = name.into_iter().map(str::to_owned).collect();
    let own = rcgen::generate_simple_self_signed(names).expect("create a certificate");
    fs::write(dir.join("cert.pem"), own.cert.pem()).expect("write the certificate");
    fs::write(dir.join("key.pem"), own.signing_key.serialize_pem()).expect("write the key");
    // Samba demands it
    run(
        Command::new("chmod").arg("600").arg(dir.join("key.pem")),
        "",
    );
}

/// A person in OpenLDAP.
pub fn person_ldif(name: &str) -> String {
    format!(
        "dn: {}\nobjectClass: inetOrgPerson\ncn: {name}\nsn: Stout\nmail: {name}@example.com\nuserPassword: {}\n\n",
        dn_of(name),
        password_of(name)
    )
}

/// As `unicodePwd` takes it.
pub fn encode_password(password: &str) -> String {
    let quoted = format!("\"{password}\"");
    let bytes: Vec<u8> = quoted.encode_utf16().flat_map(u16::to_le_bytes).collect();
    BASE64_STANDARD.encode(bytes)
}

/// The base with these further lines, its two units and the reader.
fn tree_ldif(more: &str) -> String {
    format!(
        "dn: {BASE}\nobjectClass: domain\n{more}\ndn: ou=people,{BASE}\nobjectClass: organizationalUnit\n\n\
         dn: ou=groups,{BASE}\nobjectClass: organizationalUnit\n\n\
         dn: {READER}\nobjectClass: organizationalRole\nobjectClass: simpleSecurityObject\n\
         userPassword: {READER_PASSWORD}\n\n"
    )
}

impl RealDirectory {
    /// OpenLDAP with these entries below `ou=people` and `ou=groups`. It sends at most `size_limit` entries.
    pub async fn openldap(entries: &str, size_limit: &str, has_name: bool) -> Self {
        Self::openldap_with(entries, size_limit, has_name, "overlay ppolicy\n").await
    }

    /// Like [`Self::openldap`], with `more` lines of `slapd.conf` in place of the password policy.
    pub async fn openldap_with(
        entries: &str,
        size_limit: &str,
        has_name: bool,
        more: &str,
    ) -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        write_certificate(dir.path(), has_name.then_some("127.0.0.1"));
        let package = find_package("slapd");
        let (package, own) = (package.display(), dir.path().display());
        let root = format!("cn=root,{BASE}");
        let config = format!(
            "include {package}/etc/ldap/schema/core.schema\ninclude {package}/etc/ldap/schema/cosine.schema\n\
             include {package}/etc/ldap/schema/nis.schema\n\
             include {package}/etc/ldap/schema/inetorgperson.schema\nmodulepath {package}/usr/lib/ldap\n\
             moduleload back_mdb\nmoduleload ppolicy\nallow bind_anon_dn\nsizelimit {size_limit}\n\
             TLSCertificateFile {own}/cert.pem\nTLSCertificateKeyFile {own}/key.pem\n\
             database mdb\nmaxsize 1073741824\ndbnosync\ndirectory {own}\nsuffix {BASE}\nrootdn {root}\n\
             rootpw \"{ROOT_PASSWORD}\"\nindex objectClass,entryUUID eq\n{more}"
        );
        let file = dir.path().join("slapd.conf");
        fs::write(&file, config).expect("write the configuration");
        let all = tree_ldif("") + entries;
        run(slapd().args(["-T", "add", "-q", "-f"]).arg(&file), &all);
        let address = free_address();
        let mut server = slapd();
        server
            .args(["-d", "0", "-h", &format!("ldaps://{address}"), "-f"])
            .arg(&file);
        Self::start(server, address, root, dir).await
    }

    /// 389 Directory Server without TLS, which has imported these entries from a file. It needs root.
    pub async fn ds389(entries: &str) -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        // for `ca_file`
        write_certificate(dir.path(), None);
        let right = format!(
            "aci: (targetattr != \"userPassword\")(version 3.0; acl \"reader\"; \
             allow (read, search) userdn = \"ldap:///{READER}\";)\n"
        );
        let all = tree_ldif(&right) + entries;
        fs::write(dir.path().join("entries.ldif"), all).expect("write the entries");
        let address = free_address();
        let script = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/shell/start_389");
        let mut server = Command::new("unshare");
        server
            .args(["--mount", "sh", script])
            .arg(find_package("ns-slapd"))
            .arg(dir.path())
            .arg(address.port().to_string())
            .arg(ROOT_PASSWORD);
        let mut started = Self::start(server, address, "cn=root".to_owned(), dir).await;
        started.url = format!("ldap://{address}");
        started
    }

    /// A domain controller of `example.com`. Its ports are fixed, so it needs root, and an IP address of its own.
    pub async fn samba() -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let [high, low] = free_address().port().to_be_bytes();
        let address = SocketAddr::from(([127, high, low, 1], 636));
        write_certificate(dir.path(), Some(&address.ip().to_string()));
        let own = dir.path().display();
        let mut provision = Command::new("samba-tool");
        provision
            .args([
                "domain",
                "provision",
                "--realm=EXAMPLE.COM",
                "--domain=EXAMPLE",
                "--host-name=dc1",
            ])
            .args([
                "--server-role=dc",
                "--dns-backend=NONE",
                "--configfile=/dev/null",
            ])
            .args([
                "--option=interfaces=lo",
                "--option=bind interfaces only=yes",
            ])
            .args([
                format!("--targetdir={own}"),
                format!("--adminpass={ROOT_PASSWORD}"),
            ]);
        run(&mut provision, "");
        let options = [
            "server services=ldap".to_owned(),
            format!("interfaces={}/8", address.ip()),
            format!("pid directory={own}"),
            format!("ncalrpc dir={own}/ncalrpc"),
            format!("log file={own}/log"),
            format!("tls certfile={own}/cert.pem"),
            format!("tls keyfile={own}/key.pem"),
            "tls cafile=".to_owned(),
        ];
        // Samba loads its modules from a fixed folder, so it gets its own view of that one
        let script = r#"modules=$(echo /usr/lib/*/samba)
            [ "$0" = / ] || mount -t overlay overlay -o "lowerdir=$0$modules:$modules" "$modules"
            exec samba "$@""#;
        let mut server = Command::new("unshare");
        server
            .args(["--mount", "sh", "-ec", script])
            .arg(find_package("samba"))
            .args([
                "--interactive",
                "--model=single",
                &format!("--configfile={own}/etc/smb.conf"),
            ])
            .args(options.map(|option| format!("--option={option}")));
        Self::start(server, address, "Administrator@example.com".to_owned(), dir).await
    }

    async fn start(mut server: Command, address: SocketAddr, root: String, dir: TempDir) -> Self {
        // Samba ends with its input
        let program = server
            .stdin(Stdio::piped())
            .stdout(Stdio::null())
            .spawn()
            .map(Process::killed_on_drop);
        let mut started = Self {
            url: format!("ldaps://{address}"),
            ca_file: dir.path().join("cert.pem").display().to_string(),
            root,
            program: program.expect("start the server"),
            dir,
        };
        let deadline = Instant::now() + START_TIMEOUT;
        while TcpStream::connect(address).is_err() {
            let status = started.program.try_wait().expect("check the server");
            assert!(
                status.is_none() && Instant::now() < deadline,
                "the server does not listen: {status:?}"
            );
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
        started
    }

    /// A program of `ldap-utils` that binds as the root.
    fn client(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command
            .args(["-x", "-H", &self.url, "-D", &self.root, "-w", ROOT_PASSWORD])
            .env("LDAPTLS_CACERT", self.dir.path().join("cert.pem"));
        command
    }

    /// Applies LDIF. A record without `changetype` adds an entry.
    pub fn change(&self, ldif: &str) {
        run(self.client("ldapmodify").arg("-a"), ldif);
    }

    /// The people and groups as LDIF, with operational attributes.
    ///
    /// It has no passwords, and no times of creation, which are in the future of a test node.
    pub fn export(&self) -> String {
        let left_out = ["userPassword:", "createTimestamp:", "whenCreated:"];
        let mut ldif = String::new();
        for unit in ["people", "groups"] {
            let base = format!("ou={unit},{BASE}");
            let mut search = self.client("ldapsearch");
            search.args(["-LLL", "-o", "ldif-wrap=no", "-b", &base, "*", "+"]);
            let output = search.output().expect("run ldapsearch");
            assert!(output.status.success(), "{output:?}");
            let text = String::from_utf8_lossy(&output.stdout);
            let lines = text.split_inclusive('\n');
            ldif.extend(lines.filter(|line| !left_out.iter().any(|it| line.starts_with(it))));
        }
        ldif
    }

    pub fn replace(&self, dn: &str, attribute: &str, value: &str) {
        self.change(&format!(
            "dn: {dn}\nchangetype: modify\nreplace: {attribute}\n{attribute}: {value}\n"
        ));
    }
}
