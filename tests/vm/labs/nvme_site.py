"""A site whose array serves its disks by NVMe over TCP. Its machines run a kernel whose target has reservations."""

import uuid

from driver import LONG_S, wait
from vm.labs.backports_kernel import BackportsKernel
from vm.labs.failure_lab import ARRAY_ADDRESS

NQN = "nqn.2026-01.lab:array"
SUBSYSTEM = f"/sys/kernel/config/nvmet/subsystems/{NQN}"
PORT = "/sys/kernel/config/nvmet/ports/1"
LOGIN = f"""[Unit]
Before=hapaird.service
After=systemd-networkd.service
[Service]
Type=oneshot
ExecStart=sh -c 'modprobe nvme-tcp; until nvme connect -t tcp -a {ARRAY_ADDRESS} -n {NQN}; do sleep 1; done'
[Install]
WantedBy=multi-user.target
"""
# Linux's target forgets its reservations at a power loss, so hapair init would not choose them. hapair finds this
# program first. hapaird does not.
PROBE = '#!/bin/sh\n[ "$1" = probe ] || exec /usr/sbin/hapair-reserve "$@"\n'


class NvmeArray:
    """Goes before a SiteLab in the list of base classes."""

    def __init__(self, *arguments, **more):
        super().__init__(*arguments, **more)
        self.kernel = BackportsKernel()

    def share(self, disks):
        self.client.must(f"modprobe nvmet-tcp && mkdir {SUBSYSTEM} {PORT} && echo 1 >{SUBSYSTEM}/attr_allow_any_host",
                         LONG_S)
        paths = {}
        for number, disk in enumerate(disks, 1):
            identity, folder = uuid.uuid4(), f"{SUBSYSTEM}/namespaces/{number}"
            self.client.must(f"mkdir {folder} && (cd {folder} && echo -n /dev/disk/by-id/virtio-{disk} >device_path && "
                             f"echo {identity} >device_uuid && echo 1 >resv_enable && echo 1 >enable)")
            paths[disk] = f"/dev/disk/by-id/nvme-uuid.{identity}"
        self.client.must(f"(cd {PORT} && echo tcp >addr_trtype && echo ipv4 >addr_adrfam && echo 4420 >addr_trsvcid && "
                         f"echo {ARRAY_ADDRESS} >addr_traddr && ln -s {SUBSYSTEM} subsystems/)")
        for server in self.servers:
            host = uuid.uuid4()
            server.put("/etc/systemd/system/array.service", LOGIN.encode())
            server.put("/usr/bin/hapair-reserve", PROBE.encode(), "755")
            server.must(f"echo {host} >/etc/nvme/hostid; echo nqn.2014-08.org.nvmexpress:uuid:{host} "
                        ">/etc/nvme/hostnqn; systemctl enable --now array && sync", LONG_S)
            wait(f"{server.node} has the disks", lambda: server.run(f"ls {' '.join(paths.values())}")[0] == 0)
        return paths
