"""Reads what a stage left behind: its log, and the JUnit file of ctest."""

import re
from pathlib import Path
from xml.etree import ElementTree

TAIL_LINES = 40
# The words of the project's scripts, of unittest and of GoogleTest. The last two still exit with 0.
SKIP = re.compile(r"^skipped: (.*)|^(test.* \.\.\. skipped .*)|^OK \(.*\b(skipped=\d+).*\)$|^\[  SKIPPED \] (\S+) \(",
                  re.MULTILINE)


def skips_in_text(text: str) -> list[str]:
    return ["".join(groups) for groups in SKIP.findall(text)]


def output_of(case: ElementTree.Element) -> str:
    return "".join(case.itertext()).strip()


def skip_of(case: ElementTree.Element) -> str:
    """Why a test of ctest was skipped, wholly or in part. Empty if it was not."""
    output = output_of(case)
    if case.get("status") in ("run", "fail"):
        return "".join(skips_in_text(output)[:1])
    reason = re.search(r"(?:skipped: |Skipped\n)(.*)", output)
    return reason[1] if reason else "no reason given"


def skips_in(log: Path, report: Path) -> list[str]:
    cases = ElementTree.parse(report).iter("testcase") if report.exists() else ()
    return (skips_in_text(log.read_text(errors="replace"))
            + [f"{case.get('name')}: {reason}" for case in cases if (reason := skip_of(case))])


def print_tests(reports: list[Path]) -> None:
    passed = failed = skipped = 0
    for report in reports:
        for case in ElementTree.parse(report).iter("testcase"):
            if case.get("status") == "fail":
                failed += 1
                print(f"failed ({report.stem}): {case.get('name')}; end of its output:")
                print("\n".join(f"    {line}" for line in output_of(case).splitlines()[-TAIL_LINES:]))
            elif reason := skip_of(case):
                skipped += 1
                print(f"skipped ({report.stem}): {case.get('name')}: {reason}")
            else:
                passed += 1
    if reports:
        print(f"tests: {passed} passed, {failed} failed, {skipped} skipped")
