//! What `sojourn app` checks and tells about apps that use the Redis port.

use std::io::{self, IsTerminal as _};
use std::net::IpAddr;

use clap::Args;
use sojourn_base::config::{ListenAddress, Member, SettingValues};
use sojourn_control::AppRequest;
use sojourn_control::protocol::{
    AppDetails, RedisUse, SettingsFinding, UnauthenticatedRedisClient,
};

use crate::settings::change_output::print_finding;
use crate::terminal::confirmation::confirm;
use crate::terminal::headings;
use crate::terminal::output::{Table, count_keys};
use crate::{CommonArgs, Failure};

/// The names of these options, for the rules of clap.
pub(super) const SESSION_FLAGS: [&str; 5] = [
    "cache",
    "cache_db",
    "session_prefix",
    "session_user",
    "sojourn_users",
];

/// Which keys of an app are a cache, and which are sessions and whose.
#[derive(Debug, Default, PartialEq, Eq, Args)]
pub(super) struct SessionFlags {
    /// Keys with this prefix are a cache, whose oldest strings and hashes are evicted when memory is short; can be repeated; '' for none
    #[arg(long, value_name = "PREFIX", value_parser = parse_cache_prefix, help_heading = headings::REDIS)]
    cache: Option<Vec<String>>,
    /// All its keys in this database are such a cache; can be repeated; '' for none
    #[arg(long, value_name = "N", help_heading = headings::REDIS)]
    cache_db: Option<Vec<String>>,
    /// Keys with this prefix are sessions, whatever their value is; most libraries need none; can be repeated; '' for none
    #[arg(long, value_name = "PREFIX", help_heading = headings::REDIS)]
    session_prefix: Option<Vec<String>>,
    /// Where its sessions have the user's ID, such as account/id; most apps need none; can be repeated; '' for none
    #[arg(long, value_name = "PATH", help_heading = headings::REDIS)]
    session_user: Option<Vec<String>>,
    /// The IDs in the sessions in its namespace are those of Sojourn's users, so a password reset revokes them
    #[arg(long, value_name = "BOOL", num_args = 0..=1, require_equals = true, default_missing_value = "true", help_heading = headings::REDIS)]
    sojourn_users: Option<bool>,
}

impl SessionFlags {
    pub(super) fn enter(&self, app: &str, values: &mut SettingValues) -> Result<(), Failure> {
        if let Some(prefixes) = &self.cache {
            let prefixes = prefixes.iter().filter(|prefix| !prefix.is_empty()).cloned();
            values.enter(Member::AppCache.of(app), prefixes.collect())?;
        }
        if let Some(numbers) = &self.cache_db {
            let key = Member::AppCacheDbs.of(app);
            let numbers = key.parse_text(&numbers.join(","));
            values.enter(key, numbers)?;
        }
        if let Some(prefixes) = &self.session_prefix {
            let prefixes = prefixes
                .iter()
                .filter_map(|prefix| parse_prefix(prefix).ok());
            values.enter(Member::AppSessionPrefixes.of(app), prefixes.collect())?;
        }
        if let Some(paths) = &self.session_user {
            let paths = paths.iter().filter(|path| !path.is_empty()).cloned();
            values.enter(Member::AppSessionUser.of(app), paths.collect())?;
        }
        if let Some(has_sojourn_users) = self.sojourn_users {
            values.enter(Member::AppSojournUsers.of(app), has_sojourn_users.into())?;
        }
        Ok(())
    }
}

/// Reads a prefix, which people often write as a pattern of Redis: `shop:*`.
pub(super) fn parse_prefix(text: &str) -> Result<String, &'static str> {
    match text.trim_end_matches('*') {
        "" => Err("a prefix cannot be empty; with --redis, an app can use any key"),
        prefix => Ok(prefix.to_owned()),
    }
}

/// Like [`parse_prefix`], but the empty text removes all.
fn parse_cache_prefix(text: &str) -> Result<String, &'static str> {
    if text.is_empty() {
        return Ok(String::new());
    }
    parse_prefix(text).map_err(|_| "to make all keys of a database a cache, use --cache-db N")
}

/// Says where a printed URL works, unless it has a host name that the operator has chosen.
pub(super) fn describe_reach(url: &str) -> Option<String> {
    let (_, address) = url.rsplit_once('@')?;
    if address.starts_with('/') {
        return Some(
            "note: this URL works on the node's own machine\n  hint: if a library cannot read it, give it the \
             socket's path and the password separately"
                .to_owned(),
        );
    }
    if url.starts_with("redis:") && address == ListenAddress::AUTOMATIC_REDIS.to_string() {
        return Some(
            "note: this URL works on the node's own machine, and wherever `sojourn connect` runs\n  hint: for an app \
             on another machine, `sojourn cluster token --connector` prints the token that this command needs"
                .to_owned(),
        );
    }
    let (host, port) = address.rsplit_once(':')?;
    let ip = host.trim_matches(['[', ']']).parse::<IpAddr>().ok();
    let is_local = host == "localhost" || ip.is_some_and(|ip| ip.is_loopback());
    let has_tls = url.starts_with("rediss:");
    let reach = match (is_local, has_tls) {
        (true, false) => "on the node's own machine".to_owned(),
        (true, true) => format!(
            "only on the node's own machine, and only if its certificate is valid for {host}"
        ),
        (false, true) if ip.is_some() => {
            format!("only if the node's certificate is valid for {host}")
        }
        (false, _) => return None,
    };
    let name = if has_tls {
        "a host name in the certificate"
    } else {
        "the node's host name"
    };
    Some(format!(
        "note: this URL works {reach}\n  hint: an app on another machine needs a redis.listen that it can reach, and \
         {name} in its URL; with redis.advertise = \"HOST:{port}\", commands print that URL"
    ))
}

/// Says whether a new app can connect, and whether it finds keys of an earlier one.
///
/// The app exists and its password was printed, so a failure here must not fail the command.
pub(super) fn advise_new_app(common: &CommonArgs, app: &AppDetails, reach: Option<&str>) {
    let name = &app.name;
    let request = AppRequest::CheckRedisPort { name: name.clone() };
    let findings: Vec<SettingsFinding> = common.call_node(request).unwrap_or_default();
    findings.iter().for_each(print_finding);
    if !app.has_namespace {
        return;
    }
    if app.used_bytes > 0
        && let Some(keys @ 1..) = count_keys_of(common, name)
    {
        eprintln!(
            "note: the namespace already has {}, from an earlier app with this name\n  hint: FLUSHALL at this URL \
             deletes them",
            count_keys(keys)
        );
    }
    if let Some(note) = reach.filter(|_| findings.is_empty()) {
        eprintln!("{note}");
    }
}

/// Tells an operator at a terminal what replacing a password at once does, and asks if the app is in use.
///
/// Scripts are not asked, because they run this command after a leak.
pub(super) fn confirm_revoked_password(common: &CommonArgs, name: &str) -> Result<(), Failure> {
    if !io::stderr().is_terminal() {
        return Ok(());
    }
    let apps: Vec<AppDetails> = common.call_node(AppRequest::List).unwrap_or_default();
    let has_password = |app: &AppDetails| app.name == name && app.has_password();
    if !apps.iter().any(has_password) {
        return Ok(());
    }
    eprintln!(
        "warning: running instances of {name} fail until they have the new password, and may sign their users out\n  \
         hint: with --overlap, the previous password stays valid until --finish"
    );
    let must_ask = io::stdin().is_terminal()
        && find_use(common, name).is_none_or(|found| found.may_have_clients);
    if must_ask && !confirm("The app may be running. Revoke its password now?")? {
        return Err(Failure::Other(
            "the password was not replaced\n  hint: nothing was changed".into(),
        ));
    }
    Ok(())
}

/// `None` if the node cannot tell.
pub(super) fn find_use(common: &CommonArgs, name: &str) -> Option<RedisUse> {
    common
        .call_node(AppRequest::RedisUse { name: name.into() })
        .ok()
}

/// `None` if the node cannot tell.
pub(super) fn count_keys_of(common: &CommonArgs, name: &str) -> Option<u64> {
    common
        .call_node(AppRequest::CountKeys { name: name.into() })
        .ok()
}

/// Asks the operator before the first app locks out connected clients that have no credentials.
pub(super) fn confirm_lockout(common: &CommonArgs) -> Result<(), Failure> {
    let clients: Vec<UnauthenticatedRedisClient> = common.call_node(AppRequest::OpenClients)?;
    if clients.is_empty() {
        return Ok(());
    }
    eprintln!(
        "These clients of the Redis port have no credentials. They are rejected once there is an app:"
    );
    let row = |client: UnauthenticatedRedisClient| {
        vec![
            client.node.to_string(),
            client.id.to_string(),
            client.address,
            client.name,
            client.command,
        ]
    };
    let mut table = Table::new(&["NODE", "ID", "ADDRESS", "NAME", "LAST COMMAND"]);
    table.print_rows(&mut io::stderr(), clients.into_iter().map(row).collect())?;
    if !io::stdin().is_terminal() {
        let hint = "give these clients the name and password of an app, or use --yes";
        return Err(Failure::because(
            "no app was added",
            "clients without credentials are connected",
            hint,
        ));
    }
    if confirm("Add the app?")? {
        Ok(())
    } else {
        Err(Failure::Other(
            "no app was added\n  hint: nothing was changed".into(),
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn note_says_where_a_url_works() {
        for (url, expected) in [
            (
                "redis://a:p@127.0.0.1:3003",
                "works on the node's own machine",
            ),
            ("redis://a:p@[::1]:6379", "redis.advertise = \"HOST:6379\""),
            (
                "rediss://a:p@127.0.0.1:6379",
                "own machine, and only if its certificate",
            ),
            (
                "rediss://a:p@10.0.0.7:6379",
                "certificate is valid for 10.0.0.7",
            ),
            ("unix://a:p@/run/redis.sock", "the socket's path"),
        ] {
            let note = describe_reach(url).expect(url);
            assert!(note.contains(expected), "{note}");
        }
        for url in [
            "redis://a:p@10.0.0.7:6379",
            "rediss://a:p@sessions.internal:6379",
        ] {
            assert_eq!(describe_reach(url), None);
        }
    }
}
