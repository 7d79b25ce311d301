"""Runs on the witness, which needs no hapair. The command sends this file, followed by one call."""

import copy
import fcntl
import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from rtslib_fb import RTSRoot  # type: ignore[import]

IMAGES = Path("/var/lib/hapair-witness")
SAVED = Path("/etc/rtslib-fb-target/saveconfig.json")
DISK_BYTES = 1 << 20
PORT = 3260
Settings = dict[str, Any]


def write_durably(path: Path, content: bytes) -> None:
    fresh = path.with_name(path.name + ".new")
    with open(fresh, "wb") as file:
        os.fchmod(file.fileno(), 0o600)
        file.write(content)
        file.flush()
        os.fsync(file.fileno())
    fresh.replace(path)


@contextmanager
def saved_settings() -> Iterator[Settings]:
    """Only the witness's entries change. Saving the running targets would also save those of other programs."""
    os.umask(0o077)
    IMAGES.mkdir(exist_ok=True)
    fcntl.flock(os.open(IMAGES, os.O_RDONLY), fcntl.LOCK_EX)
    saved = {"storage_objects": [], "targets": []} | (json.loads(SAVED.read_text()) if SAVED.exists() else {})
    yield saved
    SAVED.parent.mkdir(exist_ok=True)
    write_durably(SAVED, json.dumps(saved, indent=2, sort_keys=True).encode())
    subprocess.run(["sync", "--file-system", IMAGES, SAVED], check=True)


def store_of(image: Path) -> str:
    return f"hapair-witness-{image.stem}"


def forget(saved: Settings, image: Path) -> None:
    saved["storage_objects"] = [each for each in saved["storage_objects"] if each["name"] != store_of(image)]
    saved["targets"] = [each for each in saved["targets"] if not each["wwn"].endswith(f":witness.{image.stem}")]


def unload(root: Any, image: Path) -> None:
    for target in list(root.targets):
        if target.wwn.endswith(f":witness.{image.stem}"):
            target.delete()
    for store in list(root.storage_objects):
        if store.name == store_of(image):
            store.delete()


def portal_for(root: Any, address: str) -> str:
    """The port cannot be bound to one address and to all of them at once."""
    used = {portal.ip_address for portal in root.network_portals if portal.port == PORT}
    choices = ["[::0]", "[::]", *([] if ":" in address else ["0.0.0.0"])]
    shared = [each for each in choices if each in used]
    if shared or not used:
        return shared[0] if shared else "[::0]" if ":" in address else "0.0.0.0"
    return f"[{address}]" if ":" in address else address


def settings_for(request: Settings, image: Path, portal: str) -> Settings:
    """Without write_back, LIO opens the image with O_DSYNC."""
    store = {"plugin": "fileio", "name": store_of(image), "dev": str(image), "size": DISK_BYTES, "write_back": False,
             "wwn": f"{image.stem}{image.stem}"}
    access = {"chap_userid": "node", "chap_password": request["initiator_secret"], "chap_mutual_userid": "witness",
              "chap_mutual_password": request["target_secret"], "mapped_luns": [{"index": 0, "tpg_lun": 0}]}
    group = {"tag": 1, "enable": True, "attributes": {"authentication": 1, "generate_node_acls": 0},
             "parameters": {"AuthMethod": "CHAP"}, "portals": [{"ip_address": portal, "port": PORT}],
             "luns": [{"index": 0, "storage_object": f"/backstores/fileio/{store_of(image)}"}],
             "node_acls": [access | {"node_wwn": name} for name in request["initiators"]]}
    return {"storage_objects": [store], "targets": [{"fabric": "iscsi", "wwn": request["target"], "tpgs": [group]}]}


def offer(request: Settings) -> None:
    """Leaves a disk alone that is offered already."""
    image = IMAGES / request["owner"] / f"{request['id']}.img"
    with saved_settings() as saved:
        subprocess.run(["systemctl", "enable", "--quiet", "rtslib-fb-targetctl.service"], check=True)
        if not image.exists():
            image.parent.mkdir(exist_ok=True)
            write_durably(image, bytes(DISK_BYTES))
        root = RTSRoot()
        settings = settings_for(request, image, portal_for(root, request["address"]))
        # A group is enabled last.
        if not any(group.enable and group.parent_target.wwn == request["target"] for group in root.tpgs):
            unload(root, image)
            root.restore(copy.deepcopy(settings), abort_on_error=True)  # it removes the keys that it has used
        forget(saved, image)
        for kind, entries in settings.items():
            saved[kind] += entries


def withdraw(request: Settings) -> None:
    """Deletes the pair's disks, except for those that it uses."""
    images = [image for image in (IMAGES / request["owner"]).glob("*.img") if image.stem not in request["keep"]]
    if not images:
        return
    with saved_settings() as saved:
        for image in images:
            unload(RTSRoot(), image)
            forget(saved, image)
    for image in images:
        image.unlink()
