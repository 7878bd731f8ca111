"""The guests' configuration files. A guest ID exists once in the cluster."""
import errno
import glob
import re

TYPES = {'qemu-server': 'qemu', 'lxc': 'lxc'}
CONF = re.compile(r'nodes/([^/]+)/(qemu-server|lxc)/([1-9]\d*)\.conf')


def list_confs():
    return [found for path in sorted(glob.glob('nodes/*/*/*.conf')) if (found := CONF.fullmatch(path))]


def require_free_id(path, source=None):
    new = CONF.fullmatch(path)
    if new and any(found[3] == new[3] and found[0] not in (path, source) for found in list_confs()):
        raise OSError(errno.EEXIST, 'the guest ID is in use')


def format_list(version):
    """Has the layout of cfs_create_vmlist_msg in src/pmxcfs/status.c."""
    lines = [f'"{found[3]}": {{ "node": "{found[1]}", "type": "{TYPES[found[2]]}", "version": {version} }}' for found in list_confs()]
    ids = ',\n"ids": {\n' + ',\n'.join(lines) + '}' if lines else ''
    return f'{{\n"version": {version}{ids}\n\n}}\n'.encode()
