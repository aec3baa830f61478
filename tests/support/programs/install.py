"""Installs programs into one folder, without starting a service or changing the machine."""

import os
import shutil
import subprocess

from checks import Failure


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

    def from_debian(self, package, path):
        """Returns the command of the machine, or else the file at `path` in Debian's unpacked package."""
        own = shutil.which(package, path=os.environ["PATH"] + ":/usr/sbin")
        if own:
            return own
        root = self.folder / package
        if not (root / path).exists():
            if not shutil.which("apt-get"):
                raise CannotInstall(f"{package} and apt-get are missing; hint: put {package} on the PATH")
            print(f"installing {package}", flush=True)
            hint = f"run `apt-get update`, or install {package} and put it on the PATH"
            self._run(["apt-get", "download", "-qq", package], root, hint)
            for archive in root.glob("*.deb"):
                self._run(["dpkg-deb", "--extract", archive, root], root, hint)
                archive.unlink()
        return root / path

    @staticmethod
    def _run(command, folder, hint):
        folder.mkdir(parents=True, exist_ok=True)
        done = subprocess.run(command, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        if done.returncode != 0:
            raise CannotInstall(f"{command[0]} failed: {done.stdout.strip()}; hint: {hint}")
