/**
 * Lists the native commands by which each step of a trial changes the cluster. TrialHost builds its scripts from them, and
 * test/unit/adopted/native-changes.test.ts runs the steps whose commands are in the shell libraries. Pure.
 */
import type { TimerChange } from '../../../../../agent/core/conf/watchdogs/dependent-timers.ts';
import { AUTHKEY } from '../../../../../agent/core/conf/encryption.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { runsDaemonOf } from '../../../../../agent/core/health/baseline/from-observation.ts';
import { valueOf, type Observation } from '../../../../../agent/core/health/observation/observation.ts';
import { LOCAL_CONF, TREE_CONF } from '../../../../../agent/core/read-host/observation/questions.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { NativeChange } from '../../../api/commands.ts';
import type { Disarmed } from '../active-ha.ts';
import { DISARM_COMMANDS } from '../disarm.ts';

export type Service = 'corosync' | 'corosync-qdevice' | 'pacemaker';

const SERVICE_NAMES: Readonly<Record<Service, string>> = {
  corosync: 'Corosync',
  'corosync-qdevice': 'the QDevice client',
  pacemaker: 'Pacemaker',
};

const lacksSystemd = (node: Observation | null): boolean => valueOf(node?.system)?.hasSystemd === false;

export const describeTimerStart = (node: Observation | null): NativeChange => ({
  purpose: 'Install and start the rollback timer',
  commands: [
    lacksSystemd(node) ? '/etc/init.d/ringmaster-trial start' : 'systemctl restart --no-block ringmaster-trial.service',
  ],
});

/** The steps leave a service alone that did not run before the trial. */
export function describeServices(
  action: 'start' | 'stop',
  services: readonly Service[],
  node: Observation | null,
): NativeChange | null {
  const running = services.filter((service) => node === null || runsDaemonOf(node, service) !== false);
  if (running.length === 0) return null;
  return {
    purpose: `${action === 'start' ? 'Start' : 'Stop'} ${listed(running.map((service) => SERVICE_NAMES[service]))}`,
    commands: running.map((service) =>
      lacksSystemd(node) ? `service ${service} ${action}` : `systemctl ${action} ${service}`,
    ),
  };
}

export function describeInstall(proxmox: boolean) {
  const conf = proxmox ? TREE_CONF : LOCAL_CONF;
  // corosync.conf.new is where the Proxmox VE manual has administrators keep their own edit.
  const next = `${conf}.ringmaster.$$`;
  // pmxcfs refuses to set the owner and mode of a file.
  const backUp = proxmox ? `cat ${conf} > ${conf}.bak` : `cp -p ${conf} ${conf}.bak`;
  const replace = `mv -f ${next} ${conf}`;
  const purpose = `Back up corosync.conf and install the new file${proxmox ? ', which pmxcfs copies to all nodes' : ''}`;
  return { conf, next, backUp, replace, change: { purpose, commands: [backUp, replace] } };
}

export const INSTALL_KEY: NativeChange = {
  purpose: 'Install the new authkey, which arrives on standard input',
  commands: [`mv -f ${AUTHKEY}.ringmaster ${AUTHKEY}`],
};

export const RELOAD_COMMAND = 'corosync-cfgtool -R';
export const RELOAD: NativeChange = { purpose: 'Reload Corosync on all nodes', commands: [RELOAD_COMMAND] };
export const SECOND_RELOAD: NativeChange = {
  purpose: 'Reload again, so that the ping timers of the links follow the new token timeout',
  commands: [RELOAD_COMMAND],
};

export const KEEP: NativeChange = { purpose: 'Keep the change, and end the rollback timer', commands: [] };
export const ROLL_BACK: NativeChange = { purpose: 'Have the rollback timer restore the previous state', commands: [] };

/** `call` is a function of ha.sh with its arguments. Null for one that only waits. */
export function describeHaCall(call: string): NativeChange | null {
  const [name, service = ''] = call.split(' ');
  switch (name) {
    case 'request_disarm':
      return { purpose: 'Disarm HA', commands: [DISARM_COMMANDS.proxmox.disarm] };
    case 'start_maintenance':
      return { purpose: 'Put Pacemaker into maintenance mode', commands: [DISARM_COMMANDS.pacemaker.disarm] };
    case 'stop_ha_service':
      return { purpose: `Disarm HA: stop ${service}`, commands: [`systemctl stop ${quote(service)}`] };
    case 'arm_ha':
      return { purpose: 'Arm HA again', commands: [] };
    default:
      return null;
  }
}

/** The rollback timers run these commands when the trial ends. */
export function describeRearming(disarmed: Disarmed): NativeChange {
  const purpose = `After Keep or a rollback: ${disarmed.by === 'pacemaker' ? 'end maintenance mode' : 'arm HA again'}`;
  if (disarmed.by === 'proxmox-services') {
    const start = 'systemctl start --no-block --job-mode=ignore-requirements';
    return { purpose, commands: [`${start} pve-ha-crm`, `${start} pve-ha-lrm`] };
  }
  const { arm } = DISARM_COMMANDS[disarmed.by];
  const before = disarmed.by === 'pacemaker' ? disarmed.before : '';
  return { purpose, commands: [before === '' ? arm : arm.replace('--delete', `--update ${before}`)] };
}

export function describeSbdTimers(changes: readonly TimerChange[]): NativeChange | null {
  const own = changes.filter(({ timer }) => timer !== 'fencing-timeout');
  if (own.length === 0) return null;
  return {
    purpose: `Raise ${listed(own.map(({ name, toS }) => `${name} to ${toS} s`))}`,
    commands: own.some(({ timer }) => timer === 'start-timeout') ? ['systemctl daemon-reload'] : [],
  };
}

export const describeFencingTimeout = ({ name, toS }: TimerChange): NativeChange => ({
  purpose: `Raise ${name} to ${toS} s`,
  commands: [`crm_attribute --type crm_config --name ${quote(name)} --update ${toS}`],
});
