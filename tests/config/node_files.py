"""Configurations as tests give them to hapair: copies in a folder of their own, with a key and the resource agents that they name."""

import os
import shutil
import subprocess
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
BROKEN = os.path.join(HERE, "broken")
AGENTS = ("heartbeat/Filesystem", "heartbeat/IPaddr2", "hapair/filesystem")

# The test machine may be in the subnet of an example's service address, and init would then ask DNS for the partner.
NO_NAME_LOOKUP = ("--without", "client-heartbeats")


class NodeFiles:
    def __init__(self, build_folder):
        self.program = os.path.join(build_folder, "agent/cli/hapair")
        self.folder = tempfile.mkdtemp(prefix="hapair-config-")
        self.key = self.write("pair.key", "k" * 32)
        os.chmod(self.key, 0o600)
        for agent in AGENTS:
            os.chmod(self.write(f"ocf/resource.d/{agent}", "#!/bin/sh\n"), 0o755)

    def remove(self):
        shutil.rmtree(self.folder)

    def write(self, name, text):
        path = os.path.join(self.folder, name)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
        return path

    def take(self, path):
        """A copy of one of this folder's, under its own name, with the key."""
        with open(path, encoding="utf-8") as file:
            return self.write(os.path.basename(path), file.read().replace('"KEY"', f'"{self.key}"'))

    def run(self, *words, **options):
        environment = {"PATH": os.environ["PATH"], "OCF_ROOT": os.path.join(self.folder, "ocf"), "HOME": self.folder, "TERM": "dumb"}
        if words[:1] == ("init",):
            words = (words[0], *NO_NAME_LOOKUP, *words[1:])
        return subprocess.run([self.program, *words], cwd=self.folder, env=environment, capture_output=True, text=True, check=False, timeout=60,
                              **options)


def broken_files():
    return sorted(name.removesuffix(".json") for name in os.listdir(BROKEN) if name.endswith(".json"))
