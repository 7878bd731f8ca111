"""The commands that change the list of nodes."""
import contextlib
import glob
import itertools
import os
import socket
import subprocess
import time

import conf
import node_files
from host import AUTHKEY, LOCAL_CONF, NAME, SHARED_CONF, Failure, lock_conf, read_members, require_quorum, run, succeeds, wait_for_quorum

DATABASE = '/var/lib/pve-cluster/config.db'


def read_addresses(links):
    """Turns link0=ADDRESS into ring0_addr=ADDRESS."""
    return {f'ring{key[4:]}_addr': value.split(',')[0].removeprefix('address=') for key, value in links.items()}


def describe_link(key, value):
    priority = value.partition(',priority=')[2]
    return {'linknumber': key[4:], **({} if priority in ('', '0') else {'knet_link_priority': priority})}


def create(name, nodeid=1, votes=1, **links):
    if os.path.exists(SHARED_CONF):
        raise Failure(f"cluster config '{SHARED_CONF}' already exists")
    links = links or {'link0': socket.gethostbyname(NAME)}
    if not os.path.exists(AUTHKEY):
        run('corosync-keygen', '-k', AUTHKEY)
    totem = {'cluster_name': name, 'config_version': 0, 'ip_version': 'ipv4-6', 'link_mode': 'passive', 'secauth': 'on'}
    totem |= {'token_coefficient': 125, 'version': 2, 'interface': [describe_link(*link) for link in sorted(links.items())]}
    conf.save(
        {
            'logging': [{'debug': 'off', 'to_syslog': 'yes'}],
            'nodelist': [{'node': [{'name': NAME, 'nodeid': nodeid, 'quorum_votes': votes, **read_addresses(links)}]}],
            'quorum': [{'provider': 'corosync_votequorum'}],
            'totem': [totem],
        }
    )
    node_files.update()
    node_files.share_known_hosts()
    run('systemctl', 'restart', 'corosync', 'pve-cluster')


def is_local(address):
    try:
        socket.create_server((address, 0), family=socket.getaddrinfo(address, None)[0][0]).close()
        return True
    except OSError:
        return False


def require_joinable(links):
    addresses = [socket.gethostbyname(NAME), *read_addresses(links).values()]
    obstacles = {
        f"authentication key '{AUTHKEY}' already exists": os.path.exists(AUTHKEY),
        f"cluster config '{SHARED_CONF}' already exists": os.path.exists(SHARED_CONF),
        'this host already contains virtual guests': glob.glob('/etc/pve/nodes/*/*/[0-9]*.conf'),
        'corosync is already running': succeeds('corosync-quorumtool', '-l', capture_output=True),
        **{f"cannot use IP '{address}', not found on local node!": not is_local(address) for address in addresses},
    }
    found = ''.join(f'* {text}\n' for text, applies in obstacles.items() if applies)
    if found:
        raise Failure(f'{found}Check if node may join a cluster failed!')


def add(member, use_ssh, **options):
    require_joinable({key: value for key, value in options.items() if key.startswith('link')})
    node_files.share_root_keys()
    ssh = ['ssh', '-o', 'BatchMode=yes', '-i', node_files.ROOT_KEY, f'root@{member}']
    run(*ssh, 'true', failure='unable to copy ssh ID', capture_output=True)
    if not any(key.startswith('link') for key in options):
        options['link0'] = socket.gethostbyname(NAME)
    words = [word for key, value in options.items() for word in (f'--{key}', value)]
    run(*ssh, 'pvecm', 'addnode', NAME, *words, failure='unable to add node: command failed')
    for source, target in ((AUTHKEY, AUTHKEY), (SHARED_CONF, LOCAL_CONF)):
        with open(target, 'wb') as file:
            run(*ssh, 'cat', source, failure=f"can't rsync data from host '{member}'", stdout=file)
    run('systemctl', 'stop', 'pve-cluster', failure="can't stop pve-cluster service")
    os.makedirs('/var/lib/pve-cluster/backup', exist_ok=True)
    os.rename(DATABASE, f'/var/lib/pve-cluster/backup/config-{int(time.time())}.db')
    run('systemctl', 'start', 'corosync', 'pve-cluster', failure='starting pve-cluster failed: exit code 1')
    print('waiting for quorum...')
    wait_for_quorum()
    node_files.update(force=True)
    run('systemctl', 'reload-or-restart', 'pvedaemon', 'pveproxy')
    print(f"successfully added node '{NAME}' to cluster.")


def lock_nodelist():
    """A single node takes no lock, because it loses quorum when it adds the second one."""
    return lock_conf() if len(read_members()['nodelist']) > 1 else contextlib.nullcontext()


def require_fitting_links(name, addresses, nodes):
    for node in nodes:
        used = {key: value for key, value in node.items() if key.startswith('ring')}
        if node['name'] != name and (taken := set(used.values()) & set(addresses.values())):
            raise Failure(f"corosync: address '{min(taken)}' already used by node '{node['name']}'")
        if set(used) != set(addresses):
            raise Failure('corosync: the links of the new node differ from those in the cluster config')


def add_node(name, nodeid=None, votes='1', **links):
    require_quorum()
    with lock_nodelist():
        current = conf.load()
        nodes = conf.list_nodes(current)
        require_fitting_links(name, read_addresses(links), nodes)
        former = next((node for node in nodes if node['name'] == name), None)
        if former is not None:
            nodeid = nodeid or former['nodeid']
            if (nodeid, votes) != (former['nodeid'], former.get('quorum_votes')):
                raise Failure(f"can't add existing node '{name}'")
            nodes.remove(former)
        nodeid = nodeid or next(free for free in itertools.count(1) if all(int(node['nodeid']) != free for node in nodes))
        node_files.create_folders(name)
        nodes.append({'name': name, 'nodeid': nodeid, **({} if votes == '0' else {'quorum_votes': votes}), **read_addresses(links)})
        conf.save(current)


def delete_node(name):
    if name == NAME:
        raise Failure('Cannot delete myself from cluster!')
    require_quorum()
    with lock_nodelist():
        current = conf.load()
        nodes = conf.list_nodes(current)
        node = next((node for node in nodes if name in (node['name'], node.get('ring0_addr'), node.get('ring1_addr'))), None)
        if node is None:
            raise Failure(f'Node/IP: {name} is not a known host of the cluster.')
        nodes.remove(node)
        subprocess.run(['corosync-cfgtool', '-k', node['nodeid']])
        conf.save(current)
