/** HA of Proxmox VE during a change: the reading of the watchdog, the time limits, and the alarm for frozen guests. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { diagnose, setValue, cmapOf } from '../../../agent/core/conf/index.ts';
import { applyEdits } from '../../../agent/core/conf/edits.ts';
import { checkProxmoxTimeouts } from '../../../agent/core/conf/watchdogs/proxmox-limits.ts';
import { findManager, isHaDisarmed } from '../../../agent/core/health/cluster/proxmox-ha.ts';
import { statusOf } from '../../../agent/core/health/observation/observation.ts';
import { planDisarm } from '../../../electron/host/drivers/proxmox/disarm.ts';
import { disarmMethodOf, isHaArmed, whyNotArmed } from '../../../electron/host/drivers/proxmox/fencing.ts';
import { recoveryProgress } from '../../../electron/host/drivers/proxmox/recover-guests.ts';
import { checkTimers, whyNotWhileArmed } from '../../../electron/host/drivers/adopted/self-fencing.ts';
import type { Survey, SurveyedNode } from '../../../electron/host/drivers/adopted/survey.ts';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { armedWatchdogOf } from '../../../agent/core/health/observation/watchdog.ts';
import { confOf } from '../ha/sbd-cluster.ts';
import { observe, reportOf } from './recorded-cluster.ts';

const THREE = confOf(3);
const totem = (conf: string, key: string, value: number): string => setValue(conf, 'totem', key, String(value));

interface Ha {
  /** The ids of the nodes whose watchdog is open, whose LRM is stopped, and that are not members. */
  readonly armed?: readonly number[];
  readonly stopped?: readonly number[];
  readonly away?: readonly number[];
  readonly services?: Readonly<Record<string, object>>;
  readonly disarm?: string;
  readonly inMaintenance?: string;
  readonly commands?: string;
  readonly version?: string;
  readonly hasTimer?: boolean;
  readonly isLate?: boolean;
}

const on = (node: number, state: string, more = {}) => ({ node: `pve${node}`, state, ...more });

/** The status has the fields of flush_master_status and handle_disarm in src/PVE/HA/Manager.pm of pve-ha-manager 5.2.0. */
function nodeOf(id: number, ha: Ha): SurveyedNode {
  const { armed = [], away = [], commands = '', disarm, services = {}, stopped = [], version = '5.2.0' } = ha;
  const members = [1, 2, 3].filter((other) => !away.includes(other));
  const said = {
    system: `pve${id}`,
    cmap: [...cmapOf(THREE)].map(([key, value]) => `${key} (str) = ${value}`).join('\n'),
    'pve-version': 'pve-manager/9.1.6/0 (running kernel: 6.17.2-1-pve)',
    packages: `corosync 3.1.9-pve2 install ok installed\npve-ha-manager ${version} install ok installed`,
    running: 'corosync\npmxcfs',
    conf: THREE,
    'tree-conf': THREE,
    'tree-mount': '/dev/fuse /etc/pve fuse',
    quorum: `Node ID:          ${id}\nQuorate:          Yes\n\nExpected votes:   3\nHighest expected: 3\nTotal votes:      ${members.length}\nQuorum:           2\n\nMembership information\n----------------------\n    Nodeid      Votes Name\n${members.map((member) => `         ${member}          1 pve${member}\n`).join('')}`,
    'ha-manager': JSON.stringify({
      service_status: services,
      ...(ha.inMaintenance && { node_request: { [ha.inMaintenance]: { maintenance: 1 } } }),
      ...(disarm && { disarm: { mode: 'freeze', state: disarm } }),
    }),
    'ha-files': commands.replace(/^(?=.)/gm, 'ha/crm_commands:'),
    'ha-node': `watchdog ${armed.includes(id) ? 'armed' : 'closed'}\n${stopped.includes(id) ? '' : 'lrm running'}\n${ha.hasTimer ? 'timer pending' : ''}`,
  };
  const facts = observe({ ...said, ...(ha.isLate && { 'ha-node': { kind: 'late' } }) });
  return { name: `pve${id}`, nodeId: id, facts, observation: facts.observation } as SurveyedNode;
}

const nodesOf = (ha: Ha, ids = [1, 2, 3]): SurveyedNode[] => ids.map((id) => nodeOf(id, ha));
const surveyOf = (ha: Ha, ids?: number[]): Pick<Survey, 'nodes' | 'status'> => ({
  nodes: nodesOf(ha, ids),
  status: statusOf(nodeOf(1, ha).facts.observation) ?? assert.fail(),
});

const RUNNING = { 'vm:100': on(2, 'started', { running: 1 }) };
const FROZEN = { 'vm:100': on(2, 'freeze'), 'ct:101': on(2, 'freeze') };

describe('the watchdog', () => {
  test('is armed where the node says so, also when all guests are stopped', () => {
    const nodes = nodesOf({ armed: [2], services: { 'vm:100': on(2, 'stopped') } });
    assert.deepEqual(
      nodes.map(({ facts }) => armedWatchdogOf(facts.observation)?.timeoutS),
      [undefined, 60, undefined],
    );
    assert.equal(isHaArmed(nodesOf({ armed: [2] })), true);
  });

  test('counts as armed when it is unknown, or about to be', () => {
    assert.equal(isHaArmed(nodesOf({ isLate: true })), true);
    assert.equal(isHaArmed(nodesOf({ services: RUNNING })), true);
    assert.equal(isHaArmed(nodesOf({ services: FROZEN, disarm: 'disarming' })), true);
    assert.equal(isHaArmed(nodesOf({ services: FROZEN, disarm: 'disarmed', commands: 'arm-ha\n' })), true);
    assert.equal(isHaArmed(nodesOf({ services: FROZEN, stopped: [1] }, [1]), true), true);
  });

  test('is closed without guests, after disarm-ha, and with the services stopped', () => {
    assert.equal(isHaArmed(nodesOf({})), false);
    for (const ha of [{ disarm: 'disarmed' }, { stopped: [1, 2, 3], version: '4.0.7' }]) {
      const nodes = nodesOf({ ...ha, services: FROZEN });
      assert.deepEqual([isHaArmed(nodes), isHaDisarmed(nodes)], [false, true]);
    }
    assert.equal(isHaDisarmed(nodesOf({ services: FROZEN, stopped: [1] }, [1])), false);
  });

  test('is armed again only when the guests are managed and their node has opened it', () => {
    assert.deepEqual(
      [
        { services: FROZEN, disarm: 'disarmed' },
        { services: FROZEN },
        { services: RUNNING },
        { services: RUNNING, armed: [2] },
      ].map((ha) => whyNotArmed(nodesOf(ha))),
      ['HA is still disarmed', 'ct:101 and vm:100 are still frozen', 'The watchdog on pve2 is not armed yet', null],
    );
  });

  test('is armed again although a stopped guest stays frozen on a node in maintenance', () => {
    assert.equal(whyNotArmed(nodesOf({ services: { 'vm:100': on(2, 'freeze') }, inMaintenance: 'pve2' })), null);
  });
});

describe('a procedure that can cost quorum', () => {
  const armed = { armed: [2], services: RUNNING };

  test('disarms HA as a step, with the command that every node has', () => {
    const commands = (version: string) =>
      planDisarm(surveyOf({ ...armed, version }), 'Why.').steps.flatMap(({ command, release }) => [
        command,
        release?.command,
      ]);
    assert.deepEqual(commands('5.1.3'), ['ha-manager crm-command disarm-ha freeze', 'ha-manager crm-command arm-ha']);
    assert.match(commands('4.0.7').join(), /^systemctl stop pve-ha-lrm.*systemctl start/);
    assert.equal(disarmMethodOf([nodeOf(1, {}), nodeOf(2, { version: '5.1.2' })]), 'proxmox-services');
  });

  test('says beforehand that recovery is not automatic', () =>
    assert.match(
      planDisarm(surveyOf(armed), 'Why.').checks[0]?.detail ?? '',
      /guests stay frozen.*confirm that the node is off/,
    ));

  test('leaves HA alone without a reason or a watchdog, and is refused without a connection to every member', () => {
    assert.deepEqual(planDisarm(surveyOf(armed), null), { checks: [], steps: [] });
    assert.deepEqual(planDisarm(surveyOf({}), 'Why.'), { checks: [], steps: [] });
    const { checks, steps } = planDisarm(surveyOf(armed, [1]), 'Why.');
    assert.deepEqual([checks.map(({ state }) => state), steps], [['fail'], []]);
  });
});

describe('an apply', () => {
  const step = (before: string, key: string, restarts = false) => ({
    before,
    after: totem(before, key, 5000),
    restarts,
  });

  test('that can cut the ring is refused while an online node would get no rollback timer', () => {
    const partial = surveyOf({}, [1]);
    assert.match(
      checkTimers(partial, step(THREE, 'netmtu')).refusal ?? '',
      /pve2 and pve3 would get no rollback timer/,
    );
    const { refusal, warnings } = checkTimers(partial, step(THREE, 'token'));
    assert.deepEqual([refusal, warnings.length], [null, 1]);
    assert.deepEqual(checkTimers(surveyOf({ away: [3] }, [1, 2]), step(THREE, 'netmtu')), {
      refusal: null,
      warnings: [],
    });
  });

  test('leaves HA armed only when its rollback ends before the watchdog fires', () => {
    const why = (...change: Parameters<typeof step>): string | null => whyNotWhileArmed(surveyOf({}), step(...change));
    assert.equal(why(THREE, 'netmtu'), null);
    assert.equal(why(totem(confOf(16), 'token_coefficient', 125), 'netmtu'), null);
    for (const nodes of [8, 11]) assert.match(why(confOf(nodes), 'netmtu') ?? '', /could take \d+ s.*Disarm HA/);
    assert.equal(why(totem(THREE, 'token', 10_000), 'token_warning'), null);
    assert.match(why(THREE, 'token_warning', true) ?? '', /^Corosync restarts.*Disarm HA/);
  });
});

describe('the recovery time', () => {
  test('follows the limits of 30, 40 and 45 s', () => {
    const check = (token: number, before = THREE): string => {
      const { refusal, warnings } = checkProxmoxTimeouts({ before, after: totem(THREE, 'token', token) });
      return refusal === null ? (/Proxmox (\w+)/.exec(warnings.join())?.[1] ?? 'fine') : 'refused';
    };
    assert.deepEqual(
      [12_000, 14_000, 19_000, 22_000].map((token) => check(token)),
      ['fine', 'suggests', 'recommends', 'refused'],
    );
    assert.equal(check(22_000, totem(THREE, 'token', 30_000)), 'fine');
  });

  test('has token_coefficient 125 as its quick fix where that helps', () => {
    const find = (text: string, proxmox = true) =>
      diagnose(text, { proxmox }).find(({ rule }) => rule === 'proxmox-recovery-time');
    const large = confOf(28);
    const fixed = applyEdits(large, find(large)?.fix?.edits ?? assert.fail());
    assert.match(fixed, /token_coefficient: 125/);
    assert.deepEqual([find(large)?.severity, find(fixed), find(large, false)], ['warning', undefined, undefined]);
    assert.equal(find(totem(THREE, 'token', 22_000))?.fix, null);
  });
});

describe('frozen guests', () => {
  function assess(ha: Ha) {
    const off = ha.away ?? [];
    const reports = nodesOf(ha).map(({ facts, name, nodeId }) => reportOf(name, facts, !off.includes(nodeId)));
    const { findings, health } = clusterView('prod', 'prod', reports, [], null, 0) ?? assert.fail();
    return { findings: findings.filter(({ id }) => id === 'ha-frozen'), headline: health.headline };
  }

  test('of an offline node are each named in the alarm, which offers their recovery', () => {
    const { findings, headline } = assess({ services: FROZEN, away: [2] });
    assert.match(headline, /were frozen when pve2 left the cluster\. pve2 is offline\. ct:101 and vm:100 are frozen\./);
    assert.deepEqual(findings[0]?.remedy?.action, { kind: 'recover-guests', nodeId: 2, name: 'pve2' });
  });

  test('of an online node are a warning when nothing will start its LRM', () => {
    const severities = (ha: Ha): string[] =>
      assess({ services: FROZEN, ...ha }).findings.map(({ severity }) => severity);
    assert.deepEqual(severities({ stopped: [2] }), ['warning']);
    for (const ha of [{}, { disarm: 'disarmed' }, { stopped: [2], hasTimer: true }, { away: [3] }])
      assert.deepEqual(severities(ha), []);
  });

  test('count as recovered when they run on another node', () => {
    const progress = (service: object): string =>
      recoveryProgress(findManager(nodesOf({ services: { 'vm:100': service } })) ?? assert.fail(), ['vm:100'], 'pve2')
        .kind;
    assert.deepEqual(
      [
        on(2, 'started', { running: 1 }),
        on(2, 'fence'),
        on(1, 'started'),
        on(1, 'started', { running: 1 }),
        on(1, 'error'),
      ].map(progress),
      ['working', 'working', 'working', 'seen', 'failed'],
    );
  });
});
