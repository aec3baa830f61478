//! The lists of `sojourn config check --downgrade`.

use super::{STRONG_SECRET, settings_fixture};

/// Each list as `FORMAT: NAMES`.
fn lists(toml: &str) -> Vec<String> {
    let notes = settings_fixture(toml).load().check_downgrade();
    notes
        .iter()
        .map(|note| note.message.trim_start_matches("releases before format "))
        .map(|list| list.replace(" do not start with these settings", ""))
        .collect()
}

#[test]
fn settings_of_the_first_release_are_not_listed() {
    let toml = "
        sessions.idle = '2h'
        redis.listen = '127.0.0.1:6379'
        access = [{ host = 'a.test', path = '/admin', groups = ['staff'] }]";
    assert_eq!(lists(toml), [""; 0]);
}

#[test]
fn newest_settings_come_first_even_with_default_values() {
    let toml = "
        users.mfa = 'optional'
        backup.keep = 14
        languages.default = 'en'
        proxy.networks = []
        cluster.round_trip = '100ms'
        alerts.enabled = true";
    let expected = [
        "11: alerts.enabled, cluster.round_trip",
        "10: proxy.networks",
        "9: languages.default",
        "8: backup.keep",
        "4: users.mfa",
    ];
    assert_eq!(lists(toml), expected);
}

#[test]
fn empty_sections_are_listed() {
    let toml = "[sessions]\n[acme]\n[texts]\n[alerts]\n# enabled = false";
    assert_eq!(lists(toml), ["11: [alerts]", "10: [acme]", "9: [texts]"]);
}

#[test]
fn members_are_listed_if_they_are_newer_than_their_table() {
    let toml = "
        apps.wiki = { url = 'https://a.test/wiki', groups = ['staff'], factor = 2 }
        apps.shop = { url = 'https://b.test', upstream = 'http://10.0.0.5' }
        attributes.floor = { claim = 'floor', type = 'number' }";
    let expected = [
        "11: apps.wiki.factor",
        "10: apps.shop.upstream",
        "9: attributes.floor.type",
        "8: apps, attributes",
    ];
    assert_eq!(lists(toml), expected);
}

#[test]
fn options_of_rules_are_listed_once() {
    let toml = "access = [
        { host = 'a.test', factor = 2, inherit = false },
        { host = 'b.test', factor = 2, clients = ['billing'], send_groups = [] },
        { host = 'app:wiki' },
    ]";
    let expected = [
        "11: inherit in [[access]]",
        "10: clients in [[access]]",
        "9: [[access]] for app:wiki, factor in [[access]]",
        "8: send_groups in [[access]]",
    ];
    assert_eq!(lists(toml), expected);
}

#[test]
fn values_can_be_newer_than_their_keys() {
    let toml = "
        redis.listen = '/run/sojourn/redis.sock'
        mail.smtp = 'smtps://id:hidden@mail.test?client_id=id&token_url=https://mail.test/token'
        mail.from = 'id@example.com'
        apps.shop = { url = 'https://a.test', upstream = ['http://10.0.0.5'] }
        apps.wiki = { url = 'https://b.test/wiki', upstream = 'http://10.0.0.6' }";
    let expected = [
        "11: apps.shop.upstream (a list), apps.wiki.upstream (for a url with a path)",
        "10: apps.shop.upstream, apps.wiki.upstream",
        "8: apps, mail.smtp (OAuth), redis.listen (a Unix socket)",
        "4: mail.from, mail.smtp",
    ];
    assert_eq!(lists(toml), expected);
}

#[test]
fn secret_files_are_listed_as_they_are_written() {
    let file = tempfile::NamedTempFile::new().expect("create a file");
    std::fs::write(&file, STRONG_SECRET).expect("write the secret");
    let path = file.path().display();
    let toml = format!(
        "redis.password_file = '{path}'
        [providers.corp]
        kind = 'ldap'
        urls = ['ldaps://dc.test']
        base_dn = 'dc=test'
        bind_dn = 'cn=sojourn,dc=test'
        bind_password_file = '{path}'"
    );
    let expected = [
        "10: providers.corp (an LDAP directory), providers.corp.base_dn, providers.corp.bind_dn, \
         providers.corp.bind_password_file, providers.corp.urls",
        "8: redis.password_file",
        "4: providers",
    ];
    assert_eq!(lists(&toml), expected);
}
