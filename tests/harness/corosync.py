"""corosync.conf."""

from world.layout import ADDRESSES, NODES

PAIR = {node: ADDRESSES[node] for node in NODES}
LOG_FILE = "/var/log/corosync/corosync.log"
# With Corosync's own link timers, a short token drops the link every few seconds.
SLOW_LINK_TIMERS = {"linknumber": 0, "knet_ping_interval": 250, "knet_ping_timeout": 1000}


def render(entries, indent=""):
    """A dict is a section, a list repeats its key, and None leaves it out."""
    text = ""
    for key, values in entries.items():
        for value in values if isinstance(values, list) else [values]:
            if isinstance(value, dict):
                text += f"{indent}{key} {{\n{render(value, indent + '  ')}{indent}}}\n"
            elif value is not None:
                text += f"{indent}{key}: {value}\n"
    return text


def write_corosync_conf(path, cluster, members, totem=None, quorum=None, system=None, log_file=LOG_FILE):
    """`members` maps names to addresses, in the order of their node IDs. Without `log_file`, it logs to stderr."""
    log = {"to_stderr": "no", "to_logfile": "yes", "logfile": log_file} if log_file else {"to_stderr": "yes"}
    with open(path, "w", encoding="utf-8") as file:
        file.write(render({
            "totem": {"version": 2, "cluster_name": cluster, "transport": "knet", "crypto_cipher": "none",
                      "crypto_hash": "none", **(totem or {})},
            "nodelist": {"node": [{"ring0_addr": address, "name": name, "nodeid": number}
                                  for number, (name, address) in enumerate(members.items(), 1)]},
            "quorum": {"provider": "corosync_votequorum", **(quorum or {})},
            "system": system,
            "logging": {**log, "to_syslog": "no", "timestamp": "hires"},
        }))
