/** Tests which facts the page has for "may this node stop now?", also on clusters without our agent. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StopKind } from '../../../agent/core/may-stop/facts.ts';
import { mayStop } from '../../../agent/core/may-stop/may-stop.ts';
import type { AdoptedCluster, GuestView, OperationView, StopDetails } from '../../../electron/host/api.ts';
import { readProxmox } from '../../../electron/host/drivers/proxmox/may-stop.ts';
import { factsOf } from '../../../renderer/features/may-stop/facts-of.ts';
import { describeStopAnswer } from '../../stop-sentences.ts';
import { inventedSnapshot, type InventedCluster } from '../../e2e/invented-clusters.ts';
import { inventedGuest } from '../../e2e/invented-guests.ts';

interface Asked {
  readonly cluster?: Partial<InventedCluster>;
  readonly adopted?: AdoptedCluster['manager'];
  readonly guests?: readonly GuestView[] | null;
  readonly operations?: readonly OperationView[];
  readonly details?: Partial<StopDetails>;
  readonly kind?: StopKind;
}

/** Returns the answer for pve1. */
function answer({ adopted, cluster, details = {}, guests = [], kind = 'off', operations = [] }: Asked): string {
  const { clusters } = inventedSnapshot([{ name: 'prod', nodes: 3, ...cluster }]);
  const [view] = clusters;
  assert.ok(view);
  // A host without our agent reports no load.
  const nodes = view.facts.nodes.map((one) => ({ ...one, freeMemory: null }));
  const facts = { ...view.facts, nodes, deciding: 'corosync', hasFiles: adopted === 'proxmox' } as const;
  const shown = adopted === undefined ? view : { ...view, facts };
  const all = { pacemaker: null, free: {}, ownStorages: {}, ...details };
  return describeStopAnswer(mayStop(factsOf({ cluster: shown, guests, operations, details: all }, 1, kind)));
}

const QUORUM = '  Without pve1, the other nodes keep quorum: 2 of 3 votes, 2 needed.\n';
const FRAGILE = '  Until pve1 is back, the cluster cannot tolerate another node failure.\n';

test('a cluster with our agent', () => {
  assert.equal(answer({}), `Yes.\n${QUORUM}${FRAGILE}`);
  assert.match(answer({ cluster: { off: [3] } }), /^No: the other nodes would lose quorum\.\n/);
  assert.match(answer({ cluster: { withoutFiles: [2] } }), /^No: pve2 cannot store changes to \/etc\/pve\.\n/);
  assert.match(
    answer({ cluster: { detour: { between: [2, 3], through: 1 } } }),
    /pve3 reaches the others only through/,
  );
  const join = { kind: 'join', state: 'running', title: 'Join spare1 to prod', clusterId: 'prod' } as const;
  const operations = [join, { ...join, kind: 'change-guests' }] as unknown as readonly OperationView[];
  const [id] = inventedSnapshot([{ name: 'prod', nodes: 3 }]).clusters.map((one) => one.id);
  const ofCluster = operations.map((one) => ({ ...one, clusterId: id ?? '' }));
  assert.equal(
    answer({ operations: ofCluster }),
    `No: a cluster change is in progress.\n  An operation is in progress: Join spare1 to prod. Wait for it to finish.\n${QUORUM}${FRAGILE}`,
  );
});

test('guests of the node, and of no other', () => {
  const guests = [
    inventedGuest(101, { name: 'web' }),
    inventedGuest(102, { node: 'pve2' }),
    inventedGuest(103, { state: 'off', isTemplate: true, ownStorages: ['local'] }),
  ];
  assert.match(answer({ guests }), /^Yes, but 1 guest stops\.\n {2}web \(101\) stops with pve1\.\n/);
  assert.match(answer({ guests, kind: 'leave' }), /^Yes, but 2 guests leave with it\.\n/);
  assert.equal(answer({ guests, kind: 'pause' }), `Yes.\n${QUORUM}${FRAGILE}`);
  assert.match(answer({ guests: null }), /The guests on pve1 could not be listed/);
});

test('Proxmox VE: HA, disks and memory come from its own files', () => {
  const rrd = `pve2-node/pve2:5000::1789000000:0.1:4:0.05:0:${64e9}:${10e9}:0:0:9:1:7:7\n`;
  const details = readProxmox(
    `\f.rrd\n${rrd}\fstorage.cfg\nrbd: ceph\n\tpool a\n\fnodes/pve1/qemu-server/101.conf\nscsi0: ceph:vm-101-disk-0\n` +
      '\fnodes/pve1/lxc/102.conf\nrootfs: local-lvm:vm-102-disk-0,size=8G\n',
  );
  assert.deepEqual(details, { pacemaker: null, free: { pve2: 54e9 }, ownStorages: { 101: [], 102: ['local-lvm'] } });
  const guests = [
    inventedGuest(101, { haState: 'started' }),
    inventedGuest(102, { haState: 'started', kind: 'container' }),
  ];
  assert.match(answer({ adopted: 'proxmox', guests, details }), /^Yes, but 1 guest stops and 1 guest may not restart/);
  const limits = {
    101: { unmovable: null, barred: [], recovery: { name: 'vm:101', fate: 'moves', to: ['pve2'] } },
  } as const;
  assert.equal(
    answer({ adopted: 'proxmox', guests, details: { ...details, limits } }),
    `Yes, but 1 guest stops.
  guest102 (102) stops with pve1.
  The other nodes have enough memory for it: migrate it first.
  Proxmox VE HA restarts guest101 (101) on another node.
  Only pve1 has the disks of guest102 (102): no other node can start it until pve1 is back.
${QUORUM}${FRAGILE}`,
  );
});

test('guests that Pacemaker manages are told once', () => {
  const pacemaker = [
    { name: 'vm-101', fate: 'moves', to: ['pve2'] },
    { name: 'vm-102', fate: 'stops', to: [] },
  ] as const;
  assert.equal(
    answer({ guests: [inventedGuest(101), inventedGuest(102, { memory: 1 })], details: { pacemaker } }),
    `Yes, but 1 guest stops.
  guest102 (102) stops with pve1.
  The other nodes have enough memory for it: migrate it first.
  Pacemaker restarts guest101 (101) on another node.
${QUORUM}${FRAGILE}`,
  );
});

test('Pacemaker, and Corosync alone', () => {
  const pacemaker = [{ name: 'ip', fate: 'moves', to: ['pve2'] }] as const;
  assert.equal(
    answer({ adopted: 'pacemaker', details: { pacemaker } }),
    `Yes.\n  Pacemaker moves ip to pve2.\n${QUORUM}${FRAGILE}`,
  );
  assert.match(answer({ adopted: 'plain', cluster: { off: [2] } }), /services that need quorum would stop/);
});
