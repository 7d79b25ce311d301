"""The manual matches the product: links, configurations, commands and the generated reference.

usage: docs_test.py BUILD_FOLDER [TEST...]"""

import json
import re
import subprocess
import sys
import unittest
from pathlib import Path

from node_files import NodeFiles

ROOT = Path(__file__).resolve().parents[2]
PAGES = [*sorted(ROOT.glob("*.md")), *sorted(ROOT.glob("docs/*.md"))]
BLOCK = re.compile(r"^```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
BUILD_FOLDER = None


def prose(page):
    return BLOCK.sub("", page.read_text())


def anchors(page):
    headings = re.findall(r"^#+ (.*)$", prose(page), re.MULTILINE)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def blocks(language):
    return [(page, text) for page in PAGES for kind, text in BLOCK.findall(page.read_text()) if kind == language]


class Links(unittest.TestCase):
    def test_lead_to_files_and_headings_that_exist(self):
        links = [(page, link) for page in PAGES for link in re.findall(r"\]\(([^)]+)\)", prose(page))]
        self.assertGreater(len(links), 50)
        for page, link in links:
            if "://" in link:
                continue
            with self.subTest(page=page.name, link=link):
                path, _, anchor = link.partition("#")
                target = page.parent / path if path else page
                self.assertTrue(target.exists())
                if anchor:
                    self.assertIn(anchor, anchors(target))

    def test_the_index_lists_every_page(self):
        for page in ROOT.glob("docs/[a-z]*.md"):
            self.assertIn(f"({page.name})", (ROOT / "docs/README.md").read_text())

    def test_sources_cite_only_pages_that_exist(self):
        cited = subprocess.run(["git", "grep", "-Eoh", r"[[:alnum:]/_-]+\.md\b", "--", ":!*.md", ":!*.json"], cwd=ROOT,
                               capture_output=True, text=True, check=True).stdout.split()
        for name in set(cited):
            self.assertTrue((ROOT / name).exists() or (ROOT / "docs" / name).exists(), name)


class Configurations(unittest.TestCase):
    def setUp(self):
        self.files = NodeFiles(BUILD_FOLDER)
        self.addCleanup(self.files.remove)
        for agent in ("hapair/iscsi-target", "hapair/drbd", "hapair/nfs-server"):
            Path(self.files.write(f"ocf/resource.d/{agent}", "#!/bin/sh\n")).chmod(0o755)
        self.password = self.files.write("ipmi-password", "secret\n")
        Path(self.password).chmod(0o600)

    def assert_valid(self, text):
        """Only the paths of the two secrets are this test's own."""
        text = re.sub(r'"key_file": "[^"]*",', "", text).replace("/etc/hapair/ipmi-password", self.password)
        text = text.replace('"pair":', f'"key_file": "{self.files.key}", "pair":', 1)
        done = self.files.run("check", "--json", self.files.write("hapair.json", text))
        self.assertEqual(done.returncode, 0, done.stderr)
        return json.loads(done.stdout)

    def test_check_names_each_setup_or_what_it_lacks(self):
        """reserved-disks needs a SCSI disk, so `tests/vm/run guide` checks it."""
        for name, removed, lacks in (("mailbox-disk", r'"(arbiter|lease)":.*', 'the arbiter "mailbox"'),
                                     ("drbd-witness", r'\{"name": "power".*', "a BMC")):
            with self.subTest(name=name, lacks=lacks):
                text = (ROOT / f"deploy/config/hapair.{name}.json").read_text()
                self.assertEqual(self.assert_valid(text)["setup"]["text"], f"Setup: {name}")
                setup = self.assert_valid(re.sub(removed, "", text))["setup"]
                self.assertEqual((setup["name"], setup["lacks"]), (name, [lacks]))

    def test_complete_ones_pass_hapair_check(self):
        complete = [(page, text) for page, text in blocks("json") if '"pair":' in text]
        examples = [ROOT / f"deploy/config/hapair.{name}.json" for name in ("minimal", "example")]
        for page, text in complete + [(path, path.read_text()) for path in examples]:
            with self.subTest(page=page.name):
                self.assert_valid(text)

    def test_fragments_are_json(self):
        for page, text in blocks("json"):
            with self.subTest(page=page.name, text=text):
                self.assertIsInstance(json.loads(text if text.startswith("{") else f"{{{text}}}"), dict)

    def test_the_reference_matches_the_schema(self):
        done = subprocess.run([ROOT / "docs/update-reference", "--check"], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)


class Commands(unittest.TestCase):
    def setUp(self):
        self.files = NodeFiles(BUILD_FOLDER)
        self.addCleanup(self.files.remove)
        listed = self.files.run("--help").stdout.partition("Watch the pair:")[2].partition("Example:")[0]
        self.commands = set(re.findall(r"^  ([a-z-]+)", listed, re.MULTILINE))

    def test_the_page_has_each_one_and_no_other(self):
        documented = set(re.findall(r"`hapair ([a-z-]+)", prose(ROOT / "docs/commands.md")))
        self.assertEqual(documented, self.commands)

    def test_the_page_has_each_subcommand(self):
        page = prose(ROOT / "docs/commands.md").replace("\\|", "|")
        for group in ("cluster", "drbd", "drill", "fence", "job", "mailbox", "pair", "pool", "resource", "share"):
            listed = set(re.findall(r"(?m)^  ([a-z][a-z-]+)", self.files.run(group, "--help").stdout)) - {"hapair"}
            documented = "|".join(re.findall(rf"`hapair {group} ([a-z|-]+)", page))
            self.assertEqual(set(documented.split("|")), listed, group)

    def test_examples_use_options_that_exist(self):
        examples = [line for _, text in blocks("sh") for line in text.replace("\\\n", "").splitlines()
                    if line.startswith("hapair ")]
        self.assertGreater(len(examples), 15)
        for line in examples:
            with self.subTest(line=line):
                words = line.split()[1:]
                self.assertIn(words[0], self.commands)
                grouped = words[0] in ("drbd", "drill", "fence", "job", "mailbox", "maintenance", "pool")
                help_text = self.files.run(*words[:1 + grouped], "--help").stdout
                for option in re.findall(r" (--[a-z-]+)", line.partition("#")[0]):
                    self.assertIn(option, help_text)


if __name__ == "__main__":
    BUILD_FOLDER = sys.argv[1]
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
