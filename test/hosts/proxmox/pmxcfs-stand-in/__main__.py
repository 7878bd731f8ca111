"""
A stand-in for the pmxcfs of Proxmox VE. pmxcfs-behavior.long.test.ts runs the same checks on it and on the real program.

On a host without systemd it keeps the files in the directory that its mount covers, so a test can read a node's copy from outside
the node. A file that a test writes there is not replicated. Of the status files, only .members and .vmlist are implemented.
"""
import contextlib
import fcntl
import os
import signal
import sys
import syslog
import time

import fuse
from replica import FOLDER, NODE, Replica, find_own_address

MOUNT_POINT = '/etc/pve'
FILES = '/var/lib/pmxcfs-stand-in' if os.path.isdir('/run/systemd/system') else MOUNT_POINT

syslog.openlog('pmxcfs')
# The name is resolved only here, so .members keeps this address until the next start.
address = find_own_address()
if address is None:
    sys.exit(f"Unable to resolve node name '{NODE}' to a non-loopback IP address - missing entry in '/etc/hosts' or DNS?")
os.makedirs(FOLDER, exist_ok=True)
lock_file = open(f'{FOLDER}/.pmxcfs.lockfile', 'w')
for _ in range(10):
    with contextlib.suppress(BlockingIOError):
        fcntl.flock(lock_file, fcntl.LOCK_EX | fcntl.LOCK_NB)
        break
    time.sleep(1)
else:
    print('unable to acquire pmxcfs lock: Resource temporarily unavailable', file=sys.stderr)
    sys.exit(255)
# A process that was killed has left its mount.
if f' {MOUNT_POINT} fuse ' in open('/proc/mounts').read():
    fuse.unmount(MOUNT_POINT)
for folder in (MOUNT_POINT, FILES):
    os.makedirs(folder, exist_ok=True)
os.chdir(FILES)
replica = Replica(is_local='-l' in sys.argv, address=address)

# Like the real one it forks after opening its database. SQLite's locks belonged to the parent, which ends, so other programs
# cannot see that the database is in use.
reading, writing = os.pipe()
if os.fork() != 0:
    os.close(writing)
    os._exit(0 if os.read(reading, 1) == b'1' else 1)
os.setsid()
device = fuse.mount(MOUNT_POINT)
signal.signal(signal.SIGTERM, lambda *_: (fuse.unmount(MOUNT_POINT), replica.store_files(is_stopping=True), os._exit(0)))
with open('/run/pve-cluster.pid', 'w') as file:
    print(os.getpid(), file=file)
for number in (0, 1, 2):
    os.dup2(os.open(os.devnull, os.O_RDWR), number)
sys.stderr = open('/var/log/pmxcfs-stand-in.log', 'a', buffering=1)
replica.start()
os.write(writing, b'1')
fuse.Server(device, replica).serve()
