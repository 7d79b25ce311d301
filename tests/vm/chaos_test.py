"""The schedules of the chaos runs. Starts no machine."""

import itertools
import unittest

from chaos_actions import ACTIONS
from chaos_schedule import PROTECTIONS, draw, parse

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

    def test_an_invalid_line_is_named(self):
        for line in ("round mailbox-loss alpha one", "round hang gamma one", "round hang alpha two", "round hang",
                     "round hang alpha one, 2", "pool two beta ftp disk", "pool two beta nfs tape", "protection luck"):
            with self.assertRaisesRegex(RuntimeError, "line 3"):
                parse(PAIR + line)


if __name__ == "__main__":
    unittest.main()
