"""GET /cluster/ha/status/current. `ha-manager status` prints the type and the status of each entry."""
import time

import cluster
from cluster import CAN_DISARM, NODE

STALE = 'old timestamp - dead?'
# By the manager's state and the requested state.
TRANSITIONS = {
    ('stopped', 'started'): 'starting',
    ('stopped', 'disabled'): 'disabled',
    ('started', 'stopped'): 'stopping',
    ('started', 'disabled'): 'stopping',
    ('error', 'disabled'): 'clearing error flag',
}


def is_recent(report):
    return time.time() - report.get('timestamp', 0) < 31


def describe_master(status, is_needed):
    node, timestamp, disarm = status['master_node'], status['timestamp'], status.get('disarm')
    text = f"{node} ({'active' if is_recent(status) else STALE if is_needed else 'idle'}, {time.ctime(timestamp)})"
    if disarm:
        text += f" - {disarm['state']}, resource mode: {disarm['mode']}"
    return {'id': 'master', 'type': 'master', 'node': node, 'status': text, 'timestamp': timestamp}


def describe_fencing(status):
    entry = {'id': 'fencing', 'type': 'fencing', 'node': status.get('master_node', NODE)}
    if disarm := status.get('disarm'):
        state, mode = disarm['state'], disarm['mode']
        text = f"{state}, resource mode: {mode} (CRM watchdog {'released' if state == 'disarmed' else 'active'})"
        return entry | {'status': text, 'armed-state': state, 'resource_mode': mode}
    state, watchdog = ('armed', 'active') if is_recent(status) else ('standby', 'standby')
    return entry | {'status': f'{state} (CRM watchdog {watchdog})', 'armed-state': state}


def describe_lrm(node, services):
    entry, report = {'id': f'lrm:{node}', 'type': 'lrm', 'node': node}, cluster.read_lrm_status(node)
    if 'timestamp' not in report:
        return entry | {'status': f'{node} (unable to read lrm status)'}
    mode, state = report['mode'], report['state']
    if mode in ('maintenance', 'disarm') or (is_recent(report) and mode != 'active'):
        parts = [f'{mode} mode']
    elif is_recent(report):
        parts = ['idle' if state == 'wait_for_agent_lock' and not cluster.count_active(services, node) else state]
    else:
        parts = [STALE]
    if CAN_DISARM:
        is_open = is_recent(report) and state in ('active', 'maintenance')
        parts.append(f"watchdog {'active' if is_open else 'released' if mode == 'disarm' else 'standby'}")
    return entry | {'status': f"{node} ({', '.join(parts)}, {time.ctime(report['timestamp'])})", 'timestamp': report['timestamp']}


def find_service_state(service, resource):
    if resource is None:
        return 'deleting'
    if resource['state'] == 'ignored':
        return 'ignored'
    if resource['node'] is None:
        return 'not found'
    if service is None:
        return 'queued'
    if service['state'] == 'started' and not service.get('running'):
        return 'starting'
    return TRANSITIONS.get((service['state'], resource['state']), service['state'])


def describe_service(sid, status, resource):
    service = status.get('service_status', {}).get(sid)
    node = (service or resource)['node']
    state = 'ignore' if status.get('disarm', {}).get('mode') == 'ignore' else find_service_state(service, resource)
    entry = {**(resource or {}), 'id': f'service:{sid}', 'type': 'service', 'sid': sid, 'node': node, 'state': state}
    entry |= {'crm_state': service and service['state'], 'request_state': resource and resource['state']}
    return {key: value for key, value in entry.items() if value is not None} | {'status': f"{sid} ({node or '---'}, {state})"}


def list_entries():
    status, resources, is_quorate = cluster.read_json(cluster.MANAGER_STATUS), cluster.read_resources(), cluster.is_quorate()
    services = status.get('service_status', {})
    quorum = 'OK' if is_quorate else f"No quorum on node '{NODE}'!"
    return [
        {'id': 'quorum', 'type': 'quorum', 'node': NODE, 'status': quorum, 'quorate': int(is_quorate)},
        *([describe_master(status, bool(resources) or not is_quorate)] if 'master_node' in status and 'timestamp' in status else []),
        *([describe_fencing(status)] if CAN_DISARM else []),
        *(describe_lrm(node, services) for node in sorted(status.get('node_status', {}))),
        *(describe_service(sid, status, resources.get(sid)) for sid in sorted(services) + sorted(set(resources) - set(services))),
    ]
