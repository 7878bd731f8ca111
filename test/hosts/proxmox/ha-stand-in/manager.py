"""The master's round: it tracks the nodes, takes the queued commands, and decides the state of each service."""
import os
import time

import cluster
from cluster import NODE
from daemon import Lock, log

FENCE_DELAY_S = 60
FORGET_NODE_S = 3600
SUCCESS, ERROR, WRONG_NODE = 0, 1, 3
MOVING = ('migrate', 'relocate')


def create_uid():
    """The LRM runs a request once, and reports the result under this ID."""
    return os.urandom(11).hex()


def keep_keys(service, *keys):
    for key in set(service) - {'state', 'node', 'maintenance_node', *keys}:
        del service[key]


class Manager:
    def __init__(self):
        self.status = {'node_status': {}, 'service_status': {}} | cluster.read_json(cluster.MANAGER_STATUS) | {'master_node': NODE}
        self.nodes, self.services = self.status['node_status'], self.status['service_status']
        self.last_online = {}
        self.agent_locks = {}

    def run_round(self):
        reports = {node: cluster.read_lrm_status(node) for node in self.nodes}
        self.modes = {node: report.get('mode') for node, report in reports.items()}
        self.results = {uid: result['exit_code'] for report in reports.values() for uid, result in report.get('results', {}).items()}
        self.update_nodes(cluster.read_members())
        if self.nodes[NODE] not in ('online', 'maintenance'):
            return
        self.resources = cluster.read_resources()
        if 'disarm' not in self.status:
            self.update_service_list()
        with cluster.lock_domain():
            commands = cluster.read(cluster.COMMANDS)
            cluster.write(cluster.COMMANDS, '')
        for command in commands.splitlines():
            log(f'got crm command: {command}')
            self.take_command(*command.split())
        if 'disarm' not in self.status:
            self.advance_services(sorted(self.services))
        elif busy := [sid for sid, service in self.services.items() if service['state'] in ('fence', 'recovery', *MOVING)]:
            self.advance_services(sorted(busy))
        else:
            self.disarm(self.status['disarm'])
        cluster.write_json(cluster.MANAGER_STATUS, self.status | {'timestamp': int(time.time())})

    def set_node_state(self, node, state):
        if state != self.nodes.get(node):
            log(f"node '{node}': state changed from '{self.nodes.get(node, 'unknown')}' => '{state}'")
            self.nodes[node] = state

    def is_offline_for(self, node, seconds):
        now = time.monotonic()
        return self.nodes.get(node) != 'online' and now - self.last_online.setdefault(node, now) >= seconds

    def update_nodes(self, members):
        for node in sorted({*self.nodes, *filter(members.get, members)}):
            state, wants_maintenance = self.nodes.get(node, 'unknown'), self.modes.get(node) == 'maintenance'
            if members.get(node):
                self.last_online[node] = time.monotonic()
                if state != 'fence':
                    self.set_node_state(node, 'maintenance' if wants_maintenance and state in ('online', 'maintenance') else 'online')
            elif state == 'online' or (state == 'maintenance' and not wants_maintenance):
                self.set_node_state(node, 'unknown')
            elif state == 'unknown' and node not in members:
                self.set_node_state(node, 'gone')
            elif state == 'gone' and self.is_offline_for(node, FORGET_NODE_S):
                del self.nodes[node]

    def update_service_list(self):
        managed = {sid: resource for sid, resource in self.resources.items() if resource['state'] != 'ignored'}
        for sid in set(self.services) - set(managed):
            log(f"removing stale service '{sid}'")
            del self.services[sid]
        for sid, resource in managed.items():
            if sid not in self.services and resource['node'] is not None:
                log(f"adding new service '{sid}' on node '{resource['node']}'")
                state = 'request_start' if resource['state'] == 'started' else 'request_stop'
                self.services[sid] = {'state': state, 'node': resource['node'], 'uid': create_uid()}

    def take_command(self, verb='', subject=None, argument=None):
        if verb in (*MOVING, 'stop') and subject in self.services:
            self.services[subject]['cmd'] = [verb, argument]
        elif verb == 'enable-node-maintenance' and 'disarm' not in self.status and self.nodes.get(subject) == 'online':
            self.status.setdefault('node_request', {})[subject] = {'maintenance': 1}
        elif verb == 'disable-node-maintenance':
            self.status.setdefault('node_request', {})[subject] = {}
        elif verb == 'disarm-ha' and cluster.CAN_DISARM:
            self.status.setdefault('disarm', {'mode': subject, 'state': 'disarming'})
        elif verb == 'arm-ha' and self.status.pop('disarm', {}).get('mode') == 'ignore':
            # The guests may have been moved by hand meanwhile.
            for sid, service in self.services.items():
                service['node'] = self.resources.get(sid, {}).get('node') or service['node']

    def disarm(self, request):
        for sid, service in self.services.items():
            if request['mode'] == 'ignore':
                keep_keys(service, 'uid')
            elif service['state'] not in ('freeze', 'error'):
                self.set_service_state(sid, 'freeze')
        # Nodes that are offline or in maintenance mode are not waited for.
        if all(self.modes.get(node) == 'disarm' for node, state in self.nodes.items() if state == 'online'):
            request['state'] = 'disarmed'

    def set_service_state(self, sid, state, **details):
        service = self.services[sid]
        move = f"  (node = {service['node']}, target = {details['target']})" if 'target' in details else ''
        log(f"service '{sid}': state changed from '{service['state']}' to '{state}'{move}")
        keep_keys(service, 'failed_nodes')
        service.update(state=state, uid=create_uid(), **details)

    def advance_services(self, sids):
        """Repeats until no service changes its state."""
        before = None
        while before != (before := [self.services[sid]['state'] for sid in sids]):
            for sid in sids:
                service = self.services[sid]
                resource = self.resources.get(sid, {'state': 'disabled', 'node': None})
                getattr(self, f"advance_{service['state']}")(sid, service, resource, self.results.get(service['uid']))
                if self.modes.get(service['node']) == 'restart' and service['state'] in ('started', 'stopped', 'request_stop'):
                    self.set_service_state(sid, 'freeze')
            self.fence_nodes()

    def fence_nodes(self):
        """A node counts as fenced once its LRM's lock has expired. The master keeps that lock until it expires again."""
        for node in sorted({*self.nodes, *(service['node'] for service in self.services.values())}):
            if self.nodes.get(node) != 'fence' and not cluster.needs_fencing(self.services, node):
                continue
            self.set_node_state(node, 'fence')
            if self.agent_locks.setdefault(node, Lock(f'ha_agent_{node}_lock')).acquire():
                log(f"fencing: acknowledged - got agent lock for node '{node}'")
                self.set_node_state(node, 'unknown')
                for sid, service in self.services.items():
                    if (service['node'], service['state']) == (node, 'fence'):
                        self.set_service_state(sid, 'recovery')

    def choose_node(self, sid, excluded=()):
        """Returns the online node with the fewest services, or None."""
        others = {other: service for other, service in self.services.items() if other != sid}
        online = sorted(node for node, state in self.nodes.items() if state == 'online' and node not in excluded)
        if self.services[sid].get('maintenance_node') in online:
            return self.services[sid]['maintenance_node']
        return min(online, key=lambda node: cluster.count_active(others, node), default=None)

    def resume(self, sid, resource, **details):
        self.set_service_state(sid, 'started' if resource['state'] == 'started' else 'request_stop', **details)

    def fence_if_lost(self, sid):
        is_lost = self.is_offline_for(self.services[sid]['node'], FENCE_DELAY_S)
        if is_lost:
            self.set_service_state(sid, 'fence')
        return is_lost

    def begin_requested_move(self, sid, verb, target):
        is_possible = verb in MOVING and self.nodes.get(target) == 'online' and target != self.services[sid]['node']
        if is_possible:
            self.set_service_state(sid, verb, target=target)
        return is_possible

    def begin_requested_stop(self, sid, resource):
        """Only now does the configuration change. A request that is dropped before this leaves no trace."""
        self.set_service_state(sid, 'request_stop')
        with cluster.lock_domain():
            resources = cluster.read_sections(cluster.RESOURCES)
            resources[sid]['state'] = resource['state'] = 'stopped'
            cluster.write_sections(cluster.RESOURCES, resources)

    def advance_request_start(self, sid, service, resource, result):
        self.set_service_state(sid, 'started')

    def advance_started(self, sid, service, resource, result):
        node = service['node']
        if self.fence_if_lost(sid) or self.nodes.get(node) not in ('online', 'maintenance'):
            return
        if self.nodes[node] == 'maintenance':
            service['maintenance_node'] = node
        if resource['state'] != 'started':
            return self.set_service_state(sid, 'request_stop')
        if service.get('cmd', [None])[0] == 'stop':
            return self.begin_requested_stop(sid, resource)
        if 'cmd' in service:
            return self.begin_requested_move(sid, *service.pop('cmd'))
        if result == SUCCESS:
            service.pop('failed_nodes', None)
            service['running'] = 1
        elif result is not None:
            service.pop('running', None)
            service.setdefault('failed_nodes', []).append(node)
            if len(service['failed_nodes']) > resource['max_relocate']:
                return self.set_service_state(sid, 'error')
        has_failed = result not in (None, SUCCESS)
        if has_failed or self.nodes[node] == 'maintenance' or self.nodes.get(service.get('maintenance_node')) == 'online':
            target = self.choose_node(sid, service['failed_nodes'] if has_failed else ())
            if target == service.get('maintenance_node'):
                service.pop('maintenance_node', None)
            if self.begin_requested_move(sid, 'migrate', target):
                return
        if result is not None:
            # A new request makes the LRM start a guest that has died.
            service['uid'] = create_uid()

    def advance_request_stop(self, sid, service, resource, result):
        if result is None:
            self.fence_if_lost(sid)
        else:
            self.set_service_state(sid, 'stopped' if result == SUCCESS else 'error')

    def advance_stopped(self, sid, service, resource, result):
        service['node'] = resource['node'] or service['node']
        if 'cmd' in service and self.begin_requested_move(sid, *service.pop('cmd')):
            return
        if resource['state'] == 'disabled' or (self.nodes.get(service['node']) != 'maintenance' and self.fence_if_lost(sid)):
            return
        if resource['state'] == 'started':
            self.set_service_state(sid, 'request_start')

    def advance_migrate(self, sid, service, resource, result):
        if result is None:
            self.fence_if_lost(sid)
        elif result == WRONG_NODE:
            self.set_service_state(sid, 'error')
        else:
            if result != SUCCESS:
                log(f"service '{sid}' - migration failed (exit code {result})")
            self.resume(sid, resource, node=service['target' if result == SUCCESS else 'node'])

    advance_relocate = advance_migrate

    def advance_freeze(self, sid, service, resource, result):
        """The last report of a dead node counts too. If it says "disarm" or "restart", the service stays frozen until the node returns."""
        if self.modes.get(service['node']) == 'active':
            self.resume(sid, resource)

    def advance_fence(self, sid, service, resource, result):
        pass

    def advance_recovery(self, sid, service, resource, result):
        if target := self.choose_node(sid):
            log(f"recover service '{sid}' from fenced node '{service['node']}' to node '{target}'")
            # As with the real manager, the whole round fails if the file has been moved by hand.
            os.rename(*(f"/etc/pve/nodes/{node}/qemu-server/{sid.split(':')[1]}.conf" for node in (service['node'], target)))
            resource['node'] = target
            self.resume(sid, resource, node=target)
        elif resource['state'] == 'disabled':
            self.set_service_state(sid, 'stopped')

    def advance_error(self, sid, service, resource, result):
        if resource['state'] == 'disabled':
            service.pop('failed_nodes', None)
            self.set_service_state(sid, 'stopped')
