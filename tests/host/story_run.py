"""The command line around a story told case by case, as of tests/host/split.py and tests/interop/quorum.py: what was asked for, whether this
machine can, the end in good order, and what came of it.

A story has `points` (sentence, whether it holds), `told` (figures), bring_up(), finish() and a method for each case."""

import json
import signal
import sys
import time

import command_line
from demonstration import Ended, end_on_signals, say
from host_test import what_is_missing
from world.layout import WorldError
from world.world import check_machine

SKIPPED = 77


def parse(usage, cases, short, argv, more_flags=()):
    """`usage`: the program's own text, whose first line is its usage; `short`: what --short plays of the `cases`."""
    def add(parser):
        for flag in ("--short", *more_flags):
            parser.add_argument(flag, action="store_true")
        parser.add_argument("--case", action="append", choices=cases, dest="cases")
        parser.add_argument("--json")
        parser.add_argument("--keep", action="store_true")
    options = command_line.parse(usage, argv, add)
    options.cases = [case for case in cases if case in (options.cases or (short if options.short else cases))]
    return options


def tell(name, story, options, began):
    failed = [sentence for sentence, holds in story.points if not holds]
    told = story.told
    for sentence in failed:
        say(f"failed: {sentence}")
    say(f"\n{name} ({', '.join(options.cases)}): {told.get('acknowledged', 0)} writes acknowledged, {told.get('lost', 'not known how many')} "
        f"lost; {len(story.points) - len(failed)} of {len(story.points)} as they must be; {time.monotonic() - began:.0f} s")
    if options.json:
        with open(options.json, "w", encoding="utf-8") as file:
            json.dump({**told, "cases": options.cases, "ok": not failed, "failed": failed}, file, indent=2)
            file.write("\n")
    return 1 if failed else 0


def run(name, options, make):
    """The exit status. `make` gives the pair, whose end() says where it kept something, and the story that is played on it."""
    try:
        check_machine()
    except WorldError as error:
        print(f"skipped: {error}")
        return SKIPPED
    if missing := what_is_missing():
        print(missing, file=sys.stderr)
        return 1
    began = time.monotonic()
    pair, story = make()
    end_on_signals()
    try:
        story.bring_up()
        for case in options.cases:
            getattr(story, case)()
        story.finish()
        return tell(name, story, options, began)
    except (WorldError, Ended) as error:
        print(f"{name}: {error}", file=sys.stderr)
        return 1
    finally:
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, signal.SIG_IGN)  # clearing away is not interrupted; it takes about a second
        kept = pair.end()
        if kept:
            say(f"Kept for a look: {kept}")
