"""The schedules of the chaos runs. Starts no machine."""

import itertools
import sys
import unittest
from pathlib import Path
from types import SimpleNamespace

HERE = Path(__file__).resolve().parent
sys.path.append(str(HERE.parents[1]))
from vm.chaos.chaos_actions import ACTIONS, ALONE  # noqa: E402
from vm.chaos.chaos_excuses import excuses  # noqa: E402
from vm.chaos.chaos_schedule import PROTECTIONS, Repair, draw, parse  # noqa: E402

PAIR = "protection bmc\npool one alpha nfs disk\n"


def rounds_of(seed):
    return list(itertools.islice(draw(seed).rounds, 50))


class Schedules(unittest.TestCase):
    def test_a_printed_schedule_replays_its_seed(self):
        for seed in range(20):
            drawn = draw(seed)
            read = parse("\n".join([drawn.header(), *(f"{each}  # note" for each in rounds_of(seed))]))
            self.assertEqual((read.protection, read.pools), (drawn.protection, drawn.pools))
            self.assertEqual(read.rounds, rounds_of(seed))

    def test_eight_seeds_draw_every_protection_and_action(self):
        seeds = range(1, 9)
        self.assertEqual({draw(seed).protection for seed in seeds}, set(PROTECTIONS))
        self.assertEqual({step.action for seed in seeds for each in rounds_of(seed) for step in each.steps},
                         set(ACTIONS))

    def test_a_third_of_the_rounds_are_repairs_with_every_action(self):
        repairs = [each for each in rounds_of(2)[:48] if isinstance(each, Repair)]
        self.assertEqual(len(repairs), 16)
        self.assertEqual({len(each.steps) - 1 for each in repairs}, {3, 4, 5})
        self.assertEqual({step.action for each in repairs for step in each.steps[1:]}, set(draw(2).actions(ALONE)))

    def test_each_recommended_setup_has_every_service_and_a_repair(self):
        for name in ("reserved-disks", "mailbox-disk", "drbd-witness"):
            schedule = parse((HERE / f"{name}.schedule").read_text())
            self.assertEqual((schedule.setup, {pool.service for pool in schedule.pools}),
                             (name, {"nfs", "smb", "iscsi", "nvme"}))
            self.assertIn(Repair, map(type, schedule.rounds))

    def test_an_invalid_line_is_named(self):
        for line in ("round mailbox-loss alpha one", "round hang gamma one", "round hang alpha two", "round hang",
                     "round hang alpha one, 2", "pool two beta ftp disk", "pool two beta nfs tape", "protection luck",
                     "repair 60, mains alpha one, reboot alpha one", "repair 60, pause alpha one, reboot beta one"):
            with self.assertRaisesRegex(RuntimeError, "line 3"):
                parse(PAIR + line)


class Excuses(unittest.TestCase):
    def excused(self, protection, steps, level="warning"):
        schedule = parse(f"protection {protection}\npool one alpha nfs disk\npool two alpha nvme drbd\nround {steps}")
        servers = {node: type("Server", (), {"node": node})() for node in ("alpha", "beta")}
        lab = SimpleNamespace(machines=servers, features=schedule.features, power={},
                              partner_of=lambda server: servers["beta" if server.node == "alpha" else "alpha"])
        actions = [ACTIONS[step.action](lab, step.node, schedule.pools[0]) for step in schedule.rounds[0].steps]
        found = excuses(schedule.features, actions, schedule.pools, {"level": level, "uncovered": []})
        return {pool.name: reason for pool, reason in found.items()}

    def test_a_warning_of_health_is_not_enough(self):
        self.assertEqual(self.excused("bmc mailbox", "bmc-loss alpha one, 0, hang alpha one"), {})
        self.assertEqual(self.excused("bmc", "split alpha one"), {})

    def test_only_the_pools_without_proof_are_excused(self):
        self.assertEqual(self.excused("bmc reservations", "mains alpha one"), {"two": "no-proof"})
        self.assertEqual(self.excused("bmc", "link-cut beta one, 0, hang alpha one"),
                         {"one": "only-copy", "two": "copy-unconfirmed"})

    def test_nothing_is_excused_without_a_warning(self):
        self.assertEqual(self.excused("bmc", "mains alpha one", level="ok"), {})


if __name__ == "__main__":
    unittest.main()
