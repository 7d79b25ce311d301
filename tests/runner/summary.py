"""Summarizes the JUnit files that ctest wrote: each failed or skipped test, and the totals."""

import re
from pathlib import Path
from xml.etree import ElementTree

from execution import TAIL_LINES


def print_tests(reports: list[Path]) -> None:
    passed = failed = skipped = 0
    for report in reports:
        for case in ElementTree.parse(report).iter("testcase"):
            output = "".join(case.itertext()).strip()
            if case.get("status") == "run":
                passed += 1
            elif case.get("status") == "fail":
                failed += 1
                print(f"failed ({report.stem}): {case.get('name')}; end of its output:")
                print("\n".join(f"    {line}" for line in output.splitlines()[-TAIL_LINES:]))
            else:
                skipped += 1
                reason = re.search(r"(?:skipped: |Skipped\n)(.*)", output)
                print(f"skipped ({report.stem}): {case.get('name')}: {reason[1] if reason else 'no reason given'}")
    if reports:
        print(f"tests: {passed} passed, {failed} failed, {skipped} skipped")
