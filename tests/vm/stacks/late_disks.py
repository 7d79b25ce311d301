"""Starts a storage agent before its disks exist, as after a boot."""

from driver import LONG_S, expect


def start_before_disks(server, start, sectors):
    """Connects the maps leg5 and leg6 one by one, once the command `start` waits."""
    status, said = server.run(
        f"OCF_RESKEY_CRM_meta_timeout=600000 {start} & agent=$!; "
        "while kill -0 $agent && ! pgrep -P $agent -x sleep >/dev/null; do sleep 0.2; done; "
        f"for n in 5 6; do dmsetup load leg$n --table \"0 {sectors} linear /dev/loop$n 0\"; "
        "dmsetup resume leg$n; sleep 6; done; wait $agent", LONG_S)
    expect(status == 0, f"a start waits for late disks {said}")
