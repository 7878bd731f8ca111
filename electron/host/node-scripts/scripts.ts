/** The shell scripts that run as root on nodes without the agent. */
import { GUEST_LOCKS_SHELL } from '../../../agent/core/tool-output/guest-locks.ts';
import { RUNNING_GUESTS_SHELL } from '../../../agent/core/tool-output/proxmox-guests.ts';
import { WATCHDOG_SHELL } from '../../../agent/core/tool-output/proxmox-ha.ts';
import { COPY_DATABASE } from '../../../agent/core/tool-output/pve-database.ts';
import { QDEVICE_KEY_SHELL } from '../../../agent/os/qdevice-host.ts';
import { readScript } from '../../../agent/os/read-script.ts';

export { TRIAL_DIRECTORY } from '../../../agent/core/health/observation/trial-state.ts';

export const NODE_SHELL = readScript('node.sh', import.meta.url);
export const CAPTURE_SHELL = readScript('capture.sh', import.meta.url);
export const SESSION_SHELL = readScript('session.sh', import.meta.url);
export const STACK_SHELL = readScript('stack.sh', import.meta.url);
export const HEALTH_SHELL = readScript('health.sh', import.meta.url);
export const HA_SHELL = readScript('ha.sh', import.meta.url);
export const TIMERS_SHELL = readScript('timers.sh', import.meta.url);
export const AUTHKEY_SHELL = readScript('authkey.sh', import.meta.url);
export const MEMBERSHIP_SHELL = `${STACK_SHELL}${readScript('membership.sh', import.meta.url)}`;
export const CRM_FACTS_SHELL = readScript('crm-facts.sh', import.meta.url);
export const FIREWALL_SHELL = readScript('firewall.sh', import.meta.url);
export const NETWORK_FACTS_SHELL = readScript('network-facts.sh', import.meta.url);
export const NETWORK_PROBE_PERL = readScript('network-probe.pl', import.meta.url);
export const NETWORK_PROBE_PYTHON = readScript('network-probe.py', import.meta.url);
export const PCS_SHELL = readScript('pcs.sh', import.meta.url);
export const TIMER_SERVICE_SHELL = readScript('timer-service.sh', import.meta.url);
export const SSH_TRUST_SHELL = readScript('ssh-trust.sh', import.meta.url);
export const PROXMOX_DATABASE_SHELL = `${COPY_DATABASE}${readScript('proxmox-database.sh', import.meta.url)}`;
export const PROBE_TCP_SHELL = readScript('probe-tcp.sh', import.meta.url);
export const QDEVICE_SHELL = `${SSH_TRUST_SHELL}${PROBE_TCP_SHELL}${QDEVICE_KEY_SHELL}${readScript('qdevice.sh', import.meta.url)}`;
export const STANDALONE_SHELL = `${STACK_SHELL}print_watchdog() { ${WATCHDOG_SHELL}; }
list_running_guests() { ${RUNNING_GUESTS_SHELL}; }
${readScript('standalone.sh', import.meta.url)}`;
export const SEPARATE_SHELL = `${STANDALONE_SHELL}${readScript('separate.sh', import.meta.url)}`;
const NODE_LIST_SHELL = readScript('node-list.sh', import.meta.url);
const JOB_SHELL = readScript('job.sh', import.meta.url);
export const EDIT_FILES_SHELL = readScript('edit-files.sh', import.meta.url);
export const JOB_UNIT = readScript('ringmaster-job.service', import.meta.url);
export const RESERVE_GUESTS_SHELL = `${EDIT_FILES_SHELL}${NODE_LIST_SHELL}${readScript('reserve-guests.sh', import.meta.url)}`;
export const JOIN_GUESTS_SHELL = `${STANDALONE_SHELL}${PROXMOX_DATABASE_SHELL}${EDIT_FILES_SHELL}${JOB_SHELL}${readScript('join-guests.sh', import.meta.url)}`;
export const STORAGE_CONTENTS_SHELL = readScript('storage-contents.sh', import.meta.url);
export const RENAME_TRACES_SHELL = `${EDIT_FILES_SHELL}${readScript('rename-traces.sh', import.meta.url)}`;
export const RENAME_PROXMOX_SHELL = `${STANDALONE_SHELL}${RENAME_TRACES_SHELL}${NODE_LIST_SHELL}${JOB_SHELL}${readScript('rename-proxmox.sh', import.meta.url)}`;
export const RENAME_PCS_SHELL = `${EDIT_FILES_SHELL}${NODE_LIST_SHELL}${JOB_SHELL}${readScript('rename-pcs.sh', import.meta.url)}`;
export const SHUTDOWN_UNIT = readScript('ringmaster-shutdown.service', import.meta.url);
export const SHUTDOWN_SHELL = `${NODE_SHELL}${HA_SHELL}${JOB_SHELL}list_proxmox_guests() { ${RUNNING_GUESTS_SHELL}; }
${GUEST_LOCKS_SHELL}${readScript('shutdown-peers.sh', import.meta.url)}${readScript('shutdown-tasks.sh', import.meta.url)}${readScript('shutdown-guests.sh', import.meta.url)}${readScript('shutdown-resources.sh', import.meta.url)}${readScript('shutdown-ha.sh', import.meta.url)}${readScript('shutdown.sh', import.meta.url)}`;

/** The files of the rollback timer, by their names in the trial's directory. Earlier apps also read `unit` and `init`. */
export const TIMER_FILES: Readonly<Record<string, string>> = {
  'rollback-timer.sh': readScript('rollback-timer.sh', import.meta.url),
  'restore.sh': readScript('restore.sh', import.meta.url),
  'node.sh': NODE_SHELL,
  'stack.sh': STACK_SHELL,
  'health.sh': HEALTH_SHELL,
  'ha.sh': HA_SHELL,
  'timers.sh': TIMERS_SHELL,
  'authkey.sh': AUTHKEY_SHELL,
  'firewall.sh': FIREWALL_SHELL,
  'timer-service.sh': TIMER_SERVICE_SHELL,
  unit: readScript('ringmaster-trial.service', import.meta.url),
  init: readScript('timer-init.sh', import.meta.url),
};

export const ADDRESS_FACTS_SHELL = readScript('address-facts.sh', import.meta.url);
export const ADDRESS_PROBES_SHELL = `${PROBE_TCP_SHELL}${readScript('address-probes.sh', import.meta.url)}`;

/**
 * The additional files that the rollback timer needs for an address change. It has its own systemd unit, which waits for the
 * network interfaces, because the timer must add the new address again after a reboot.
 */
export const ADDRESS_TIMER_FILES: Readonly<Record<string, string>> = {
  'address-change.sh': readScript('address-change.sh', import.meta.url),
  'address-facts.sh': ADDRESS_FACTS_SHELL,
  'address-network.sh': readScript('address-network.sh', import.meta.url),
  'address-links.sh': readScript('address-links.sh', import.meta.url),
  'address-agent.sh': readScript('address-agent.sh', import.meta.url),
  unit: readScript('ringmaster-address-trial.service', import.meta.url),
};

/** The libraries that commands begin with, by the names under which they are shown. One that contains others comes before them. */
export const LIBRARIES: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({
    ...TIMER_FILES,
    'membership.sh': MEMBERSHIP_SHELL,
    'crm-facts.sh': CRM_FACTS_SHELL,
    'pcs.sh': PCS_SHELL,
    'ssh-trust.sh': SSH_TRUST_SHELL,
    'proxmox-database.sh': PROXMOX_DATABASE_SHELL,
    'probe-tcp.sh': PROBE_TCP_SHELL,
    'qdevice.sh': QDEVICE_SHELL,
    'qdevice-key.sh': QDEVICE_KEY_SHELL,
    'standalone.sh': STANDALONE_SHELL,
    'separate.sh': SEPARATE_SHELL,
    'address-facts.sh': ADDRESS_FACTS_SHELL,
    'network-facts.sh': NETWORK_FACTS_SHELL,
    'network-probe.pl': NETWORK_PROBE_PERL,
    'network-probe.py': NETWORK_PROBE_PYTHON,
  }).sort(([, a], [, b]) => b.length - a.length),
);

/** Replaces the text of each library by a line that loads it. */
export const abbreviateLibraries = (command: string): string =>
  Object.entries(LIBRARIES)
    .reduce((rest, [name, text]) => rest.replaceAll(text, () => `. ${name}\n`), command)
    .replace(/^(\. \S+\n)\n/gm, '$1');

/** The libraries that an abbreviated command loads. */
export const listLibraries = (command: string): string[] =>
  Object.keys(LIBRARIES).filter((name) => command.includes(`. ${name}\n`));
