"""A minimal SMB 3.0.2 client (MS-SMB2) that can ask for a persistent handle, which Samba's libraries cannot."""

import hmac
import os
from struct import pack, unpack_from

NEGOTIATE, SESSION_SETUP, TREE_CONNECT, CREATE, CLOSE, READ, WRITE, LOCK = 0, 1, 3, 5, 6, 8, 9, 10
OK, PENDING, LOCK_NOT_GRANTED, FILE_NOT_AVAILABLE = 0, 0x103, 0xC0000055, 0xC0000467
PERSISTENT = 2
NTLM_FLAGS = 0x88205
HEADER_BYTES = 64


def wide(text):
    return text.encode("utf-16le")


def ntlm_answer(challenge, user, password_hash):
    """NTLMv2, without a domain."""
    size, _, offset = unpack_from("<HHI", challenge, 40)
    blob = b"\1\1" + bytes(14) + os.urandom(8) + bytes(4) + challenge[offset:offset + size] + bytes(4)
    key = hmac.digest(password_hash, wide(user.upper()), "md5")
    fields = payload = b""
    for field in (bytes(24), hmac.digest(key, challenge[24:32] + blob, "md5") + blob, b"", wide(user), b"", b""):
        fields += pack("<HHI", len(field), len(field), 64 + len(payload))
        payload += field
    return b"NTLMSSP\0" + pack("<I", 3) + fields + pack("<I", NTLM_FLAGS) + payload


class Smb2Client:
    """It has one open file. Each method returns the server's status."""

    def __init__(self, connection, share, user, password_hash, guid=None):
        self.connection, self.replies = connection, connection.makefile("rb")
        self.guid = guid or os.urandom(16)
        self.number = self.session = self.tree = 0
        self.reply = self.handle = b""
        self.call(NEGOTIATE, pack("<HHHHI16sQH", 36, 1, 1, 0, 0x16, self.guid, 0, 0x302))
        self.log_in(b"NTLMSSP\0" + pack("<II", 1, NTLM_FLAGS) + bytes(16))
        self.session, = unpack_from("<Q", self.reply, 40)
        status = self.log_in(ntlm_answer(self.reply[self.reply.index(b"NTLMSSP"):], user, password_hash))
        path = wide(f"\\\\server\\{share}")
        if status := status or self.call(TREE_CONNECT, pack("<HHHH", 9, 0, 72, len(path)) + path):
            raise ConnectionError(f"the server refuses the share: {status:#x}")
        self.tree, = unpack_from("<I", self.reply, 36)

    def call(self, command, body):
        message = pack("<4sHHIHHIIQIIQ16x", b"\xfeSMB", HEADER_BYTES, 1, 0, command, 8, 0, 0, self.number, 0, self.tree,
                       self.session) + body
        self.number += 1
        self.connection.sendall(pack(">I", len(message)) + message)
        status = PENDING
        while status == PENDING:
            self.reply = self.replies.read(unpack_from(">I", self.replies.read(4))[0])
            status, = unpack_from("<I", self.reply, 8)
        return status

    def log_in(self, token):
        return self.call(SESSION_SETUP, pack("<HBBIIHHQ", 25, 0, 1, 0, 0, 88, len(token), 0) + token)

    def open(self, context_name=b"", data=b"", name="file"):
        """Opens or creates a file, and shares it with all. With a context, its name must have four letters."""
        context = context_name and pack("<IHHHHI4s4x", 0, 16, 4, 0, 24, len(data), context_name) + data
        status = self.call(CREATE, pack("<HBBIQQIIIIIHHII", 57, 0, 0, 2, 0, 0, 0x12019F, 0x80, 7, 3, 0x40, 120,
                                        len(wide(name)), 128 if context else 0, len(context)) + wide(name) + context)
        self.handle = self.reply[128:144]
        return status

    def open_persistent(self):
        return self.open(b"DH2Q", pack("<II8x16s", 300_000, PERSISTENT, self.guid))

    def reopen(self, handle):
        return self.open(b"DH2C", handle + self.guid + pack("<I", PERSISTENT))

    def lock(self):
        """Exclusive, and without waiting."""
        return self.call(LOCK, pack("<HHI16sQQII", 48, 1, 0, self.handle, 0, 10, 0x12, 0))

    def write(self, data):
        return self.call(WRITE, pack("<HHIQ16sIIHHI", 49, 112, len(data), 0, self.handle, 0, 0, 0, 0, 0) + data)

    def read(self, size):
        """Returns the data."""
        self.call(READ, pack("<HBBIQ16sIIIHHB", 49, 0, 0, size, 0, self.handle, 0, 0, 0, 0, 0, 0))
        return self.reply[80:]

    def disconnect(self):
        self.replies.close()
        self.connection.close()

    def close(self):
        return self.call(CLOSE, pack("<HHI16s", 24, 0, 0, self.handle))
