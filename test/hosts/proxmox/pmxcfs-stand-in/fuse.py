"""Serves a replica through /dev/fuse. The structures are those of linux/fuse.h. Nothing is cached."""
import ctypes
import errno
import os
import re
import stat
import struct
import threading
import time

LOOKUP, FORGET, GETATTR, SETATTR, READLINK, SYMLINK, MKDIR, UNLINK, RMDIR, RENAME, LINK = 1, 2, 3, 4, 5, 6, 9, 10, 11, 12, 13
OPEN, READ, WRITE, STATFS, RELEASE, FSYNC, FLUSH, INIT, OPENDIR, READDIR = 14, 15, 16, 17, 18, 20, 25, 26, 27, 28
RELEASEDIR, CREATE, INTERRUPT, BATCH_FORGET = 29, 35, 36, 42
CHANGES = (SETATTR, MKDIR, UNLINK, RMDIR, RENAME, WRITE, CREATE)
SET_MODE, SET_SIZE, SET_MTIME, SET_MTIME_NOW = 1, 8, 32, 256
BIG_WRITES, DIRECT_IO, DETACH = 32, 1, 2
MAX_WRITE = 1 << 16
OPENED = struct.pack('<Q2I', 0, DIRECT_IO, 0)

libc = ctypes.CDLL(None, use_errno=True)


def mount(path):
    device = os.open('/dev/fuse', os.O_RDWR)
    options = f'fd={device},rootmode=40000,user_id=0,group_id=0,allow_other'
    if libc.mount(b'/dev/fuse', path.encode(), b'fuse', 0, options.encode()) != 0:
        raise OSError(ctypes.get_errno(), f'cannot mount {path}')
    return device


def unmount(path):
    libc.umount2(path.encode(), DETACH)


class Server:
    def __init__(self, device, replica):
        self.device = device
        self.replica = replica
        # The index is the node ID. As in libfuse, only a rename on this node changes the path of an open file.
        self.paths = [None, '.']
        self.nodes = {'.': 1}
        self.lock = threading.Lock()

    def serve(self):
        while True:
            try:
                request = os.read(self.device, 2 * MAX_WRITE)
            except OSError as error:
                if error.errno == errno.ENODEV:
                    return
                continue
            _, opcode, unique, node = struct.unpack_from('<IIQQ', request)
            arguments = (unique, opcode, node, request[40:])
            if opcode in CHANGES:
                # Reads go on while a change waits for Corosync.
                threading.Thread(target=self.reply, args=arguments, daemon=True).start()
            elif opcode not in (FORGET, INTERRUPT, BATCH_FORGET):
                self.reply(*arguments)

    def reply(self, unique, opcode, node, body):
        try:
            failure, data = 0, (self.change if opcode in CHANGES else self.answer)(opcode, self.paths[node], body)
        except OSError as error:
            failure, data = -error.errno, b''
        try:
            os.write(self.device, struct.pack('<IiQ', 16 + len(data), failure, unique) + data)
        except FileNotFoundError:
            pass  # The caller has ended.

    def find_node(self, path):
        with self.lock:
            if path not in self.nodes:
                self.nodes[path] = len(self.paths)
                self.paths.append(path)
            return self.nodes[path]

    def find_mode(self, path, found):
        mode = stat.S_IFMT(found.st_mode) | (0o640 if stat.S_ISREG(found.st_mode) else 0o755)
        if re.match(r'(nodes/[^/]+/)?priv(/|$)', path):
            mode &= ~0o077
        return mode if self.replica.is_quorate else mode & ~0o222

    def pack_attributes(self, path):
        found = os.lstat(path)
        times = [int(found.st_mtime)] * 3
        mode = self.find_mode(path, found)
        return struct.pack('<6Q10I', self.find_node(path), found.st_size, 0, *times, 0, 0, 0, mode, 1, 0, 0, 0, 4096, 0)

    def pack_entry(self, path):
        attributes = self.pack_attributes(path)
        return struct.pack('<4Q2I', self.find_node(path), 0, 0, 0, 0, 0) + attributes

    def answer(self, opcode, path, body):
        if opcode == INIT:
            return struct.pack('<4I2H2I2H8I', 7, 31, 0, BIG_WRITES, 0, 0, MAX_WRITE, 1, 0, 0, *[0] * 8)
        if opcode == LOOKUP:
            return self.pack_entry(join(path, body))
        if opcode == GETATTR:
            return struct.pack('<Q2I', 0, 0, 0) + self.pack_attributes(path)
        if opcode == READLINK:
            return os.fsencode(os.readlink(path))
        if opcode == OPEN:
            return OPENED
        if opcode == OPENDIR:
            return bytes(16)
        if opcode == READ:
            offset, size = struct.unpack_from('<QI', body, 8)
            with open(path, 'rb') as file:
                return os.pread(file.fileno(), size, offset)
        if opcode == READDIR:
            return pack_directory(path, *struct.unpack_from('<QI', body, 8))
        if opcode == STATFS:
            return struct.pack('<5Q10I', *[32768] * 5, 4096, 255, 4096, *[0] * 7)
        if opcode in (RELEASE, FSYNC, FLUSH, RELEASEDIR):
            return b''
        raise OSError(errno.EPERM if opcode in (SYMLINK, LINK) else errno.ENOSYS, 'not supported')

    def change(self, opcode, path, body):
        if opcode == WRITE:
            offset, size = struct.unpack_from('<QI', body, 8)
            self.replica.change('write', path, body[40 : 40 + size], offset)
            return struct.pack('<2I', size, 0)
        if opcode == SETATTR:
            self.set_attributes(path, body)
            return self.answer(GETATTR, path, b'')
        if opcode in (CREATE, MKDIR):
            path = join(path, body[16 if opcode == CREATE else 8 :])
            self.replica.change('create' if opcode == CREATE else 'mkdir', path)
            return self.pack_entry(path) + (OPENED if opcode == CREATE else b'')
        if opcode == RENAME:
            old, new = body[8:].split(b'\0')[:2]
            old, new = join(path, old), join(self.paths[struct.unpack_from('<Q', body)[0]], new)
            self.replica.change('rename', old, new)
            node = self.find_node(old)
            with self.lock:
                self.paths[node], self.nodes[new] = new, self.nodes.pop(old)
        else:
            path = join(path, body)
            self.replica.change('unlink' if opcode == UNLINK else 'rmdir', path)
            self.nodes.pop(path, None)
        return b''

    def set_attributes(self, path, body):
        valid, size, mtime, mode = struct.unpack_from('<I12xQ16xQ20xI', body)
        if valid & SET_MODE and (mode ^ self.find_mode(path, os.stat(path))) & 0o777:
            raise OSError(errno.EPERM, 'the path decides the mode')
        if valid & SET_SIZE:
            self.replica.change('truncate', path, size)
        elif valid & SET_MTIME:
            mtime = time.time() if valid & SET_MTIME_NOW else mtime
            self.replica.change('utime', path, (mtime, mtime))


def join(folder, name):
    return os.path.normpath(os.path.join(folder, os.fsdecode(name.split(b'\0')[0])))


def pack_directory(path, offset, size):
    packed = b''
    names = [b'.', b'..', *sorted(os.listdir(os.fsencode(path)))]
    for index, name in enumerate(names[offset:], offset + 1):
        entry = struct.pack('<QQII', index, index, len(name), 0) + name + bytes(-len(name) % 8)
        if len(packed) + len(entry) > size:
            break
        packed += entry
    return packed
