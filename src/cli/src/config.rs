//! `sojourn config`: prints and checks settings. Needs no running node.

use std::io::{self, IsTerminal as _, Write};

use clap::Subcommand;
use sojourn_base::config::Settings;

use super::terminal::output;
use super::{CommonArgs, Failure};

#[derive(Debug, Subcommand)]
pub(super) enum ConfigCommand {
    /// Print every setting with its value, default and meaning, as TOML
    #[command(after_help = "\
Examples:
  sojourn config print --config sojourn.toml > all.toml
  sojourn config print --defaults > sojourn.toml

Secrets are never printed. The output shows this node's configuration file and environment variables. For the \
effective cluster-wide settings, use `sojourn settings show`.")]
    Print {
        /// Print JSON instead, with the source of each value
        #[arg(long)]
        json: bool,
        /// Print the defaults instead, commented out, as a template for a new file
        #[arg(long, conflicts_with = "json")]
        defaults: bool,
    },
    /// Validate the configuration and the TLS files that it refers to
    #[command(after_help = "Example:\n  sojourn config check --config sojourn.toml")]
    Check,
}

impl ConfigCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        if let Self::Print { defaults: true, .. } = self {
            return Ok(out.write_all(Settings::defaults_to_toml().as_bytes())?);
        }
        let settings = common.load_settings()?;
        if matches!(self, Self::Print { .. }) && io::stderr().is_terminal() {
            eprintln!(
                "note: this is the local configuration; `sojourn settings show` prints the effective cluster-wide \
                 settings"
            );
        }
        match self {
            Self::Print { json: true, .. } => output::print_json(out, &settings.to_rows()?)?,
            Self::Print { json: false, .. } => out.write_all(settings.to_toml()?.as_bytes())?,
            Self::Check => {
                let config = settings.validate()?;
                sojourn_node::check_tls_files(&config)?;
                sojourn_node::check_apps(&config).map_err(|e| Failure::Usage(e.to_string()))?;
                let access_warnings = sojourn_node::check_file_access(&config)
                    .map_err(|e| Failure::Usage(e.to_string()))?;
                if let Some(problem) = config.check_public_suffix() {
                    return Err(Failure::Usage(problem.to_string()));
                }
                config
                    .warnings()
                    .iter()
                    .chain(&access_warnings)
                    .try_for_each(|warning| writeln!(out, "warning: {warning}"))?;
                for note in config.notes() {
                    writeln!(out, "note: {note}")?;
                }
                writeln!(out, "the settings are valid")?;
            }
        }
        Ok(())
    }
}
