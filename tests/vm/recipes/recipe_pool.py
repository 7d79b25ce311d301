"""Runs the resources of a configured pool one action at a time, with the arguments that hapaird gives them."""

import shlex
import statistics
import time

from driver import LONG_S, MachineError, show

RUNNING, NOT_RUNNING = 0, 7
ADDRESS_PARAMETERS = ("ip", "cidr_netmask", "nic", "netns", "gateway", "create_netns")


class RecipePool:
    def __init__(self, machine, config, name):
        self.machine = machine
        self.pair = config["pair"]
        self.name = name
        self.times = {}  # by action and type, the seconds of each run
        self.resources = next(pool for pool in config["pools"] if pool["name"] == name)["resources"]

    def parameters_of(self, name):
        return next(resource for resource in self.resources if resource["name"] == name)["parameters"]

    def command(self, resource, action):
        parameters = {key: "\n".join(value) if isinstance(value, list) else str(value)
                      for key, value in resource.get("parameters", {}).items()}
        if resource["type"] == "address":
            return ["hapaird", "--address", action, *(parameters.get(key, "") for key in ADDRESS_PARAMETERS)]
        if resource["type"] == "scsi:reservation":
            title = f"{self.name}/{resource['name']}"
            return ["hapair-reserve", action, "--pair", self.pair, "--node", "alpha", "--partner", "beta",
                    "--key-file", "/etc/hapair/pair.key", "--boot-id-file", "/proc/sys/kernel/random/boot_id",
                    "--title", title, "--follow", f"{title}=lvm:{self.parameters_of('lvm')['vgname']}"]
        _, provider, agent = resource["type"].split(":")
        parameters |= {"CRM_meta_timeout": "60000", "CRM_meta_interval": "10000" if action == "monitor" else "0"}
        return ["env", "OCF_ROOT=/usr/lib/ocf", "HA_RSCTMP=/run/resource-agents", "HA_LOGFACILITY=none",
                f"OCF_RESOURCE_INSTANCE={self.name}.{resource['name']}",
                *(f"OCF_RESKEY_{key}={value}" for key, value in parameters.items()),
                f"/usr/lib/ocf/resource.d/{provider}/{agent}", action]

    def act(self, action, resources, wanted=0):
        for resource in resources:
            status, said = self.machine.run(shlex.join(self.command(resource, action)), LONG_S)
            if status != wanted:
                raise MachineError(f"{action} of {resource['type']} returned {status}, not {wanted}: {said.strip()}")

    def timed(self, action, resources):
        for resource in resources:
            began = time.monotonic()
            self.act(action, [resource])
            self.times.setdefault(f"{action} of {resource['type']}", []).append(time.monotonic() - began)

    def show_times(self):
        for what, times in self.times.items():
            show(f"{what}: {min(times):.2f} / {statistics.median(times):.2f} / {max(times):.2f} s, n = {len(times)}")

    def start(self):
        self.timed("start", self.resources)

    def monitor(self, wanted):
        self.act("monitor", [each for each in self.resources if ":heartbeat:" not in each["type"]], wanted)

    def reload(self, name):
        """hapaird applies a live parameter by starting the resource again."""
        self.act("start", [resource for resource in self.resources if resource["name"] == name])

    def stop(self):
        self.timed("stop", reversed(self.resources))
