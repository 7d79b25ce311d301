"""The Debian release that the machines run, whichever one the host has: its packages, and builds in its chroot."""

import os
import re
import subprocess
from pathlib import Path

ROOT = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
SUITE = {"12": "bookworm", "13": "trixie"}[os.environ.get("HAPAIR_VM_DEBIAN", "13")]
MIRROR = "http://deb.debian.org/debian"
CHROOT = Path(ROOT, "build/distributions", SUITE)


def cache():
    folder = os.environ.get("HAPAIR_VM_CACHE") or os.path.join(ROOT, "build", "vm")
    os.makedirs(folder, exist_ok=True)
    return folder


def output(*command, **options):
    return subprocess.run(command, check=True, capture_output=True, text=True, **options).stdout


def quietly(*command, **options):
    """Runs a command; all that it printed is in the error if it fails."""
    done = subprocess.run(command, check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, **options)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(command)} failed with {done.returncode}:\n{done.stdout[-3000:]}")


def apt_options(suite=SUITE):
    """apt gets a source list of its own, so the host's stays as it is. The lists are fetched once."""
    folder = Path(cache(), f"apt-{suite}")
    options = ["-q", "-o", f"Dir::Etc::SourceList={folder}/sources.list", "-o", "Dir::Etc::SourceParts=-",
               "-o", f"Dir::State::Lists={folder}/lists", "-o", f"Dir::Cache={folder}",
               "-o", "Dir::State::Status=/dev/null"]
    if not (folder / "updated").exists():
        (folder / "lists/partial").mkdir(parents=True, exist_ok=True)
        (folder / "sources.list").write_text(f"deb {MIRROR} {suite} main contrib\n")
        quietly("apt-get", *options, "update", "--error-on=any")
        (folder / "updated").touch()
    return options


def kernel_version(suite=SUITE):
    dependencies = output("apt-cache", *apt_options(suite), "depends", "linux-image-amd64")
    return re.search(r"Depends: linux-image-(\S+)", dependencies)[1]


def unpack(package, folder, suite=SUITE):
    os.makedirs(folder, exist_ok=True)
    quietly("apt-get", *apt_options(suite), "download", package, cwd=folder)
    archive, = Path(folder).glob(f"{package}_*.deb")
    quietly("dpkg-deb", "--extract", str(archive), str(folder))
    archive.unlink()


def run_in_chroot(script):
    """In the chroot's copy of the work tree, CHROOT/src."""
    quietly(f"{ROOT}/tests/distribution", SUITE, script)


def build_packages():
    """hapair's packages for this release."""
    run_in_chroot("deploy/package")
    return [path for path in CHROOT.glob("src/build/packages/*.deb") if "dbgsym" not in path.name]


def dependencies_of(packages):
    fields = ",".join(output("dpkg-deb", "--field", package, "Depends") for package in packages)
    return sorted({name for part in fields.split(",") if "hapair" not in (name := part.split()[0])})
