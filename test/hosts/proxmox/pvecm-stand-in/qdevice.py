"""pvecm qdevice. The certificates are real: Corosync's own tools create them."""
import os
import shutil

import conf
from host import Failure, lock_conf, read_members, run, succeeds

STORE = '/etc/corosync/qdevice/net/nssdb'
SERVER_STORE = '/etc/corosync/qnetd/nssdb'
CERTUTIL = 'corosync-qdevice-net-certutil'
SSH = ['ssh', '-o', 'BatchMode=yes']


def list_logins():
    """Returns the ssh command for each node."""
    nodes = sorted(read_members()['nodelist'].items())
    for name, node in nodes:
        if not node['online']:
            raise Failure(f'{name} is offline, and all nodes must be online')
    keys = '/etc/pve/nodes/{}/ssh_known_hosts'.format
    return [
        [*SSH, f'-oHostKeyAlias={name}', *([f'-oUserKnownHostsFile={keys(name)}'] if os.path.exists(keys(name)) else []), f"root@{node['ip']}"]
        for name, node in nodes
    ]


def copy(reader, source, writer, target):
    run('sh', '-c', f"{' '.join(reader)} cat {source} | {' '.join(writer)} tee {target} > /dev/null")


def distribute_certificates(server, logins, cluster):
    succeeds(*server, 'corosync-qnetd-certutil', '-i')
    authority, bundle = '/etc/pve/qnetd-cacert.crt', '/etc/pve/qdevice-net-node.p12'
    copy(server, f'{SERVER_STORE}/qnetd-cacert.crt', [], authority)
    for login in logins:
        # A node that has a certificate store keeps it.
        succeeds(*login, CERTUTIL, '-i', '-c', authority)
    os.unlink(authority)
    run(CERTUTIL, '-r', '-n', cluster)
    copy([], f'{STORE}/qdevice-net-node.crq', server, '/tmp/qdevice-net-node.crq')
    run(*server, 'corosync-qnetd-certutil', '-s', '-c', '/tmp/qdevice-net-node.crq', '-n', cluster)
    copy(server, f'{SERVER_STORE}/cluster-{cluster}.crt', [], f'{STORE}/cluster-{cluster}.crt')
    run(CERTUTIL, '-M', '-c', f'{STORE}/cluster-{cluster}.crt')
    copy([], f'{STORE}/qdevice-net-node.p12', [], bundle)
    for login in logins:
        run(*login, CERTUTIL, '-m', '-c', bundle)
    os.unlink(bundle)


def control_clients(logins, *verbs):
    for login in logins:
        for verb in verbs:
            run(*login, 'systemctl', verb, 'corosync-qdevice')
    run('corosync-cfgtool', '-R')


def set_up(address, force=None):
    current, logins = conf.load(), list_logins()
    is_odd = len(logins) % 2 == 1
    if 'device' in current['quorum'][0]:
        raise Failure('a QDevice is configured already')
    if not force and (is_odd or os.path.exists(STORE)):
        raise Failure('an odd node count or an existing certificate store needs --force')
    server = [*SSH, f'root@{address}']
    run(*server, 'true')
    shutil.rmtree(STORE, ignore_errors=True)
    distribute_certificates(server, logins, current['totem'][0]['cluster_name'])
    net = {'algorithm': 'lms' if is_odd else 'ffsplit', 'host': address, 'tls': 'on'}
    current['quorum'][0]['device'] = [{'model': 'net', 'net': [net], **({} if is_odd else {'votes': 1})}]
    with lock_conf():
        conf.save(current)
    control_clients(logins, 'start', 'enable')


def remove():
    current, logins = conf.load(), list_logins()
    if current['quorum'][0].pop('device', None) is None:
        raise Failure('no QDevice is configured')
    with lock_conf():
        conf.save(current)
        for login in logins:
            run(*login, 'rm', '-rf', '/etc/corosync/qdevice')
    control_clients(logins, 'stop', 'disable')


COMMANDS = {'setup': set_up, 'remove': remove}
