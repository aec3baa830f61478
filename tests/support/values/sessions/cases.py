"""What is captured of each framework. Most apps are those of `tests/libraries revocation`."""

import subprocess
from pathlib import Path

from install import install_newer_rails_cache
from nodes import free_ports
from recorder import OTHER_USER, USER, Recorder
from revocation.browser import Browser
from revocation.installation import Installation
from revocation.instances import Framework
from revocation.oidc import start_oidc_app

PROGRAMS = Path(__file__).resolve().parent / "programs"


def start(recorder: Recorder, framework: Framework, **variables: str) -> int:
    return recorder.launcher.start(framework, recorder.url, **variables)


def start_program(recorder: Recorder, name: str) -> int:
    [port] = free_ports(1)
    recorder.launcher.start_program(PROGRAMS / name, port, REDIS_URL=recorder.url)
    return port


def save_cache(recorder: Recorder, port: int, patterns_by_name: dict[str, str], page: str = "cache") -> None:
    recorder.clear()
    Browser().visit(port, f"/{page}?user={USER}")
    for name, pattern in patterns_by_name.items():
        recorder.save(f"other/{name}", pattern)


def express(recorder: Recorder) -> None:
    port = start(recorder, Framework.EXPRESS)
    recorder.save_visits(port, "express", "passport")
    recorder.save_visits(start(recorder, Framework.EXPRESS, OWN_SIGN_IN="1"), "express", "user-id", has_visitor=False)
    save_cache(recorder, port, {"node-record": "order:*"})


def fastify(recorder: Recorder) -> None:
    recorder.save_visits(start(recorder, Framework.FASTIFY), "fastify")


def koa(recorder: Recorder) -> None:
    recorder.save_visits(start(recorder, Framework.KOA), "koa", "passport")
    recorder.save_visits(start(recorder, Framework.KOA, OWN_SIGN_IN="1"), "koa", "user-id", has_visitor=False)


def better_auth(recorder: Recorder) -> None:
    port = start(recorder, Framework.BETTER_AUTH)
    browser = Browser()
    browser.sign_in(port, USER)
    session = "better-auth:" + "?" * 32
    recorder.save("better-auth/signed-in", session)
    recorder.save("other/better-auth-index", "*active-sessions-*")
    browser.fail_form(port, OTHER_USER)
    recorder.save("better-auth/signed-in-with-form-input", session)


def django(recorder: Recorder) -> None:
    # by default the CSRF token is in a cookie, and the form saves no session
    port = start(recorder, Framework.DJANGO, CSRF_IN_SESSION="1")
    recorder.save_visits(port, "django")
    for store in ("django-redis", "json", "msgpack"):
        recorder.save_visits(start(recorder, Framework.DJANGO, CSRF_IN_SESSION="1", STORE=store), "django", store)
    save_cache(recorder, port, {"django-dict": "*order:*", "django-model": "*user:*"})


def flask(recorder: Recorder) -> None:
    recorder.save_visits(start(recorder, Framework.FLASK), "flask")
    recorder.save_visits(start(recorder, Framework.FLASK, OWN_SIGN_IN="1"), "flask", "user-id", has_visitor=False)
    recorder.save_visits(start(recorder, Framework.FLASK, FLASK_SESSION_SERIALIZATION_FORMAT="json"), "flask", "json")

    # the last version that writes pickle
    old = recorder.launcher.folder / "old"
    pip = [str(recorder.launcher.installed / "python/bin/pip"), "install", "--quiet", "--no-deps"]
    subprocess.run([*pip, "--target", str(old), "Flask-Session==0.6.0", "cachelib==0.17.2"], check=True)
    recorder.save_visits(start(recorder, Framework.FLASK, PYTHONPATH=str(old)), "flask", "pickle")
    with_own = start(recorder, Framework.FLASK, PYTHONPATH=str(old), OWN_SIGN_IN="1")
    recorder.save_visits(with_own, "flask", "pickle-user-id", has_visitor=False)


def php(recorder: Recorder) -> None:
    for handler, variant in {"php": "", "php_serialize": "serialize", "php_binary": "binary"}.items():
        port = start(recorder, Framework.PHP, STORE=handler)
        recorder.save_visits(port, "php", variant)
        with_array = start(recorder, Framework.PHP, STORE=handler, USER_ARRAY="1")
        recorder.save_visits(with_array, "php", f"{variant}-user-array".lstrip("-"), has_visitor=False)
    save_cache(recorder, port, {"php-array": "order:*"})


def laravel(recorder: Recorder) -> None:
    port = start(recorder, Framework.LARAVEL)
    recorder.save_visits(port, "laravel")
    recorder.save_visits(start(recorder, Framework.LARAVEL, STORE="json"), "laravel", "json")
    save_cache(recorder, port, {"laravel-array": "*order:*", "laravel-model": "*model:*"})
    save_cache(recorder, port, {"laravel-job": "*queues:default"}, page="job")


def symfony(recorder: Recorder) -> None:
    port = start(recorder, Framework.SYMFONY)
    recorder.save_visits(port, "symfony")
    save_cache(recorder, port, {"symfony-array": "*order.*", "symfony-model": "*user.*"})
    for token in ("custom-authenticator", "remember-me", "switch-user"):
        recorder.run(PROGRAMS / "symfony_token.php", token)
        recorder.save(f"symfony/signed-in-{token}")


def rails(recorder: Recorder) -> None:
    port = start(recorder, Framework.RAILS)
    recorder.save_visits(port, "rails")
    for store in ("json", "cache-store"):
        recorder.save_visits(start(recorder, Framework.RAILS, STORE=store), "rails", store)
    save_cache(recorder, port, {"rails-hash": "order/*", "rails-model": "users/*"})


def newer_rails_cache(recorder: Recorder) -> None:
    gems = install_newer_rails_cache(recorder.launcher.installed)
    # the gems ask for newer default gems than this Ruby has, so only the check for `redis` may go through RubyGems
    libraries = ":".join(map(str, [*gems.glob("gems/*/lib"), *gems.glob("gems/concurrent-ruby-*/lib/concurrent-ruby")]))
    for value, name in {
        "visitor": "rails/visitor-cache-store-7",
        "signed-in": "rails/signed-in-cache-store-7",
        "record": "other/rails-7-hash",
    }.items():
        recorder.run(PROGRAMS / "rails_cache.rb", value, RUBYLIB=libraries, GEM_PATH=str(gems))
        recorder.save(name)


def starsessions(recorder: Recorder) -> None:
    recorder.save_visits(start_program(recorder, "starsessions_app.py"), "starsessions")


def aiohttp_session(recorder: Recorder) -> None:
    recorder.save_visits(start_program(recorder, "aiohttp_app.py"), "aiohttp-session")


def authjs(recorder: Recorder) -> None:
    recorder.run(PROGRAMS / "authjs.cjs")
    recorder.save("authjs/signed-in", "user:session:????????-*")
    recorder.save("other/authjs-session-index", "user:session:by-user-id:*")
    recorder.save("other/authjs-account-index", "user:account:by-user-id:*")
    recorder.save("other/authjs-email-index", "user:email:*")
    recorder.save("other/authjs-account", "user:account:sojourn:*")
    recorder.save("other/authjs-user", "user:17")


def oidc(recorder: Recorder) -> None:
    """Sojourn is only the identity provider."""
    launcher = recorder.launcher
    installation = Installation(recorder.binary, launcher.folder, launcher.at_end)
    installation.sign_in_users([USER])
    for name, folder, suffix in [
        ("passport-openidconnect", "express", "-oidc"),
        ("authlib", "flask", "-oidc"),
        ("express-openid-connect", "express-openid-connect", ""),
    ]:
        app = start_oidc_app(installation, launcher, name, "--allow-everyone", store=recorder.url)
        recorder.clear()
        browser = Browser()
        app.sign_in(browser, USER)
        recorder.save(f"{folder}/signed-in{suffix}")
        browser.fail_form(app.port, OTHER_USER)
        recorder.save(f"{folder}/signed-in{suffix}-with-form-input")
        recorder.clear()
        if suffix:
            Browser().visit(app.port, "/login")
            recorder.save(f"{folder}/visitor{suffix}")
        else:
            # this library keeps the state of a sign-in in a cookie, so only the app saves a visitor
            Browser().fail_form(app.port, OTHER_USER)
            recorder.save(f"{folder}/visitor-with-form-input")


def jobs(recorder: Recorder) -> None:
    recorder.run(PROGRAMS / "celery_job.py")
    recorder.save("other/celery-job", "celery")
    recorder.save("other/celery-result", "celery-task-meta-*")
    recorder.run(PROGRAMS / "sidekiq_job.rb")
    recorder.save("other/sidekiq-job", "queue:default")


CASES = {
    "express": express,
    "fastify": fastify,
    "koa": koa,
    "better-auth": better_auth,
    "django": django,
    "flask": flask,
    "php": php,
    "laravel": laravel,
    "symfony": symfony,
    "rails": rails,
    "newer-rails-cache": newer_rails_cache,
    "starsessions": starsessions,
    "aiohttp-session": aiohttp_session,
    "authjs": authjs,
    "oidc": oidc,
    "jobs": jobs,
}
