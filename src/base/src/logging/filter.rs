//! Filter: reads `SOJOURN_LOG`, also if it names modules as an earlier release did.

use tracing_subscriber::filter::Targets;

/// Old and new paths of the modules that log and have moved.
type Moves = &'static [(&'static str, &'static str)];

/// Modules of version 0.2 that are crates now.
const MOVED_IN_0_3: Moves = &[
    ("sojourn_store::raft", "sojourn_raft"),
    ("sojourn_identity::access", "sojourn_access"),
    ("sojourn_identity::users::passwords", "sojourn_passwords"),
    ("sojourn_identity::certificates", "sojourn_certificates"),
];

const MOVED_IN_0_4: Moves = &[
    ("sojourn_raft::store", "sojourn_raft::redb_log"),
    (
        "sojourn_store::state::entries",
        "sojourn_store::state::cache",
    ),
    (
        "sojourn_store::state::user_tables",
        "sojourn_store::state::sqlite::user_tables",
    ),
    (
        "sojourn_identity::authorization::apps",
        "sojourn_identity::apps",
    ),
    (
        "sojourn_identity::authorization::oauth",
        "sojourn_identity::oidc",
    ),
    (
        "sojourn_identity::authorization::webhooks",
        "sojourn_identity::webhooks",
    ),
];

pub(super) fn parse_filter(filter: &str) -> Result<Targets, String> {
    // `Targets` takes an empty part for the level `error`, and a blank for a part of the name
    let parts = filter
        .split(',')
        .map(str::trim)
        .filter(|part| !part.is_empty());
    let parts = std::iter::once("openraft=error").chain(parts);
    let parts: Vec<String> = parts.flat_map(with_crate_names).collect();
    let targets = parts.join(",").parse().map_err(|e| {
        format!(
            "invalid log filter \"{filter}\": {e}\n  hint: SOJOURN_LOG=info, or SOJOURN_LOG=info,sojourn_web=debug"
        )
    })?;
    let targets = with_moved_modules(targets, MOVED_IN_0_3);
    Ok(with_moved_modules(targets, MOVED_IN_0_4))
}

/// Rewrites a part that names a module of `sojourn` or `sojourn_core`, such as `sojourn::web=debug`.
fn with_crate_names(part: &str) -> Vec<String> {
    if let Some(level) = part.strip_prefix("sojourn_core=") {
        let crates = ["base", "store", "identity", "redis", "control"];
        return crates.map(|name| format!("sojourn_{name}={level}")).into();
    }
    let Some(("sojourn" | "sojourn_core", path)) = part.split_once("::") else {
        return vec![part.to_owned()];
    };
    let prefix = match path.split([':', '=']).next().unwrap_or_default() {
        "security" => "sojourn::",
        "config" | "listen" | "logging" => "sojourn_base::",
        "decide" | "raft" | "state" => "sojourn_store::",
        "keyspace" | "resp" => "sojourn_redis::",
        _ => "sojourn_",
    };
    vec![format!("{prefix}{path}")]
}

/// Gives each moved module the level of its old path, unless the filter names the new one.
fn with_moved_modules(targets: Targets, moves: Moves) -> Targets {
    let mut named: Vec<_> = targets.clone().into_iter().collect();
    // a later level replaces an earlier one, so the most specific path comes last
    named.sort_by_key(|(path, _)| path.len());
    let mut inherited = Vec::new();
    for (path, level) in &named {
        for &(old, new) in moves {
            if let Some(rest) = path.strip_prefix(old) {
                inherited.push((format!("{new}{rest}"), *level));
            } else if old.starts_with(path) && !new.starts_with(path) {
                inherited.push((new.to_owned(), *level));
            }
        }
    }
    targets.with_targets(inherited).with_targets(named)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filters_of_earlier_versions_select_the_same_modules() {
        for (filter, target) in [
            ("sojourn=debug", "sojourn_web::authz"),
            ("sojourn::web::authz=debug", "sojourn_web::authz"),
            ("sojourn::security=debug", "sojourn::security"),
            ("sojourn_core=debug", "sojourn_identity::outbox"),
            ("sojourn_core::raft=debug", "sojourn_raft::upgrade"),
            ("sojourn_core=debug", "sojourn_raft::upgrade"),
            ("sojourn_store", "sojourn_raft"),
            ("sojourn_store=debug", "sojourn_store::state"),
            (
                "sojourn_store::raft::rpc=debug",
                "sojourn_raft::rpc::server",
            ),
            ("sojourn_identity=debug", "sojourn_access::ruling"),
            ("sojourn_identity::users=debug", "sojourn_passwords"),
            (
                "sojourn_identity::certificates=debug",
                "sojourn_certificates::order",
            ),
            ("sojourn::resp=debug", "sojourn_redis::resp"),
            ("sojourn_raft::store=debug", "sojourn_raft::redb_log::file"),
            ("sojourn_store::raft::store=debug", "sojourn_raft::redb_log"),
            (
                "sojourn::state::entries=debug",
                "sojourn_store::state::cache",
            ),
            (
                "sojourn_store::state::user_tables=debug",
                "sojourn_store::state::sqlite::user_tables",
            ),
            (
                "sojourn_identity::authorization=debug",
                "sojourn_identity::apps::secret_use",
            ),
            (
                "sojourn_identity::authorization=debug",
                "sojourn_identity::webhooks::sender",
            ),
            (
                "sojourn_identity::authorization::oauth::grant=debug",
                "sojourn_identity::oidc::grant",
            ),
            (
                "sojourn_store=warn,sojourn_store::state::sqlite=debug",
                "sojourn_store::state::sqlite::user_tables",
            ),
        ] {
            let parsed = parse_filter(filter).expect("parse the filter");
            assert!(
                parsed.would_enable(target, &tracing::Level::DEBUG),
                "{filter}"
            );
            assert!(
                !parsed.would_enable("h2", &tracing::Level::ERROR),
                "{filter}"
            );
        }
    }

    #[test]
    fn most_specific_path_decides_for_moved_module() {
        for (filter, is_enabled) in [
            ("sojourn_store::raft=debug,sojourn_store=warn", true),
            ("sojourn_store::raft=warn,sojourn_store=debug", false),
            ("sojourn_raft=warn,sojourn_store=debug", false),
            ("sojourn_store=warn,sojourn=debug", false),
            ("debug,sojourn_store=off", false),
            ("sojourn_store::raft::rpc=debug", false),
            ("sojourn_store::state=debug", false),
        ] {
            let parsed = parse_filter(filter).expect("parse the filter");
            let found = parsed.would_enable("sojourn_raft::upgrade", &tracing::Level::DEBUG);
            assert_eq!(found, is_enabled, "{filter}");
        }
    }
}
