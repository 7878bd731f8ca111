"""Stands between watchdog-mux and its clients, the CRM and the LRM, and logs `MS CLIENT` for each update and `MS CLIENT closed` at the end."""
import os
import select
import socket
import sys
import time

SOCKET = '/run/watchdog-mux.sock'
MUX = f'{SOCKET}.mux'

while not os.path.exists(SOCKET):
    time.sleep(0.05)
os.rename(SOCKET, MUX)
listener = socket.socket(socket.AF_UNIX)
listener.bind(SOCKET)
listener.listen()
if os.fork() != 0:
    sys.exit()

clients = {}
with open(sys.argv[1], 'w', buffering=1) as log:
    while True:
        for ready in select.select([listener, *clients], [], [])[0]:
            now = time.time_ns() // 10**6
            if ready is listener:
                mux = socket.socket(socket.AF_UNIX)
                mux.connect(MUX)
                clients[listener.accept()[0]] = (mux, time.time_ns())
                continue
            mux, name = clients[ready]
            if data := ready.recv(4096):
                mux.sendall(data)
                print(now, name, file=log)
            else:
                print(now, name, 'closed', file=log)
                del clients[ready]
                mux.close()
                ready.close()
