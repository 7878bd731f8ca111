"""pve-ha-lrm: starts, stops and moves this node's guests as the master requests, while it holds the node's agent lock."""
import os
import subprocess
import threading
import time

import cluster
from cluster import NODE
from daemon import ACTIVE_ROUND_S, IDLE_ROUND_S, Daemon, log, log_errors
from manager import ERROR, MOVING, SUCCESS, WRONG_NODE

WAITING = 'wait_for_agent_lock'
MAX_IDLE_S = 600
WORKER_WAIT_S = 8
GIVE_UP_S = 90
TASKS = '/var/log/pve/tasks'


def is_running(vmid):
    try:
        with open(f'/run/qemu-server/{vmid}.pid') as file, open(f'/proc/{int(file.read())}/cmdline') as arguments:
            return f'/var/run/qemu-server/{vmid}.pid' in arguments.read().split('\0')
    except (OSError, ValueError):
        return False


def run_qm(command, vmid, *options):
    """Leaves the log of a task, and its line in the index (fork_worker in RESTEnvironment.pm)."""
    log(f"qm {' '.join([command, vmid, *options])}")
    upid = f'UPID:{NODE}:{os.getpid():08X}:{int(time.monotonic() * 100):08X}:{int(time.time()):08X}:qm{command}:{vmid}:root@pam:'
    environment = {**os.environ, 'PVE_CALLER': 'ha'}
    done = subprocess.run(['qm', command, vmid, *options], stdin=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, env=environment)
    status = 'OK' if done.returncode == 0 else (done.stderr.strip().splitlines() or ['unexpected status'])[-1]
    if status != 'OK':
        log(status)
    folder = f"{TASKS}/{upid.split(':')[4][-1]}"
    with log_errors():
        os.makedirs(folder, exist_ok=True)
        with open(f'{folder}/{upid}', 'w') as file:
            file.write(f"task started by HA resource agent\nTASK {'OK' if status == 'OK' else f'ERROR: {status}'}\n")
        with open(f'{TASKS}/index', 'a') as file:
            file.write(f'{upid} {int(time.time()):08X} {status}\n')


def carry_out(vmid, state, target):
    """Returns the exit code for the master."""
    conf = f'/etc/pve/nodes/{NODE}/qemu-server/{vmid}.conf'
    if state == 'error':
        return SUCCESS
    if not os.path.exists(conf):
        return WRONG_NODE
    if state == 'started' and not is_running(vmid):
        log(f'starting service vm:{vmid}')
        run_qm('start', vmid)
        if is_running(vmid):
            log(f'service status vm:{vmid} started')
    elif state in ('request_stop', 'stopped', 'relocate') and is_running(vmid):
        run_qm('shutdown', vmid, '--timeout', '60', '--forceStop', '1')
    if state in MOVING:
        run_qm('migrate', vmid, target, '--online', str(int(state == 'migrate')))
        return ERROR if os.path.exists(conf) else SUCCESS
    return SUCCESS if is_running(vmid) == (state == 'started') else ERROR


class Worker(threading.Thread):
    """`uid` is None for a stop at the node's shutdown."""

    def __init__(self, sid, uid, state, target=None):
        super().__init__()
        self.sid, self.uid, self.state, self.target, self.exit_code = sid, uid, state, target, ERROR

    def run(self):
        self.exit_code = carry_out(self.sid.split(':')[1], self.state, self.target)


class Lrm(Daemon):
    def __init__(self):
        super().__init__(WAITING, f'ha_agent_{NODE}_lock')
        self.mode = 'active'
        self.services, self.workers, self.results, self.restarts = {}, {}, {}, {}
        self.has_reported = self.is_fence_requested = self.has_failed_stop = False

    def report(self):
        if cluster.is_quorate():
            with log_errors():
                status = {'state': self.state, 'mode': self.mode, 'results': self.results, 'timestamp': int(time.time())}
                cluster.write_json(f'nodes/{NODE}/lrm_status', status)
                self.has_reported = True

    def read_requests(self):
        with log_errors():
            status = cluster.read_json(cluster.MANAGER_STATUS)
            self.services = status.get('service_status', {})
            self.is_fence_requested = status.get('node_status', {}).get(NODE) == 'fence' or cluster.needs_fencing(self.services, NODE)
            if not self.is_stopping:
                wants_maintenance = status.get('node_request', {}).get(NODE)
                self.mode = 'maintenance' if wants_maintenance else 'disarm' if 'disarm' in status else 'active'

    def list_local_services(self):
        return {sid: service for sid, service in self.services.items() if service['node'] == NODE}

    def on_stop_request(self):
        """A reboot stops and freezes the guests. A shutdown only stops them. A stop of the unit only freezes them."""
        jobs = subprocess.run(['systemctl', '--full', 'list-jobs'], capture_output=True, text=True).stdout.split()
        if 'shutdown.target' in jobs:
            for sid in self.list_local_services():
                self.queue_work(sid, None, 'request_stop')
        if self.mode != 'maintenance':
            self.mode = 'shutdown' if 'shutdown.target' in jobs and 'reboot.target' not in jobs else 'restart'
        if 'shutdown.target' not in jobs:
            log('restart LRM, freeze all services')
        else:
            log('reboot LRM, stop and freeze all services' if 'reboot.target' in jobs else 'shutdown LRM, stop all services')
        self.report()

    def queue_work(self, sid, *request):
        if sid not in self.workers or self.workers[sid].ident is None:
            self.workers[sid] = Worker(sid, *request)

    def has_workers(self):
        """Starts the queued workers, and waits some seconds for them."""
        deadline = time.monotonic() + WORKER_WAIT_S
        for worker in self.workers.values():
            if worker.ident is None:
                worker.start()
        for worker in list(self.workers.values()):
            worker.join(max(0, deadline - time.monotonic()))
            if not worker.is_alive():
                self.note_result(self.workers.pop(worker.sid))
        return bool(self.workers)

    def note_result(self, worker):
        if worker.uid is None:
            self.has_failed_stop |= worker.exit_code != SUCCESS
            return
        restarts = self.restarts.pop(worker.sid, 0)
        if (worker.state, worker.exit_code) == ('started', ERROR):
            with log_errors():
                if restarts < cluster.read_resources().get(worker.sid, {}).get('max_restart', 0):
                    self.restarts[worker.sid] = restarts + 1
                    return
        self.results[worker.uid] = {'sid': worker.sid, 'state': worker.state, 'exit_code': worker.exit_code}
        current = {service['uid'] for service in self.services.values()}
        self.results = {uid: result for uid, result in self.results.items() if uid in current}

    def manage_guests(self):
        for sid, service in self.list_local_services().items():
            state = service['state']
            is_new = state == 'stopped' or service['uid'] not in self.results
            if is_new and state not in ('recovery', 'freeze', 'request_start', 'fence'):
                self.queue_work(sid, service['uid'], state, service.get('target'))
        self.has_workers()

    def has_active_services(self):
        return cluster.count_active(self.services, NODE) > 0

    def is_busy(self):
        return self.has_workers() or self.has_active_services()

    def choose_state(self):
        if self.state in (WAITING, 'lost_agent_lock'):
            is_needed = self.state != WAITING or (self.mode != 'disarm' and self.has_active_services())
            return 'active' if is_needed and not self.is_fence_requested and cluster.is_quorate() and self.renew_lock() else self.state
        if self.is_fence_requested:
            return 'lost_agent_lock'
        if self.state == 'maintenance':
            if self.is_busy():
                return self.state if self.renew_lock() else 'lost_agent_lock'
            if self.mode == 'maintenance':
                return self.state
            if self.mode != 'disarm':
                return 'active' if self.renew_lock() else 'lost_agent_lock'
        elif not self.renew_lock():
            return 'lost_agent_lock'
        elif self.mode == 'maintenance':
            return 'maintenance'
        elif self.mode != 'disarm' or self.has_workers():
            if not self.is_idle_for(MAX_IDLE_S, not self.list_local_services() and not self.has_workers()):
                return 'active'
        self.stand_down()
        return WAITING

    def run_round(self):
        if not self.has_reported:
            self.report()
        if not self.has_reported:
            self.sleep(IDLE_ROUND_S)
            return not self.is_stopping
        self.read_requests()
        self.set_state(self.choose_state())
        if self.state == 'lost_agent_lock':
            return self.run_lost_round()
        if self.state == WAITING:
            if self.is_stopping:
                return False
            self.report()
            self.sleep(IDLE_ROUND_S)
            return True
        next_round = time.monotonic() + (ACTIVE_ROUND_S if self.state == 'active' else IDLE_ROUND_S)
        self.read_requests()
        is_done = self.run_active_round() if self.state == 'active' else self.run_maintenance_round()
        self.report()
        if not is_done:
            self.sleep_until(next_round)
        return not is_done

    def run_active_round(self):
        """Returns whether the LRM may exit."""
        if not self.is_stopping:
            self.manage_guests()
            return False
        # In the mode "restart" it waits until the master has frozen its services.
        if self.is_busy() if self.mode == 'restart' else self.has_workers():
            return False
        if self.mode == 'restart' or not self.has_failed_stop:
            self.stand_down()
        return True

    def run_maintenance_round(self):
        if not self.is_busy():
            self.stand_down()
            if self.is_stopping:
                return True
        self.manage_guests()
        return False

    def run_lost_round(self):
        """The watchdog stays open without updates. Returns whether to go on."""
        if self.is_stopping and not self.has_active_services():
            self.close_watchdog()
            return False
        if self.mode == 'restart' and time.monotonic() - self.state_since > GIVE_UP_S:
            return False
        self.sleep(IDLE_ROUND_S)
        return True


def run():
    Lrm().run()
