# One host's part in a network test without the agent, for Python 3.6 and later. network-probe.pl is the same program in Perl: change
# both together. network/ssh-probe/protocol.ts describes the input and the output.
import array, errno, fcntl, os, re, select, signal, socket, struct, sys, time

token = sys.argv[1]
test_port, rounds, interval_ms, slow_rounds, limit_s = map(int, sys.argv[2:])
signal.alarm(limit_s)
signal.signal(signal.SIGPIPE, signal.SIG_DFL)
SO_ATTACH_FILTER, SO_RCVBUFFORCE, SIOCGSTAMP, PMTUDISC_PROBE = 26, 33, 0x8906, 3
PAYLOAD = re.compile(token.encode() + rb' (\d+ \d+ \d+) ')
listeners, flows, senders, seen = [], [], {}, set()


def get_family(address):
    return socket.AF_INET6 if ':' in address else socket.AF_INET


def open_listener(address):
    listener = socket.socket(get_family(address), socket.SOCK_RAW, socket.IPPROTO_UDP)
    # The filter skips the IPv4 header, and accepts datagrams that are for the test port or empty.
    code = [(0x01 if ':' in address else 0xb1, 0, 0, 0), (0x48, 0, 0, 2), (0x15, 2, 0, test_port), (0x48, 0, 0, 4),
            (0x15, 0, 1, 8), (6, 0, 0, 160), (6, 0, 0, 0)]
    program = array.array('B', b''.join(struct.pack('HBBI', *line) for line in code))
    listener.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack('HP', len(code), program.buffer_info()[0]))
    listener.bind((address, 0))
    for option in socket.SO_RCVBUF, SO_RCVBUFFORCE:
        try:
            listener.setsockopt(socket.SOL_SOCKET, option, 4 << 20)
        except OSError:
            pass
    # The first call turns the timestamps on.
    read_timestamp(listener)
    return listener


def open_sender(address):
    sender = socket.socket(get_family(address), socket.SOCK_DGRAM)
    sender.setsockopt(*((41, 23) if ':' in address else (0, 10)), PMTUDISC_PROBE)
    sender.bind((address, 0))
    return sender


def read_timestamp(listener):
    try:
        seconds, microseconds = struct.unpack_from('ll', fcntl.ioctl(listener, SIOCGSTAMP, bytes(16)))
        return seconds * 1000000 + microseconds
    except OSError:
        return 0


def send(flow):
    start = time.time()
    payload = '%s %d %d %d ' % (token, flow['id'], flow['sent'], start * 1e6)
    try:
        flow['socket'].sendto(payload.ljust(flow['bytes']).encode() if flow['bytes'] else b'', socket.MSG_DONTWAIT, flow['to'])
    except OSError as error:
        if error.errno == errno.EMSGSIZE:
            return
        flow['denied'] += error.errno == errno.EPERM
    if time.time() - start > 0.0005:
        print('late', flow['id'], flow['sent'])
    flow['sent'] += 1


def receive():
    for listener, address in listeners:
        for _ in range(10000):
            try:
                packet, peer = listener.recvfrom(160, socket.MSG_DONTWAIT)
            except OSError:
                break
            datagram = packet if ':' in address else packet[(packet[0] & 15) * 4:]
            if len(datagram) < 8:
                continue
            port, length = struct.unpack_from('!2xHH', datagram)
            match = PAYLOAD.match(datagram[8:])
            if match:
                print('received', match.group(1).decode(), read_timestamp(listener))
            elif length == 8 and len(seen) < 10000 and (peer[0], address, port) not in seen:
                seen.add((peer[0], address, port))
                print('empty', peer[0], address, port)


def read_command(timeout):
    return os.read(0, 1) if select.select([0], [], [], timeout)[0] else None


for line in iter(sys.stdin.readline, ''):
    if line == '\n':
        break
    kind, address, *rest = line.split()
    try:
        if kind == 'listen':
            listeners.append((open_listener(address), address))
            continue
        flow = dict(zip(('port', 'id', 'bytes', 'first', 'step', 'count'), map(int, rest[1:])), sent=0, denied=0)
        key = (address, rest[0], flow['port'])
        if key not in senders:
            senders[key] = open_sender(address)
        flows.append(dict(flow, socket=senders[key], to=key[1:]))
    except OSError as error:
        print('failed', address, error.strerror)
print('ready', flush=True)
if read_command(None) != b'g':
    sys.exit()

for number in range(rounds + slow_rounds):
    for flow in flows:
        turn, rest = divmod(number - flow['first'], flow['step'])
        if rest == 0 and 0 <= turn < flow['count']:
            send(flow)
    receive()
    if number % 20 == 0 or number >= rounds:
        print('round', number, flush=True)
    if read_command(interval_ms / 1000 if number < rounds else 1) is not None:
        break
for flow in flows:
    print('sent', flow['id'], flow['sent'], flow['denied'])
print('done', flush=True)

while read_command(0.05) != b'':
    receive()
receive()
inodes = [str(os.fstat(listener.fileno()).st_ino) for listener, _ in listeners]
rows = [row.split() for path in ('/proc/net/raw', '/proc/net/raw6') if os.path.exists(path) for row in open(path)]
print('end', sum(int(row[-1]) for row in rows if row[9] in inodes))
