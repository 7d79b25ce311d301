"""A test that asserts the absence of a phrase stops checking anything when the product's wording changes. So each such
phrase must still occur in the product's sources, or elsewhere in its own test file."""

import re
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TEXT = r'"((?:[^"\\\n]|\\.)*)"'
NEGATIVE = re.compile("|".join([
    rf"Not\((?:(?:::)?testing::|Contains\()*HasSubstr\({TEXT}",
    rf"EXPECT_EQ\([^;]*?\.find\({TEXT}\),\s*std::string::npos",
    rf"\.find\({TEXT}\) == std::string::npos",
    rf"EXPECT_FALSE\([^;]*?\.contains\({TEXT}",
    rf"assertNotIn\({TEXT}",
    rf"{TEXT} not in ",
]))
# Printed by other programs.
FOREIGN = {"Write Exclusive, registrants only"}


def sources(*folders):
    names = subprocess.check_output(["git", "ls-files", *folders], cwd=ROOT, text=True).split()
    for name in names:
        if Path(name).suffix in (".cc", ".h", ".py", ""):
            # Adjacent string literals form one string.
            yield name, re.sub(r'"\s*\n\s*"', "", (ROOT / name).read_text(errors="replace"))


def stale_phrases(test, product):
    phrases = {next(group for group in found.groups() if group is not None) for found in NEGATIVE.finditer(test)}
    elsewhere = NEGATIVE.sub("", test)
    return {phrase for phrase in phrases - FOREIGN
            if " " in phrase.strip() and phrase not in product and phrase not in elsewhere}


class NegativeAssertions(unittest.TestCase):
    def test_name_phrases_that_can_occur(self):
        product = "\n".join(re.sub(r"(?m)^\s*(//|# ).*$", "", text)
                            for _, text in sources("agent", "ccm", "heartbeat", "deploy", "resource-agents"))
        stale = {name: phrases for name, text in sources("tests") if (phrases := stale_phrases(text, product))}
        self.assertEqual(stale, {})

    def test_a_reworded_phrase_is_found(self):
        test = "EXPECT_THAT(text, Not(" + 'HasSubstr("old words")));'
        self.assertEqual(stale_phrases(test, 'print("new words");'), {"old words"})
        self.assertEqual(stale_phrases(test, 'print("the old words");'), set())


if __name__ == "__main__":
    unittest.main()
