"""Starts the servers and workers of the apps, and other programs that use the installed libraries."""

import os
import signal
import subprocess
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace
from pathlib import Path

from nodes import TIMEOUT_SECS, Refused, free_ports, is_listening, wait_until

from apps.library import HERE, Library


@dataclass
class Program:
    process: subprocess.Popen[bytes]
    log: Path
    port: int = 0

    def has_ended(self) -> bool:
        return self.process.poll() is not None

    def stop(self) -> None:
        """Lets a worker finish its job."""
        self.process.terminate()
        try:
            self.process.wait(TIMEOUT_SECS)
        finally:
            self.kill()

    def kill(self) -> None:
        """Also ends its children, if it has a process group."""
        if not self.has_ended():
            kill = os.killpg if os.getpgid(self.process.pid) == self.process.pid else os.kill
            kill(self.process.pid, signal.SIGKILL)
            self.process.wait()


@dataclass
class Launcher:
    """Its programs run in `folder`, and are killed when `at_end` closes."""

    installed: Path
    folder: Path
    at_end: ExitStack
    choose_port: Callable[[], int] = lambda: free_ports(1)[0]
    # a command that runs them on another machine
    wrapper: Sequence[str] = ()
    # so that they end with this process's group
    shares_process_group: bool = False

    def inside(self, name: str) -> "Launcher":
        """A launcher with a folder of its own."""
        (self.folder / name).mkdir(exist_ok=True)
        return replace(self, folder=self.folder / name)

    def start_server(self, library: Library, url: str, **variables: str) -> Program:
        return self.serve(library.folder / library.server, **app_variables(library, url) | variables)

    def start_worker(self, library: Library, url: str, **variables: str) -> Program:
        assert library.worker
        program = library.folder / library.worker
        variables = self.environment() | app_variables(library, url) | variables
        return self.start("worker", [*self.interpreter(program), str(program)], variables)

    def serve(self, program: Path, **variables: str) -> Program:
        """Waits until the program listens on `PORT`."""
        port = int(variables.get("PORT") or self.choose_port())
        command = self.interpreter(program)
        if "FPM" in variables:
            command = [str(HERE / "shared/php-fpm"), *map(str, self.installed.glob("fpm/usr/sbin/php-fpm*"))]
        elif program.suffix == ".php":
            command += ["-S", f"127.0.0.1:{port}"]
        environment = {**self.environment(), "PORT": str(port), **variables}
        return self.start("server", [*command, str(program)], environment, port)

    def start_redis(self, *options: str) -> Program:
        port = self.choose_port()
        command = ["redis-server", "--bind", "127.0.0.1", "--port", str(port), "--save", "", *options]
        return self.start("redis", command, self.environment(), port)

    def start(self, name: str, command: list[str], environment: dict[str, str], port: int = 0) -> Program:
        """With a port, waits until the program listens there."""
        log = self.folder / f"{name}.log"
        with log.open("ab") as output:
            process = subprocess.Popen(
                # apps that start or never pause would otherwise starve the nodes
                [*self.wrapper, "nice", "-n", "8", *command],
                cwd=self.folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                process_group=None if self.shares_process_group else 0,
            )
        program = Program(process, log, port)
        self.at_end.callback(program.kill)
        if port:
            host = environment["HOST"]
            wait_until(f"{log} listens", lambda: is_listening(port, host) or program.has_ended(), TIMEOUT_SECS)
            if program.has_ended():
                raise Refused(f"{log} does not start: {log.read_text()[-2000:]}")
        return program

    def interpreter(self, program: Path) -> list[str]:
        return {
            ".mjs": ["node", "--import", str(HERE.parent / "node_path.mjs")],
            ".py": [str(self.installed / "python/bin/python")],
            ".php": ["php", "-d", f"include_path={self.installed}/php-frameworks/usr/share/php"],
            ".rb": ["ruby"],
        }[program.suffix]

    def environment(self) -> dict[str, str]:
        """Lets the interpreters find the installed libraries."""
        ruby = self.installed / "ruby/usr"
        gems = [*ruby.glob("share/rubygems-integration/*"), *ruby.glob("lib/*/rubygems-integration/*")]
        libraries = [ruby / "lib/ruby/vendor_ruby", *ruby.glob("lib/*/ruby/vendor_ruby/*")]
        return {
            "PATH": os.environ["PATH"],
            "HOST": "127.0.0.1",
            "PORT": "0",
            "SESSION_SECRET": "a secret for this test, of at least 32 characters",
            "NODE_PATH": str(self.installed / "node/node_modules"),
            "PYTHONPATH": str(HERE / "shared"),
            "PYTHONPYCACHEPREFIX": str(self.installed / "python/bytecode"),
            "PHP_CLI_SERVER_WORKERS": "3",
            # the empty entry at the end stands for the system's gems
            "GEM_PATH": "".join(f"{folder}:" for folder in gems),
            "RUBYLIB": ":".join(map(str, libraries)),
        }


def app_variables(library: Library, url: str) -> dict[str, str]:
    return {"REDIS_URL": url, **{variable: library.recipe(variable) for variable in library.recipes}}
