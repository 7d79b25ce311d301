"""tests/lint/new-code applies the right linters to the right files."""

import subprocess
import tempfile
import unittest
from pathlib import Path

UNUSED_IMPORT = "import os\n"
UNTYPED = "def double(number):\n    return 2 * number\n"


def lint(files):
    with tempfile.TemporaryDirectory() as tree:
        subprocess.run(["git", "init", "--quiet", tree], check=True)
        for name, text in files.items():
            path = Path(tree, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
        return subprocess.run([Path(__file__).resolve().with_name("new-code"), tree], capture_output=True, text=True)


class NewCode(unittest.TestCase):
    def test_each_linter_rejects_its_mistake(self):
        for name, text, rule in (("tests/host/new_test.py", UNUSED_IMPORT, "F401"),
                                 ("deploy/tool", "#!/usr/bin/python3\n" + UNTYPED, "no-untyped-def"),
                                 ("agent/tools/dashboard/page/view.js", "missing();\n", "no-undef")):
            with self.subTest(name):
                done = lint({name: text})
                self.assertEqual(done.returncode, 1)
                self.assertIn(rule, done.stdout)

    def test_tests_need_no_types_and_old_files_are_left_alone(self):
        done = lint({"tests/host/helper.py": UNTYPED, "deploy/demo/demonstration.py": UNUSED_IMPORT,
                     "agent/tools/dashboard/page/js/state.js": "missing();\n"})
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertIn("1 by flake8, 0 by mypy, 0 by ESLint", done.stdout)


if __name__ == "__main__":
    unittest.main()
