/** The prediction of what the HA manager of Proxmox VE does when nodes fail. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whyNotMigrated } from '../../../agent/core/health/cluster/ha-placement.ts';
import { predictDrain, predictGuests } from '../../../agent/core/health/forecast/proxmox.ts';
import type { Ties } from '../../../agent/core/health/observation/ha-rules.ts';
import { readHaRules, type RuledHa } from '../../../electron/host/drivers/proxmox/ha-rules.ts';
import type { Service } from '../../../electron/host/drivers/proxmox/ha-status.ts';
import { readHaRuleFiles } from '../../../agent/core/read-host/observation/proxmox-rules.ts';
import { ABLE_NODES, NO_NEEDS } from './invented-proxmox.ts';

const services = ['pve1', 'pve2', 'pve3'].map((node, index): Service => ({
  sid: `vm:10${index}`,
  vmid: 100 + index,
  node,
  state: 'started',
  verbose: 'started',
  wanted: 'started',
  isIgnored: false,
  group: null,
  failback: true,
}));

interface Scenario {
  readonly rules?: readonly object[];
  readonly lost?: readonly string[];
  readonly isQuorate?: boolean;
  readonly ha?: Partial<RuledHa>;
  readonly ties?: Partial<Ties>;
}

function predict({ ha, isQuorate = true, lost = ['pve1'], rules = [], ties }: Scenario): string[] {
  const nodes = ['pve1', 'pve2', 'pve3'].map((name) => ({ name, state: 'online' as const }));
  const state = {
    isQuorate: true,
    isDisarmed: false,
    nodes,
    services,
    rules: readHaRules(JSON.stringify(rules), '', services),
    hasManager: true,
    deadLrms: new Map(),
    bareNodes: [],
    unconfigured: [],
    crms: nodes.map(({ name }) => name),
    ties: { 'vm:100': { localStorages: [], replicas: [], hasDevices: false, needs: NO_NEEDS, ...ties } },
    targets: ABLE_NODES,
    ...ha,
  };
  const loss = { isQuorate, lost: lost.map((name, nodeId) => ({ name, nodeId })) };
  const { guests: effects } = predictGuests(state, loss);
  return effects.map(({ fate, name, to }) => `${name} ${fate} ${to.join()}`.trim());
}

const onNodes = (nodes: string, strict: number) => ({
  rule: 'r',
  type: 'node-affinity',
  resources: 'vm:100',
  nodes,
  strict,
});
const apart = (resources: string) => ({ rule: 'r', type: 'resource-affinity', affinity: 'negative', resources });

test('a guest moves to the nodes that its rules allow, and stops without one', () => {
  assert.deepEqual(predict({}), ['vm:100 moves pve2,pve3']);
  assert.deepEqual(predict({ rules: [onNodes('pve1:3,pve3:2,pve2:1', 0)] }), ['vm:100 moves pve3']);
  assert.deepEqual(predict({ rules: [onNodes('pve1', 0)] }), ['vm:100 moves pve2,pve3']);
  assert.deepEqual(predict({ rules: [onNodes('pve1', 1)] }), ['vm:100 stops']);
  assert.deepEqual(predict({ rules: [apart('vm:100,vm:101')] }), ['vm:100 moves pve3']);
});

test('nothing is recovered without quorum, while HA is disarmed, or from local disks', () => {
  assert.deepEqual(predict({ isQuorate: false }), ['vm:100 stops', 'vm:101 stops', 'vm:102 stops']);
  assert.deepEqual(predict({ ha: { isDisarmed: true } }), ['vm:100 stops']);
  assert.deepEqual(predict({ ties: { localStorages: ['local-zfs'] } }), ['vm:100 stops']);
  assert.deepEqual(predict({ ties: { localStorages: ['local-zfs'], replicas: ['pve2', 'pve3'] } }), [
    'vm:100 moves pve2,pve3',
  ]);
});

test('the prediction says when it cannot know', () => {
  assert.deepEqual(predict({ rules: [{ rule: 'r', type: 'newer', resources: 'vm:100' }] }), ['vm:100 unknown']);
  assert.deepEqual(predict({ ties: { replicas: ['pve2'] } }), ['vm:100 unknown']);
  assert.deepEqual(predict({ lost: ['pve1', 'pve2'], rules: [apart('vm:100,vm:101')] }), [
    'vm:100 unknown',
    'vm:101 unknown',
  ]);
});

test('a negative node affinity keeps a guest off its nodes, always or while another node is left', () => {
  const offNodes = (nodes: string, strict: number) => ({ ...onNodes(nodes, strict), affinity: 'negative' });
  assert.deepEqual(predict({ rules: [offNodes('pve2', 1)] }), ['vm:100 moves pve3']);
  assert.deepEqual(predict({ rules: [offNodes('pve2', 0)] }), ['vm:100 moves pve3']);
  assert.deepEqual(predict({ rules: [offNodes('pve2,pve3', 1)] }), ['vm:100 stops']);
  assert.deepEqual(predict({ rules: [offNodes('pve2,pve3', 0)] }), ['vm:100 moves pve2,pve3']);
  for (const dropped of ['pve1,pve2,pve3', 'pve2:5'])
    assert.deepEqual(predict({ rules: [offNodes(dropped, 1)] }), ['vm:100 moves pve2,pve3'], dropped);
  const together = { rule: 't', type: 'resource-affinity', affinity: 'positive', resources: 'vm:100,vm:102' };
  assert.deepEqual(predict({ rules: [{ ...offNodes('pve2', 1), resources: 'vm:102' }, together] }), [
    'vm:100 moves pve3',
  ]);
});

test('a drain and a migration respect a negative node affinity in rules.cfg', () => {
  const [guest] = services;
  assert.ok(guest);
  const place = (strict: number) => {
    const rule = `node-affinity: off\n\tnodes pve2\n\tresources vm:100\n\taffinity negative\n\tstrict ${strict}\n`;
    const { rules } = readHaRuleFiles(rule.replaceAll(/^(?=.)/gm, 'ha/rules.cfg:'));
    return { rules, services, nodes: ['pve1', 'pve2', 'pve3'].map((name) => ({ name, state: 'online' })) };
  };
  for (const strict of [0, 1]) {
    assert.deepEqual(predictDrain(place(strict), 'pve1'), [{ resources: ['vm:100'], nodes: ['pve3'] }]);
    assert.equal(whyNotMigrated(place(strict), guest, 'pve3'), null);
  }
  assert.equal(whyNotMigrated(place(1), guest, 'pve2'), 'The HA rule "off" restricts the guest to pve1, pve3.');
  assert.match(whyNotMigrated(place(0), guest, 'pve2') ?? '', /prefers pve1, pve3, so HA would migrate the guest back/);
});
