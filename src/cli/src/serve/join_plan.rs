//! Join plan: whether a node founds a cluster, joins one, or waits for a join token.
//!
//! With `--founder`, all nodes of a new cluster have the same command, as the pods of a stateful set
//! must. While nobody has a token, the node with this name founds the cluster, and the others wait
//! until the file of `--join-file` contains one.
//!
//! Once there is a token, the founder joins like any other node. So it founds no second cluster
//! after it has lost its disk.

use std::path::{Path, PathBuf};
use std::time::Duration;

use sojourn_base::config::Config;
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_node::{JoinOptions, NodeProgress, NodeStage};
use tokio::time::sleep;
use tracing::info;

use super::{ServeArgs, read_join_variable, read_token};
use crate::Failure;

const POLL_INTERVAL: Duration = Duration::from_millis(500);

pub enum JoinPlan {
    /// The node is a member, founds a cluster, or has a token.
    Start(JoinOptions),
    WaitForToken(AwaitedToken),
}

/// A token that another node will create.
pub struct AwaitedToken {
    file: PathBuf,
    founder: String,
    /// The name of this node.
    name: String,
    is_learner: bool,
}

impl JoinPlan {
    /// Decides by the flags, and by whether there is data.
    ///
    /// # Errors
    /// There is no valid token, or a new cluster would start with a learner.
    pub fn choose(config: &Config, args: &ServeArgs) -> Result<Self, Failure> {
        let is_new =
            !config.data.join("log.redb").exists() && !sojourn_node::has_diverged(&config.data);
        let join = match (&args.founder, &args.join_file) {
            (Some(founder), Some(file)) if is_new && is_empty(file) => {
                let token = read_join_variable()?;
                if token.is_none() && *founder != config.cluster.name {
                    return Ok(Self::WaitForToken(AwaitedToken {
                        file: file.clone(),
                        founder: founder.clone(),
                        name: config.cluster.name.clone(),
                        is_learner: args.learner,
                    }));
                }
                JoinOptions {
                    has_empty_token: token.is_none() && file.exists(),
                    token,
                    is_learner: args.learner,
                }
            }
            _ if is_new => args.join_options()?,
            _ => args
                .join_options()
                .unwrap_or_else(|failure| ignore_used_token(args, &failure)),
        };
        if join.is_learner && join.token.is_none() && is_new {
            let why =
                "--learner needs --join or --join-file: a new cluster cannot start with a learner";
            return Err(Failure::Usage(why.into()));
        }
        Ok(Self::Start(join))
    }

    /// Waits for the token if there is none yet, for as long as it takes.
    ///
    /// # Errors
    /// The file cannot be read, or contains something else.
    pub async fn join_options(self, progress: &NodeProgress) -> Result<JoinOptions> {
        let awaited = match self {
            Self::Start(options) => return Ok(options),
            Self::WaitForToken(awaited) => awaited,
        };
        info!(
            file = %awaited.file.display(),
            founder = awaited.founder,
            name = awaited.name,
            "waiting for a join token; hint: once the founder is ready, write the output of `sojourn cluster token` \
             there to this file"
        );
        progress.set(NodeStage::Waiting, "it waits for a join token");
        while is_empty(&awaited.file) {
            sleep(POLL_INTERVAL).await;
        }
        let token =
            read_token(&awaited.file).map_err(|failure| Error::Internal(failure.to_string()))?;
        Ok(JoinOptions {
            token: Some(token),
            is_learner: awaited.is_learner,
            ..JoinOptions::default()
        })
    }
}

/// A member does not need the token that it joined with. The file may be deleted by then.
fn ignore_used_token(args: &ServeArgs, failure: &Failure) -> JoinOptions {
    info!(
        cause = Hinted::parse(failure).message,
        "no join token; a node that is a member needs none"
    );
    JoinOptions {
        is_learner: args.learner,
        ..JoinOptions::default()
    }
}

/// Whether the file is missing or has no content. One that cannot be read may contain a token.
fn is_empty(file: &Path) -> bool {
    match std::fs::metadata(file) {
        Ok(metadata) => metadata.len() == 0,
        Err(e) => e.kind() == std::io::ErrorKind::NotFound,
    }
}
