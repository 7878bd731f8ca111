"""The directories in priv/lock. Only the node that created one can renew it, and any node can have it removed once it has expired."""
import errno
import os
import time

TIMEOUT_S = 120
NS = 10**9


def is_lock(path):
    return os.path.dirname(path) == 'priv/lock' and os.path.isdir(path)


def read_stamp(path):
    """The time of the last renewal. Its nanoseconds are the owner's node ID, so that the owner is stored and replicated with it."""
    return os.stat(path).st_mtime_ns


class Locks:
    def __init__(self):
        self.restart_timeouts()

    def restart_timeouts(self):
        """The real one does this at its start, and when it has received another node's copy."""
        self.started, self.renewed = time.monotonic(), {}

    def take(self, path, node, seconds):
        os.utime(path, ns=(0, int(seconds) * NS + node % NS))
        self.renewed[path] = time.monotonic()

    def renew(self, path, node, seconds):
        previous, owner = divmod(read_stamp(path), NS)
        if seconds < previous or owner != node % NS:
            raise OSError(errno.EACCES, 'the lock is held')
        self.take(path, node, seconds)

    def has_expired(self, path):
        return time.monotonic() - self.renewed.get(path, self.started) > TIMEOUT_S
