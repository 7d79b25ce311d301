"""Pacemaker in place of hapair, on the machines of a lab."""

from pathlib import Path

from driver import LONG_S, wait
from harness.corosync import write_corosync_conf


def cib_of(resources, fencing=False, agent="fence_rival"):
    """The agents in a group, which stays where it is."""
    def primitive(resource):
        name, (standard, provider, kind) = resource["name"], resource["type"].split(":")
        provider = f'provider="{provider}"' if provider else ""
        values = "".join(f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>'
                         for key, value in resource["parameters"].items())
        return (f'<primitive id="{name}" class="{standard}" {provider} type="{kind}">'
                f'<instance_attributes id="{name}-values">{values}</instance_attributes><operations>'
                f'<op id="{name}-monitor" name="monitor" interval="10s"/></operations></primitive>')
    device = {"name": "fence", "type": f"stonith::{agent}", "parameters": {"pcmk_host_list": "alpha beta"}}
    return ('<configuration><crm_config><cluster_property_set id="options">'
            f'<nvpair id="fencing" name="stonith-enabled" value="{str(fencing).lower()}"/></cluster_property_set>'
            f'</crm_config><nodes/><resources>{primitive(device) * fencing}'
            f'<group id="pool">{"".join(map(primitive, resources))}</group></resources><constraints/>'
            '<rsc_defaults><meta_attributes id="staying"><nvpair id="stay" name="resource-stickiness" value="100"/>'
            '</meta_attributes></rsc_defaults>'
            '<op_defaults><meta_attributes id="defaults"><nvpair id="timeout" name="timeout" value="60s"/>'
            '</meta_attributes></op_defaults></configuration>')


def form_cluster(lab):
    settings = Path(lab.folder, "corosync.conf")
    write_corosync_conf(settings, "lab", {"alpha": "10.9.0.1", "beta": "10.9.0.2"}, quorum={"two_node": 1})
    for server in lab.servers:
        server.put("/etc/corosync/corosync.conf", settings.read_bytes())
    lab.on_servers(lambda server: server.must("systemctl enable --now corosync pacemaker", LONG_S))
    wait("the cluster has formed", lambda: "Online: [ alpha beta ]" in lab.alpha.run("crm_mon -1")[1])


def end_hapair(lab, pool):
    lab.alpha.must(f"hapair pool stop {pool} --wait", LONG_S)
    lab.on_servers(lambda server: server.must("systemctl disable --now hapaird ccmd", LONG_S))


def load_cib(lab, cib):
    lab.alpha.put("/root/cib.xml", cib.encode())
    lab.alpha.must("cibadmin --replace --scope configuration --xml-file /root/cib.xml")
    lab.on_servers(lambda server: server.must("sync", LONG_S))


def start_pacemaker(lab, cib, pool):
    """In place of hapair, also after a reboot. The pool stops only once the cluster is ready for it."""
    form_cluster(lab)
    end_hapair(lab, pool)
    load_cib(lab, cib)
