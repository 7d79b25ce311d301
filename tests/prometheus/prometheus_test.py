"""deploy/prometheus and deploy/grafana, by promtool and against what the exporter says of a node that has everything configured.

usage: prometheus_test.py BUILD [TEST...]"""

import json
import os
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
PROMETHEUS = os.path.join(ROOT, "deploy", "prometheus")
RULES = os.path.join(PROMETHEUS, "hapair.rules.yml")
TESTS_OF_RULES = os.path.join(PROMETHEUS, "hapair.rules.test.yml")
DASHBOARD = os.path.join(ROOT, "deploy", "grafana", "hapair.json")
BUILD = None
# A name with what is asked of its labels, in PromQL and in the text format.
SELECTOR = re.compile(r"\b(hapair_[a-z_]+)(?:\{([^}]*)\})?")
MATCHER = re.compile(r'([a-z_]+)\s*(=~|!~|!=|=)\s*"([^"]*)"')


def promtool(*arguments, text=None):
    done = subprocess.run(["promtool", *arguments], input=text, capture_output=True, text=True, check=False, timeout=60)
    return done.returncode, done.stdout + done.stderr


def exposition():
    """What the exporter says, as [(name, labels)]."""
    page = subprocess.run([f"{BUILD}/tests/unit/agent/health/metrics/example_metrics"], capture_output=True, text=True, check=True, timeout=60).stdout
    series = [SELECTOR.match(line) for line in page.splitlines() if not line.startswith("#")]
    return page, [(each[1], {name: value for name, _, value in MATCHER.findall(each[2] or "")}) for each in series]


def matches(labels, matchers):
    for name, how, wanted in matchers:
        if "$" in wanted:
            continue
        value = labels.get(name, "")
        same = value == wanted if how in ("=", "!=") else re.fullmatch(wanted, value) is not None
        if same != (how in ("=", "=~")):
            return False
    return True


class AgainstTheExporter(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.page, cls.series = exposition()

    def labels_of(self, expression):
        """The labels that the series of a query have; every one that it asks for is there."""
        labels = set()
        found = SELECTOR.findall(expression)
        self.assertTrue(found, expression)
        for name, asked in found:
            there = [each for of, each in self.series if of == name and matches(each, MATCHER.findall(asked))]
            self.assertTrue(there, f"no series is like {name}{{{asked}}} in: {expression}")
            labels.update(*there)
        return labels


class TheMetrics(AgainstTheExporter):
    def test_are_as_prometheus_wants_them(self):
        self.assertEqual(promtool("check", "metrics", text=self.page), (0, ""))

    def test_have_as_many_series_as_the_configuration_says(self):
        keys = [(name, tuple(sorted(labels.items()))) for name, labels in self.series]
        self.assertEqual(len(keys), len(set(keys)))
        self.assertLess(len(keys), 1000)


class TheRules(AgainstTheExporter):
    def test_are_valid_and_do_as_their_tests_say(self):
        for arguments in (("check", "rules", RULES), ("test", "rules", TESTS_OF_RULES),
                          ("check", "config", "--syntax-only", os.path.join(PROMETHEUS, "prometheus.example.yml"))):
            status, said = promtool(*arguments)
            self.assertEqual(status, 0, said)

    def test_are_each_seen_to_fire_and_to_be_quiet(self):
        with open(RULES, encoding="utf-8") as rules, open(TESTS_OF_RULES, encoding="utf-8") as tests:
            alerts, tested = re.findall(r"- alert: (\w+)", rules.read()), tests.read()
        self.assertGreater(len(alerts), 15)
        for alert in alerts:
            self.assertRegex(tested, rf"alertname: {alert}\n +eval_time: \w+\n +exp_alerts:\n", alert)
            self.assertIn(f"{{alertname: {alert}, eval_time: 90m}}", tested)

    def test_ask_only_for_series_that_there_are(self):
        with open(RULES, encoding="utf-8") as file:
            rules = file.read()
        expressions = ["".join(each) for each in re.findall(r"^        expr: (?:>-\n((?: {10}.*\n)+)|(.*)\n)", rules, re.MULTILINE)]
        self.assertEqual(len(expressions), rules.count("expr:"), "the pattern misses some rules")
        self.assertGreater(len(expressions), 15)
        for expression in expressions:
            if "node_textfile_mtime_seconds" not in expression:
                self.labels_of(expression)

    def test_name_only_codes_that_exist(self):
        codes = {labels["code"] for name, labels in self.series if name == "hapair_finding"}
        with open(RULES, encoding="utf-8") as file:
            patterns = re.findall(r'code[=!]~"([^"]*)"', file.read())
        self.assertTrue(patterns)
        for pattern in patterns:
            prefix, _, names = pattern.rstrip(")").rpartition("(")
            for name in names.split("|"):
                self.assertTrue(any(re.fullmatch(prefix + name, code) for code in codes), prefix + name)

    def test_name_commands_that_there_are(self):
        with open(TESTS_OF_RULES, encoding="utf-8") as file:
            texts = [" ".join(text.split()) for text in re.findall(r"description: >-\n((?: {16}.*\n)+)", file.read())]
        self.assertGreater(len(texts), 15)
        for text in texts:
            commands = re.findall(r"\bhapair ([a-z-]+)", text)
            self.assertTrue(commands, text)
            for command in set(commands):
                done = subprocess.run([f"{BUILD}/agent/cli/hapair", command, "--help"], capture_output=True, text=True, check=False, timeout=60)
                self.assertEqual(done.returncode, 0, f"hapair {command}: {done.stderr}")


class TheDashboard(AgainstTheExporter):
    def queries(self):
        with open(DASHBOARD, encoding="utf-8") as file:
            dashboard = json.load(file)
        self.assertGreater(sum(len(panel.get("targets", [])) for panel in dashboard["panels"]), 15)
        for panel in dashboard["panels"]:
            for target in panel.get("targets", []):
                yield target["expr"], target["legendFormat"]
        for annotation in dashboard["annotations"]["list"]:
            yield annotation["expr"], annotation["titleFormat"]

    def test_asks_only_for_series_that_there_are(self):
        for expression, legend in self.queries():
            labels = self.labels_of(expression)
            self.assertLessEqual(set(re.findall(r"\{\{(\w+)\}\}", legend)), labels, f"{legend} of {expression}")

    def test_asks_in_promql(self):
        rules = ["groups:", "- name: dashboard", "  rules:"]
        for number, (expression, _) in enumerate(self.queries()):
            plain = re.sub(r"\$__\w+", "5m", expression)
            rules += [f"  - record: query_{number}", f"    expr: {json.dumps(plain)}"]
        with tempfile.NamedTemporaryFile("w", suffix=".yml", encoding="utf-8") as file:
            file.write("\n".join(rules) + "\n")
            file.flush()
            status, said = promtool("check", "rules", file.name)
        self.assertEqual(status, 0, said)


if __name__ == "__main__":
    BUILD = os.path.abspath(sys.argv.pop(1))
    unittest.main()
