import subprocess
import tempfile
import unittest
from pathlib import Path

TARGETS = "a|agent/a||\nb|agent/b||a\nc|agent/c|b|\nd|agent/d|c|\n"


def findings(includes):
    with tempfile.TemporaryDirectory() as tree:
        Path(tree, "targets.txt").write_text(TARGETS)
        for folder, other in includes.items():
            Path(tree, folder).mkdir(parents=True, exist_ok=True)
            Path(tree, folder, "x.h").write_text(f'#include "{other}/x.h"\n')
        done = subprocess.run([Path(__file__).with_name("layers"), Path(tree, "targets.txt"), tree],
                              capture_output=True, text=True)
    return done.returncode, done.stdout


class Layers(unittest.TestCase):
    def test_public_links_pass_on(self):
        self.assertEqual(findings({"agent/b": "agent/a", "agent/c/part": "agent/a"}), (0, ""))

    def test_private_links_do_not_pass_on(self):
        self.assertEqual(findings({"agent/d": "agent/b"}),
                         (1, "agent/d includes agent/b, but agent/d/CMakeLists.txt does not link it\n"))

    def test_a_circle_inside_one_target_is_found(self):
        status, text = findings({"agent/a/one": "agent/a/two", "agent/a/two": "agent/a/one"})
        self.assertEqual(status, 1)
        self.assertIn("in a circle", text)


if __name__ == "__main__":
    unittest.main()
