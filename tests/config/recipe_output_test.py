"""Compares what `hapair init` writes for each recipe with the files in recipes/. UPDATE_GOLDEN=1 rewrites them.

usage: recipe_output_test.py BUILD_FOLDER"""

import json
import os
import re
import sys
import unittest
from pathlib import Path

import recipes_test

GOLDEN = Path(__file__).resolve().parent / "recipes"
STORAGE = {"disk": "device=/dev/disk/by-id/one", "lvm": "lvm=vg0/data", "zfs": "zfs=tank/data",
           "drbd": "drbd=/dev/disk/by-id/one", "adopted": "drbd=r0,device=/dev/drbd3"}
TWO_ADDRESSES = "ip=192.0.2.10/24,ip=2001:db8::10/64,gateway=192.0.2.1"
SERVICES = {
    "none": "directory=/srv/{0},ip=192.0.{1}.10/24",
    "nfs": "directory=/srv/{0},ip=192.0.{1}.10/24,service=nfs,clients=192.0.{1}.0/24",
    "smb": "directory=/srv/{0},ip=192.0.{1}.10/24,service=smb,clients=*",
    "iscsi": "ip=192.0.{1}.10/24,service=iscsi,clients=*",
    "nvme": "ip=192.0.{1}.10/24,service=nvme,clients=*",
}
OPTIONS = {
    "nfs": "directory=/srv/a,fstype=ext4,clients=192.0.2.5,192.0.2.6,export=/srv/a/home 192.0.2.0/24(rw)",
    "smb": "directory=/srv/a,clients=192.0.2.0/24,share=one,share=two,realm=EXAMPLE.ORG,workgroup=EXAMPLE",
    "iscsi": "clients=iqn.2026-01.org.example:a,iqn.2026-01.org.example:b,lun=/dev/disk/by-id/two,"
             "target=iqn.2026-01.org.example:luns,serial=0123456789abcdef",
    "nvme": "clients=nqn.2026-01.org.example:a,lun=/dev/disk/by-id/two,transport=rdma",
}


def own_storage(storage, number):
    """The same kind of storage under other names."""
    for old, new in (("one", f"disk{number}"), ("vg0", f"vg{number}"), ("tank", f"tank{number}"), ("r0", f"r{number}"),
                     ("drbd3", f"drbd{number}")):
        storage = storage.replace(old, new)
    return storage


def with_old_serial(pool, golden):
    """A new pool's identity is random. With the one in the golden file, the rest must be as in earlier releases."""
    if "serial=" in pool or not re.search("service=(nfs|iscsi|nvme)", pool):
        return pool
    return pool + ",serial=" + ("1" if "service=nfs" in pool else
                                re.search(r"(?:serial|uuid)=([\w-]+)", json.dumps(golden))[1])


class RecipeOutput(recipes_test.WithAgents):
    def compare(self, name, pools):
        pools = list(map(with_old_serial, pools, json.loads((GOLDEN / f"{name}.json").read_text())["pools"]))
        words = [word for i, pool in enumerate(pools) for word in ("--pool", f"name=Pool_{i},home=alpha,{pool}")]
        done = self.files.run("init", "--force", "--json", "--dir", self.file.parent, "--node", "alpha", "--partner",
                              "beta", "--link", "127.0.0.1=127.0.0.2", "--without", "reservations",
                              "--fence", "/bin/true", "--partner-fence", "/bin/true", *words, input="")
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        told = json.loads(done.stdout)
        text = self.file.read_text()
        said = told["drbd"] + told["connect"] + [
            self.files.run("--config", self.file, "pool", "connect", f"Pool_{i}").stdout for i in range(len(pools))]
        pools_text = text[text.index('  "pools": ['):]
        for path, content in ((f"{name}.json", "{\n" + pools_text), (f"{name}.txt", "\n".join(said))):
            if os.environ.get("UPDATE_GOLDEN"):
                (GOLDEN / path).write_text(content)
            self.assertEqual(content, (GOLDEN / path).read_text(), path)
        self.file.unlink()

    def test_each_service_on_each_storage(self):
        for name, storage in STORAGE.items():
            with self.subTest(storage=name):
                self.compare(name, [f"{own_storage(storage, i)},{keys.format(service, i)}"
                                    for i, (service, keys) in enumerate(SERVICES.items())])

    def test_the_options_of_each_service(self):
        for service, keys in OPTIONS.items():
            with self.subTest(service=service):
                self.compare(service, [f"{STORAGE['disk']},service={service},{TWO_ADDRESSES},{keys}"])


if __name__ == "__main__":
    recipes_test.BUILD_FOLDER = sys.argv.pop(1)
    unittest.main()
