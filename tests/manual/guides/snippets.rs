//! Snippets: pastes each snippet for connect-redis into a minimal Express app, as an ES module and
//! as CommonJS. An admin then finds the app's user in the console, and revokes the session.

use std::fs;

use super::readme::{PASSWORD, Terminal, blocks, browse};
use super::{Reader, WORKSTATION, fenced_blocks, npm, password_link, read_page};
use crate::kit::ports::free_address;
use crate::markdown::regex;

const IMPORT_SESSION: &str = "import session from 'express-session';";

#[derive(Clone, Copy, Debug)]
enum ModuleKind {
    EsModule,
    CommonJs,
}

struct Snippet {
    /// The text that says what to install.
    instructions: String,
    code: String,
}

impl Snippet {
    /// The first block of JavaScript on a page.
    fn on_page(page: &str) -> Self {
        let instructions = read_page(page);
        let (_, code) = fenced_blocks(&instructions, "js").remove(0);
        Self { instructions, code }
    }

    fn install_command(&self, kind: ModuleKind) -> String {
        let find = |pattern: &str| {
            let found = regex(pattern).find(&self.instructions);
            found.expect("find what to install").as_str()
        };
        let command = find("npm install [a-z -]+");
        match kind {
            ModuleKind::EsModule => command.to_owned(),
            ModuleKind::CommonJs => command.replace("connect-redis", find(r"connect-redis@\d+")),
        }
    }

    /// Returns the file name and the source of an app around the snippet.
    fn app(&self, kind: ModuleKind, port: u16) -> (&'static str, String) {
        // some snippets are for an app that has imported express-session already
        let code = self.code.replace(IMPORT_SESSION, "");
        let source = format!(
            "import express from 'express';
             {IMPORT_SESSION}
             const app = express();
             {code}
             app.post('/sign-in', (req, res) => {{
               req.session.userId = 'grace';
               res.end();
             }});
             app.get('/', (req, res) => res.send(req.session.userId ?? 'nobody'));
             app.listen({port}, '127.0.0.1');"
        );
        match kind {
            ModuleKind::EsModule => ("app.mjs", source),
            ModuleKind::CommonJs => {
                let import = regex("import (.+) from ('.+');");
                let source = import.replace_all(&source, "const $1 = require($2);");
                ("app.cjs", source.into_owned())
            }
        }
    }
}

/// The node and the app `shop` of the README's first commands, with an admin who is signed in.
struct Shop {
    /// Declared before `reader`, so that the node stops before its files are deleted.
    _node: Terminal,
    reader: Reader,
}

impl Shop {
    fn open(mut reader: Reader) -> Self {
        let [cargo, add_app] = blocks("# Sojourn", "sh");
        npm::provide(reader.machine(WORKSTATION));
        reader.run(WORKSTATION, "ln -s ../bin target/debug");
        let (serve, _) = cargo.split_once('#').expect("find the first command");
        let serve = serve.replace("cargo run --", "sojourn");
        let node = Terminal::open(&mut reader, &serve, "\"ready\"");
        let variables = format!("REDIS_URL=$({add_app})\nSESSION_SECRET=secret");
        reader.run(WORKSTATION, &variables);

        let link = reader.run(WORKSTATION, "cat data/node/first-admin-link");
        let link = password_link(&link);
        let admin = format!("-d first_name=Ada -d email=ada@example.com -d password={PASSWORD}");
        browse(&mut reader, &format!("{admin} localhost:8080{link}"));
        Self {
            _node: node,
            reader,
        }
    }

    /// Leaves the default Redis port to the test of the README.
    fn open_with_free_port() -> Self {
        let mut reader = Reader::new();
        let address = reader.localise(WORKSTATION, "127.0.0.1:3003");
        let environment = &mut reader.machine(WORKSTATION).environment;
        environment.push(("SOJOURN_REDIS_LISTEN", address));
        Self::open(reader)
    }

    fn browse(&mut self, arguments: &str) -> String {
        browse(&mut self.reader, arguments)
    }

    /// The snippet on the app's page, with the password that the console no longer shows.
    fn snippet_in_console(&mut self) -> Snippet {
        let page = self.browse("'localhost:8080/admin/app?name=shop'");
        let listing = regex("(?s)With connect-redis.*?<pre [^>]*>(.*?)</pre>").captures(&page);
        let listing = listing.expect("find the snippet");
        let url = self.reader.run(WORKSTATION, "echo $REDIS_URL");
        let password = regex(r"shop:([^@]+)@").captures(&url);
        let code = regex("</?b>")
            .replace_all(&listing[1], "")
            .replace("&#x27;", "'")
            .replace("&#x2f;", "/")
            .replace("THE_SECRET", &password.expect("find the password")[1]);
        Snippet {
            instructions: code.clone(),
            code,
        }
    }

    /// Starts the app in a folder of its own, and returns its address.
    fn start_app(&mut self, snippet: &Snippet, kind: ModuleKind) -> String {
        let port = free_address().port();
        let (file, source) = snippet.app(kind, port);
        let install = format!(
            "mkdir {kind:?}
             (cd {kind:?}; echo '{{}}' > package.json; npm install express express-session; {})",
            snippet.install_command(kind)
        );
        self.reader.run(WORKSTATION, &install);
        let machine = self.reader.machine(WORKSTATION);
        let path = format!("{kind:?}/{file}");
        fs::write(machine.root.join(&path), source).expect("write the app");
        let start = format!("bash -c 'source ~/.variables; exec node {path}' &");
        machine.start_service(&start, port);
        format!("localhost:{port}")
    }

    fn assert_user_is_listed_and_revoked(&mut self, snippet: &Snippet) {
        for kind in [ModuleKind::EsModule, ModuleKind::CommonJs] {
            let app = self.start_app(snippet, kind);
            // Browsers share cookies between ports, so the app's and the admin's must not collide.
            self.browse(&format!("-X POST {app}/sign-in"));
            let page = self.browse("'localhost:8080/admin/sessions?app=shop'");
            assert!(page.contains("grace"), "{kind:?}: {page}");
            assert_eq!(self.browse(&app), "grace", "{kind:?}");

            let form = r#"name="at" value="(\w+)">\s*<input [^>]*name="handle" value="([\w-]+)""#;
            let form = regex(form).captures(&page);
            let form = form.expect("find the session's form");
            let fields = format!("-d at={} -d handle={}", &form[1], &form[2]);
            self.browse(&format!("{fields} localhost:8080/admin/sessions/revoke"));
            assert_eq!(self.browse(&app), "nobody", "{kind:?}");
        }
    }
}

#[test]
#[ignore = "needs curl and Node.js (.ci/run)"]
fn admin_revokes_user_of_readme_snippet() {
    let snippet = Snippet::on_page("README.md");
    Shop::open(Reader::new()).assert_user_is_listed_and_revoked(&snippet);
}

#[test]
#[ignore = "needs curl and Node.js (.ci/run)"]
fn admin_revokes_user_of_guide_snippet() {
    let snippet = Snippet::on_page("docs/integrate/redis-sessions.md");
    Shop::open_with_free_port().assert_user_is_listed_and_revoked(&snippet);
}

#[test]
#[ignore = "needs curl and Node.js (.ci/run)"]
fn admin_revokes_user_of_console_snippet() {
    let mut shop = Shop::open_with_free_port();
    let snippet = shop.snippet_in_console();
    shop.assert_user_is_listed_and_revoked(&snippet);
}
