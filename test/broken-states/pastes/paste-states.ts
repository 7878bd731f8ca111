/** The states in which the pastes are recorded, in order. A state without `undo` is the start of the next one. Pure. */
import { CONF } from '../cluster.ts';
import { stopUnit, waitFor } from '../fault.ts';
import { killUnits } from '../restore.ts';

export interface PasteStep {
  readonly on: 'first' | 'last' | 'all';
  readonly script: string;
}

export interface PasteState {
  readonly name: string;
  readonly steps: readonly PasteStep[];
  readonly undo?: readonly PasteStep[];
}

const on = (where: PasteStep['on'], ...lines: string[]): PasteStep => ({ on: where, script: lines.join('\n') });

const drop = (match: string): string =>
  ['input', 'output']
    .map(
      (hook) =>
        `nft 'add table inet fault; add chain inet fault ${hook} { type filter hook ${hook} priority 0; }; add rule inet fault ${hook} ${match} udp dport 5405-5412 drop'`,
    )
    .join('\n');
const CUT_OFF = `${drop('')}\n${waitFor('corosync-quorumtool -s | grep -q "^Nodes: *1"', 20)}`;
const RECONNECT = `nft flush ruleset\n${waitFor('! corosync-cfgtool -s | grep -q disconnected', 20)}`;

const LINK_DOWN: PasteState = {
  name: 'link down',
  steps: [on('last', drop('ip daddr 10.10.10.0/24'), waitFor('corosync-cfgtool -s | grep -q disconnected', 20))],
  undo: [on('last', RECONNECT)],
};

const IDLE = 'timeout 12 crm_resource --wait';
const property = (name: string, value: string): string => `crm_attribute --name ${name} --update ${value}`;
const meta = (name: string, value: string): string =>
  `crm_resource --resource app --meta --set-parameter ${name} --parameter-value ${value}`;
const create = (scope: string, xml: string): string => `cibadmin --create --scope ${scope} --xml-text '${xml}'`;
const remove = (xml: string): string => `cibadmin --delete --xml-text '${xml}'`;
const CLEAN_UP = on('first', 'crm_resource --cleanup', IDLE);
const AGENTS = '/usr/lib/ocf/resource.d/pacemaker';

const toggle = (name: string, set: string, unset: string): PasteState => ({
  name,
  steps: [on('last', set, IDLE)],
  undo: [on('last', unset, IDLE)],
});

const PING = `<clone id="ping-clone"><primitive id="ping" class="ocf" provider="pacemaker" type="ping">
<instance_attributes id="ping-a"><nvpair id="ping-h" name="host_list" value="10.10.10.77"/><nvpair id="ping-n" name="attempts" value="1"/>
<nvpair id="ping-d" name="dampen" value="0s"/></instance_attributes></primitive></clone>`;
const NEEDS_PING = `<rsc_location id="needs-ping" rsc="app"><rule id="needs-ping-r" score="-INFINITY" boolean-op="or">
<expression id="needs-ping-1" attribute="pingd" operation="lt" value="1"/><expression id="needs-ping-2" attribute="pingd" operation="not_defined"/>
</rule></rsc_location>`;

const START_FAILS: PasteState = {
  name: 'start fails everywhere',
  steps: [on('first', 'crm_resource --resource app --set-parameter state --parameter-value /missing/state', IDLE)],
  undo: [on('first', 'crm_resource --resource app --delete-parameter state'), CLEAN_UP],
};
const MAINTENANCE = toggle(
  'maintenance mode',
  property('maintenance-mode', 'true'),
  property('maintenance-mode', 'false'),
);
const STANDBY = toggle('standby', 'crm_standby --update on', 'crm_standby --delete');
const HEALTHY: PasteState = { name: 'healthy', steps: [] };
const UNCLEAN: PasteState = { name: 'cut off, and fencing fails', steps: [on('last', CUT_OFF, 'sleep 8')] };
const SPLIT: PasteState = {
  name: 'cut off without fencing',
  steps: [on('all', property('stonith-enabled', 'false'), IDLE)],
};

export const CRM_STATES: readonly PasteState[] = [HEALTHY, STANDBY, START_FAILS, MAINTENANCE, UNCLEAN, SPLIT];

export const PCS_STATES: readonly PasteState[] = [
  HEALTHY,
  STANDBY,
  MAINTENANCE,
  toggle('resource disabled', meta('target-role', 'Stopped'), meta('target-role', 'Started')),
  {
    name: 'failure that was recovered',
    steps: [on('all', '[ ! -e /run/Dummy-app.state ] || crm_resource --fail --resource app --node $(uname -n)', IDLE)],
    undo: [CLEAN_UP],
  },
  START_FAILS,
  {
    name: 'replica cannot start',
    steps: [
      on(
        'last',
        `sed -i '1a [ "$1" = start ] && { echo "ocf-exit-reason:Data directory is missing" >&2; exit 1; }' ${AGENTS}/Stateful`,
        'rm -f /run/Stateful-*.state; crm_resource --refresh --resource db --node $(uname -n); sleep 2',
        IDLE,
      ),
    ],
    undo: [on('last', `sed -i 2d ${AGENTS}/Stateful`), CLEAN_UP],
  },
  {
    name: 'ping target lost',
    steps: [on('first', create('resources', PING), create('constraints', NEEDS_PING), IDLE)],
    undo: [on('first', remove('<rsc_location id="needs-ping"/>'), remove('<clone id="ping-clone"/>'), IDLE)],
  },
  LINK_DOWN,
  {
    name: 'no fence device',
    steps: [
      on(
        'first',
        `cibadmin --query --xpath '//primitive[@id="power"]' > /run/power.xml`,
        property('stop-all-resources', 'true'),
        IDLE,
        remove('<primitive id="power"/>'),
        property('stop-all-resources', 'false'),
        IDLE,
      ),
    ],
    undo: [on('first', 'cibadmin --create --scope resources --xml-file /run/power.xml', IDLE)],
  },
  { name: 'Pacemaker stopped', steps: [on('last', 'timeout 30 systemctl stop pacemaker')] },
  {
    name: 'Corosync fails to start',
    steps: [on('last', stopUnit('corosync'), `echo '}' >> ${CONF}`, 'timeout 10 systemctl start corosync')],
    undo: [
      on('last', `sed -i '$d' ${CONF}; systemctl reset-failed; systemctl start corosync pacemaker`),
      on('first', waitFor('! crm_mon -1 | grep -qE "OFFLINE|pending"', 30), IDLE),
    ],
  },
  UNCLEAN,
  SPLIT,
  {
    name: 'one node boots alone',
    steps: [
      on('all', killUnits('pacemaker corosync'), 'rm -f /run/Dummy-*.state /run/Stateful-*.state'),
      on('first', 'systemctl start corosync pacemaker', waitFor('crm_mon -1 | grep -q "Current DC: hp"', 30), IDLE),
    ],
  },
];

const waitForHa = (pattern: string): string => waitFor(`ha-manager status | grep -q '${pattern}'`, 50);
const BLOCK_GUEST = `systemd-run --quiet --scope --slice=qemu --unit=101 --property=KillMode=process setsid --fork sleep 600 < /dev/null > /dev/null 2>&1`;

/** The first node has the HA guest 101. */
export const PROXMOX_STATES: readonly PasteState[] = [
  HEALTHY,
  LINK_DOWN,
  {
    name: 'LRM disabled',
    steps: [on('last', 'systemctl disable --quiet pve-ha-lrm', killUnits('pve-ha-lrm'), waitForHa('old timestamp'))],
    undo: [on('last', 'systemctl enable --quiet --now pve-ha-lrm', 'sleep 3')],
  },
  {
    name: 'pve-cluster stopped',
    steps: [on('last', stopUnit('pve-cluster'))],
    undo: [on('last', 'systemctl start pve-cluster; sleep 3')],
  },
  {
    name: 'guest fails to start',
    steps: [
      on(
        'first',
        'ha-manager set vm:101 --max_relocate 0 --max_restart 0',
        `systemctl kill 101.scope; ${waitFor('! pgrep -f "[k]vm -id 101 "', 10)}`,
        waitFor(BLOCK_GUEST, 10),
        waitForHa('error'),
      ),
    ],
  },
  {
    name: 'Corosync stopped, beside the failed guest',
    steps: [on('last', stopUnit('corosync'), 'sleep 3')],
    undo: [on('last', 'systemctl start corosync; sleep 8')],
  },
  { name: 'cut off, beside the failed guest', steps: [on('last', CUT_OFF, 'sleep 5')] },
  { name: 'quorum forced, beside the failed guest', steps: [on('last', 'corosync-quorumtool -e 1; sleep 5')] },
];

const BLOCK_QNETD = `nft 'add table inet qnetd; add chain inet qnetd output { type filter hook output priority 0; }; add rule inet qnetd output tcp dport 5403 reject with tcp reset'
${waitFor('! corosync-qdevice-tool -s | grep -q "^State:.*Connected"', 40)}; sleep 3`;
const WAIT_FOR_VOTE = waitFor('corosync-quorumtool -s | grep -q " A,V,.*(local)"', 40);
const UNBLOCK_QNETD = `nft delete table inet qnetd\n${WAIT_FOR_VOTE}`;
const START_LAST = on('last', 'systemctl start corosync corosync-qdevice', WAIT_FOR_VOTE, 'sleep 8');

/** For two nodes of Proxmox VE with a QDevice. */
export const QDEVICE_STATES: readonly PasteState[] = [
  HEALTHY,
  LINK_DOWN,
  { name: 'QDevice unreachable', steps: [on('all', BLOCK_QNETD)], undo: [on('all', UNBLOCK_QNETD)] },
  { name: 'QDevice unreachable from one node', steps: [on('last', BLOCK_QNETD)], undo: [on('last', UNBLOCK_QNETD)] },
  { name: 'QDevice client stopped', steps: [on('last', stopUnit('corosync-qdevice'), 'sleep 3')], undo: [START_LAST] },
  { name: 'cut off', steps: [on('last', CUT_OFF, 'sleep 5')], undo: [on('last', RECONNECT, WAIT_FOR_VOTE, 'sleep 8')] },
  { name: 'Corosync stopped', steps: [on('last', stopUnit('corosync-qdevice corosync'), 'sleep 5')] },
  { name: 'Corosync stopped, and QDevice unreachable', steps: [on('first', BLOCK_QNETD)] },
];
