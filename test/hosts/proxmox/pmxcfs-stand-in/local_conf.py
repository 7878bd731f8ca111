"""Decides when the corosync.conf of /etc/pve replaces the local file. The syntax is never checked."""
import os
import re
import subprocess
import syslog
import time

SHARED = 'corosync.conf'
LOCAL = '/etc/corosync/corosync.conf'


def read(path):
    try:
        with open(path, 'rb') as file:
            return file.read()
    except FileNotFoundError:
        return b''


def read_version(text):
    """The first match counts, even in a comment."""
    found = re.search(rb'config_version\s*:\s*(\d+)', text)
    return int(found[1]) if found else 0


def install(reload):
    new, old = read(SHARED), read(LOCAL)
    if read_version(new) == 0 or new == old:
        return
    if read_version(new) < read_version(old):
        syslog.syslog('local corosync.conf is newer')
        return
    with open(f'{LOCAL}.tmp', 'wb') as file:
        file.write(new)
    os.rename(f'{LOCAL}.tmp', LOCAL)
    syslog.syslog(f'installed corosync.conf with version {read_version(new)}')
    if reload and read_version(old) != 0:
        # The real one gives the other nodes a second to install their copies, and applies no change meanwhile.
        time.sleep(1)
        subprocess.run(['corosync-cfgtool', '-R'], capture_output=True)
