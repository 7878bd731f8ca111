"""Bindings for a closed process group (corosync/cpg.h) and for quorum notifications (corosync/quorum.h)."""
import ctypes as c
import time

OK, TRY_AGAIN = 1, 6
DISPATCH_BLOCKING = 3
AGREED_ORDER = 2
TRACK_CURRENT_AND_CHANGES = 3
# The real one connects at most this often (src/pmxcfs/loop.c), so /etc/pve can be read-only for seconds after quorum is back.
RECONNECT_S = 6

U32, U64, POINTER, SIZE = c.c_uint32, c.c_uint64, c.c_void_p, c.c_size_t
Deliver = c.CFUNCTYPE(None, U64, POINTER, U32, U32, POINTER, SIZE)
ConfigurationChange = c.CFUNCTYPE(None, U64, POINTER, c.POINTER(U32), SIZE, POINTER, SIZE, POINTER, SIZE)
QuorumChange = c.CFUNCTYPE(None, U64, U32, U64, U32, POINTER)


class Name(c.Structure):
    _fields_ = [('length', U32), ('value', c.c_char * 128)]


class Vector(c.Structure):
    _fields_ = [('base', c.c_char_p), ('length', SIZE)]


def retry(function, *arguments):
    """Corosync takes no request while it forms a membership."""
    while (result := function(*arguments)) == TRY_AGAIN:
        time.sleep(0.1)
    return result == OK


def pace_attempts():
    while True:
        started = time.monotonic()
        yield
        time.sleep(max(0, started + RECONNECT_S - time.monotonic()))


def table(*callbacks):
    return (POINTER * len(callbacks))(*[c.cast(callback, POINTER) for callback in callbacks])


class Group:
    def __init__(self, name):
        self.name = name
        self.library = c.CDLL('libcpg.so.4')
        self.handle = U64()
        self.node_id = U32()

    def send(self, message):
        return retry(self.library.cpg_mcast_joined, self.handle, AGREED_ORDER, c.byref(Vector(message, len(message))), 1)

    def leave(self):
        retry(self.library.cpg_leave, self.handle, c.byref(Name(len(self.name), self.name)))

    def follow(self, on_message, on_members):
        """Never returns. The group has no members while Corosync is down."""
        deliver = Deliver(lambda _, __, node, ___, data, size: on_message(node, c.string_at(data, size)))
        # A struct cpg_address has three numbers, and the node ID comes first.
        change = ConfigurationChange(lambda _, __, members, count, *___: on_members(sorted(members[: 3 * count : 3])))
        for _ in pace_attempts():
            if self.library.cpg_initialize(c.byref(self.handle), table(deliver, change)) == OK:
                known = retry(self.library.cpg_local_get, self.handle, c.byref(self.node_id))
                if known and retry(self.library.cpg_join, self.handle, c.byref(Name(len(self.name), self.name))):
                    self.library.cpg_dispatch(self.handle, DISPATCH_BLOCKING)
                self.library.cpg_finalize(self.handle)
                on_members([])


def follow_quorum(on_quorum):
    """Never returns. There is no quorum while Corosync is down."""
    library = c.CDLL('libquorum.so.5')
    change = QuorumChange(lambda _, quorate, *__: on_quorum(quorate != 0))
    handle = U64()
    for _ in pace_attempts():
        if library.quorum_initialize(c.byref(handle), table(change), c.byref(U32())) == OK:
            if retry(library.quorum_trackstart, handle, TRACK_CURRENT_AND_CHANGES):
                library.quorum_dispatch(handle, DISPATCH_BLOCKING)
            library.quorum_finalize(handle)
            on_quorum(False)
