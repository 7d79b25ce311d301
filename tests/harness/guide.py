"""The pages and commands of the manual's guide."""

import re
from pathlib import Path

DOCS = Path(__file__).resolve().parents[2] / "docs"


def guide_pages():
    section = (DOCS / "README.md").read_text().partition("\n## Guide\n")[2].partition("\n## ")[0]
    return re.findall(r"\]\(([a-z-]+)\.md\)", section)


def blocks_of(page):
    """Each block of shell commands, with continued lines joined."""
    return re.findall(r"(?ms)^```sh\n(.*?)\n```$", (DOCS / f"{page}.md").read_text().replace("\\\n", ""))
