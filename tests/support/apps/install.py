"""Installs the libraries into one folder. A part is installed again when its list of packages has changed.

As a program, it installs those of npm and PyPI, which .ci/run needs.
"""

import re
import shutil
import subprocess
import sys
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path

HERE = Path(__file__).resolve().parent
# Symfony's cache with all that it needs: its files load each other by relative paths
DEBIAN_PACKAGES = [
    "php-symfony-cache",
    "php-symfony-cache-contracts",
    "php-symfony-service-contracts",
    "php-symfony-var-exporter",
    "php-symfony-deprecation-contracts",
    "php-psr-cache",
    "php-psr-container",
    "php-psr-log",
]
# Debian 12 has Symfony 5, and Laravel 8, which lacks `migration_batch_size`
NEWER_DEBIAN = "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian trixie main"
LARAVEL_PACKAGES = ["php-illuminate-queue", "php-illuminate-redis", "php-illuminate-events"]
PHP_FRAMEWORKS = [
    "php-laravel-framework",
    "php-symfony-framework-bundle",
    "php-symfony-security-bundle",
    "php-symfony-security-csrf",
    "php-symfony-lock",
    "php-symfony-rate-limiter",
]
# Debian 12 has Sidekiq 6, which uses no BITFIELD
NEWER_PARTS = {"laravel": LARAVEL_PACKAGES, "php-frameworks": PHP_FRAMEWORKS, "sidekiq": ["ruby-sidekiq"]}
# of this machine's Debian, because some are compiled for its Ruby; Debian 13 has no Devise
RUBY_PACKAGES = ["ruby-devise", "ruby-redis-actionpack", "ruby-sidekiq", "ruby-activerecord", "ruby-sqlite3"]
# it needs an older redis-py than the others
ARQ = "arq==0.28.0"


def install_node(folder: Path) -> None:
    _run_script("check_node")
    _install_part(folder / "node", (HERE / "package.json").read_text(), _from_npm)


def install_node_and_python(folder: Path) -> None:
    install_node(folder)
    _install_part(folder / "python", (HERE / "requirements.txt").read_text(), _from_pypi)


def install(folder: Path) -> None:
    install_node_and_python(folder)
    _install_part(folder / "arq", ARQ, partial(_from_pypi, wanted=[ARQ]))
    _install_part(folder / "php", " ".join(DEBIAN_PACKAGES), _from_debian)
    for name, packages in NEWER_PARTS.items():
        fetch = partial(_from_newer_debian, packages=packages)
        _install_part(folder / name, " ".join([NEWER_DEBIAN, *packages]), fetch)
    _install_part(folder / "ruby", " ".join(RUBY_PACKAGES), _gems_from_debian)
    # only unpacked, because installing it would start a service
    fpm = _run(["php", "-r", "echo 'php', PHP_MAJOR_VERSION, '.', PHP_MINOR_VERSION, '-fpm';"], HERE)
    _install_part(folder / "fpm", fpm, partial(_from_debian, packages=[fpm]))


def install_newer_rails_cache(folder: Path) -> Path:
    """Only for tests/support/values/capture. Returns the folder for GEM_PATH."""
    packages = ["ruby-activesupport", "ruby-redis"]
    fetch = partial(_from_newer_debian, packages=packages)
    _install_part(folder / "rails-cache", " ".join([NEWER_DEBIAN, *packages]), fetch)
    return folder / "rails-cache/usr/share/rubygems-integration/all"


def _install_part(folder: Path, packages: str, fetch: Callable[[Path], None]) -> None:
    installed = folder / "installed"
    if installed.exists() and installed.read_text() == packages:
        return
    print(f"installing the libraries for {folder.name}", flush=True)
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    fetch(folder)
    installed.write_text(packages)


def _from_npm(folder: Path) -> None:
    shutil.copy(HERE / "package.json", folder)
    _run(["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"], folder)


def _from_pypi(folder: Path, wanted: Sequence[str | Path] = ("--requirement", HERE / "requirements.txt")) -> None:
    _run_script("create_venv", folder)
    _run([folder / "bin/pip", "install", "--no-compile", *wanted], folder)


def _from_debian(folder: Path, packages: list[str] = DEBIAN_PACKAGES) -> None:
    _run(["apt-get", "download", "-qq", *packages], folder)
    _unpack_archives(folder)


def _gems_from_debian(folder: Path) -> None:
    """With all gems that they need, also those that this machine has."""
    apt = ["apt-get", "--option=Dir::State::status=/dev/null", "--option=Dir::Cache::pkgcache="]
    plan = _run([*apt, "install", "--simulate", "--no-install-recommends", *RUBY_PACKAGES], folder)
    _from_debian(folder, re.findall(r"^Inst (ruby-\S+|racc)", plan, re.MULTILINE))


def _from_newer_debian(folder: Path, packages: list[str]) -> None:
    """Uses package lists of its own, so those of the system do not change."""
    state = folder / "apt"
    (state / "lists/partial").mkdir(parents=True)
    (state / "sources.list").write_text(NEWER_DEBIAN + "\n")
    apt = [
        "apt-get",
        f"--option=Dir::Etc::sourcelist={state}/sources.list",
        "--option=Dir::Etc::sourceparts=-",
        f"--option=Dir::State::lists={state}/lists",
        "--option=Dir::State::status=/dev/null",
        f"--option=Dir::Cache={state}",
    ]
    _run([*apt, "update"], folder)
    plan = _run([*apt, "install", "--simulate", "--no-install-recommends", *packages], folder)
    _run([*apt, "download", "-qq", *re.findall(r"^Inst ((?:php|ruby)-\S+)", plan, re.MULTILINE)], folder)
    _unpack_archives(folder)
    shutil.rmtree(state)
    # these packages load each other by absolute paths
    for loader in folder.rglob("autoload.php"):
        loader.write_text(loader.read_text().replace("/usr/share/php/", f"{folder}/usr/share/php/"))


def _unpack_archives(folder: Path) -> None:
    for archive in folder.glob("*.deb"):
        _run(["dpkg-deb", "--extract", archive, folder], folder)
        archive.unlink()


def _run_script(name: str, *arguments: Path) -> None:
    """Runs a script of tests/support/shell, which prints its own errors."""
    status = subprocess.run([HERE.parent / "shell" / name, *arguments], check=False).returncode
    if status != 0:
        sys.exit(status)


def _run(command: Sequence[str | Path], folder: Path) -> str:
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
    if done.returncode != 0:
        sys.exit(f"{command[0]} failed: {done.stdout.strip()}\nhint: check that it reaches its registry")
    return done.stdout


if __name__ == "__main__":
    install_node_and_python(Path(sys.argv[1]))
