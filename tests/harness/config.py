"""hapair.json and the pair's key."""

import json
import os

from world.layout import partner_of

KEY_BYTES = 32


def node_config(pair, node, key_file, partner=None, **sections):
    return {"pair": pair, "node": node, "partner": partner or partner_of(node), "key_file": key_file, **sections}


def local_config(pair, node, folder, **sections):
    """For two nodes that share this machine's file system. They keep their key and sockets in `folder`."""
    key_file = os.path.join(folder, "key")
    if not os.path.exists(key_file):
        write_key(key_file)
    return node_config(pair, node, key_file, run_dir=os.path.join(folder, f"run-{node}"), **sections)


def write_config(path, config):
    with open(path, "w", encoding="utf-8") as file:
        json.dump(config, file)


def write_key(path):
    with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as file:
        file.write(os.urandom(KEY_BYTES))


def shm_rail(name, folder):
    return {"name": name, "fabric": "shm", "dir": folder}


def dummy_pool(name, home, **options):
    return {"name": name, "home": home, "resources": [{"name": "dummy", "type": "ocf:heartbeat:Dummy", **options}]}
