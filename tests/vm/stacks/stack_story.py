"""A planned move, a reboot and a power-off under load, for the pools of `hapair init` at a stock client."""

import json
from contextlib import contextmanager

from driver import LONG_S, MachineError, expect, show, wait
from vm.labs.stack_lab import Server, StackLab
from vm.labs.stack_pair import StackPair, read_config
from vm.stacks.stack_layers import check_layers


class Story:
    lab_class = StackLab

    def __init__(self, lab, pools):
        self.lab = lab
        self.alpha, self.beta = lab.servers
        self.pair = StackPair(lab, pools)
        self.moving = [pool for pool in pools if pool.home == "alpha"]
        self.staying = [pool for pool in pools if pool.home == "beta"]

    def wait_on(self, server, after):
        self.pair.wait_served(server, self.moving)
        self.pair.wait_writes()
        self.pair.wait_locks(server, self.moving)
        self.pair.wait_locks(self.beta, self.staying)
        for each in filter(Server.pid, self.lab.servers):
            if complaints := each.run("dmesg | grep -A 12 -E 'WARNING: CPU|BUG:|protection fault|shutdown host'")[1]:
                raise MachineError(f"the kernel of {each.node} complains:\n{complaints}")
        show(f"after {after}, {server.node} serves, and the client writes and has its locks")

    def for_moving(self, words):
        """An emulated node that stops other pools may miss a heartbeat, and is not asked during that moment."""
        for pool in self.moving:
            command = f"hapair pool {words.format(pool.name)}"
            wait(f"beta accepts: {command}", lambda: self.beta.run(command, LONG_S)[0] == 0, 20)

    def staying_connections(self):
        return [self.lab.client.must(f"ss -Htn dst {pool.address}:2049 | awk '{{print $4}}' | sort")
                for pool in self.staying]

    def probe(self):
        """From the node that serves the pool too, because that is where a drill's probe ends up."""
        def last_try(server, url):
            """The probe's input stays open until it has answered twice."""
            return json.loads(server.must(f"rm -f /run/probe; mkfifo /run/probe; hapair drill probe {url} </run/probe"
                                          " | head -n 2 3>/run/probe", LONG_S).splitlines()[-1])
        for pool in [pool for pool in self.moving if pool.has_files]:
            folder = "/".join((pool.directory, *pool.folders[:1]))
            url = f"nfs://{pool.address}{folder}" if pool.service == "nfs" else f"smb://{pool.address}"
            for server in self.lab.servers:
                wait(f"{server.node} gets an answer from {url}", lambda: last_try(server, url)["ok"], 60)
            wrong = f"nfs://{pool.address}/missing" if pool.service == "nfs" else f"smb://{pool.address}:2049"
            expect(not last_try(self.beta, wrong)["ok"], f"the probe fails on {wrong}")

    def unnamed_volume(self):
        """As if udev had failed to open it."""
        for pool in [pool for pool in self.moving if pool.storage == "zfs" and not pool.has_files]:
            path, agents = f"/dev/zvol/{pool.name}/spare", "/usr/lib/ocf/resource.d/hapair"
            self.alpha.must(f"zfs create -V 8M {pool.name}/spare", LONG_S)
            destroy = f"zfs destroy {pool.name}/spare"
            for agent in (f"HA_RSCTMP=/tmp OCF_RESKEY_device={path} {agents}/block-device",
                          f"OCF_RESKEY_nqn=spare OCF_RESKEY_namespaces='1 {path}' {agents}/nvme-target"):
                wait("udev names the volume", lambda: self.alpha.run(f"udevadm settle && rm {path}", LONG_S)[0] == 0)
                self.alpha.must(f"{agent} start && {agent} start && udevadm settle", LONG_S)
                expect("busy" in self.alpha.run(destroy, LONG_S)[1], "a start names a volume and keeps it open")
                self.alpha.must(f"udevadm settle && {agent} stop && udevadm settle", LONG_S)
            self.alpha.must(destroy, LONG_S)

    def move(self):
        self.for_moving("move {} beta")
        self.wait_on(self.beta, "a planned move")
        with self.blocked_stop():
            self.for_moving("clear {}")
        self.wait_on(self.alpha, "the giveback")

    def ends_within(self, seconds, command):
        """Whether it succeeds on beta. timeout(1) would wait for a process that is blocked in the kernel."""
        return self.beta.run(f"mark=$(mktemp); ({command} && rm $mark) >/dev/null 2>&1 & "
                             f"for _ in $(seq {seconds}); do sleep 1; test -e $mark || break; done; "
                             "test ! -e $mark", LONG_S)[0] == 0

    @contextmanager
    def blocked_stop(self):
        """An nfsd that stops holds a lock of the whole kernel until its threads have left the file system."""
        leaving = [pool for pool in self.moving if pool.service == "nfs"]
        if not leaving or not self.staying:
            yield
            return
        self.beta.must(f"fsfreeze --freeze {leaving[0].directory}")
        yield
        pool = self.staying[0]
        wait("the stop is blocked", lambda: self.beta.run("ps -eo stat,comm | grep -q '^D.*hapair-files'")[0] == 0, 40)
        # The agent may be blocked one step before this one.
        self.beta.must(f"{leaving[0].inside} sh -c 'echo 0 >/proc/fs/nfsd/threads' >/dev/null 2>&1 & true")
        wait("nfsd's lock is held", lambda: not self.ends_within(3, f"{pool.inside} cat /proc/fs/nfsd/threads"), 20)
        # With other parameters than the configured ones, the monitor would change the exports.
        server, = (resource for each in read_config(self.beta)["pools"] if each["name"] == pool.name
                   for resource in each["resources"] if resource["type"] == "ocf:hapair:nfs-server")
        monitor = " ".join([*(f"OCF_RESKEY_{name}='{value}'" for name, value in server["parameters"].items()),
                            "/usr/lib/ocf/resource.d/hapair/nfs-server monitor"])
        expect(self.ends_within(20, monitor), f"{pool.name} is healthy beside a blocked stop")
        self.beta.must(f"fsfreeze --unfreeze {leaving[0].directory}")

    def reboot(self):
        self.alpha.send("systemctl reboot")
        self.alpha.wait_off()
        self.wait_on(self.beta, "alpha's shutdown")
        self.lab.boot(self.alpha)
        self.wait_on(self.alpha, "alpha's reboot")

    def power_off(self):
        if any(pool.service == "iscsi" for pool in self.moving):
            self.alpha.must("targetcli saveconfig && sync", LONG_S)  # as an interactive targetcli does
        self.alpha.fault("power-off")
        self.beta.must("echo off >/tmp/partner-power")
        self.wait_on(self.beta, "alpha's power failure")
        self.beta.must("hapair disable giveback --reason test; echo on >/tmp/partner-power")
        self.lab.boot(self.alpha)
        in_use = self.alpha.run("ls /sys/block | grep -E '^(dm-|zd)'; grep ' zfs ' /proc/mounts; "
                                "ls /sys/kernel/config/target/iscsi 2>/dev/null | grep iqn")[1]
        expect(not in_use, f"alpha's boot has started none of the storage {in_use}".strip())
        self.beta.must("hapair enable giveback")
        self.wait_on(self.alpha, "alpha's return")

    def before_connecting(self):
        """For further stories."""

    def begin(self):
        self.pair.set_up()
        if self.staying:
            check_layers(self.beta)
        self.before_connecting()
        self.pair.connect()

    def run(self):
        self.begin()
        self.probe()
        self.unnamed_volume()
        connections = self.staying_connections()
        for step in (self.move, self.reboot, self.power_off):
            step()
            if self.staying:
                now = self.staying_connections()
                if now != connections:
                    self.check_events()
                expect(all(connections) and now == connections,
                       f"the client kept its connections to beta's own pool: {connections} before, {now} now")
        self.pair.verify()
        self.check_events()

    def events_of(self, server):
        return server.events()

    def check_events(self):
        for server in self.lab.servers:
            events = self.events_of(server)
            for number, event in enumerate(events):
                harmless = event["severity"] in ("info", "notice") or event["kind"] == "resource-slow"
                if event["kind"].startswith("resource-") and not harmless:
                    around = "\n".join(json.dumps(each) for each in events[max(0, number - 20):number + 10])
                    raise MachineError(f"a resource of {server.node} has failed: {event['text']}\n{around}")
        show("no resource has failed")


def run_in_lab(lab, preset, pools, work, lab_class=StackLab):
    with lab_class(lab.folder) as stack_lab:
        stack_lab.make_disks(preset, [pool.name for pool in pools], any(pool.storage == "zfs" for pool in pools))
        for pool in pools:
            if pool.partitions:
                stack_lab.partition(pool.name, pool.partitions)
        stack_lab.boot(*stack_lab.machines.values())
        work(stack_lab)
    lab.down()
