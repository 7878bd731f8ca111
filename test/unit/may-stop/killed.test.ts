/** A shutdown is not called safe when it would kill guests or resources. hosts/may-stop checks the same against real reboots. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { stopFacts, type Known } from '../../../agent/core/may-stop/collect.ts';
import type { StopKind } from '../../../agent/core/may-stop/facts.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import { readEffects, shutdownOfNode } from '../health/simulated-loss.ts';
import { ok } from '../../../agent/core/result.ts';
import { clusterObstacles } from '../../../agent/core/rolling/gates.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { NAMES, partition, said } from '../adopted/recorded-cluster.ts';
import { assessAnswers } from '../health/pacemaker-answers.ts';
import { assess, haFiles, manager, on, read, see, type Scene } from '../health/proxmox-scenes.ts';

const WEB = {
  vmid: 100,
  name: 'web',
  kind: 'vm',
  memory: 1,
  node: 'db1',
  state: 'running',
  isTemplate: false,
} as const;

function ask(
  { facts, health }: ClusterState,
  { nodeId = 1, kind = 'off' as StopKind, guests = [WEB] as Known['guests'] } = {},
) {
  return describeStopAnswer(
    mayStop(stopFacts({ cluster: facts, verdict: health, guests, details: null }, nodeId, kind)),
  );
}

const disarmed = (mode: string, state = 'freeze') => ({
  'ha-manager': manager({ state }).replace('{', `{"disarm":{"mode":"${mode}","state":"disarmed"},`),
  'ha-node': 'watchdog closed\nlrm running',
});
const FROZEN = disarmed('freeze');
const LRM_STOPPED = { 'ha-node': 'watchdog closed', 'ha-manager': manager({ state: 'freeze' }) };

describe('on Proxmox VE a shutdown', () => {
  test('is refused while HA is disarmed, with both ways out', () => {
    const [headline, finding, ...others] = ask(see(() => FROZEN)).split('\n');
    assert.equal(headline, 'No: 1 guest would be killed, because HA is disarmed.');
    assert.match(finding ?? '', /would kill web \(100\) .* Arm HA, .* "ha-manager set vm:100 --state ignored"/);
    assert.doesNotMatch(others.join(), /web/);
  });

  test('is refused whenever pve-ha-lrm would not act', () => {
    const idle = `${haFiles()}nodes/db1/lrm_status:"state":"wait_for_agent_lock\n`;
    const cases: [Scene, string][] = [
      [() => LRM_STOPPED, 'HA is disarmed'],
      [on('db1', LRM_STOPPED), 'pve-ha-lrm is not running'],
      [() => ({ 'ha-files': idle }), 'HA has not taken control on db1'],
      [() => ({ 'ha-manager': '{"service_status":{}}' }), 'HA has not taken control on db1'],
      [on('db1', { 'tree-mount': said('', 1), running: 'corosync\n' }), '/etc/pve is not mounted'],
    ];
    for (const [scene, cause] of cases)
      assert.equal(ask(see(scene)).split('\n')[0], `No: 1 guest would be killed, because ${cause}.`);
  });

  test('is refused without the list of guests, and for a node that the app does not reach', () => {
    assert.match(
      ask(
        see(() => FROZEN),
        { guests: null },
      ),
      /^No: .*\n.* would kill 100 /,
    );
    assert.match(
      ask(
        assess(
          read(() => FROZEN),
          ['db1'],
        ),
      ),
      /^No: 1 guest would be killed/,
    );
  });

  test('is refused for a node that is cut off, where the HA configuration cannot be changed', () => {
    const quorumOf = (name: string) =>
      name === 'db1' ? partition([1], 3) : partition([2, 3], 3, NAMES.indexOf(name) + 1);
    assert.match(
      ask(see((name) => ({ ...FROZEN, quorum: quorumOf(name) }))),
      /^No: 1 guest would be killed.*\n.*Restore quorum first, or shut the guest down from its own operating system\./,
    );
  });

  test('is allowed where Proxmox VE shuts the guest down, or none runs', () => {
    const scenes: Scene[] = [
      () => ({}),
      () => disarmed('ignore', 'started'),
      () => ({ ...FROZEN, 'ha-files': haFiles({}, 'ignored') }),
      () => ({ ...FROZEN, guests: '' }),
    ];
    for (const scene of scenes) assert.match(ask(see(scene)), /^Yes/);
    assert.match(
      ask(
        see(() => FROZEN),
        { nodeId: 2 },
      ),
      /^Yes/,
    );
    assert.match(
      ask(
        see(() => FROZEN),
        { kind: 'pause' },
      ),
      /^Yes/,
    );
  });

  test('by a rolling run is refused while HA is disarmed', () => {
    const ha = ok({ isPaused: true, nodes: [], resources: [] });
    assert.match(
      clusterObstacles({ cluster: see(() => FROZEN).facts, nodes: new Map(), guests: [], ha }).join(' '),
      /HA is disarmed, so it would neither migrate nor shut down its guests\. Arm HA first\./,
    );
  });

  test('leaves a guest stopped, and then the check of the workloads fails', () => {
    for (const state of [FROZEN, LRM_STOPPED, disarmed('ignore', 'started')]) {
      const workloads = see(() => ({ ...state, guests: '' })).health.checks.find(({ id }) => id === 'workloads');
      assert.equal(workloads?.answer, 'no');
      assert.match(workloads.results[0]?.message ?? '', /^vm:100 should be running, but is down\. HA is disarmed/);
    }
  });
});

describe('on Pacemaker a shutdown', () => {
  const load = (name: string): string =>
    readFileSync(join(import.meta.dirname, '../../fixtures/pacemaker/shutdowns', `${name}.txt`), 'utf8').replaceAll(
      /hp(\d)/g,
      'db$1',
    );
  function askWith(printed: string, nodeId: number): string {
    const pacemaker = readEffects(printed, shutdownOfNode(`db${nodeId}`, nodeId));
    const known = {
      cluster: assessAnswers({}).facts.cluster,
      guests: [],
      details: { pacemaker, free: {}, ownStorages: {} },
    };
    return describeStopAnswer(mayStop(stopFacts(known, nodeId, 'off')));
  }

  test('is refused in maintenance mode, also where the simulation moves the resources', () => {
    for (const answer of [askWith(load('maintenance-mode'), 2), askWith(load('node-maintenance'), 3)]) {
      assert.match(answer, /^No: Pacemaker would not stop 3 resources first\.\n.*does not manage address, app and db/);
      assert.doesNotMatch(answer, /Pacemaker moves|suitable node/);
    }
  });

  test('only stops an unmanaged service that systemd runs', () => {
    for (const [name, nodeId] of [
      ['maintenance-mode', 2],
      ['node-maintenance', 3],
    ] as const) {
      const answer = askWith(load(name).replaceAll(/ocf:pacemaker:(Dummy|Stateful)/g, 'systemd:unit'), nodeId);
      assert.match(answer, /^Yes, but [^]*stop, because Pacemaker does not move or restart unmanaged/);
      assert.doesNotMatch(answer, /Pacemaker moves/);
    }
  });

  test('in maintenance mode leaves resources stopped, and only those that should run fail the check', () => {
    const file = join(import.meta.dirname, '../../fixtures/pacemaker/states/deliberately-off.json');
    const answers = JSON.parse(readFileSync(file, 'utf8').replaceAll(/hp(\d)/g, 'db$1')) as Record<string, string>;
    const paused = (answers['monitor'] ?? '')
      .replace('maintenance-mode="false"', 'maintenance-mode="true"')
      .replaceAll('managed="true"', 'managed="false"');
    const failedWith = (monitor: string): readonly string[] =>
      assessAnswers({ ...answers, monitor })
        .verdict.checks.flatMap(({ id, results }) => (id === 'workloads' ? results : []))
        .flatMap(({ answer, subjects }) => (answer === 'no' ? subjects : []));
    assert.deepEqual(failedWith(paused), []);
    const stopped = paused.replace(
      /(<resource id="app" [^>]*)role="Started"([^>]*)active="true"([^>]*)>\s*<node [^>]*>/,
      '$1role="Stopped"$2active="false"$3>',
    );
    assert.deepEqual(failedWith(stopped), ['app']);
  });
});
