//! Filter: reads `SOJOURN_LOG`.

use tracing_subscriber::filter::Targets;

pub(super) fn parse_filter(filter: &str) -> Result<Targets, String> {
    // `Targets` takes an empty part for the level `error`, and a blank for a part of the name
    let parts = filter
        .split(',')
        .map(str::trim)
        .filter(|part| !part.is_empty());
    let parts: Vec<&str> = std::iter::once("openraft=error").chain(parts).collect();
    parts.join(",").parse().map_err(|e| {
        format!(
            "invalid log filter \"{filter}\": {e}\n  hint: SOJOURN_LOG=info, or SOJOURN_LOG=info,sojourn_web=debug"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filter_selects_modules_by_their_paths() {
        for (filter, target, is_enabled) in [
            ("sojourn=debug", "sojourn_web::authz", true),
            ("warn, sojourn_web=debug,", "sojourn_web::authz", true),
            ("sojourn::security=debug", "sojourn::security", true),
            ("sojourn_store=debug", "sojourn_raft", false),
            ("debug", "openraft", false),
            ("openraft=debug", "openraft", true),
        ] {
            let parsed = parse_filter(filter).expect("parse the filter");
            let found = parsed.would_enable(target, &tracing::Level::DEBUG);
            assert_eq!(found, is_enabled, "{filter}");
        }
    }
}
