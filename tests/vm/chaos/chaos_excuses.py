"""When a pool may stay down while a fault lasts. The names are those of "What still needs an operator" in
docs/recovery.md. They follow from what the test has done, not from what hapair says."""

from vm.chaos.chaos_actions import (BmcLoss, ClientLinkCut, DaemonHang, Hang, LinkCut, MailboxLoss, Mains, Maintenance,
                                    NodeFailure, PowerOff, Reboot, Reset, Spoil, Standby)


def has(actions, kind, server=None):
    return any(type(action) is kind and server in (None, action.server) for action in actions)


def has_proof(features, pool, by_power, by_lease, by_disks=True):
    """Reserved disks do not let a DRBD pool write alone."""
    return ((by_power and "bmc" in features) or (by_lease and "mailbox" in features) or
            (by_disks and "reservations" in features and pool.storage != "drbd"))


def obstacle(actions, pool):
    """An operator's order, or a survivor that lacks a part. Neither is a matter of deciding."""
    last = actions[-1]
    if last.may_go_down() and has(actions, Maintenance):
        return "maintenance"
    if not isinstance(last, NodeFailure):
        return ""
    if has(actions, Standby, last.partner):
        return "standby"
    spoiled = any(type(each) is Spoil and (each.server, each.pool) == (last.partner, pool) for each in actions)
    return "the survivor is spoiled" if spoiled else ""


def undecidable(features, actions, pools, pool):
    """Each pool was at home before the actions."""
    last = actions[-1]
    if not isinstance(last, NodeFailure) or isinstance(last, (Reboot, Reset)):
        return ""
    if has(actions, ClientLinkCut, last.partner):
        return "no-clients"
    only_copies = [each for each in pools
                   if has(actions, LinkCut) and each.storage == "drbd" and each.home == last.server.node]
    if pool in only_copies:
        return "copy-unconfirmed"
    by_power = not isinstance(last, Mains) and not has(actions, BmcLoss, last.server)
    by_lease, by_disks = not has(actions, MailboxLoss), not isinstance(last, DaemonHang)
    if not has_proof(features, pool, by_power, by_lease, by_disks):
        return "no-proof" if by_lease else "arbiter-lost"
    needs_power_off = isinstance(last, (Hang, DaemonHang)) and not has_proof(features, pool, False, by_lease, by_disks)
    return "only-copy" if needs_power_off and only_copies else ""


def undecidable_after_boot(features, death, pool):
    """The survivor has booted alone, and may not switch its partner off."""
    if has_proof(features, pool, isinstance(death, PowerOff), True):
        return ""
    return "not-met" if isinstance(death, Hang) and "bmc" in features else "no-proof"


def has_warned(action, health):
    """`health` is the partner's, before the action."""
    return health["level"] != "ok" or any(each["kind"] in action.kinds for each in health["uncovered"])


def excuses(features, actions, pools, health):
    """By pool. An outage is never excused unless health has warned of it."""
    found = {pool: obstacle(actions, pool) or undecidable(features, actions, pools, pool) for pool in pools}
    return {pool: reason for pool, reason in found.items() if reason and has_warned(actions[-1], health)}
