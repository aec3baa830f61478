//! `sojourn backup` and `sojourn restore`: the complete state of a cluster as one file.
//! `keys` encrypts and decrypts it, and `report` prints what a restore keeps and revokes.
//!
//! A backup contains password hashes and live sessions, so only its owner can read the file. The
//! command writes it, not the node, so it belongs to the user who runs the command. The file
//! appears only when it is complete. It is encrypted to the node's `backup.recipients`, which the
//! command asks for, because it may be unable to read the node's settings.
//!
//! Both commands also work in pipes, for programs that encrypt or upload backups: `-` stands for
//! standard output and standard input, and anything else that is no regular file is written and
//! read in place. Only disks are refused: a backup would destroy the file system on them.

mod keys;
mod report;

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead as _, BufReader, IsTerminal as _, Write};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _};
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum};
use rustix::fs::FileType;
use rustix::process::geteuid;
use sojourn_base::config::{BackupRecipient, Config};
use sojourn_control::protocol::FinishedBackup;
use sojourn_control::{
    BackupProgress, BackupScope, ClusterRequest, ControlClient, ControlError, ControlResponse,
    NodeRequest, find_owner,
};
use sojourn_node::private_file::{self, PrivateFile};
use sojourn_node::{
    BackupStream, RestoreOptions, RestoreOutcome, RestoreReport, RestoreRequest, RestoredAccess,
    temp_backup_path,
};

use super::terminal::{hints, output};
use super::{CommonArgs, Failure};

/// The name of standard output and standard input on the command line.
const STANDARD_STREAM: &str = "-";

#[derive(Debug, Args)]
pub(super) struct BackupArgs {
    /// File to write, with mode 0600; an existing file is replaced. `-` writes to standard output
    #[arg(required_unless_present_any = ["now", "acknowledge"])]
    file: Option<PathBuf>,
    /// Save the state of this node even if no leader answers; recent writes may be missing, and
    /// revoked sessions may still be valid in the backup
    #[arg(long)]
    stale: bool,
    /// Do not encrypt the backup to the node's `backup.recipients`, for example because another program encrypts it
    #[arg(long, conflicts_with_all = ["now", "acknowledge", "check", "new_key"])]
    plain: bool,
    /// Run the next scheduled backup now, using the node's `backup` settings
    #[arg(long, conflicts_with_all = ["file", "stale", "check", "new_key"])]
    now: bool,
    /// Acknowledge that scheduled backups have stopped or are no longer copied, or that a new cluster
    /// is intended, so that `sojourn status` stops reporting it
    #[arg(long, conflicts_with_all = ["file", "stale", "now", "check", "new_key"])]
    acknowledge: bool,
    /// Check that FILE can be restored, by restoring it into a temporary directory
    #[arg(long, conflicts_with = "stale")]
    check: bool,
    /// File with the private key, for --check of an encrypted backup
    #[arg(long, value_name = "KEY_FILE", requires = "check")]
    key: Option<PathBuf>,
    /// Write a new private key to FILE, and print the public key for `backup.recipients`
    #[arg(long, conflicts_with_all = ["stale", "check"])]
    new_key: bool,
}

/// Where a backup goes.
enum BackupTarget {
    StandardOutput,
    /// A named pipe, or a device such as `/dev/null`.
    InPlace(File),
    NewFile(PrivateFile),
}

impl BackupTarget {
    fn open(path: &Path) -> io::Result<Self> {
        if path == Path::new(STANDARD_STREAM) || is_standard_output(path) {
            return Ok(Self::StandardOutput);
        }
        Self::open_as(path, file_type(path))
    }

    fn open_as(path: &Path, file_type: Option<FileType>) -> io::Result<Self> {
        match file_type {
            Some(FileType::BlockDevice) => Err(io::Error::other("it is a disk")),
            Some(
                FileType::CharacterDevice
                | FileType::Fifo
                | FileType::Socket
                | FileType::Symlink
                | FileType::Unknown,
            ) => OpenOptions::new().write(true).open(path).map(Self::InPlace),
            Some(FileType::RegularFile | FileType::Directory) | None => {
                PrivateFile::create(path).map(Self::NewFile)
            }
        }
    }
}

/// The type of the file to which a path leads, through any links.
fn file_type(path: &Path) -> Option<FileType> {
    let status = rustix::fs::stat(path).ok()?;
    Some(FileType::from_raw_mode(status.st_mode))
}

/// Whether a path such as `/dev/stdout` leads to this command's standard output.
fn is_standard_output(path: &Path) -> bool {
    let output = rustix::fs::fstat(io::stdout());
    rustix::fs::stat(path).is_ok_and(|named| {
        output.is_ok_and(|output| (named.st_dev, named.st_ino) == (output.st_dev, output.st_ino))
    })
}

impl BackupArgs {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        if self.acknowledge {
            common.call_node::<()>(ClusterRequest::AcknowledgeBackups)?;
            return Ok(writeln!(
                out,
                "acknowledged; `sojourn status` no longer reports this problem"
            )?);
        }
        let Some(file) = &self.file else {
            return make_next(common, out);
        };
        if self.check {
            return check(common, file, self.key.as_deref(), out);
        }
        if self.new_key {
            writeln!(out, "{}", keys::create(file)?)?;
            eprintln!(
                "hint: move {} to a safe place; without it, nobody can read the backups",
                file.display()
            );
            return Ok(());
        }
        let name = file.display();
        let failed = |e| {
            Failure::because(
                format!("cannot write {name}"),
                e,
                "choose a directory that you can write to",
            )
        };
        let mut node = common.connect()?;
        let recipients = self.choose_recipients(&mut node, file)?;
        let mut save = |output: &mut dyn Write| self.save(&mut node, &recipients, output);
        match BackupTarget::open(file).map_err(failed)? {
            BackupTarget::StandardOutput if io::stdout().is_terminal() => Err(Failure::Usage(
                "a terminal cannot show a backup\nhint: name a file, or a pipe behind `-`".into(),
            )),
            BackupTarget::StandardOutput => {
                let summary = save(out)?;
                out.flush().map_err(failed)?;
                eprintln!("wrote the backup to standard output {summary}");
                Ok(())
            }
            BackupTarget::InPlace(mut file) => {
                let summary = save(&mut file)?;
                Ok(writeln!(out, "wrote {name} {summary}")?)
            }
            BackupTarget::NewFile(mut file) => {
                let summary = save(&mut file)?;
                file.persist().map_err(failed)?;
                Ok(writeln!(out, "wrote {name} {summary}")?)
            }
        }
    }

    /// The keys to which the backup in `file` is encrypted; none if it is plain.
    fn choose_recipients(
        &self,
        node: &mut ControlClient,
        file: &Path,
    ) -> Result<Vec<BackupRecipient>, Failure> {
        if self.plain {
            return Ok(Vec::new());
        }
        let refusal = |why: &str, hint: &str| {
            let hint = format!("{hint}, or write an unencrypted backup with --plain");
            Failure::because("cannot encrypt the backup", why, &hint)
        };
        let keys = match node.call(NodeRequest::BackupRecipients) {
            Ok(ControlResponse::BackupRecipients(keys)) => keys,
            Ok(_) => return Err(ControlError::UnexpectedResponse.into()),
            Err(ControlError::UnknownRequest) => {
                let why =
                    "the node runs an older version, which does not name its backup.recipients";
                return Err(refusal(why, "use `sojourn backup --now`"));
            }
            Err(error) => return Err(error.into()),
        };
        // the name promises an encryption
        if keys.is_empty() && file.extension().is_some_and(|extension| extension == "age") {
            let why = "its name ends in .age, but the node has no backup.recipients";
            return Err(refusal(why, "set that and restart the node"));
        }
        let recipients: Result<_, String> = keys.iter().map(|key| key.parse()).collect();
        recipients.map_err(|why| refusal(&why, "use the node's version of this program"))
    }

    /// Writes the backup of this node. Returns its size and encryption, in words.
    fn save(
        &self,
        node: &mut ControlClient,
        recipients: &[BackupRecipient],
        output: &mut dyn Write,
    ) -> Result<String, Failure> {
        if recipients.is_empty() {
            let size = indicatif::BinaryBytes(self.receive(node, output)?);
            let why = if self.plain {
                ""
            } else {
                ": the node has no backup.recipients"
            };
            return Ok(format!("({size}), not encrypted{why}"));
        }
        let mut encrypted =
            keys::encrypt(output, recipients).map_err(ControlError::OutputFailed)?;
        let size = indicatif::BinaryBytes(self.receive(node, &mut encrypted)?);
        encrypted.finish().map_err(ControlError::OutputFailed)?;
        Ok(format!("({size}), encrypted to backup.recipients"))
    }

    /// Copies the backup of this node as it is, and returns its size.
    fn receive(
        &self,
        node: &mut ControlClient,
        mut output: &mut dyn Write,
    ) -> Result<u64, Failure> {
        let bar = output::byte_progress_bar("backing up", 0);
        let scope = if self.stale {
            BackupScope::Node
        } else {
            BackupScope::Cluster
        };
        let bytes = node.backup(scope, &mut output, &mut |step| {
            if let BackupProgress::Receiving { done, total } = step {
                bar.set_length(total);
                bar.set_position(done);
            }
        })?;
        bar.finish_and_clear();
        Ok(bytes)
    }
}

/// Has the node make its next backup by schedule now.
fn make_next(common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
    let backup: FinishedBackup = common.call_node(NodeRequest::MakeBackup)?;
    let size = indicatif::BinaryBytes(backup.bytes);
    Ok(writeln!(out, "wrote {} ({size})", backup.file)?)
}

/// Restores a backup into a temporary directory.
fn check(
    common: &CommonArgs,
    file: &Path,
    key: Option<&Path>,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let directory = common.create_temporary(TempDirectory::create)?;
    let RestoreReport {
        accounts,
        user_sessions: sessions,
        saved_at,
        kept_keys,
        dropped_sessions,
        guessed_sessions,
        cached_keys,
        ..
    } = restore(file, key, &directory.0, &RestoreRequest::default())?.report;
    writeln!(
        out,
        "{} can be restored: {accounts} {}, {sessions} {}, newest change {}",
        file.display(),
        if accounts == 1 { "account" } else { "accounts" },
        if sessions == 1 { "session" } else { "sessions" },
        output::format_time(saved_at)
    )?;
    let counts = [kept_keys, dropped_sessions, guessed_sessions];
    let app_keys = cached_keys + counts.iter().flat_map(BTreeMap::values).sum::<u64>();
    if app_keys > 0 {
        writeln!(out, "keys of apps, including their sessions: {app_keys}")?;
    }
    Ok(())
}

/// A directory that only this user can read. Dropping it deletes it.
struct TempDirectory(PathBuf);

impl TempDirectory {
    fn create(parent: &Path) -> io::Result<Self> {
        let path = temp_backup_path(parent);
        fs::DirBuilder::new().mode(0o700).create(&path)?;
        Ok(Self(path))
    }
}

impl Drop for TempDirectory {
    fn drop(&mut self) {
        if let Err(e) = fs::remove_dir_all(&self.0) {
            eprintln!(
                "cannot delete {}: {e}; it contains secrets",
                self.0.display()
            );
        }
    }
}

#[derive(Debug, Args)]
pub(super) struct RestoreArgs {
    /// File that `sojourn backup` wrote; `-` reads it from standard input
    #[arg(required_unless_present_any = ["keep_app_sessions", "drop_sessions", "drop_keys"])]
    file: Option<PathBuf>,
    /// Keep all sessions, also those of apps, access tokens and the refresh tokens of OIDC apps valid, including
    /// those revoked after the backup; unsafe if others had access to the file, because it contains the
    /// session ids
    #[arg(long)]
    keep_sessions: bool,
    /// Keep the sessions that this app stores at the Redis port, including those revoked after the backup; can be
    /// repeated, or have several apps with commas [without APP: those of all apps]
    #[arg(long, value_name = "APP", num_args = 0..=1, default_missing_value = "")]
    keep_app_sessions: Vec<String>,
    /// Delete this app's sessions even if another flag keeps them, and also its keys that are only guessed to be
    /// sessions; can be repeated, or have several apps with commas [without APP: those of all apps]
    #[arg(long, value_name = "APP", num_args = 0..=1, default_missing_value = "")]
    drop_sessions: Vec<String>,
    /// Delete the Redis keys that begin with PREFIX, also in all
    /// namespaces; can be repeated [without PREFIX: all keys]
    #[arg(long, value_name = "PREFIX", num_args = 0..=1, default_missing_value = "")]
    drop_keys: Vec<String>,
    /// Whose apps and access rules the cluster gets; needed if the configuration file admits somebody whom the backup
    /// refuses, or removes an app
    #[arg(long, value_name = "SOURCE")]
    access: Option<AccessSource>,
    /// Only print what would be kept, revoked and changed; the backup is restored into a temporary directory
    #[arg(long)]
    dry_run: bool,
    /// File with the private key, for an encrypted backup
    #[arg(long, value_name = "KEY_FILE")]
    key: Option<PathBuf>,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum AccessSource {
    /// Apply those of the configuration file, and remove those that it has deleted
    File,
    /// Keep those of the backup
    Backup,
}

impl RestoreArgs {
    /// In `restore --drop-sessions FILE`, the parser has taken the file for the value of the flag.
    fn take_file(&mut self) -> Result<PathBuf, Failure> {
        let flags = [
            &mut self.keep_app_sessions,
            &mut self.drop_sessions,
            &mut self.drop_keys,
        ];
        let mut values = flags.into_iter().flatten();
        let is_file = |value: &&mut String| *value == STANDARD_STREAM || Path::new(value).is_file();
        let in_flag = || values.find(is_file).map(std::mem::take).map(PathBuf::from);
        let usage = "the command names no backup that exists\nhint: name the file first, as in `sojourn restore FILE \
                     --keep-app-sessions APP`";
        let file = self.file.take().or_else(in_flag);
        file.ok_or_else(|| Failure::Usage(usage.into()))
    }

    pub(super) fn run(mut self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        let file = self.take_file()?;
        let data = common.load_given_config()?.data;
        private_file::restrict_new_files();
        // the report prints prefixes with a star
        let prefixes = self.drop_keys.iter().map(|it| it.trim_suffix('*'));
        let options = RestoreOptions {
            keeps_sessions: self.keep_sessions,
            dropped_prefixes: prefixes.map(str::to_owned).collect(),
            kept_apps: split_apps(&self.keep_app_sessions),
            dropped_apps: split_apps(&self.drop_sessions),
        };
        let request = RestoreRequest {
            options,
            config: self.find_config(common),
            access: self.access.map(|source| match source {
                AccessSource::File => RestoredAccess::File,
                AccessSource::Backup => RestoredAccess::Backup,
            }),
            is_dry_run: self.dry_run,
        };
        let key = self.key.as_deref();
        if self.dry_run {
            let directory = common.create_temporary(TempDirectory::create)?;
            let outcome = restore(&file, key, &directory.0, &request)?;
            writeln!(out, "dry run: nothing was changed in {}", data.display())?;
            return Ok(report::print_outcome(out, &outcome, &request)?);
        }
        let outcome = restore(&file, key, &data, &request)?;
        let start = match find_other_owner(&data) {
            Some(owner) => {
                format!("as the user {owner}, for example with `systemctl start sojourn`")
            }
            None => hints::complete(&format!("with `sojourn serve --data {}`", data.display())),
        };
        writeln!(
            out,
            "restored into {}; start the node {start}",
            data.display()
        )?;
        Ok(report::print_outcome(out, &outcome, &request)?)
    }

    /// The node's configuration, if trying its first start can tell the operator anything.
    fn find_config(&self, common: &CommonArgs) -> Option<Config> {
        let keeps_backup = matches!(self.access, Some(AccessSource::Backup));
        let why = match common.load_config() {
            Ok(config) => {
                let own = config.own_values();
                let is_worth_trying = if self.dry_run {
                    own.has_entries() || !own.values.is_empty()
                } else {
                    own.has_entries() && !keeps_backup
                };
                if is_worth_trying {
                    return Some(config);
                }
                "this command has read no cluster-wide settings\n  hint: name the node's file with --config".to_owned()
            }
            Err(failure) => failure.to_string(),
        };
        if self.dry_run {
            eprintln!("note: cannot say what the first start will change: {why}");
        }
        None
    }
}

/// The apps that the values of a flag name.
fn split_apps(values: &[String]) -> Vec<String> {
    let mut apps = Vec::new();
    for value in values {
        // only the flag without a value means all apps
        let names = value
            .split(',')
            .filter(|app| value.is_empty() || !app.is_empty());
        apps.extend(names.map(str::to_owned));
    }
    apps
}

/// Restores a backup, and decrypts it if necessary.
fn restore(
    file: &Path,
    key: Option<&Path>,
    data: &Path,
    request: &RestoreRequest,
) -> Result<RestoreOutcome, Failure> {
    let bar = output::byte_progress_bar("restoring", 0);
    let mut progress = |done, total| {
        bar.set_length(total);
        bar.set_position(done);
    };
    let outcome = match open_stream(file, key)? {
        Some(backup) => sojourn_node::restore_stream(backup, data, request, &mut progress)?,
        None => sojourn_node::restore(file, data, request, &mut progress)?,
    };
    bar.finish_and_clear();
    Ok(outcome)
}

/// Opens what cannot be read in place: pipes, and encrypted backups.
fn open_stream(file: &Path, key: Option<&Path>) -> Result<Option<BackupStream>, Failure> {
    if file == Path::new(STANDARD_STREAM) {
        if io::stdin().is_terminal() {
            let why = "a terminal cannot send a backup\nhint: name a file, or send the backup through a pipe";
            return Err(Failure::Usage(why.into()));
        }
        return read_stream("standard input".into(), io::stdin(), key).map(Some);
    }
    let is_file = fs::metadata(file).is_ok_and(|named| named.is_file());
    if !is_file && !fs::metadata(file).is_ok_and(|named| !named.is_dir()) {
        // a directory, or nothing: `restore` says so
        return Ok(None);
    }
    let name = file.display().to_string();
    let failed = |e| Failure::because(format!("cannot read {name}"), e, "check who may read it");
    let mut opened = BufReader::new(File::open(file).map_err(failed)?);
    if is_file && !keys::is_encrypted(opened.fill_buf().map_err(failed)?) {
        return Ok(None);
    }
    read_stream(name, opened, key).map(Some)
}

fn read_stream(
    name: String,
    bytes: impl io::Read + 'static,
    key: Option<&Path>,
) -> Result<BackupStream, Failure> {
    let mut bytes = BufReader::new(bytes);
    // what cannot be read fails again, and is reported then
    let is_encrypted = bytes.fill_buf().is_ok_and(keys::is_encrypted);
    Ok(BackupStream {
        name,
        bytes: if is_encrypted {
            keys::decrypt(bytes, key)?
        } else {
            Box::new(bytes)
        },
    })
}

/// Who owns a directory, if it is not the user who runs this command. A node that another user
/// starts there would write files that the owner cannot open.
fn find_other_owner(directory: &Path) -> Option<String> {
    let uid = fs::metadata(directory).ok()?.uid();
    if uid == geteuid().as_raw() {
        return None;
    }
    Some(find_owner(directory).unwrap_or_else(|| format!("with the id {uid}")))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use rustix::fs::{CWD, Mode, makedev, mknodat};

    use super::*;

    /// Creates a special file and a link to it.
    fn create_with_link(dir: &Path, file_type: FileType) -> [PathBuf; 2] {
        let (file, link) = (dir.join("file"), dir.join("link"));
        // no driver has the number 0, so nothing could be written to a device
        mknodat(
            CWD,
            &file,
            file_type,
            Mode::RUSR | Mode::WUSR,
            makedev(0, 0),
        )
        .expect("create the file");
        symlink(&file, &link).expect("create the link");
        [file, link]
    }

    /// Only root may create a disk, so a socket shows that the type is found through a link.
    #[test]
    fn disk_is_refused_also_through_a_link() {
        let dir = tempfile::tempdir().expect("create a directory");
        for path in create_with_link(dir.path(), FileType::Socket) {
            assert_eq!(file_type(&path), Some(FileType::Socket));
            let refusal = BackupTarget::open_as(&path, Some(FileType::BlockDevice))
                .map(drop)
                .expect_err("open a disk");
            assert_eq!(refusal.to_string(), "it is a disk");
        }
    }

    #[test]
    #[ignore = "needs root to create a device (tests/all)"]
    fn real_block_device_is_refused() {
        let dir = tempfile::tempdir().expect("create a directory");
        for path in create_with_link(dir.path(), FileType::BlockDevice) {
            let refusal = BackupTarget::open(&path)
                .map(drop)
                .expect_err("open a disk");
            assert_eq!(refusal.to_string(), "it is a disk");
        }
    }
}
