"""What one run came to: the numbers, and whether all of it is as it must be."""

import dataclasses

from .faults import ALSO_RIGHT, POOL, SURVIVOR, VICTIM

# Of hapair's own share of a takeover, by the permit. By expiry it is the lease that takes its time, by release the partner.
OWN_SHARE_TARGET_MS = {"fenced": 50, "rebooted": 50}


def ms_between(from_ns, to_ns):
    return None if from_ns is None or to_ns is None else round((to_ns - from_ns) / 1e6, 3)


def rounded(ms):
    return None if ms is None else round(ms, 3)


@dataclasses.dataclass
class Seen:
    """Everything that was gathered."""
    fault_name: str
    fault: object
    fault_ns: int
    records: dict            # node: its records
    handshake_us: object     # as the survivor's CCM measured it
    client_results: dict     # pool: the client's result
    watcher: dict
    changes: list            # of the watcher
    home_again_ns: object    # when the pool's address was back at its home; nothing where it never left


class Outcome:
    def __init__(self, seen):
        self.seen = seen
        records = [record for record in seen.records[SURVIVOR] if record["when_ns"] >= seen.fault_ns]
        self.records = sorted(records, key=lambda record: record["when_ns"])
        self.permit = self._first("permit", POOL)
        self.serving = self._first("pool-serving", POOL)
        self.verdict = self._verdict()

    def _first(self, kind, pool=None, **fields):
        return next((record for record in self.records if record["kind"] == kind and pool in (None, record["pool"]) and
                     all(record["fields"].get(name) == value for name, value in fields.items())), None)

    def _verdict(self):
        fault = self.seen.fault
        right = (fault.verdict, *ALSO_RIGHT.get(self.seen.fault_name, ()))
        for verdict in right:
            if found := self._first("verdict", verdict=verdict):
                return found
        return self._first("verdict")

    def verdict_word(self):
        if self.verdict is not None:
            return self.verdict["fields"]["verdict"]
        # Nothing changed: what was said before the fault still stands.
        before = [record for record in self.seen.records[SURVIVOR] if record["kind"] == "verdict"]
        return before[-1]["fields"]["verdict"] if before else None

    def outages(self):
        """Of the victim's pool: the takeover's and the giveback's, in milliseconds."""
        result = self.seen.client_results[POOL]
        takeover = giveback = None
        back_ns = self.seen.home_again_ns
        for outage in result["outages"]:
            if outage["to_ns"] < self.seen.fault_ns:
                continue
            # The giveback's outage ends after the address came home; the takeover's ended before.
            if back_ns is not None and outage["to_ns"] > back_ns - 1_000_000:
                giveback = max(giveback or 0, outage["ms"])
            else:
                takeover = max(takeover or 0, outage["ms"])
        return rounded(takeover), rounded(giveback)

    def fence(self):
        started = self._first("fence-started") or self._first("claim-durable")  # a power query starts no fence
        confirmed = self._first("fence-confirmed")
        return ms_between(started and started["when_ns"], confirmed and confirmed["when_ns"])

    def resources_ms(self):
        """How long the agents of at least one resource were starting: side by side counts once."""
        if self.permit is None or self.serving is None:
            return None
        spans = sorted((record["when_ns"] - float(record["fields"]["took_ms"]) * 1e6, record["when_ns"])
                       for record in self.records if record["kind"] == "resource-started" and record["pool"] == POOL
                       and self.permit["when_ns"] <= record["when_ns"] <= self.serving["when_ns"])
        total, until = 0, 0
        for begin, end in spans:
            total += max(0, end - max(begin, until))
            until = max(until, end)
        return round(total / 1e6, 3)

    def claim_ms(self):
        """From the verdict that led to the claim until that was on disk. 0 where the partner let go of the pool: then there is none."""
        claiming, durable = self._first("pool-state", POOL, to="claiming"), self._first("claim-durable", POOL)
        if claiming is None or durable is None:
            return 0
        verdicts = [record["when_ns"] for record in self.records
                    if record["kind"] == "verdict" and record["when_ns"] <= claiming["when_ns"]]
        return ms_between(verdicts[-1] if verdicts else claiming["when_ns"], durable["when_ns"])

    def own_share_ms(self):
        """hapair's own share of a takeover: from the verdict to the claim on disk, and from the proof that the old owner has stopped to
        the served pool, without the resources' own start time. Between the two is what the proof took: a fence, a boot, a stop."""
        proof = self._first("fence-confirmed") if self.permit and self.permit["fields"]["permit"] == "fenced" else self.permit
        parts = (self.claim_ms(), ms_between(proof and proof["when_ns"], self.serving and self.serving["when_ns"]), self.resources_ms())
        return None if None in parts else round(parts[0] + parts[1] - parts[2], 3)

    def moved(self):
        """What a node let go of after the fault, in the watcher's eyes."""
        return [change for change in self.seen.changes if change["when_ns"] >= self.seen.fault_ns and not change["held"]]

    def numbers(self):
        seen = self.seen
        due = seen.fault.takeover_due
        takeover_outage, giveback_outage = self.outages()
        results = seen.client_results.values()
        when = self.verdict["when_ns"] if self.verdict is not None else None
        permit = self.permit["fields"]["permit"] if self.permit else None
        return {
            "fault": seen.fault_name,
            "verdict": self.verdict_word(),
            "permit": permit,
            "handshake_ms": None if seen.handshake_us is None else round(seen.handshake_us / 1000, 3),
            "fault_to_verdict_ms": ms_between(seen.fault_ns, when),
            "fence_ms": self.fence() if due else None,
            "takeover_ms": ms_between(seen.fault_ns, self.serving and self.serving["when_ns"]) if due else None,
            "resources_ms": self.resources_ms() if due else None,
            "own_share_ms": self.own_share_ms(),
            "own_share_target_ms": OWN_SHARE_TARGET_MS.get(permit),
            "client_outage_ms": takeover_outage,
            "giveback_outage_ms": giveback_outage,
            "writes_acknowledged": sum(result["writes_acknowledged"] for result in results),
            "writes_lost": sum(result.get("writes_lost", 0) for result in results),
            "two_owners_ms": rounded(sum(pool["two_owners_ms"] for pool in seen.watcher["pools"].values())),
            "watcher_samples": seen.watcher["samples"],
            "watcher_largest_gap_ms": rounded(seen.watcher["largest_gap_ms"]),
            "other_pool_outage_ms": rounded(max((outage["ms"] for pool, result in seen.client_results.items() if pool != POOL
                                                 for outage in result["outages"] if outage["to_ns"] >= seen.fault_ns),
                                                default=None)),
        }

    def decision(self):
        """The survivor's, of which `hapair why` is to tell; nothing where it decided nothing."""
        record = self.permit or self.verdict
        return record and record["decision"]

    def judge_why(self, decision, why):
        """As a point of judge(): what led to the decision, and what came of it. What a partner lets go of, its permit explains."""
        kinds = {record["kind"] for record in (why or {}).get("records", [])}
        offered = self.permit is not None and self.permit["fields"]["permit"] == "released"
        ends = {"permit", "pool-serving"} if self.seen.fault.takeover_due else {"verdict", "implication"}
        told = ends <= kinds and (offered or bool({"evidence", "command"} & kinds))
        return f"hapair why {decision} on {SURVIVOR} shows the cause and the result", told

    def judge(self):
        """(sentence, true or false), one for each thing that must hold."""
        seen, numbers, fault = self.seen, self.numbers(), self.seen.fault
        right = (fault.verdict, *ALSO_RIGHT.get(seen.fault_name, ()))
        points = [
            (f"{SURVIVOR} detected that {VICTIM} was {fault.verdict}", numbers["verdict"] in right),
            ("both clients read back every acknowledged write",
             numbers["writes_lost"] == 0 and all(result["verified"] for result in seen.client_results.values())),
            ("the nodes completed their handshake", numbers["handshake_ms"] is not None),
            ("both clients wrote", all(result["writes_acknowledged"] > 0 for result in seen.client_results.values())),
            ("no pool was ever in use on both nodes", numbers["two_owners_ms"] == 0),
            ("the watcher had no long gap across a move", not seen.watcher["blind_spots"]),
        ]
        if fault.takeover_due:
            points += [
                (f"{SURVIVOR} took {POOL} over (permit {fault.permit})", numbers["permit"] == fault.permit),
                (f"{SURVIVOR} served {POOL}", numbers["takeover_ms"] is not None),
                (f"the client of {POOL} wrote again", numbers["client_outage_ms"] is not None),
                (f"{POOL} was given back to {VICTIM}", seen.home_again_ns is not None),
            ]
            if fault.permit == "fenced":
                points.append(("the fence was confirmed before the permit", numbers["fence_ms"] is not None))
        else:
            points += [
                ("no takeover started and no node was fenced", self.permit is None and self._first("fence-started") is None),
                ("no pool was stopped", not self.moved()),
            ]
        return points
