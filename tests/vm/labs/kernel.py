"""The kernel that the machines boot: Debian's own, unpacked into a folder and not installed; and the modules that Debian
does not build for it."""

import os
import shutil
from pathlib import Path

from vm.labs.release import CHROOT, ROOT, SUITE, cache, kernel_version, output, quietly, run_in_chroot, unpack

__all__ = ["ROOT", "Kernel", "cache", "output", "quietly"]


class Kernel:
    suite = SUITE

    def __init__(self):
        """Fetches and unpacks it where it is not there yet."""
        self.version = kernel_version(self.suite)
        self.folder = os.path.join(cache(), f"kernel-{self.version}")
        self.image = os.path.join(self.folder, "boot", f"vmlinuz-{self.version}")
        self.modules = os.path.join(self.folder, "lib", "modules", self.version)
        if not os.path.exists(os.path.join(self.modules, "modules.dep")):
            partial = Path(self.folder + ".partial")
            shutil.rmtree(partial, ignore_errors=True)
            self.unpack_into(partial)
            if not (partial / "lib").exists():
                (partial / "lib").symlink_to("usr/lib")
            quietly("depmod", "-b", str(partial), self.version)
            partial.rename(self.folder)

    def unpack_into(self, folder):
        unpack(f"linux-image-{self.version}", folder, self.suite)

    def add_modules(self, module, package, script):
        """Unless the kernel has `module`, unpacks the package in the release's chroot, and runs `script` in that folder
        with the kernel's headers in $headers. Takes every module that it builds."""
        if any(Path(self.modules).rglob(f"{module}.ko*")):
            return
        run_in_chroot("apt-get update -q; apt-get install -qy --no-install-recommends gcc libc6-dev make file xz-utils "
                      f"linux-headers-{self.version}")
        source = CHROOT / "tmp" / module
        shutil.rmtree(source, ignore_errors=True)
        unpack(package, source)
        run_in_chroot(f"cd /tmp/{module}; headers=/usr/src/linux-headers-{self.version}; {script}")
        Path(self.modules, "extra").mkdir(exist_ok=True)
        for built in source.rglob("*.ko"):
            shutil.copy(built, Path(self.modules, "extra"))
        shutil.rmtree(source)
        quietly("depmod", "-b", self.folder, self.version)

    def build_siw(self):
        """Soft-iWARP, from its folder of Debian's kernel source."""
        self.add_modules("siw", "linux-source-" + ".".join(self.version.split(".")[:2]),
                         "tar -xf usr/src/linux-source-*.tar.xz --strip-components=4 --wildcards "
                         "'*/drivers/infiniband/sw/siw/*'; make -C $headers M=$PWD/siw CONFIG_RDMA_SIW=m modules")

    def build_zfs(self):
        self.add_modules("zfs", "zfs-dkms",
                         "cd usr/src/zfs-*; ./configure --disable-dependency-tracking --with-config=kernel "
                         "--with-linux-obj=$headers --with-linux=${headers%-amd64}-common; "
                         "make -C module -j$HAPAIR_JOBS KCFLAGS=-g0 CONFIG_DEBUG_INFO_BTF_MODULES=")

    def files_of(self, *modules):
        """The modules' files and those of what they need. One that is built into the kernel has none."""
        shown = output("modprobe", "-d", self.folder, "-S", self.version, "--show-depends", "--all", *modules)
        return sorted({line.split()[1] for line in shown.splitlines() if line.startswith("insmod")})
