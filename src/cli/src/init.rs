//! `sojourn init`: writes the configuration file of one server with automatic HTTPS.
//!
//! It writes where the node will look: to `--config`, to the file of an installed node, or to
//! `sojourn.toml`. It never overwrites a file. The packages install an example in that place, which
//! is renamed if nobody has edited it.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{OpenOptionsExt as _, PermissionsExt as _, fchown};
use std::path::{Path, PathBuf};

use clap::Args;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use serde_json::Value as Json;
use sojourn_base::config::{Config, Setting, SettingsFile, SettingsSources};

use super::terminal::hints;
use super::{CommonArgs, Failure, installed_node};

const HTTPS_PORT: u16 = 443;
/// Operators add secrets later, so only the owner and the node's group may read the file.
const FILE_MODE: u32 = 0o640;
/// Top-level domains that are reserved or customary for private use. No public CA certifies them.
const PRIVATE_DOMAINS: [&str; 12] = [
    "arpa",
    "corp",
    "example",
    "home",
    "internal",
    "intranet",
    "invalid",
    "lan",
    "local",
    "localdomain",
    "private",
    "test",
];

#[derive(Debug, Args)]
pub(super) struct InitArgs {
    /// URL at which browsers will reach Sojourn; passkeys are bound to its host
    #[arg(long, value_name = "URL")]
    url: String,
    /// Contact for the certificate authority (CA). Let's Encrypt sends no expiry notices; Sojourn warns the
    /// admins once mail.smtp is set
    #[arg(long, value_name = "EMAIL")]
    email: Option<String>,
    /// Accept the terms of service of the CA; for Let's Encrypt: https://letsencrypt.org/repository/
    #[arg(long)]
    accept_terms: bool,
    /// Program that sets TXT records, so that the CA need not reach this server (DNS-01)
    #[arg(long, value_name = "FILE")]
    dns_command: Option<PathBuf>,
    /// Get one wildcard certificate for all direct subdomains of this domain
    #[arg(long, value_name = "DOMAIN", requires = "dns_command")]
    wildcard: Option<String>,
    /// ACME directory of your own CA, in place of Let's Encrypt
    #[arg(long, value_name = "URL")]
    acme_directory: Option<String>,
    /// PEM file with the root certificate of your own CA
    #[arg(long, value_name = "FILE", requires = "acme_directory")]
    ca_file: Option<PathBuf>,
}

/// The file to write.
struct Destination {
    file: PathBuf,
    /// Whether the systemd unit reads it.
    is_for_unit: bool,
}

impl InitArgs {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let config = self.check()?;
        let destination = Destination::choose(common);
        let text = render(&config, common.data.as_deref(), &destination);
        if destination.is_for_unit && installed_node::has_unedited_example() {
            let kept = destination.move_aside()?;
            writeln!(out, "moved the package's example to {}", kept.display())?;
        }
        destination.create(&text)?;
        writeln!(out, "wrote {}", destination.file.display())?;
        let steps = list_next_steps(&config, &destination);
        Ok(write!(out, "{}", hints::complete(&steps))?)
    }

    /// Checks the flags with the code that will read the file.
    fn check(&self) -> Result<Config, Failure> {
        let mut flags = vec![(Setting::PublicUrl, self.url.clone(), "--url")];
        for (setting, value, flag) in [
            (Setting::AcmeEmail, &self.email, "--email"),
            (Setting::AcmeWildcard, &self.wildcard, "--wildcard"),
            (
                Setting::AcmeDirectory,
                &self.acme_directory,
                "--acme-directory",
            ),
        ] {
            flags.extend(value.clone().map(|value| (setting, value, flag)));
        }
        for (setting, file, flag) in [
            (Setting::AcmeDnsCommand, &self.dns_command, "--dns-command"),
            (Setting::OutboundCaFile, &self.ca_file, "--ca-file"),
        ] {
            // the node may have another working directory
            let file = file.as_ref().map(std::path::absolute).transpose()?;
            flags.extend(file.map(|file| (setting, file.display().to_string(), flag)));
        }
        let config = Config::load(&SettingsSources {
            file: SettingsFile::Optional(PathBuf::new()),
            environment: Vec::new(),
            flags,
        })?;
        let url = &config.public_url;
        if !url.is_https() || !url.has_dns_name() {
            return Err(Failure::Usage(format!(
                "{url} cannot get a certificate\n  hint: give --url with https and a DNS name, such as \
                 https://id.example.com; on localhost, `sojourn` runs without a file"
            )));
        }
        let host = url.host();
        let is_private = host
            .rsplit_once('.')
            .is_none_or(|(_, last)| PRIVATE_DOMAINS.contains(&last));
        // the variable overrides the file
        let is_ca_in_environment =
            std::env::var_os(Setting::AcmeDirectory.variable()).is_some_and(|it| !it.is_empty());
        if is_private && !has_own_ca(&config) && !is_ca_in_environment {
            return Err(Failure::Usage(format!(
                "no public certificate authority issues a certificate for {host}\n  hint: use a name in a public \
                 domain with --dns-command, which needs no open port, or your own CA with --acme-directory; see \
                 docs/operate/private-networks.md"
            )));
        }
        if !self.accept_terms {
            let terms = if has_own_ca(&config) {
                "them"
            } else {
                "https://letsencrypt.org/repository/"
            };
            return Err(Failure::Usage(format!(
                "the certificate authority requires that you accept its terms of service\n  hint: read {terms}, \
                 then add --accept-terms"
            )));
        }
        Ok(config)
    }
}

impl Destination {
    fn choose(common: &CommonArgs) -> Self {
        let of_unit = installed_node::settings_file();
        let file = match (&common.config, common.installed_node()) {
            (Some(file), _) => file.clone(),
            (None, Some(_)) => of_unit.clone(),
            (None, None) => PathBuf::from("sojourn.toml"),
        };
        Self {
            is_for_unit: std::path::absolute(&file).is_ok_and(|file| file == of_unit),
            file,
        }
    }

    fn move_aside(&self) -> Result<PathBuf, Failure> {
        let kept = self.file.with_extension("toml.example");
        renameat_with(CWD, &self.file, CWD, &kept, RenameFlags::NOREPLACE)
            .map_err(|cause| explain(&kept, &cause.into()))?;
        Ok(kept)
    }

    fn create(&self, text: &str) -> Result<(), Failure> {
        let failed = |cause: io::Error| explain(&self.file, &cause);
        if let Some(folder) = self.file.parent() {
            fs::create_dir_all(folder).map_err(|cause| explain(folder, &cause))?;
        }
        let mut options = OpenOptions::new();
        options.write(true).create_new(true).mode(FILE_MODE);
        let file = options.open(&self.file).map_err(failed)?;
        self.fill(file, text).map_err(|cause| {
            // or the next run would refuse to replace what this one has left
            let _ = fs::remove_file(&self.file);
            failed(cause)
        })
    }

    fn fill(&self, mut file: fs::File, text: &str) -> io::Result<()> {
        if let Some(group) = installed_node::find_group_id().filter(|_| self.is_for_unit) {
            fchown(&file, None, Some(group))?;
            // whatever the umask of root is
            file.set_permissions(fs::Permissions::from_mode(FILE_MODE))?;
        }
        file.write_all(text.as_bytes())?;
        file.sync_all()
    }
}

fn explain(path: &Path, cause: &io::Error) -> Failure {
    let path = path.display();
    let hint = match cause.kind() {
        io::ErrorKind::AlreadyExists => {
            return Failure::Other(format!(
                "{path} exists, and is never overwritten\n  hint: edit it, move it away, or name another file with --config"
            ));
        }
        io::ErrorKind::PermissionDenied => "run this with sudo, or name another file with --config",
        _ => "name another file with --config",
    };
    Failure::because(format!("cannot write {path}"), cause, hint)
}

/// A string of JSON is also one of TOML.
fn quote(text: &str) -> String {
    Json::from(text).to_string()
}

fn has_own_ca(config: &Config) -> bool {
    let directory = config.acme.directory.to_string();
    Setting::AcmeDirectory.default_value() != directory
}

/// The lines that follow the usual ones of `[acme]`.
fn render_private_network(config: &Config) -> String {
    let mut text = String::new();
    if has_own_ca(config) {
        text += &format!(
            "directory = {}\n",
            quote(&config.acme.directory.to_string())
        );
    }
    if let Some(wildcard) = &config.acme.wildcard {
        text += &format!("wildcard = {}\n", quote(wildcard.trim_start_matches("*.")));
    }
    if let Some(dns) = &config.acme.dns {
        text += &format!("dns_command = {}\n", quote(&dns.program.to_string_lossy()));
    }
    if let Some(file) = &config.outbound_ca {
        text += &format!(
            "\n[outbound]\nca_file = {}\n",
            quote(&file.to_string_lossy())
        );
    }
    text
}

fn render(config: &Config, data: Option<&str>, destination: &Destination) -> String {
    let url = &config.public_url;
    let port = url.port();
    let data = data.map_or_else(String::new, |data| format!("data = {}\n", quote(data)));
    let email = match &config.acme.email {
        Some(email) => format!("email = {}", quote(email)),
        None => r#"# email = "ops@example.com""#.to_owned(),
    };
    let private_network = render_private_network(config);
    let backups = if destination.is_for_unit {
        quote(&installed_node::backup_folder().to_string_lossy())
    } else {
        quote("backups")
    };
    format!(
        r#"# One server with automatic HTTPS. Restart the node after a change.
# `sojourn config print` lists all settings.

public_url = "{url}"
{data}
[web]
# To accept IPv6 too, write [::] in place of 0.0.0.0.
listen = "0.0.0.0:{port}"
# Redirects HTTP to HTTPS.
redirect_listen = "0.0.0.0:80"
# Obtains and renews certificates, by default from Let's Encrypt.
acme = true

[acme]
accept_terms = true
{email}
{private_network}
[proxy]
# Where the upstreams of apps may be. Add a network such as "10.0.0.0/24" for other machines.
networks = ["127.0.0.1", "::1"]

[backup]
# One backup every night. It contains all secrets, so encrypt it:
# `sojourn backup --new-key FILE` prints a public key for recipients.
folder = {backups}
# recipients = ["age1..."]
"#
    )
}

fn list_next_steps(config: &Config, destination: &Destination) -> String {
    let url = &config.public_url;
    let host = url.host();
    let ports = match url.port() {
        port if config.acme.dns.is_some() => format!("open port {port} to your users only"),
        HTTPS_PORT => "open the ports 443 and 80".to_owned(),
        port => format!("forward port 443 to {port}: the CA connects only to 443"),
    };
    let start = if destination.is_for_unit {
        "Start the node with `systemctl restart sojourn`.\n     \
         Then `sojourn user add you@example.com --admin` creates the first admin."
    } else {
        "Start the node with `sojourn serve`. It prints a link that creates the first admin."
    };
    format!(
        "
Next steps:
  1. Point the DNS records of {host} at this server, and {ports}.
  2. {start}
  3. Protect an app: `sojourn app add NAME --url https://HOST --upstream http://127.0.0.1:8080`
  4. Set mail.smtp and mail.from. Without them, nobody is warned before a certificate expires.
"
    )
}
