//! `sojourn app`: services behind a proxy, and those that share sessions through the Redis port or sign
//! people in through OpenID Connect.

mod backend;
mod close;
mod deploy;
mod listing;
pub(crate) mod profile;
mod redis;
mod remove;
mod set;
pub(crate) mod sign_out;
mod webhook;

use std::io::{self, Write};

use clap::builder::{
    NonEmptyStringValueParser, PossibleValue, PossibleValuesParser, TypedValueParser,
};
use clap::{ArgGroup, Args, Subcommand};
use serde::Serialize;
use sojourn_base::backend_rights::BackendRights;
use sojourn_base::config::Member;
use sojourn_control::AppRequest;
use sojourn_control::protocol::{
    AppChange, AppDetails, AppRegistration, AppWithSecret, ChangedApp, OauthDetails, Password,
    SecretRotation,
};
use sojourn_control::recipes::{ClientLibrary, ClientSettings, SECRET_PLACEHOLDER};

use profile::{AppProfileArgs, describe_entry};
use set::{AppSetArgs, GroupsDelivery, PreferredUsername};

use super::settings::change_output::{
    is_requested, print_dns_hint, print_undo_hint, print_warnings, warn_of_used_secret,
};
use super::terminal::headings;
use super::terminal::hints::quote;
use super::terminal::output::{self, replace_control_chars};
use super::user::password_input::read_secret;
use super::{CommonArgs, Failure};

#[derive(Debug, Subcommand)]
pub(super) enum AppCommand {
    /// Add an app and print its password or client secret; it is shown only once
    #[command(after_help = "\
Examples:
  export REDIS_URL=$(sojourn app add shop --redis)
  sojourn app add docs --url https://docs.example.com --upstream http://127.0.0.1:8080 --allow staff
  sojourn app add till --url https://till.example.com --upstream http://127.0.0.1:8080 --via shop --allow staff
  sojourn app add intranet --url https://intranet.example.com --title Intranet --allow staff
  sojourn app add blog --prefix sess:
  sojourn app add cart --prefix cart: --prefix rl: --share 10 --json
  sojourn app add wiki --callback https://wiki.example.com/callback
  sojourn app add grafana --callback https://grafana.example.com/login/generic_oauth
  sojourn app add store --url https://store.example.com --users manage --user-groups pro
  sojourn app add billing --machine
  sojourn app add deploy --native --device --allow staff

With --redis, the app gets a namespace at the Redis port: 16 databases of its own, in which it can use any key. The \
command prints its URL. Services that share sessions use the same URL. With --callback too, the client secret is also the \
password there.

With --upstream, Sojourn is the reverse proxy: point the DNS name of --url at it. The upstream must be within \
proxy.networks in the configuration file of each node, or only of the node that --via names.

With only --url, the app is behind your own reverse proxy (forward auth) and has no secret.

An app never inherits groups. Without --allow, it admits every approved user, or uses the rule for exactly its URL. If \
another app or rule covers its URL or a callback, it needs --allow or --allow-everyone. Their conditions, such as MFA, \
apply to it too.

With --prefix, the app authenticates at the Redis port with AUTH shop PASSWORD, or with the password alone. It can use \
only the keys that begin with one of its prefixes. Apps may share a prefix, but prefixes must not partly overlap.

An app with the prefix of user sessions (sess:) can read and change the data of every session. With --may-sign-in, \
the app can also sign a user in by writing them into a session. Such a sign-in is valid for /profile and forward \
auth, but never for admins or the account pages.

If redis.password is empty, clients on this machine need no credentials until the first app is added. Then they are \
rejected. The command lists these clients and asks before it adds the app.

With --callback, the app signs people in through OpenID Connect (OIDC). The command prints the issuer, the client id and \
the secret, or with --for the settings of a library. Browsers return only to the callbacks that you name, so write them exactly as the app does.

With --users, the app's backend calls /api/v1/users with the app's name and secret (HTTP Basic).

With --machine, the app calls other services as itself (client credentials). It passes only where an access rule names \
it: see --clients of `sojourn app set`.

With --device, people sign in to a program without a browser by typing a code at /device (device flow).")]
    Add(AppAddArgs),
    /// List apps with prefixes, memory use, callbacks and permissions
    #[command(after_help = "Example:\n  sojourn app list --json")]
    List {
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Show an app and who can access it
    #[command(
        after_help = "Examples:\n  sojourn app show wiki\n  sojourn app show wiki --for authlib"
    )]
    Show {
        /// Name of the app
        name: String,
        /// Print the settings for this library or program instead, with THE_SECRET in place of the client secret
        #[arg(long = "for", value_name = "LIBRARY", value_parser = library_parser(), conflicts_with = "json")]
        library: Option<ClientLibrary>,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
    /// Change an app or who can access it, keeping its password or secret
    #[command(after_help = "\
Examples:
  sojourn app set wiki --title Wiki --logo wiki.svg --allow staff,guests
  sojourn app set wiki --factor 2
  sojourn app set shop --users read --webhook https://shop.example.com/hooks/sojourn
  sojourn app set photos --networks 10.0.0.0/8 --keys
  sojourn app set wiki --upstream http://10.0.0.5:8080 --wait
  sojourn app set shop --share 80
  sojourn app set shop --cache page: --cache-db 1
  sojourn app set shop --session-prefix session:
  sojourn app set blog --prefix sess: --prefix rl:
  sojourn app set wiki --callback https://wiki.example.org/callback
  sojourn app set wiki --logout-url https://wiki.example.org/backchannel-logout
  sojourn app set wiki --groups always --preferred-username username

Each option replaces all previous values of that option. The command prints what it has replaced. Changing the \
prefixes closes the app's Redis connections, so it has to reconnect. Keys with a former prefix stay until they expire.

--factor, --max-age and --networks also apply to the rules inside the app. With --url, those rules move along. If a \
configuration file owns the app, only that file can change its URL, its callbacks and who may enter.

If the app identifies users by preferred_username instead of sub, rename them there at the same time.")]
    Set(AppSetArgs),
    /// Deny all pages of an app and its sign-in, even if a configuration file owns it
    #[command(after_help = "\
Example:
  sojourn app close wiki

The app keeps its groups and rules. No file, restart or undo reopens it, and `sojourn status` notes it until \
`sojourn app open`. Its Redis password and its backend's rights keep working.")]
    Close {
        /// Name of the app
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        name: String,
    },
    /// Let the users of a closed app enter again
    #[command(after_help = "Example:\n  sojourn app open wiki")]
    Open {
        /// Name of the app
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        name: String,
    },
    /// Confirm held sign-outs: sign out the users whom an OIDC app's rules now refuse
    #[command(after_help = "\
Example:
  sojourn app sign-out wiki

Sojourn signs such users out by itself, within seconds. But if they are more than five, and more than a fifth of the \
app's signed-in users, it waits for this command, and `sojourn status` names them. Users who still have access stay \
signed in.")]
    SignOut {
        /// Name of the app
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        name: String,
    },
    /// Remove an app with its rules and its password; its keys stay until they expire
    #[command(
        after_help = "Examples:\n  sojourn app remove shop\n  sojourn app remove shop --delete-keys"
    )]
    Remove {
        /// Name of the app
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        name: String,
        /// Also delete all keys in its namespace; works for an app that was removed earlier, too
        #[arg(long)]
        delete_keys: bool,
    },
    /// Replace the password or client secret of an app and print the new one; it is shown only once
    #[command(after_help = "\
Examples:
  sojourn app rotate shop --overlap    for a lost URL; the running app keeps working
  sojourn app rotate shop --finish     once every instance has the new one
  sojourn app rotate shop              after a leak
  sojourn app rotate wiki && sojourn app rotate wiki --finish
  sojourn app rotate shop --webhook && sojourn app rotate shop --webhook --finish

A new Redis password replaces the previous one immediately, so running apps fail until they have it. At a \
terminal, the command asks first if the app has connected. With --overlap, the previous password stays valid until you run the command with --finish. A client secret is \
always replaced in these two steps.")]
    Rotate {
        /// Name of the app
        #[arg(value_parser = NonEmptyStringValueParser::new())]
        name: String,
        /// Replace the secret that signs its webhooks instead; both secrets sign until --finish or --undo
        #[arg(long, conflicts_with = "secret_stdin")]
        webhook: bool,
        /// Keep the previous password valid until --finish, so that running apps keep working
        #[arg(long, conflicts_with_all = ["finish", "undo"])]
        overlap: bool,
        /// Do not ask for confirmation before the password of a running app is revoked
        #[arg(long)]
        yes: bool,
        /// Complete the rotation: only the new password or secret stays valid
        #[arg(long, conflicts_with_all = ["undo", "json"])]
        finish: bool,
        /// Cancel the rotation: only the previous password or secret stays valid
        #[arg(long, conflicts_with = "json")]
        undo: bool,
        /// Read the new password or client secret from standard input, instead of creating one
        #[arg(long, conflicts_with_all = ["finish", "undo"])]
        secret_stdin: bool,
        /// Print JSON
        #[arg(long)]
        json: bool,
    },
}

#[derive(Debug, Args)]
#[command(group = ArgGroup::new("sign_in").args(["callback", "device"]).multiple(true))]
#[command(group = ArgGroup::new("oauth").args(["callback", "device", "machine", "users", "own_form"]).multiple(true))]
pub(super) struct AppAddArgs {
    /// Name of the app: letters, digits, dots, - and _; for OAuth, it is the client id
    #[arg(value_parser = NonEmptyStringValueParser::new())]
    name: String,
    /// Give the app a namespace at the Redis port, and print its URL
    #[arg(long, required_unless_present_any = ["prefix", "url", "oauth"], conflicts_with_all = ["prefix", "may_sign_in", "public", "native"], help_heading = headings::REDIS)]
    redis: bool,
    /// Instead of a namespace: prefix of the keys that the app may use at the Redis port; can be repeated
    #[arg(long, value_parser = redis::parse_prefix, help_heading = headings::REDIS)]
    prefix: Vec<String>,
    /// Let the app sign users in by writing them into a session
    #[arg(long, requires = "prefix", help_heading = headings::REDIS)]
    may_sign_in: bool,
    /// Memory limit of its keys, in percent of sessions.memory_max
    #[arg(long, value_name = "N", default_value_t = 50, value_parser = clap::value_parser!(u8).range(1..=100), help_heading = headings::REDIS)]
    share: u8,
    /// Do not ask for confirmation before clients without credentials are rejected
    #[arg(long, help_heading = headings::REDIS)]
    yes: bool,
    /// OIDC redirect URI, where the browser returns after sign-in; can be repeated
    #[arg(long, value_name = "URL", help_heading = headings::OIDC)]
    callback: Vec<String>,
    /// Let the app get tokens for itself, to call other services (client credentials)
    #[arg(long, conflicts_with_all = ["prefix", "public", "native"], help_heading = headings::OIDC)]
    machine: bool,
    /// Let people sign in to the app by typing a code in another browser (device flow)
    #[arg(long, conflicts_with = "prefix", help_heading = headings::OIDC)]
    device: bool,
    /// Read the client secret from standard input, instead of creating one
    #[arg(long, requires = "oauth", conflicts_with_all = ["public", "native"], help_heading = headings::OIDC)]
    secret_stdin: bool,
    /// Public OIDC client without a secret, such as a single-page app
    #[arg(long, help_heading = headings::OIDC)]
    public: bool,
    /// Native OIDC client without a secret, such as a desktop or mobile app; its callback can use
    /// any localhost port or a custom URL scheme
    #[arg(long, requires = "sign_in", help_heading = headings::OIDC)]
    native: bool,
    /// OIDC back-channel logout URL, which Sojourn calls when a session is over
    #[arg(long, value_name = "URL", requires = "callback", help_heading = headings::OIDC)]
    logout_url: Option<String>,
    /// OIDC post-logout redirect URI, where the browser returns after sign-out; can be repeated
    /// [default: the start page of the app]
    #[arg(long, value_name = "URL", requires = "callback", help_heading = headings::OIDC)]
    post_logout_url: Vec<String>,
    /// Let the app read the access token that the user's identity provider issued (keep_tokens)
    #[arg(long, conflicts_with_all = ["public", "native"], help_heading = headings::OIDC)]
    may_read_tokens: bool,
    /// What the app receives as preferred_username [default: username]
    #[arg(long, value_enum, value_name = "WHAT", requires = "sign_in", help_heading = headings::OIDC)]
    preferred_username: Option<PreferredUsername>,
    /// When the app receives the user's groups [default: asked]
    #[arg(long, value_enum, value_name = "WHEN", requires = "sign_in", help_heading = headings::OIDC)]
    groups: Option<GroupsDelivery>,
    /// Print only the settings for this library or program
    #[arg(
        long = "for",
        value_name = "LIBRARY",
        value_parser = library_parser(),
        requires = "callback",
        conflicts_with = "json",
        help_heading = headings::OIDC
    )]
    library: Option<ClientLibrary>,
    #[command(flatten)]
    profile: AppProfileArgs,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

fn library_parser() -> impl TypedValueParser<Value = ClientLibrary> {
    let values = ClientLibrary::ALL.map(|it| PossibleValue::new(it.name()).help(it.description()));
    PossibleValuesParser::new(values).try_map(|name| {
        let mut all = ClientLibrary::ALL.into_iter();
        all.find(|it| it.name() == name).ok_or("unknown library")
    })
}

/// An app and its password or client secret as JSON.
#[derive(Serialize)]
struct ListedApp<'a> {
    #[serde(flatten)]
    app: &'a AppDetails,
    #[serde(skip_serializing_if = "Option::is_none")]
    password: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    redis_url: Option<&'a str>,
    #[serde(flatten)]
    client: Option<ClientSettings<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    webhook_secret: Option<&'a str>,
}

impl AppCommand {
    pub(super) fn run(self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        match self {
            Self::Add(add) => add.run(common, out),
            Self::List { json } => listing::print_apps(common, json, out),
            Self::Show {
                name,
                library: Some(library),
                ..
            } => print_recipe(common, &name, library, out),
            Self::Show { name, json, .. } => listing::print_app(common, &name, json, out),
            Self::Set(set) => set.run(common, out),
            Self::Close { name } => close::run(common, &name, true, out),
            Self::Open { name } => close::run(common, &name, false, out),
            Self::SignOut { name } => sign_out::run(common, &name, out),
            Self::Remove { name, delete_keys } => remove::run(common, &name, delete_keys, out),
            Self::Rotate {
                name,
                webhook: true,
                finish,
                undo,
                json,
                ..
            } => {
                let step = match (finish, undo) {
                    (true, _) => SecretRotation::Finish,
                    (false, true) => SecretRotation::Undo,
                    (false, false) => SecretRotation::Begin,
                };
                webhook::rotate_secret(common, name, step, json, out)
            }
            Self::Rotate {
                name, finish, undo, ..
            } if finish || undo => {
                let apps: Vec<AppDetails> = common.call_node(AppRequest::List)?;
                common.call_node::<()>(AppRequest::RotateEnd {
                    name: name.clone(),
                    undo,
                })?;
                if let Some(app) = apps.iter().find(|app| app.name == name) {
                    warn_of_used_secret(app, undo);
                }
                let valid = if undo { "previous" } else { "new" };
                Ok(writeln!(
                    out,
                    "only the {valid} secret of {} is valid now",
                    replace_control_chars(&name)
                )?)
            }
            Self::Rotate {
                name,
                overlap,
                yes,
                secret_stdin,
                json,
                ..
            } => {
                if !overlap && !yes {
                    redis::confirm_revoked_password(common, &name)?;
                }
                let request = match secret_stdin.then(read_secret).transpose()? {
                    secret if overlap => AppRequest::RotateWithOverlap { name, secret },
                    Some(secret) => AppRequest::RotateTo { name, secret },
                    None => AppRequest::Rotate { name },
                };
                let added: AppWithSecret = common.call_node(request)?;
                let redis_url = added.redis_url.as_ref().map(|url| url.0.as_str());
                if json {
                    print_with_secret(&added, redis_url, None, out)?
                } else {
                    writeln!(out, "{}", redis_url.unwrap_or(&added.password.0))?
                }
                print_rotation_hint(&added);
                Ok(())
            }
        }
    }
}

impl AppAddArgs {
    fn run(mut self, common: &CommonArgs, out: &mut dyn Write) -> Result<(), Failure> {
        if self.public && self.callback.is_empty() && !self.device {
            let reason = "--public makes an OIDC client without a secret, which needs --callback or --device\n  \
                hint: for a site without a sign-in, add the app without --public, and then run \
                `sojourn settings allow NAME --public`";
            return Err(Failure::Usage(reason.to_owned()));
        }
        if !self.prefix.is_empty() && !self.callback.is_empty() {
            let reason = "--prefix cannot be used with --callback\n  hint: use --redis, which gives the app a namespace \
                and needs no prefix";
            return Err(Failure::Usage(reason.to_owned()));
        }
        let profile = std::mem::take(&mut self.profile);
        let has_namespace = self.redis;
        let yes = self.yes;
        let library = self.library;
        let json = self.json;
        let secret = self.secret_stdin.then(read_secret).transpose()?;
        let new = self.into_registration();
        if let Some((library, oauth)) = library.zip(new.oauth.as_ref())
            && library.find_callback(oauth).is_none()
        {
            let reason = format!(
                "no callback works with this library\n  hint: {}",
                library.callback_hint()
            );
            return Err(Failure::Usage(reason));
        }
        let uses_redis = has_namespace || !new.prefix.is_empty();
        if uses_redis && !yes {
            redis::confirm_lockout(common)?;
        }
        let change = to_app_change(&profile, &new, has_namespace, secret.as_ref())?;
        let names_groups = change.groups.is_some();
        let mut changed: ChangedApp = common.call_node(AppRequest::Change(change))?;
        if names_groups {
            changed
                .change
                .access
                .retain(|access| !is_requested(access, &changed.app));
        }
        let apps: Vec<AppDetails> = common.call_node(AppRequest::List)?;
        let Some(app) = apps.into_iter().find(|app| app.name == changed.app.name) else {
            return print_app_behind_proxy(&changed, json, out);
        };
        print_warnings(&changed.change);
        print_dns_hint(&changed);
        let webhook_secret = changed.webhook_secret;
        let mut redis_url = changed.redis_url;
        let password = changed.secret.map(Password).or(secret);
        let added = AppWithSecret {
            redis_url: None,
            app,
            password: password.unwrap_or(Password(String::new())),
            issuer: changed.issuer,
        };
        let reach = redis_url.as_deref().and_then(redis::describe_reach);
        match (client_settings(&added), library) {
            _ if json => {
                print_with_secret(&added, redis_url.as_deref(), webhook_secret.as_deref(), out)?
            }
            (Some(settings), Some(library)) => write!(out, "{}", settings.recipe(library))?,
            (Some(settings), None) => print_settings(&settings, out)?,
            (None, _) => writeln!(
                out,
                "{}",
                redis_url.take().as_ref().unwrap_or(&added.password.0)
            )?,
        }
        for (label, value) in [("Redis URL", redis_url), ("webhook secret", webhook_secret)] {
            match value.filter(|_| !json) {
                // standard output is a file for that library
                Some(value) if library.is_some() => eprintln!("{label}: {value}"),
                Some(value) => writeln!(out, "{label}: {value}")?,
                None => {}
            }
        }
        if uses_redis {
            redis::advise_new_app(common, &added.app, reach.as_deref());
        }
        print_secret_hint(&added);
        print_logout_hint(&added.app, library);
        Ok(())
    }

    fn into_registration(self) -> AppRegistration {
        let mut oauth = OauthDetails {
            gets_usernames: (!self.callback.is_empty() || self.device)
                && self.preferred_username != Some(PreferredUsername::Email),
            callbacks: self.callback,
            logout_url: self.logout_url.unwrap_or_default(),
            post_logout_urls: self.post_logout_url,
            public: self.public || self.native,
            native: self.native,
            may_read_tokens: self.may_read_tokens,
            always_gets_groups: self.groups == Some(GroupsDelivery::Always),
            machine: self.machine,
            device: self.device,
            backend: BackendRights::default(),
        };
        if oauth.post_logout_urls.is_empty() {
            oauth.post_logout_urls = oauth.start_pages();
        }
        AppRegistration {
            name: self.name,
            prefix: self.prefix.join("\n"),
            may_sign_in: self.may_sign_in,
            share: self.share,
            oauth: (oauth != OauthDetails::default()).then_some(oauth),
        }
    }
}

/// The new app as one change of the settings, so that it never exists without its access rule.
fn to_app_change(
    profile: &AppProfileArgs,
    new: &AppRegistration,
    has_namespace: bool,
    secret: Option<&Password>,
) -> Result<AppChange, Failure> {
    let members = [
        (Member::AppRedis, has_namespace.then(|| true.into())),
        (
            Member::AppSecret,
            secret.map(|secret| secret.0.as_str().into()),
        ),
    ];
    let mut change = profile.to_change(&new.name, members)?;
    change.values.extend(&new.to_values()?);
    change.is_new = Some(true);
    Ok(change)
}

fn print_app_behind_proxy(
    added: &ChangedApp,
    json: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    print_warnings(&added.change);
    if json {
        return Ok(output::print_json(out, &added.app)?);
    }
    let url = added.app.text(Member::AppUrl);
    let summary = format!(
        "added {} at {url}; may enter: {}",
        added.app.name,
        describe_entry(&added.app)
    );
    writeln!(out, "{}", replace_control_chars(&summary))?;
    print_undo_hint(&added.change);
    if added.app.route().is_some() {
        print_dns_hint(added);
        return Ok(());
    }
    if added.app.is_public {
        return Ok(());
    }
    eprintln!(
        "  hint: the app is protected once its proxy asks Sojourn; `sojourn doctor {}` tests that",
        replace_control_chars(url)
    );
    Ok(())
}

/// `None` if the app has a password for the Redis port.
fn client_settings(added: &AppWithSecret) -> Option<ClientSettings<'_>> {
    let oauth = added.app.oauth.as_ref();
    let oauth = oauth.filter(|oauth| oauth.gets_tokens() || !added.app.uses_redis())?;
    Some(ClientSettings {
        issuer: &added.issuer,
        client_id: &added.app.name,
        client_secret: &added.password.0,
        oauth,
    })
}

fn print_with_secret(
    added: &AppWithSecret,
    redis_url: Option<&str>,
    webhook_secret: Option<&str>,
    out: &mut dyn Write,
) -> io::Result<()> {
    let client = client_settings(added);
    let password = client.is_none().then_some(added.password.0.as_str());
    output::print_json(
        out,
        &ListedApp {
            app: &added.app,
            password,
            redis_url,
            client,
            webhook_secret,
        },
    )
}

fn print_secret_hint(added: &AppWithSecret) {
    let name = replace_control_chars(&added.app.name);
    let secret = if client_settings(added).is_some() {
        "client secret"
    } else {
        "password"
    };
    if !added.password.0.is_empty() {
        eprintln!(
            "  hint: this {secret} is shown only once; if it is lost, `sojourn app rotate {name} --overlap` creates a second one"
        );
    }
}

fn print_logout_hint(app: &AppDetails, library: Option<ClientLibrary>) {
    let oauth = app
        .oauth
        .as_ref()
        .filter(|oauth| oauth.logout_url.is_empty());
    let Some(callback) = oauth.and_then(|oauth| oauth.callbacks.first()) else {
        return;
    };
    let (condition, url) = if library == Some(ClientLibrary::Apache) {
        ("", quote(&format!("{callback}?logout=backchannel")))
    } else {
        ("if it supports back-channel logout, ", "URL".to_owned())
    };
    let command = format!("sojourn app set {} --logout-url {url}", app.name);
    eprintln!(
        "  hint: disabled users may stay signed in to this app; {condition}run `{}`",
        replace_control_chars(&command)
    );
}

fn print_rotation_hint(added: &AppWithSecret) {
    if !added.app.rotating {
        return print_secret_hint(added);
    }
    let name = replace_control_chars(&added.app.name);
    eprintln!("  hint: the previous secret stays valid until `sojourn app rotate {name} --finish`");
}

/// Prints the credentials, and what to paste into the app if only one library or program suits it.
fn print_settings(settings: &ClientSettings<'_>, out: &mut dyn Write) -> io::Result<()> {
    let mut credentials = vec![
        ("issuer", settings.issuer.to_owned()),
        ("client id", settings.client_id.to_owned()),
    ];
    if !settings.client_secret.is_empty() {
        credentials.push(("client secret", settings.client_secret.to_owned()));
    }
    output::print_pairs(out, &credentials)?;
    let libraries = ClientLibrary::suitable(settings.oauth);
    if let [library] = libraries[..] {
        let name = library.name();
        write!(out, "\n--- {name} ---\n{}", settings.recipe(library))?;
    }
    if let Some(recipe) = settings.device_recipe() {
        write!(out, "\n--- device flow ---\n{recipe}")?;
    }
    if let Some(recipe) = settings.machine_recipe() {
        write!(
            out,
            "\n--- a token, once an access rule for HOST names it in clients ---\n{recipe}"
        )?;
    }
    if libraries.len() > 1 {
        let names: Vec<&str> = libraries.into_iter().map(ClientLibrary::name).collect();
        eprintln!(
            "  hint: `sojourn app show {} --for LIBRARY` prints settings to paste for {}",
            replace_control_chars(settings.client_id),
            names.join(", ")
        );
    }
    Ok(())
}

/// Prints the settings of an existing app for a library. The cluster no longer knows its secret.
fn print_recipe(
    common: &CommonArgs,
    name: &str,
    library: ClientLibrary,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let apps: Vec<AppDetails> = common.call_node(AppRequest::List)?;
    let app = apps.into_iter().find(|app| app.name == name);
    let oauth = app.and_then(|app| app.oauth).unwrap_or_default();
    if oauth.callbacks.is_empty() {
        return Err(Failure::Other(
            "no app with this name has a callback\n  hint: `sojourn app list` shows all apps"
                .into(),
        ));
    }
    if library.find_callback(&oauth).is_none() {
        return Err(Failure::Other(format!(
            "no callback works with this library\n  hint: when you add the app, {}",
            library.callback_hint()
        )));
    }
    let issuer: String = common.call_node(AppRequest::Issuer)?;
    let settings = ClientSettings {
        issuer: &issuer,
        client_id: name,
        client_secret: SECRET_PLACEHOLDER,
        oauth: &oauth,
    };
    write!(out, "{}", settings.recipe(library))?;
    if !oauth.public {
        eprintln!(
            "  hint: replace {SECRET_PLACEHOLDER} by the client secret; if it is lost, `sojourn app rotate {} --overlap` creates a second one",
            replace_control_chars(name)
        );
    }
    Ok(())
}
