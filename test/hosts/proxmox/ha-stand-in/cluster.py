"""What HA reads and writes in /etc/pve. Every function raises OSError while pmxcfs is down."""
import contextlib
import errno
import json
import os
import time

NODE = os.uname().nodename.split('.')[0]
LOCKS = '/etc/pve/priv/lock'
MANAGER_STATUS = 'ha/manager_status'
COMMANDS = 'ha/crm_commands'
RESOURCES = 'ha/resources.cfg'
DOMAIN_LOCK_WAIT_S = 10

with open('/etc/pve-release') as release:
    CAN_DISARM = release.read().strip() != '8'


def require_mount():
    if not os.path.islink('/etc/pve/local'):
        raise OSError(errno.ECONNREFUSED, os.strerror(errno.ECONNREFUSED))


def is_quorate():
    try:
        return os.lstat('/etc/pve/local').st_mode & 0o200 != 0
    except OSError:
        return False


def read(path):
    try:
        # One system call: a second one could return the tail of a file that has replaced this one.
        with open(f'/etc/pve/{path}', 'rb', buffering=0) as file:
            return file.read(1 << 20).decode()
    except FileNotFoundError:
        require_mount()
        return ''


def write(path, text):
    require_mount()
    temporary = f'/etc/pve/{path}.tmp.{os.getpid()}'
    os.makedirs(os.path.dirname(temporary), exist_ok=True)
    with open(temporary, 'w') as file:
        file.write(text)
    os.rename(temporary, f'/etc/pve/{path}')


def read_json(path):
    return json.loads(read(path) or '{}')


def write_json(path, value):
    write(path, json.dumps(value, separators=(',', ':')))


def read_lrm_status(node):
    return read_json(f'nodes/{node}/lrm_status') or {'mode': 'unknown'}


def read_members():
    """Maps each node to whether it is online."""
    nodes = read_json('.members').get('nodelist', {})
    return {name: node['online'] == 1 for name, node in nodes.items()} | {NODE: True}


def read_sections(path):
    """Maps "TYPE:ID" to the options of that section."""
    sections, options = {}, {}
    for line in read(path).splitlines():
        if line[:1].isspace() and line.strip():
            key, _, value = line.strip().partition(' ')
            options[key] = value
        elif ':' in line and not line.startswith('#'):
            options = sections[line.replace(' ', '')] = {}
    return sections


def write_sections(path, sections):
    def format_section(name, options):
        return name.replace(':', ': ') + '\n' + ''.join(f'\t{key} {value}\n' for key, value in sorted(options.items())) + '\n'

    write(path, ''.join(format_section(*section) for section in sections.items()))


def read_guests():
    return read_json('.vmlist').get('ids', {})


def read_resources():
    """With default values. The node is the one that has the guest's configuration file, or None."""
    resources = read_sections(RESOURCES)
    guests = read_guests() if resources else {}
    for sid, resource in resources.items():
        resource['node'] = guests.get(sid.split(':')[1], {}).get('node')
        resource['state'] = resource.get('state', 'started').replace('enabled', 'started')
        for key in ('max_restart', 'max_relocate', *(['failback'] if CAN_DISARM else [])):
            resource[key] = int(resource.get(key, 1))
    return resources


def count_active(services, node):
    """Counts the services for which the node's LRM needs its lock and its watchdog."""
    return sum(
        node in (service['node'], service.get('target')) and service['state'] not in ('stopped', 'freeze', 'error', 'request_start')
        for service in services.values()
    )


def needs_fencing(services, node):
    return any(service['node'] == node and service['state'] == 'fence' for service in services.values())


def create_lock(name):
    """If the lock exists, asks pmxcfs to remove it. pmxcfs does so once the lock has expired."""
    with contextlib.suppress(OSError):
        require_mount()
        try:
            os.makedirs(f'{LOCKS}/{name}')
            return True
        except FileExistsError:
            os.utime(f'{LOCKS}/{name}', (0, 0))
    return False


def remove_lock(name):
    with contextlib.suppress(OSError):
        os.rmdir(f'{LOCKS}/{name}')


@contextlib.contextmanager
def lock_domain():
    """Guards the configuration and the command queue."""
    deadline = time.monotonic() + DOMAIN_LOCK_WAIT_S
    while not create_lock('domain-ha'):
        if time.monotonic() > deadline:
            raise OSError(f"cfs-lock 'domain-ha' error: {'got lock request timeout' if is_quorate() else 'no quorum!'}")
        time.sleep(0.5)
    try:
        yield
    finally:
        remove_lock('domain-ha')
