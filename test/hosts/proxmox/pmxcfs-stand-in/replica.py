"""
One node's copy of /etc/pve, in the current directory. Every node applies the same changes in the order in which Corosync delivers
them. A change names a path, not an open file: that is why concurrent writers of one temporary name can leave an empty file.
"""
import errno
import itertools
import json
import os
import pickle
import queue
import re
import shutil
import socket
import sqlite3
import syslog
import threading
import time
import uuid

import corosync
import guests
import local_conf
import locks

FOLDER = '/var/lib/pve-cluster'
MEMBERS = '.members'
GUEST_LIST = '.vmlist'
# The stand-in for pvestatd writes it.
REPORTS = '.rrd'
NODE = socket.gethostname().split('.')[0]
LINKS = {'local': f'nodes/{NODE}', **{name: f'nodes/{NODE}/{name}' for name in ('lxc', 'openvz', 'qemu-server')}}
# Names the database that the files in the current directory belong to.
OWNER = '/var/lib/pmxcfs-stand-in-owner'


def apply_change(kind, path, *arguments):
    if kind == 'rename':
        guests.require_free_id(*arguments, source=path)
    if kind == 'create':
        guests.require_free_id(path)
        os.close(os.open(path, os.O_CREAT | os.O_EXCL))
    elif kind == 'write':
        with open(path, 'r+b') as file:
            os.pwrite(file.fileno(), *arguments)
    else:
        getattr(os, kind)(path, *arguments)


def list_paths():
    """A directory comes before its contents."""
    paths = [os.path.normpath(f'{folder}/{name}') for folder, folders, files in os.walk('.') for name in folders + files]
    return [path for path in paths if not path.startswith((MEMBERS, GUEST_LIST, REPORTS)) and path not in LINKS]


def export_files():
    return {path: (None if os.path.isdir(path) else local_conf.read(path), os.stat(path).st_mtime_ns) for path in list_paths()}


def import_files(files):
    for path in reversed(list_paths()):
        if path not in files:
            (os.rmdir if os.path.isdir(path) else os.unlink)(path)
    for path, (data, mtime) in files.items():
        if data is None:
            os.makedirs(path, exist_ok=True)
        else:
            replace_file(path, data)
        os.utime(path, ns=(mtime, mtime))


def replace_file(path, data):
    temporary = f'{MEMBERS}.{threading.get_ident()}'
    with open(temporary, 'wb') as file:
        file.write(data)
    os.rename(temporary, path)


def find_own_address():
    """The first address of the node's name that is not loopback, or None."""
    try:
        found = [entry[4][0] for entry in socket.getaddrinfo(NODE, None)]
    except OSError:
        return None
    return next((address for address in found if not address.startswith('127.') and address != '::1'), None)


class Replica:
    def __init__(self, is_local, address):
        self.address = address
        is_new = not os.path.exists(f'{FOLDER}/config.db')
        if is_new and os.path.exists(OWNER):
            import_files({})
        # A new database imports the local file. That is how a node enters a cluster.
        if is_new and os.path.exists(local_conf.LOCAL):
            shutil.copyfile(local_conf.LOCAL, local_conf.SHARED)
        self.database = sqlite3.connect(f'{FOLDER}/config.db', isolation_level=None, check_same_thread=False)
        self.database.executescript(
            'PRAGMA journal_mode=WAL; PRAGMA synchronous=OFF;'
            'CREATE TABLE IF NOT EXISTS tree (inode INTEGER PRIMARY KEY NOT NULL, version INTEGER NOT NULL,'
            ' parent INTEGER, mtime INTEGER, type INTEGER, name TEXT, data BLOB);'
            'CREATE TABLE IF NOT EXISTS stand_in (id TEXT NOT NULL, files BLOB);'
            f"INSERT INTO stand_in SELECT '{uuid.uuid4()}', NULL WHERE NOT EXISTS (SELECT * FROM stand_in);"
            'INSERT OR IGNORE INTO tree (inode, version) VALUES (0, 0); PRAGMA wal_checkpoint'
        )
        owner, files = self.database.execute('SELECT id, files FROM stand_in').fetchone()
        if files is not None and local_conf.read(OWNER).decode() != owner:
            import_files(pickle.loads(files))
        if is_local:
            # A copy of the database from before now counts as another one.
            owner = str(uuid.uuid4())
            self.database.execute('UPDATE stand_in SET id = ?', (owner,))
        with open(OWNER, 'w') as file:
            file.write(owner)
        # The first version stays in the write-ahead log, as the latest changes of the real one do.
        self.set_version(max(1, self.database.execute('SELECT version FROM tree WHERE inode = 0').fetchone()[0]))
        self.is_clustered = os.path.exists(local_conf.SHARED) and not is_local
        self.is_quorate = not self.is_clustered
        self.store_files()
        self.members = []
        self.online = []
        self.has_given_up = False
        self.has_synchronized = False
        self.states = {}
        # Each node reports its own address, because /etc/hosts need not name the others.
        self.addresses = {}
        self.waiting = {}
        self.request_ids = itertools.count()
        self.lock = threading.Lock()
        self.locks = locks.Locks()
        # The links point into this node's directory, so they are created again if the host has been renamed.
        for name, target in LINKS.items():
            if os.path.islink(name):
                if os.readlink(name) == target:
                    continue
                os.unlink(name)
            if not os.path.lexists(name):
                os.symlink(target, name)
        self.write_guest_list()
        if not is_local:
            local_conf.install(reload=True)
        self.write_members()

    def start(self):
        if self.is_clustered:
            self.group = corosync.Group(b'pve_dcdb_v1')
            # The group of the status decides who is online in .members.
            status = corosync.Group(b'pve_kvstore_v1')
            threading.Thread(target=status.follow, args=(lambda *_: None, self.on_online), daemon=True).start()
            threading.Thread(target=self.group.follow, args=(self.on_message, self.on_members), daemon=True).start()
            threading.Thread(target=corosync.follow_quorum, args=(self.on_quorum,), daemon=True).start()

    def change(self, *change):
        """Raises OSError. Blocks while Corosync delivers nothing."""
        change = (time.time(), *change)
        result = self.submit(change)
        while result == errno.EAGAIN:
            time.sleep(0.1)
            result = self.submit(change)
        if result != 0:
            raise OSError(result, os.strerror(result))

    def submit(self, change):
        if not self.is_clustered:
            with self.lock:
                result = self.apply(0, *change)
                self.store_files()
                return result
        if not self.is_quorate or not self.members or self.has_given_up:
            return errno.EACCES
        request = next(self.request_ids)
        answers = self.waiting[request] = queue.SimpleQueue()
        result = answers.get() if self.group.send(pickle.dumps(('change', request, change))) else errno.EACCES
        del self.waiting[request]
        return result

    def apply(self, node, sent, kind, path, *arguments):
        """`node` made the change at the time `sent`. Returns an error number, or 0."""
        try:
            if kind in ('utime', 'expire') and locks.is_lock(path):
                self.change_lock(node, kind, path, *arguments)
            elif kind != 'expire':
                apply_change(kind, path, *arguments)
        except OSError as error:
            return error.errno
        try:
            self.set_version(self.version + 1)
        except sqlite3.OperationalError as error:
            return self.give_up(error)
        if kind == 'mkdir' and locks.is_lock(path):
            self.locks.take(path, node, sent)
        target = arguments[0] if kind == 'rename' else path
        if path.endswith('.conf') or target.endswith('.conf'):
            self.write_guest_list()
        if target == local_conf.SHARED:
            local_conf.install(reload=not self.is_clustered or node == self.group.node_id.value)
            if self.is_clustered:
                self.write_members()
        return 0

    def give_up(self, error):
        """After a failed write of its database it leaves the group of the files for good, and still answers reads."""
        syslog.syslog(syslog.LOG_CRIT, f'[database] crit: commit transaction failed: {error}')
        self.has_given_up = True
        if self.is_clustered:
            self.group.leave()
        return errno.EIO

    def change_lock(self, node, kind, path, value):
        """A time of 0 asks for the removal of an expired lock. The member with the lowest ID decides for all."""
        if kind == 'expire':
            if locks.read_stamp(path) == value:
                os.rmdir(path)
            return
        if value[1] == 0 and self.locks.has_expired(path):
            if not self.is_clustered:
                return os.rmdir(path)
            if self.members[0] == self.group.node_id.value:
                self.group.send(pickle.dumps(('change', None, (time.time(), 'expire', path, locks.read_stamp(path)))))
        self.locks.renew(path, node, value[1])

    def write_guest_list(self):
        replace_file(GUEST_LIST, guests.format_list(self.version))

    def store_files(self, is_stopping=False):
        """A standalone or stopped host also keeps its files in the database, so that restoring config.db brings them back."""
        files = pickle.dumps(export_files()) if is_stopping or not self.is_clustered else None
        self.database.execute('UPDATE stand_in SET files = ?', (files,))
        if is_stopping:
            self.store_rows()

    def store_rows(self):
        """The rows of src/pmxcfs/database.c, from which the repair reads the files of a stopped node."""
        files = export_files()
        inodes = {'': 0, **{path: inode for inode, path in enumerate(files, 1)}}
        rows = [
            (inodes[path], inodes[os.path.dirname(path)], mtime // 10**9, 4 if data is None else 8, os.path.basename(path), data)
            for path, (data, mtime) in files.items()
        ]
        self.database.execute('DELETE FROM tree WHERE inode != 0')
        self.database.executemany('INSERT INTO tree VALUES (?, 0, ?, ?, ?, ?, ?)', rows)

    def set_version(self, version):
        self.version = version
        self.database.execute('UPDATE tree SET version = ? WHERE inode = 0', (version,))

    def on_quorum(self, is_quorate):
        self.is_quorate = is_quorate
        self.write_members()

    def on_online(self, members):
        self.online = members
        self.write_members()

    def on_members(self, members):
        if self.has_given_up:
            return
        self.members, self.states = members, {}
        self.write_members()
        if members:
            self.group.send(pickle.dumps(('state', members, (self.version, export_files(), {'ip': self.address}))))
        else:
            for answers in list(self.waiting.values()):
                answers.put(errno.EACCES)

    def on_message(self, node, message):
        if self.has_given_up:
            return
        kind, subject, content = pickle.loads(message)
        if kind == 'change':
            is_own = node == self.group.node_id.value
            result = self.apply(node, *content) if len(self.states) == len(self.members) else errno.EAGAIN
            if is_own and subject in self.waiting:
                self.waiting[subject].put(result)
        elif subject == self.members and node not in self.states:
            *self.states[node], self.addresses[node] = content
            self.write_members()
            if len(self.states) == len(self.members):
                self.synchronize()
                self.has_synchronized = True
                self.write_members()

    def synchronize(self):
        """The copy with the most changes wins, whatever the majority has. The real one does not reload Corosync here."""
        version, files = max((self.states[node] for node in self.members), key=lambda state: state[0])
        if version != self.version:
            import_files(files)
            self.set_version(version)
            self.locks.restart_timeouts()
            self.write_guest_list()
            local_conf.install(reload=False)

    def write_members(self):
        """Has the keys of cfs_create_memberlist_msg in src/pmxcfs/status.c, with one node on each line."""
        with self.lock:
            conf = local_conf.read(local_conf.LOCAL).decode()
            lines = [f'"nodename": "{NODE}"', '"version": 1']
            if self.is_clustered:
                nodes = []
                for section in re.findall(r'\bnode\s*\{([^}]*)\}', conf):
                    keys = dict(re.findall(r'(\w+):\s*(\S+)', section))
                    name, node_id = keys.get('name', keys.get('ring0_addr', '')), int(keys.get('nodeid', 0))
                    node = {'id': node_id, 'online': int(node_id in self.online and (node_id in self.members or node_id in self.addresses)), **self.addresses.get(node_id, {})}
                    nodes.append(f'  "{name}": {{ {json.dumps(node)[1:]}')
                cluster = {
                    'name': ''.join(re.findall(r'cluster_name:\s*(\S+)', conf)[:1]),
                    'version': local_conf.read_version(conf.encode()),
                    'nodes': len(nodes),
                    # Tests wait for this before they write, which also needs the process group and the cluster's files.
                    'quorate': int(self.is_quorate and bool(self.members) and self.has_synchronized),
                }
                lines += [f'"cluster": {{ {json.dumps(cluster)[1:-1]} }}', '"nodelist": {\n' + ',\n'.join(nodes) + '\n  }']
            replace_file(MEMBERS, ('{\n' + ',\n'.join(lines) + '\n}\n').encode())
