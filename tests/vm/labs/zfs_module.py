"""The ZFS kernel modules for the lab's kernel, built once from Debian's zfs-dkms."""

import os
import shutil
import tempfile
from pathlib import Path

from vm.labs.debian import MIRROR, SUITE
from vm.labs.kernel import cache, quietly


def fetch_source(folder):
    """The package is in contrib, so apt gets its own source list. The host's list stays as it is."""
    (folder / "lists/partial").mkdir(parents=True)
    (folder / "sources.list").write_text(f"deb {MIRROR} {SUITE} contrib\n")
    apt = ["apt-get", "-q", "-o", f"Dir::Etc::SourceList={folder}/sources.list", "-o", "Dir::Etc::SourceParts=-",
           "-o", f"Dir::State::Lists={folder}/lists", "-o", f"Dir::Cache={folder}"]
    quietly(*apt, "update")
    quietly(*apt, "download", "zfs-dkms", cwd=folder)
    quietly("dpkg-deb", "--extract", str(next(folder.glob("zfs-dkms_*.deb"))), str(folder))
    return next(folder.glob("usr/src/zfs-*"))


def build_zfs(kernel):
    built = Path(kernel.modules, "extra/zfs")
    if built.exists():
        return
    quietly("apt-get", "install", "-y", "-q", "--no-install-recommends", f"linux-headers-{kernel.version}", "make",
            "file", env={**os.environ, "DEBIAN_FRONTEND": "noninteractive"})
    headers = f"/usr/src/linux-headers-{kernel.version}"
    with tempfile.TemporaryDirectory(dir=cache()) as folder:
        source = fetch_source(Path(folder))
        quietly("./configure", "--disable-dependency-tracking", "--with-config=kernel", f"--with-linux-obj={headers}",
                f"--with-linux={headers.removesuffix('-amd64')}-common", cwd=source)
        quietly("make", "-C", "module", f"-j{os.cpu_count()}", "KCFLAGS=-g0", "CONFIG_DEBUG_INFO_BTF_MODULES=",
                cwd=source)
        modules = Path(folder, "modules")
        modules.mkdir()
        for module in source.rglob("*.ko"):
            shutil.copy(module, modules)
        built.parent.mkdir(exist_ok=True)
        modules.rename(built)
    quietly("depmod", "-b", kernel.folder, kernel.version)
