import subprocess
import tempfile
import unittest
from pathlib import Path

TYPES = 'static const Zfs kZfs({.name = "ZFS"}); static const Drbd kDrbd({.name = "drbd"});'


def status_for(code):
    with tempfile.TemporaryDirectory() as tree:
        for name, text in (("agent/types/zfs/zfs_type.cc", TYPES), ("agent/config/pools.cc", code)):
            Path(tree, name).parent.mkdir(parents=True)
            Path(tree, name).write_text(text)
        return subprocess.run([Path(__file__).with_name("agent-names"), tree], capture_output=True).returncode


class AgentNames(unittest.TestCase):
    def test_a_name_outside_the_types_fails(self):
        for code in ('names{"ZFS"}', 'type == "ocf:heartbeat:anything"', 'resource.agent == "drbd"', 'each.is("drbd")'):
            self.assertEqual(status_for(code), 1, code)

    def test_a_tool_or_path_of_a_layer_fails(self):
        for code in ('{"zfs", "list"}', '{"lvm", "systemid"}', '"run: drbdadm up"', '"/proc/spl/kstat"', '"/dev/zvol/"',
                     '"/proc/drbd"', '"vgchange"', 'program_named("lvm")'):
            self.assertEqual(status_for(code), 1, code)

    def test_comments_sentences_and_command_names_pass(self):
        for code in ('// "ocf:heartbeat:ZFS"', '"the ZFS pool"', 'line.add_group("drbd")'):
            self.assertEqual(status_for(code), 0, code)


if __name__ == "__main__":
    unittest.main()
