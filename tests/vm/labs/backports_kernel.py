"""The kernel of Debian 13's backports, for what the release's own lacks."""

from pathlib import Path

from vm.labs.kernel import Kernel
from vm.labs.release import apt_options, output, unpack

LIBRARIES = ("sha256_generic", "sha512_generic", "ghash_generic", "aes_generic")


class BackportsKernel(Kernel):
    suite = "trixie-backports"

    def unpack_into(self, folder):
        """The image and the modules may be in packages of their own."""
        image = f"linux-image-{self.version}"
        needed = output("apt-cache", *apt_options(self.suite), "depends", image).split()
        for package in (image, *(f"linux-{part}-{self.version}" for part in ("base", "binary", "modules"))):
            if package == image or package in needed:
                unpack(package, folder, self.suite)
        for name in ("vmlinuz", "config"):
            file = Path(folder, "boot", f"{name}-{self.version}")
            if not file.exists():
                file.parent.mkdir(exist_ok=True)
                file.symlink_to(f"../usr/lib/modules/{self.version}/{name}")

    def files_of(self, *modules):
        """Later kernels have these algorithms in libraries."""
        return super().files_of(*(name for name in modules if not name.startswith("crc32") and name not in LIBRARIES))
