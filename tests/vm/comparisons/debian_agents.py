"""The iSCSI and NVMe resources that release 0.2.0 wrote, with Debian's agents, for the disk of a newer recipe."""


def resource(name, agent, **parameters):
    return {"name": name, "type": agent if ":" in agent else f"ocf:heartbeat:{agent}", "parameters": parameters}


def with_debian_agents(resources, address=None):
    """`resources` are a target with one disk, its address and for NVMe its port. `address` replaces that resource."""
    own, ip = resources[0]["parameters"], resources[1]["parameters"]["ip"]
    address = address or resources[1]
    if "iqn" in own:
        _, device, serial, _ = own["luns"][0].split()
        return [resource("target", "iSCSITarget", implementation="lio-t", iqn=own["iqn"], portals=f"{ip}:3260"),
                resource("lun", "iSCSILogicalUnit", implementation="lio-t", target_iqn=own["iqn"], lun=0, path=device,
                         scsi_sn=serial.removeprefix("serial=")), address]
    _, device, uuid = own["namespaces"][0].split()
    return [resource("subsystem", "nvmet-subsystem", nqn=own["nqn"], serial=own["serial"]),
            resource("namespace", "nvmet-namespace", nqn=own["nqn"], backing_path=device,
                     uuid=uuid.removeprefix("uuid=")), address,
            resource("port", "nvmet-port", port_id=7480, addr=ip, nqns=own["nqn"])]
