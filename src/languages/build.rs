//! Compresses the files in `templates/texts`, without their comments, for `src/language.rs`.
//!
//! Uncompressed, the translations would add about 1 MiB to the binary.

use std::io::{self, Write as _};
use std::path::PathBuf;
use std::{env, fs};

use flate2::Compression;
use flate2::write::DeflateEncoder;

const TEXTS: &str = "../../templates/texts";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-changed={TEXTS}");
    let out_dir = PathBuf::from(env::var_os("OUT_DIR").expect("find Cargo's output directory"));
    for entry in fs::read_dir(TEXTS)? {
        let name = entry?.file_name();
        let path = PathBuf::from(TEXTS).join(&name);
        if path.extension().is_none_or(|extension| extension != "ftl") {
            continue;
        }
        let mut encoder = DeflateEncoder::new(Vec::new(), Compression::best());
        for line in fs::read_to_string(path)?.lines() {
            if !line.starts_with('#') {
                writeln!(encoder, "{line}")?;
            }
        }
        let target = out_dir.join(name).with_extension("deflate");
        fs::write(target, encoder.finish()?)?;
    }
    Ok(())
}
