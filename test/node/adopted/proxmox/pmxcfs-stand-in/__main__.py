"""
A stand-in for the pmxcfs of Proxmox VE. pmxcfs-behavior.long.test.ts runs the same checks on it and on the real program.

It keeps the files in the directory that its mount covers, so a test can read a node's copy from outside the node. A file that a
test writes there is not replicated. Guest IDs, locks and the status files other than .members are not implemented.
"""
import os
import signal
import sys
import syslog

import fuse
from replica import Replica

MOUNT_POINT = '/etc/pve'

syslog.openlog('pmxcfs')
os.chdir(MOUNT_POINT)
replica = Replica(is_local='-l' in sys.argv)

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
