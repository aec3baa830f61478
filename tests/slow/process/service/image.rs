//! Image: what `cluster/packages/image` writes, unpacked.
//!
//! The image refuses a program that needs libraries, as that of a test build does. So it is built
//! with the head of a static program, and `container.sh` puts the real one into its place. To test
//! an image of a release with its own program, name its file in `TEST_IMAGE`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;

use super::{project, strings};

/// What an engine knows about an image.
pub struct Image {
    dir: TempDir,
    /// What the `Containerfile` declares.
    config: Value,
    program: PathBuf,
}

impl Image {
    pub fn build() -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let released = std::env::var_os("TEST_IMAGE").map(PathBuf::from);
        if let Some(archive) = &released {
            unpack(archive, dir.path());
        } else {
            let archive = dir.path().join("image.tar");
            write_archive(&archive);
            unpack(&archive, dir.path());
        }
        let files = dir.path().join("files");
        fs::create_dir(&files).expect("create a directory");
        unpack(&dir.path().join("layer.tar"), &files);
        let config = fs::read(dir.path().join("config.json")).expect("read the settings");
        let config: Value = serde_json::from_slice(&config).expect("parse the settings");
        let program = if released.is_some() {
            files.join("usr/local/bin/sojourn")
        } else {
            env!("CARGO_BIN_EXE_sojourn").into()
        };
        Self {
            dir,
            config: config["config"].clone(),
            program,
        }
    }

    /// The program that containers run.
    pub fn program(&self) -> &Path {
        &self.program
    }

    /// The root of its file system.
    pub fn files(&self) -> PathBuf {
        self.dir.path().join("files")
    }

    pub fn entrypoint(&self) -> Vec<String> {
        strings(&self.config["Entrypoint"])
    }

    /// User and group, as numbers: `10001:10001`.
    pub fn user(&self) -> &str {
        self.config["User"].as_str().expect("read the user")
    }

    pub fn environment(&self) -> BTreeMap<String, String> {
        let variables = strings(&self.config["Env"]).into_iter();
        variables
            .map(|variable| {
                let (name, value) = variable.split_once('=').expect("split the variable");
                (name.to_owned(), value.to_owned())
            })
            .collect()
    }

    pub fn health_check(&self) -> Vec<String> {
        let test = strings(&self.config["Healthcheck"]["Test"]);
        assert_eq!(test[0], "CMD", "a health check must not need a shell");
        test[1..].to_vec()
    }
}

/// Puts the head of a static program into an image.
fn write_archive(archive: &Path) {
    let (architecture, machine) = if cfg!(target_arch = "aarch64") {
        ("arm64", 0xb7)
    } else {
        ("amd64", 0x3e)
    };
    // elf(5): 64 bits, little-endian, an executable file without program headers
    let mut head = [0; 64];
    head[..7].copy_from_slice(b"\x7fELF\x02\x01\x01");
    head[16] = 2;
    head[18] = machine;
    head[20] = 1;
    head[52] = 64;
    let program = archive.with_extension("program");
    fs::write(&program, head).expect("write the program");
    let done = Command::new(project("cluster/packages/image"))
        .args([&program, Path::new(architecture), archive])
        .output()
        .expect("build the image");
    let error = String::from_utf8_lossy(&done.stderr);
    assert!(done.status.success(), "{error}");
}

fn unpack(archive: &Path, to: &Path) {
    let status = Command::new("tar")
        .args([Path::new("-C"), to, Path::new("-xf"), archive])
        .status();
    assert!(status.expect("run tar").success());
}

#[test]
#[ignore = "needs root for containers (tests/all)"]
fn same_program_gives_identical_images() {
    let dir = tempfile::tempdir().expect("create a directory");
    let archives = ["one", "two"].map(|name| {
        let archive = dir.path().join(name);
        write_archive(&archive);
        fs::read(archive).expect("read the archive")
    });
    assert!(archives[0] == archives[1], "the archives differ");
}
