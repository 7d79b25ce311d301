"""Seeded draws of the shortest settings that give a pool its clients, and the meaning of what hapair prints about them.

The member is named when the pool is made, the guest by `hapair share add`, and the stranger never."""

import ipaddress
import random
import re
from dataclasses import dataclass

SERVICES = ("nfs", "smb", "iscsi", "nvme")
NONE, READ, WRITE = "none", "read", "read and write"
FOLDERS = ("first", "second")
# By role: its number in the clients' network, and that of a /30 which holds no other role.
PLACES = {"member": (3, 0), "guest": (33, 32), "stranger": (40, 40)}


@dataclass(frozen=True)
class Draw:
    service: str
    hosts: dict  # by role: its address, IQN or NQN
    first: str  # for init or pool add
    added: str  # for share add and share remove
    guest_rights: str
    folders: tuple = ()  # the exported folders of the member and the guest, if they do not get the whole pool

    def paths(self, directory):
        return [f"{directory}/{name}" for name in self.folders] or [directory]

    def rights(self, role, path, with_guest):
        """What the settings ask for."""
        if self.folders and role != dict(zip(self.folders, PLACES))[path.rpartition("/")[2]]:
            return NONE
        return {"member": WRITE, "guest": self.guest_rights if with_guest else NONE}.get(role, NONE)

    def printed_rights(self, lines, pool, role, path):
        """`lines` is the access in the JSON of init or check."""
        host = self.hosts[role]
        for line in (each.removeprefix(f"{pool}: ") for each in lines if each.startswith(f"{pool}: ")):
            if self.service == "nfs":
                grants = re.findall(r"(\S+) \((read[^)]*)\)", line) if line.startswith(f"{path} is ") else []
            elif self.service == "smb":
                rights, hosts = re.fullmatch(r"every user with a password may (.*) the share \S+, from (.*)",
                                             line).groups()
                grants = [(each, rights) for each in hosts.split(", ")]
            else:
                hosts, rights = re.fullmatch(r"(.*) may (.*) the disks", line).groups()
                grants = [(each, rights) for each in hosts.split(", ")]
            for entry, rights in grants:
                if entry in (host, "*", "every host") or is_in_network(host, entry):
                    return rights
        return NONE


def is_in_network(host, entry):
    return "/" in entry and ipaddress.ip_address(host) in ipaddress.ip_network(entry)


def draw(seed, service, network, directory):
    """`network` is the first three numbers of the clients' addresses."""
    chance = random.Random(f"{seed} {service}")
    if service in ("iscsi", "nvme"):
        prefix = "iqn" if service == "iscsi" else "nqn"
        names = {"member": "client", "guest": f"client{chance.randrange(100)}",
                 "stranger": chance.choice(("clien", "client-", "stranger"))}
        hosts = {role: f"{prefix}.2026-01.lab:{name}" for role, name in names.items()}
        return Draw(service, hosts, f"clients={hosts['member']}", f"clients={hosts['guest']}", WRITE)
    hosts = {role: f"{network}.{number}" for role, (number, _) in PLACES.items()}
    member, guest = (chance.choice((hosts[role], f"{network}.{PLACES[role][1]}/30")) for role in ("member", "guest"))
    rights = chance.choice((READ, WRITE)) if service == "nfs" else WRITE
    if service == "smb" or seed % 2 == 0:
        return Draw(service, hosts, f"clients={member}", f"clients={guest}{'(ro)' * (rights == READ)}", rights)
    return Draw(service, hosts, f"export={directory}/{FOLDERS[0]} {member}(rw)",
                f"export={directory}/{FOLDERS[1]} {guest}{'(rw)' * (rights == WRITE)}", rights, FOLDERS)
