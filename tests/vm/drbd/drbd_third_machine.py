"""A witness on a third machine, which hapair sets up over ssh. The client's machine plays that part."""

import json
import re
import time
from pathlib import Path

from driver import LONG_S, expect, show, wait
from vm.drbd.drbd_cases import DISK_BYTES, DrbdLab
from vm.drbd.drbd_witness import WitnessCases
from vm.labs.failure_lab import ARRAY_ADDRESS, Array
from vm.labs.kernel import ROOT
from vm.labs.stack_lab import SLOWER_HEARTBEATS

SERVICE = "rtslib-fb-targetctl"
LATE_S = 150  # longer than the login retries of open-iscsi
OTHER_ADDRESS = "10.9.1.3"
TARGETS = "/sys/kernel/config/target/iscsi"
OTHER_PAIR = {"owner": "other", "id": "0" * 16, "address": ARRAY_ADDRESS, "initiators": ["iqn.2026-01.a.b:c"],
              "target": "iqn.2003-01.org.linux-iscsi.hapair:witness." + "0" * 16, "initiator_secret": "a" * 32,
              "target_secret": "b" * 32}


class ThirdMachine(Array):
    def boot_words(self, fabric):
        return super().boot_words(fabric).replace(f" systemd.mask={SERVICE}.service", "")


class ThirdMachineLab(DrbdLab):
    client_class = ThirdMachine

    def set_up(self, preset):
        self.start(preset, list(DISK_BYTES), False)
        # Each change of the witness would rebuild the initramfs, which takes minutes here.
        self.on_servers(lambda server: server.must("rm /usr/share/initramfs-tools/hooks/hapair; sync", LONG_S))


class ThirdMachineCases(WitnessCases):
    lab_class = ThirdMachineLab
    faults = ("strangers", "lost-disk", "other-machine", "no-witness", "mains", "witness-boots-late", "join")

    def set_up(self):
        """Without --apply, because the emulated machines need slower heartbeats from the start."""
        lab, alpha = self.lab, self.lab.alpha
        script = Path(ROOT, "agent/tools/cli/witness/witness_target.py").read_text()
        lab.client.put("/root/other_pair.py", f"{script}\noffer({json.dumps(OTHER_PAIR)})\n".encode())
        lab.client.must("python3 /root/other_pair.py", LONG_S)
        fences = f"--fence '{lab.power[lab.beta].device}' --partner-fence '{lab.power[alpha].device}'"
        said = alpha.hapair(f"init --node alpha --partner beta --link 10.9.0.1=10.9.0.2 {fences} "
                            f"--witness {ARRAY_ADDRESS} " + " ".join(pool.option() for pool in self.pools))
        alpha.must(f"""sed -i -e 's/"ccm": *{{/{SLOWER_HEARTBEATS}/' {self.edits} /etc/hapair/hapair*.json""")
        self.witness(alpha, re.search(r"start both nodes:\s+hapair witness (.*)", said)[1])
        for pool in self.pools:
            lab.on_servers(lambda server: server.hapair(f"drbd create {pool.name} --yes"))
            alpha.hapair(f"drbd first {pool.name} --yes" + " --mkfs" * pool.has_files)
        self.pair.wait_home()
        for pool in self.pools:
            home = lab.machines[pool.home]
            home.must(f"[ ! -d {pool.directory} ] || chmod 777 {pool.directory}")
            self.pair.connect_pool(pool, " && ".join(home.hapair(f"pool connect {pool.name}").splitlines()))
        self.pair.start_writers(self.pair.writers)
        lab.client.must("echo 3600 | tee /sys/class/iscsi_session/*/recovery_tmo")
        self.wait_redundant()
        expect("Setup: drbd-witness" in alpha.hapair("status"), "the pair has its setup")
        wwid = re.search(r"WWID 3(\w+)", alpha.hapair("pool status luns"))[1]
        expect(lab.client.run(f"test -b /dev/disk/by-id/wwn-0x{wwid}")[0] == 0, "the client's disk has that WWID")

    def witness(self, server, words):
        said = server.must(f"hapair witness {words}", 2 * LONG_S)
        show(said)
        return said

    def own_targets(self):
        """Also checks that the nodes and the saved settings agree with the kernel, and that the other pair stays."""
        client = self.lab.client
        names = r"iqn[\w.-]+:witness\.\w+"
        running = set(re.findall(names, client.must(f"ls {TARGETS}")))
        settings = client.must("cat /etc/rtslib-fb-target/saveconfig.json")
        saved = set(re.findall(names, settings))
        images = client.must("ls /var/lib/hapair-witness/*/*.img").split()
        expect(running == saved and len(images) == len(running) and OTHER_PAIR["target"] in running,
               f"the witness offers and has saved {sorted(running)}")
        groups = [each["tpgs"][0] for each in json.loads(settings)["targets"]]
        expect(all(group.get("node_acls") and group.get("luns") for group in groups), "each saved target is whole")
        own = running - {OTHER_PAIR["target"]}
        for server in self.lab.servers:
            said = server.run("cat /sys/class/iscsi_session/*/targetname /etc/systemd/system/hapair-witness-*")[1]
            expect(set(re.findall(names, said)) == own, f"{server.node} knows only the current witness")
        return own

    def strangers(self, server):
        """They know the names of the target and of an initiator."""
        client, (target,) = self.lab.client, self.own_targets()
        record = f"iscsiadm -m node -T {target} -p {ARRAY_ADDRESS},1 -I stranger"
        client.must("iscsiadm -m iface -I stranger -o new && iscsiadm -m iface -I stranger -o update "
                    f"-n iface.initiatorname -v iqn.2003-01.org.linux-iscsi.hapair:node1 && {record} -o new", LONG_S)
        for settings in ("true", f"{record} -o update -n node.session.auth.authmethod -v CHAP -n "
                         "node.session.auth.username -v node -n node.session.auth.password -v a-guessed-secret"):
            client.must(settings, LONG_S)
            status, said = client.run(f"{record} --login", LONG_S)
            expect(status in (19, 24), f"a login without the secret is refused: {said.strip()}")
        client.must(f"{record} -o delete && iscsiadm -m iface -I stranger -o delete", LONG_S)
        for machine in self.lab.machines.values():
            readable = machine.run("grep -rlsE 'password.*[0-9a-f]{32}' /etc/iscsi /var/lib/iscsi /etc/rtslib-fb-target"
                                   " /etc/hapair | xargs stat -c %a")[1].split()
            expect(set(readable) == {"600"}, f"only root can read the secrets on {machine.node}")
        server.must("systemctl start open-iscsi && systemctl restart open-iscsi", LONG_S)
        wait("the login is repeated", lambda: target in server.run("iscsiadm -m session", LONG_S)[1])
        self.wait_witnessed(True)
        server.must(f"iscsiadm -m node -T {target} --logout", LONG_S)
        expect("log in to the witness" in self.witness(server, f"add {ARRAY_ADDRESS}"), "a lost login is repaired")
        self.wait_witnessed(True)
        expect("already run this" in self.witness(server, f"add {ARRAY_ADDRESS}"), "a repetition changes nothing")
        expect("address of the pair" in server.run("hapair witness replace beta", LONG_S)[1], "a node is no witness")

    def lost_disk(self, server):
        before = self.own_targets()
        image = f"/var/lib/hapair-witness/*/{min(before).rpartition('.')[2]}.img"
        self.lab.client.must(f"rm {image} && systemctl restart {SERVICE}", LONG_S)
        said = server.run(f"hapair witness add {ARRAY_ADDRESS}", LONG_S)[1]
        self.witness(server, re.search(r"has lost the pair's disk.* hapair witness (replace \S+)", said)[1])
        expect(len(self.own_targets() - before) == 1, "the new disk has a new name")

    def other_machine(self, server):
        before = self.own_targets()
        self.witness(server, f"replace {OTHER_ADDRESS} --dry-run")
        expect(self.own_targets() == before, "a dry run changes nothing")
        self.witness(server, f"replace {OTHER_ADDRESS}")
        expect(len(self.own_targets()) == 1 and self.own_targets() != before, "the former disk is deleted")

    def no_witness(self, server):
        self.witness(server, "remove")
        expect(not self.own_targets(), "the disk is deleted")
        self.pair.wait_writes()
        self.witness(server, f"add {ARRAY_ADDRESS}")
        self.expect_no_fence()

    def join(self, victim):
        victim.must("systemctl disable $(cd /etc/systemd/system; ls hapair-witness-*); "
                    "rm -rf /etc/systemd/system/hapair-witness-* /etc/iscsi/nodes/* /var/lib/iscsi/nodes/*", LONG_S)
        super().join(victim)

    def witness_boots_late(self, victim):
        """The witness is off while a node boots. Its service then restores the target, as at its own boot."""
        survivor = self.partner_of(victim)
        boots = self.lab.power[survivor].boots
        self.lab.client.must(f"systemctl stop {SERVICE}", LONG_S)
        self.wait_witnessed(False)
        power = self.lab.power[victim]
        own_boots = power.boots
        victim.send("systemctl reboot")
        wait(f"{victim.node} boots", lambda: power.boots > own_boots)
        victim.wait_multi_user()
        self.pair.wait_home()
        time.sleep(LATE_S)
        self.lab.client.must(f"systemctl start {SERVICE}", LONG_S)
        self.wait_witnessed(True)
        expect(self.lab.power[survivor].boots == boots, f"{survivor.node} was not reset")
