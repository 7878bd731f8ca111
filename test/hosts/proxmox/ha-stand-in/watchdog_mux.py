"""watchdog-mux. The device is a plain file: the test resets a host whose file holds "1" and has not been written for 10 s."""
import contextlib
import os
import select
import signal
import socket
import sys
import time

from daemon import MUX_SOCKET, log

DEVICE = '/var/lib/watchdog-device'
MARKER = '/run/watchdog-mux.active'
CLIENT_TIMEOUT_S = 60


def serve(device, listener, clients):
    """`clients` maps each connection to the time and the value of its last byte. Returns when the node must be reset."""
    while all(time.monotonic() - updated <= CLIENT_TIMEOUT_S for updated, _ in clients.values()):
        os.pwrite(device, b'1', 0)
        for ready in select.select([listener, *clients], [], [], 1)[0]:
            if ready is listener:
                clients[listener.accept()[0]] = (time.monotonic(), b'')
                os.makedirs(MARKER, exist_ok=True)
            elif data := ready.recv(4096):
                clients[ready] = (time.monotonic(), data[-1:])
            elif clients[ready][1] != b'V':
                return log('client did not stop watchdog - disable watchdog updates')
            else:
                del clients[ready]
                ready.close()
                if not clients:
                    os.rmdir(MARKER)
    log('client watchdog expired - disable watchdog updates')


def run():
    if os.path.exists(MARKER):
        sys.exit('watchdog active - unable to restart watchdog-mux')
    with contextlib.suppress(FileNotFoundError):
        os.unlink(MUX_SOCKET)
    listener, clients = socket.socket(socket.AF_UNIX), {}
    listener.bind(MUX_SOCKET)
    listener.listen()
    device = os.open(DEVICE, os.O_WRONLY | os.O_CREAT | os.O_NOFOLLOW)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    try:
        serve(device, listener, clients)
        signal.pause()
    finally:
        if clients:
            log('exit watchdog-mux with active connections')
        else:
            os.pwrite(device, b'V', 0)
