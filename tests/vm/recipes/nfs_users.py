"""An NFS server whose users, groups and netgroups come from LDAP through SSSD."""

from driver import LONG_S, expect, wait
from vm.labs.stack_pair import Pool, read_config
from vm.recipes.recipe_lab import IN_CLIENT, start_machine
from vm.recipes.recipe_pool import RUNNING, RecipePool

PACKAGES = ("slapd", "sssd-ldap", "libnss-sss")
POOL = Pool("files", "alpha", "nfs", "lvm", "10.9.2.101", "/dev/disk/by-id/scsi-array", folders=("design",),
            settings="export=/srv/files/design @studios(rw)")
MEMBER, STRANGER, GROUP = 5001, 5002, 6001
SLAPD_CONF = "".join(f"include /etc/ldap/schema/{name}.schema\n" for name in ("core", "cosine", "nis")) + """\
pidfile /run/slapd.pid
moduleload back_mdb
database mdb
suffix "o=lab"
directory /root/ldap
"""
SSSD_CONF = """[sssd]
services = nss
domains = lab
[domain/lab]
id_provider = ldap
ldap_uri = ldap://127.0.0.1
ldap_search_base = o=lab
ldap_id_use_start_tls = false
"""
ENTRIES = "dn: o=lab\nobjectClass: organization\no: lab\n\n" + "".join(
    f"dn: uid={name},o=lab\nobjectClass: account\nobjectClass: posixAccount\nuid: {name}\ncn: {name}\n"
    f"uidNumber: {number}\ngidNumber: {number}\nhomeDirectory: /\n\n"
    for name, number in (("member", MEMBER), ("stranger", STRANGER))) + f"""\
dn: cn=design,o=lab
objectClass: posixGroup
cn: design
gidNumber: {GROUP}
memberUid: member

dn: cn=studios,o=lab
objectClass: nisNetgroup
cn: studios
nisNetgroupTriple: (client,,)
"""


def start_sssd(machine):
    machine.must("sssd --daemon", LONG_S)
    wait("SSSD knows the user", lambda: machine.holds("id member"))


def end(machine, pid_file):
    pid = machine.must(f"cat {pid_file}").strip()
    machine.must(f"kill {pid}")
    wait(f"the process of {pid_file} ends", lambda: not machine.holds(f"test -e /proc/{pid}/exe"))


def start_directory(machine):
    for path, text in (("/root/slapd.conf", SLAPD_CONF), ("/root/lab.ldif", ENTRIES),
                       ("/etc/sssd/sssd.conf", SSSD_CONF)):
        machine.put(path, text.encode(), "600")
    machine.script("mkdir /root/ldap\nslapadd -f /root/slapd.conf -l /root/lab.ldif\nslapd -f /root/slapd.conf")
    start_sssd(machine)


def expect_access(machine, when):
    """The client names no group, so only the server can know the membership."""
    def can_write(user):
        return machine.holds(f"{IN_CLIENT} setpriv --reuid={user} --regid={user} --clear-groups "
                             "sh -c 'touch /mnt/$$ && rm /mnt/$$'")

    expect((can_write(MEMBER), can_write(STRANGER)) == (True, False), f"{when}, only the group's member can write")


def scenario(lab, built, given):
    built(given.preset, "ccm/all", "agent/all")
    machine = start_machine(lab, given.preset, None, PACKAGES)
    start_directory(machine)
    machine.must(POOL.creation(), LONG_S)
    machine.must("hapair init --pair lab --node alpha --partner beta --link 10.9.0.1=10.9.0.2 "
                 f"--fence /root/fence_lab --partner-fence /root/fence_lab {POOL.option()}", LONG_S)
    machine.must("hapair prepare", LONG_S)
    pool = RecipePool(machine, read_config(machine), POOL.name)
    pool.start()
    machine.script("chown root:design /srv/files/design\nchmod 775 /srv/files/design")
    machine.must(f"{IN_CLIENT} mount -t nfs {POOL.address}:/srv/files/design /mnt", LONG_S)
    expect_access(machine, "with the netgroup's export")
    end(machine, "/run/sssd.pid")
    start_sssd(machine)
    machine.must(f"{POOL.inside} exportfs -f", LONG_S)
    expect_access(machine, "after a restart of SSSD")
    end(machine, "/run/slapd.pid")
    pool.stop()
    pool.start()
    expect_access(machine, "after a new start without the LDAP server")
    pool.monitor(RUNNING)
    return 0
