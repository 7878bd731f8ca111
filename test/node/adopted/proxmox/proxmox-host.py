"""
Plays the pmxcfs of Proxmox VE. Like the real one it opens its database in WAL mode and forks, and the child uses the
database. SQLite's locks belonged to the parent, which has ended, so other programs cannot see that the database is in use.
The child serves /etc/pve by FUSE with one file, and records every request for a change.
"""
import errno
import os
import sqlite3
import struct
import subprocess
import sys

FOLDER = '/var/lib/pve-cluster'
MOUNT_POINT = '/etc/pve'
FILE = b'dir: local\n\tpath /var/lib/vz\n'
NAME = b'storage.cfg'
ROOT, FILE_NODE = 1, 2

os.makedirs(FOLDER, exist_ok=True)
open(f'{FOLDER}/.pmxcfs.lockfile', 'w').close()
database = sqlite3.connect(f'{FOLDER}/config.db', isolation_level=None)
database.execute('PRAGMA journal_mode=WAL')
database.execute(
    'CREATE TABLE IF NOT EXISTS tree (  inode INTEGER PRIMARY KEY NOT NULL,  parent INTEGER NOT NULL,'
    '  version INTEGER NOT NULL,  writer INTEGER NOT NULL,  mtime INTEGER NOT NULL,  type INTEGER NOT NULL,'
    '  name TEXT NOT NULL,  data BLOB)'
)
database.execute("INSERT OR REPLACE INTO tree VALUES (0, 0, 1, 0, 0, 8, '__version__', NULL)")
database.execute('PRAGMA wal_checkpoint')
# This row stays in the write-ahead log.
database.execute('INSERT OR REPLACE INTO tree VALUES (2, 0, 2, 0, 0, 8, ?, ?)', (NAME.decode(), FILE))

reading, writing = os.pipe()
if os.fork() != 0:
    os.close(writing)
    sys.exit(0 if os.read(reading, 1) == b'1' else 1)
os.setsid()
device = os.open('/dev/fuse', os.O_RDWR)
options = f'fd={device},rootmode=40000,user_id=0,group_id=0,allow_other'
subprocess.run(['mount', '-i', '-t', 'fuse', '-o', options, '/dev/fuse', MOUNT_POINT], pass_fds=[device], check=True)
os.write(writing, b'1')
for number in (0, 1, 2, reading, writing):
    os.close(number)


def attributes(node):
    mode, size = (0o40755, 0) if node == ROOT else (0o100640, len(FILE))
    return struct.pack('<6Q10I', node, size, 0, 0, 0, 0, 0, 0, 0, mode, 1, 0, 0, 0, 4096, 0)


def entries(offset):
    listed = b''
    for place, (node, name) in enumerate([(ROOT, b'.'), (ROOT, b'..'), (FILE_NODE, NAME)], 1):
        if place > offset:
            listed += struct.pack('<QQII', node, place, len(name), 0) + name + b'\0' * (-len(name) % 8)
    return listed


def answer(opcode, node, body):
    """An errno, or the answer for the kernel; None when it expects none."""
    if opcode in (2, 36, 42):  # FORGET, INTERRUPT, BATCH_FORGET
        return None
    if opcode == 26:  # INIT
        return struct.pack('<4I2H2I2H8I', 7, 31, 0, 0, 0, 0, 4096, 1, 0, 0, *[0] * 8)
    if opcode == 1:  # LOOKUP
        known = body.rstrip(b'\0') == NAME
        return struct.pack('<4Q2I', FILE_NODE, 0, 0, 0, 0, 0) + attributes(FILE_NODE) if known else errno.ENOENT
    if opcode == 3:  # GETATTR
        return struct.pack('<Q2I', 0, 0, 0) + attributes(node)
    if opcode in (14, 27):  # OPEN, OPENDIR
        return struct.pack('<Q2I', 0, 0, 0)
    if opcode in (15, 28):  # READ, READDIR
        offset = struct.unpack_from('<Q', body, 8)[0]
        return entries(offset) if opcode == 28 else FILE[offset:]
    if opcode == 17:  # STATFS
        return b'\0' * 80
    if opcode in (18, 25, 29):  # RELEASE, FLUSH, RELEASEDIR
        return b''
    if opcode in (4, 6, 8, 9, 10, 11, 12, 13, 16, 35, 45):  # requests for a change
        with open('/root/changes-asked', 'a') as log:
            log.write(f'{opcode}\n')
        return errno.EACCES
    return errno.ENOSYS


while True:
    try:
        request = os.read(device, 1 << 17)
    except OSError as error:
        if error.errno in (errno.EINTR, errno.ENOENT, errno.EAGAIN):
            continue
        sys.exit(0)  # unmounted
    _, opcode, unique, node = struct.unpack_from('<IIQQ', request)
    result = answer(opcode, node, request[40:])
    if result is None:
        continue
    failure, data = (-result, b'') if isinstance(result, int) else (0, result)
    os.write(device, struct.pack('<IiQ', 16 + len(data), failure, unique) + data)
