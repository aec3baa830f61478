"""Installs the libraries into one folder. A part is installed again when its list of packages has changed."""

import shutil
import subprocess
import sys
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


def install(folder):
    _install_part(folder / "node", (HERE / "package.json").read_text(), _from_npm)
    _install_part(folder / "python", (HERE / "requirements.txt").read_text(), _from_pypi)
    _install_part(folder / "php", " ".join(DEBIAN_PACKAGES), _from_debian)


def _install_part(folder, packages, fetch):
    installed = folder / "installed"
    if installed.exists() and installed.read_text() == packages:
        return
    print(f"installing the libraries for {folder.name}", flush=True)
    shutil.rmtree(folder, ignore_errors=True)
    folder.mkdir(parents=True)
    fetch(folder)
    installed.write_text(packages)


def _from_npm(folder):
    shutil.copy(HERE / "package.json", folder)
    _run(["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"], folder)


def _from_pypi(folder):
    _run([sys.executable, "-m", "venv", folder], folder)
    _run([folder / "bin/pip", "install", "--no-compile", "--requirement", HERE / "requirements.txt"], folder)


def _from_debian(folder):
    _run(["apt-get", "download", "-qq", *DEBIAN_PACKAGES], folder)
    for archive in folder.glob("*.deb"):
        _run(["dpkg-deb", "--extract", archive, folder], folder)
        archive.unlink()


def _run(command, folder):
    done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if done.returncode != 0:
        sys.exit(f"{command[0]} failed: {done.stdout.strip()}\nhint: check that it reaches its registry")
