"""Installs programs into one folder, without starting a service or changing the machine."""

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

from checks import Failure

APT_HINT = "run `apt-get update`"
CHECK_NODE = Path(__file__).resolve().parents[1] / "shell/check_node"


class CannotInstall(Failure):
    pass


class Installer:
    def __init__(self, folder):
        self.folder = folder

    def from_conda_forge(self, package, version):
        """Returns the folder with the commands of the package."""
        prefix = self.folder / f"{package}-{version}"
        complete = prefix / "complete"
        if not complete.exists():
            if not shutil.which("micromamba"):
                raise CannotInstall(
                    f"cannot install {package}, because micromamba is missing; hint: install it and put it on the PATH"
                )
            print(f"installing {package} {version}", flush=True)
            shutil.rmtree(prefix, ignore_errors=True)
            channel = ["--override-channels", "--channel", "conda-forge"]
            self._run(
                ["micromamba", "create", "--yes", "--quiet", "--prefix", prefix, *channel, f"{package}={version}"],
                self.folder,
                hint="check that micromamba reaches conda-forge",
            )
            complete.touch()
        return prefix / "bin"

    def from_npm(self, manifest: Path) -> Path:
        """Installs the dependencies in a package.json, and returns their node_modules."""
        check = subprocess.run([CHECK_NODE], stderr=subprocess.PIPE, text=True)
        if check.returncode != 0:
            raise CannotInstall(check.stderr.strip())
        root = self.folder / f"npm-{manifest.parent.name}"
        complete = root / "complete"
        if not complete.exists() or complete.read_text() != manifest.read_text():
            print(f"installing the libraries of {manifest.parent.name}", flush=True)
            shutil.rmtree(root, ignore_errors=True)
            root.mkdir(parents=True)
            shutil.copy(manifest, root)
            command = ["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"]
            self._run(command, root, hint="check that npm reaches its registry")
            complete.write_text(manifest.read_text())
        return root / "node_modules"

    def from_pypi(self, package: str, version: str) -> Path:
        """Returns a folder for PYTHONPATH."""
        root = self.folder / f"{package}-{version}"
        complete = root / "complete"
        if not complete.exists():
            print(f"installing {package} {version}", flush=True)
            shutil.rmtree(root, ignore_errors=True)
            command = [sys.executable, "-m", "pip", "install", "--target", root, f"{package}=={version}"]
            self._run(command, root, hint="check that pip reaches its registry")
            complete.touch()
        return root

    def from_debian(self, package, path):
        """Returns the command of the machine, or else the file at `path` in Debian's unpacked package."""
        own = shutil.which(package, path=os.environ["PATH"] + ":/usr/sbin")
        if own:
            return own
        if not shutil.which("apt-get"):
            raise CannotInstall(f"{package} and apt-get are missing; hint: put {package} on the PATH")
        return self.unpack_debian(package, [package]) / path

    def php_from_debian(self, extensions: list[str]) -> Path:
        """Unpacks Debian's version of PHP, and returns the root. An extension's package is named like `redis`."""
        listing = self._run(["apt-cache", "depends", "php-cli"], self.folder, APT_HINT)
        php = re.search(r"php[\d.]+(?=-cli)", listing)
        if not php:
            raise CannotInstall(f"Debian's package php-cli names no version of PHP; hint: {APT_HINT}")
        return self.unpack_debian(php[0], [f"{php[0]}-{part}" for part in ["cli", "common", *extensions]])

    def unpack_debian(self, name: str, packages: list[str]) -> Path:
        """Unpacks packages into one folder, and returns it. Their shared libraries must be on the machine."""
        root = self.folder / name
        complete = root / "complete"
        if not complete.exists():
            print(f"installing {name}", flush=True)
            shutil.rmtree(root, ignore_errors=True)
            self._run(["apt-get", "download", "-qq", *packages], root, APT_HINT)
            for archive in root.glob("*.deb"):
                self._run(["dpkg-deb", "--extract", archive, root], root, APT_HINT)
                archive.unlink()
            complete.touch()
        return root

    @staticmethod
    def _run(command, folder, hint):
        if not shutil.which(command[0]):
            raise CannotInstall(f"{command[0]} is missing; hint: run this on Debian")
        folder.mkdir(parents=True, exist_ok=True)
        done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if done.returncode != 0:
            raise CannotInstall(f"{command[0]} failed: {done.stdout.strip()}; hint: {hint}")
        return done.stdout
