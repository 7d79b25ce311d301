"""deploy/config/hapair.schema.json says of a file what hapair's own reader says: on the files of this folder, on which keys there are, and on
every value that each may have.

usage: schema_test.py BUILD_FOLDER [TEST...]"""

import copy
import json
import os
import re
import sys
import unittest

import jsonschema

from node_files import BROKEN, HERE, NodeFiles, broken_files

BUILD_FOLDER = ""
SOURCE = os.path.dirname(os.path.dirname(HERE))

# What no schema can tell, for it is about several values together, or about the machine.
TOGETHER = {"cluster-names-crossed", "fence-against-itself", "key-twice", "levels-for-some", "nothing-permits",
            "pools-share-a-disk", "rails-in-one-place", "resources-in-a-circle", "state-is-lost", "times-contradict",
            "leases-on-nothing"}

# Keys whose values are right or wrong by what stands elsewhere in the file.
NAMES_OTHERS = {"dashboard.viewers", "pools[0].resources[1].after", "pacemaker.resources.pool-a", "pacemaker.partner_node"}

# Every key somewhere. Objects of several kinds are there once for each.
WHOLE = """{
  "$schema": "x", "pair": "lab", "node": "alpha", "partner": "beta", "key_file": "KEY", "run_dir": "/run/x", "state_dir": "/var/x",
  "boot_id_file": "/proc/sys/kernel/random/boot_id",
  "ccm": {
    "rails": [
      {"name": "r0", "fabric": "shm", "dir": "/dev/shm/x"},
      {"name": "r1", "fabric": "iwarp", "address": "10.1.0.1", "partner_address": "10.1.0.2", "service_port": 7480, "retry_timeout_ms": 50,
       "crc": true, "encrypt_ports": true,
       "early_boot": {"interface": "name:e1", "prefix_length": 24, "modules": ["virtio_net"],
                                   "name": "e1", "mtu": 9000, "vlan": 100, "child_name": "rail"}},
      {"name": "r2", "fabric": "verbs", "address": "10.2.0.1", "partner_address": "10.2.0.2", "service_port": 7480, "retry_timeout_ms": 50,
       "ack_timeout_exponent": 10, "retry_count": 3, "traffic_class": 0,
       "early_boot": {"interface": "name:e2", "soft_rdma": "rxe", "pkey": "0x8001"}}],
    "networks": [{"name": "n", "address": "fd00::1", "partner_address": "fd00::2", "port": 7490, "pace_ms": 20}],
    "mailbox_disks": [{"name": "d", "device": "/dev/d", "pace_ms": 100}],
    "pace_ms": 10, "operation_deadline_ms": 100, "port_memory_mib": 256,
    "watchdog": {"device": "/dev/watchdog0", "timeout_ms": 10000, "pretimeout_ms": 2000, "container_covers_pools": false},
    "poison": {"bound_ms": 15000, "reset": "none"}},
  "heartbeat": {"floor_ms": 30, "ceiling_ms": 500, "agent_floor_ms": 60, "phase_bounds_ms":
                {"early": 0, "root": 0, "storage-starting": 0, "storage-stopping": 0, "shutting-down": 0}},
  "arbiter": "mailbox", "lease": {"duration_ms": 5000, "stop_ms": 10000},
  "pacemaker": {"look_at_once": true, "consensus_ms": 300, "request_fence": false, "node": "a", "partner_node": "b", "resources": {"pool-a": "x"},
                "stonith_admin": "/bin/true", "corosync_cmapctl": "/bin/true", "timeout_ms": 60000},
  "corosync": {"fleet": false, "group": "g"},
  "alerts": [{"path": "/bin/true", "recipient": "r", "options": {"a": 1}, "timeout_ms": 30000}],
  "fencing": {
    "devices": [
      {"name": "f1", "type": "agent", "agent": "/bin/true", "options": {"a": true}, "action": "off", "timeout_ms": 20000, "delay_ms": 0, "level": 1},
      {"name": "f2", "type": "poison", "timeout_ms": 20000, "delay_ms": 0, "level": 2}],
    "attempts": 3, "retry_ms": 2000, "off_ms": 5000, "limit": 3, "limit_within_ms": 3600000,
    "accept_suspend_risk": false},
  "takeover": {"automatic": true, "hold_ms": 25, "silence_ms": 4000, "agent_silent_ms": 30000, "ccm_silent_ms": 30000, "storage_stalled_ms": 30000,
               "reboot_silent_ms": 180000},
  "giveback": {"automatic": true, "stable_ms": 10000, "bound_ms": 10000, "limit": 3, "limit_within_ms": 3600000},
  "dashboard": {"address": "127.0.0.1", "port": 7480, "actions": false, "hosts": ["a"], "certificate": "/c", "certificate_key": "/k",
                "users": {"anna": "$argon2id$v=19$m=65536,t=2,p=1$c2FsdHNhbHRzYWx0c2FsdA$xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}, "viewers": ["anna"], "fleet": {"pages": ["https://gamma:7480"], "ca_file": "/c", "login_file": "/l"}},
  "drills": {"partner_command": ["/bin/ssh", "beta"], "allow": ["planned"], "longest_ms": 120000, "probe": "tcp:a:1",
             "programs": [{"fault": "mailbox-lost", "inject": ["/bin/true"], "undo": ["/bin/true"]}]},
  "shutdown": {"hand_over": true}, "records": {"file_bytes": 4194304},
  "pools": [{
    "name": "pool-a", "home": "alpha", "vetoes": [{"name": "v", "program": ["/bin/true", "x"], "timeout_ms": 5000}],
    "resources": [
      {"name": "disks", "type": "scsi:reservation", "devices": ["/dev/x"], "command_timeout_ms": 3000, "on_failure": "give-away"},
      {"name": "fs", "type": "ocf:heartbeat:Filesystem", "parameters": {"a": 1}, "after": ["disks"], "start_timeout_ms": 60000,
       "stop_timeout_ms": 60000, "monitor_interval_ms": 10000, "monitor_timeout_ms": 10000, "on_failure": "restart", "restarts": 3}]}]
}"""


def load(text):
    """JSON with comments."""
    return json.loads(re.sub(r'("(?:\\.|[^"\\])*")|//[^\n]*|/\*.*?\*/', lambda found: found[1] or "", text, flags=re.DOTALL))


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def name_of(path):
    """As hapair names it: pools[0].resources[1].type."""
    return "".join(f"[{each}]" if isinstance(each, int) else f".{each}" for each in path).removeprefix(".")


def is_in(key, place):
    return key == place or key.startswith((f"{place}.", f"{place}["))


def walk(value, path=()):
    yield path, value
    for key, each in value.items() if isinstance(value, dict) else enumerate(value) if isinstance(value, list) else ():
        yield from walk(each, (*path, key))


def put(document, path, value):
    for key in path[:-1]:
        document = document[key]
    document[path[-1]] = value


class Schema(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.files = NodeFiles(BUILD_FOLDER)
        self.addCleanup(self.files.remove)
        self.schema = json.loads(read(os.path.join(SOURCE, "deploy/config/hapair.schema.json")))
        jsonschema.Draft7Validator.check_schema(self.schema)
        self.validator = jsonschema.Draft7Validator(self.schema)

    def reader_says(self, document):
        """Key and sentence of each mistake."""
        self.files.write("given.json", json.dumps(document).replace('"KEY"', f'"{self.files.key}"'))
        said = self.files.run("check", "given.json").stderr
        return [re.match(r"given\.json:\d+:\d+: (?:([^ ]+): )?(.*)", line).groups(default="") for line in said.splitlines()
                if not line.startswith("given.json: ")]  # those are about this machine

    def test_the_files_of_this_folder(self):
        for name in broken_files():
            with self.subTest(name):
                path = self.files.take(os.path.join(BROKEN, f"{name}.json"))
                self.assertNotEqual(self.files.run("check", os.path.basename(path)).returncode, 0)
                try:
                    refused = not self.validator.is_valid(load(read(path)))
                except json.JSONDecodeError:
                    continue  # both refuse what is no JSON
                self.assertEqual(refused, name not in TOGETHER)
        for path in (os.path.join(HERE, "alpha.json"), os.path.join(SOURCE, "deploy/config/hapair.example.json")):
            self.validator.validate(load(read(path).replace('"KEY"', '"/key"')))

    def test_the_same_keys(self):
        whole = load(WHOLE)
        self.validator.validate(json.loads(json.dumps(whole).replace('"KEY"', '"/key"')))
        document = copy.deepcopy(whole)
        free = {"parameters", "options", "resources", "users"}  # objects of any names
        places = [path for path, value in walk(whole) if isinstance(value, dict) and not (path and path[-1] in free)]
        for path in places:
            put(document, (*path, "zzz"), 1)
        allowed = {key.removesuffix("zzz").removesuffix("."): set(text.split("; allowed here: ")[1].split(", "))
                   for key, text in self.reader_says(document) if text.startswith("unknown key")}
        self.assertEqual(set(allowed), {name_of(path) for path in places})
        every = set().union(*allowed.values()) | {key for _, value in walk(self.schema) if isinstance(value, dict)
                                                  for key in value.get("properties", {})}
        for path in places:
            document = copy.deepcopy(whole)
            place = document
            for key in path:
                place = place[key]
            place.update({key: None for key in every - place.keys()})
            unknown = set()
            for error in self.validator.iter_errors(document):
                if list(error.absolute_path) == list(path) and error.validator == "additionalProperties":
                    unknown |= set(place) - set(error.schema["properties"])
                if list(error.absolute_path) == list(path) and "propertyNames" in error.absolute_schema_path:
                    unknown.add(error.instance)
                if error.validator == "not" and list(error.absolute_path)[:-1] == list(path):
                    unknown.add(error.absolute_path[-1])
            with self.subTest(name_of(path)):
                self.assertEqual(set(place) - unknown, allowed[name_of(path)])

    def test_the_same_values(self):
        """In each round one wrong, or just right, value at every place at once."""
        whole = load(WHOLE)
        leaves = [(path, value) for path, value in walk(whole) if path and not isinstance(value, (dict, list)) and path != ("$schema",)]
        limits = {path: self.limits(path, whole) for path, _ in leaves}
        rounds = {"a text for a number, a number for a text": lambda path, value: 7 if isinstance(value, str) else "seven",
                  "a quoted number": lambda path, value: str(value) if limits[path] else value,
                  "null": lambda path, value: None, "a list": lambda path, value: [1], "an object": lambda path, value: {"a": [1]},
                  "nothing in it": lambda path, value: "" if isinstance(value, str) else value,
                  "below the least": lambda path, value: limits[path][0] - 0.25 if limits[path] else value,
                  "the least": lambda path, value: limits[path][0] if limits[path] else value,
                  "the most": lambda path, value: limits[path][1] if limits[path] else value,
                  "above the most": lambda path, value: limits[path][1] + 1 if limits[path] else value,
                  "a blank in front": lambda path, value: f" {value}" if isinstance(value, str) else value}
        # What each round changes elsewhere, by what it is read with.
        steering = {"fabric", "type", "node", "partner", "arbiter"}
        for title, change in rounds.items():
            document = copy.deepcopy(whole)
            for path, value in leaves:
                if path[-1] not in steering and "resources" != path[0]:
                    put(document, path, change(path, value))
            by_reader = [key for key, text in self.reader_says(document) if text.startswith("found") and "allowed:" in text]
            as_given = json.loads(json.dumps(document).replace('"KEY"', '"/key"'))
            by_schema = [name_of(error.absolute_path) for error in self.validator.iter_errors(as_given)]
            # Of a list the reader names the whole, the schema the element.
            refused = [{re.sub(r"\[\d+\]$", "", name_of(path)) for path, _ in leaves if any(is_in(key, re.sub(r"\[\d+\]$", "", name_of(path)))
                                                                                            for key in keys)} for keys in (by_reader, by_schema)]
            with self.subTest(title):
                self.assertEqual(sorted(refused[0] - NAMES_OTHERS), sorted(refused[1] - NAMES_OTHERS))

    def limits(self, path, whole):
        """The least and the most that the schema allows there, where it is a number."""
        schema = self.schema
        for key in path:
            schema = schema["items"] if isinstance(key, int) and isinstance(schema.get("items"), dict) else schema.get("properties", {}).get(key, {})
        if "minimum" not in schema:
            return None
        return schema["minimum"], schema["maximum"]


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    BUILD_FOLDER = os.path.abspath(sys.argv[1])
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
