/** The typed fields of the findings about Proxmox VE, from which the presenter makes the alarm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withEffects, type Finding } from '../../../agent/core/health/finding.ts';
import type { ClusterState } from '../../../electron/host/api.ts';
import { NAMES, partition } from '../adopted/recorded-cluster.ts';
import { STATS } from './checked-cluster.ts';
import { addressOf, assess, haFiles, manager, read, see, ties, type Answers } from './proxmox-scenes.ts';

const find = ({ findings, health }: ClusterState, fault: string): Finding =>
  [...findings, ...health.checks.flatMap(({ results }) => results.flatMap(({ finding }) => finding ?? []))]
    .flatMap(withEffects)
    .find((found) => found.fault === fault) ?? assert.fail(JSON.stringify(findings));

const splitOffDb1 = (name: string, expected = 3): Answers => ({
  quorum: name === 'db1' ? partition([1], expected) : partition([2, 3], 3, NAMES.indexOf(name) + 1),
});

const cutLinks = (name: string): string =>
  STATS.replace(
    name === 'db1' ? /(node[23]\.link\d\.connected \(u8\) = )1/g : /(node1\.link\d\.connected \(u8\) = )1/g,
    '$10',
  );

test('each guest of an offline node has its fate, also where the lead only counts them', () => {
  const sids = [100, 101, 102, 103, 104, 105, 106].map((id) => `vm:${id}`);
  const confs = sids.map((sid) => `nodes/db1/qemu-server/${sid.slice('vm:'.length)}.conf:\n`).join('');
  const seeIn = (state: string): ClusterState => {
    const services = Object.fromEntries(sids.map((sid) => [sid, { node: 'db1', state }]));
    const status = JSON.stringify({ ...JSON.parse(manager({})), master_node: 'db2', service_status: services });
    const files =
      haFiles() +
      sids
        .slice(1)
        .map((sid) => `ha/resources.cfg:${sid.replace(':', ': ')}\n`)
        .join('');
    return assess(
      read((name) => ({
        ...splitOffDb1(name),
        guests: '',
        'ha-files': files,
        'ha-manager': status,
        'ha-ties': ties(name) + confs,
      })),
      ['db1'],
    );
  };
  const waiting = find(seeIn('fence'), 'guest-down');
  assert.deepEqual(
    [waiting.lead, waiting.cause],
    ['7 HA guests should be running, but are down.', 'db1 is not fenced yet.'],
  );
  assert.deepEqual(
    waiting.workloads,
    sids.map((id) => ({ id, fate: 'awaits-fencing', nodes: ['db1'] })),
  );
  assert.deepEqual(
    find(seeIn('recovery'), 'guest-down').workloads,
    sids.map((id) => ({ id, fate: 'down' })),
  );
  assert.deepEqual(
    find(seeIn('freeze'), 'frozen-offline').workloads,
    sids.map((id) => ({ id, fate: 'frozen' })),
  );
});

test('a guest in the error state is not down while it has a process', () => {
  const { workloads } = find(
    see(() => ({ 'ha-manager': manager({ state: 'error' }) })),
    'guest-failed',
  );
  assert.deepEqual(workloads, [{ id: 'vm:100', fate: 'failing' }]);
});

test('a split brain names its sides', () => {
  const { lead, remedy } = find(
    see((name) => splitOffDb1(name, 1)),
    'split-brain',
  );
  assert.equal(lead, 'Split brain: db1 has quorum separately from db2 and db3.');
  assert.match(remedy?.doNot ?? '', /^Do not reconnect or restart any node yet/);
});

test('a node that is cut off behind a bridge without a NIC gets no advice on cables, unless the NIC is there', () => {
  const adviseWith = (flags: readonly string[], ...ports: readonly object[]): string => {
    const address = { local: addressOf('db1'), scope: 'global' };
    const bridge = { ifname: 'vmbr0', flags, linkinfo: { info_kind: 'bridge' }, addr_info: [address] };
    const cabling = `${JSON.stringify([bridge, ...ports])}\n#speed\n#lldp\n#route\n`;
    const view = see((name) => ({ ...splitOffDb1(name), ...(name === 'db1' && { cabling }), stats: cutLinks(name) }));
    return find(view, 'node-absent').remedy?.text ?? '';
  };
  const guest = { ifname: 'tap100i0', flags: ['UP', 'LOWER_UP'], master: 'vmbr0', linkinfo: { info_kind: 'tun' } };
  for (const advice of [adviseWith(['UP']), adviseWith(['UP', 'LOWER_UP'], guest)])
    assert.match(advice, /^No NIC is attached to vmbr0 on db1\. (?!.*cable)/);
  assert.match(
    adviseWith(['UP'], { ifname: 'eno1', flags: ['UP'], master: 'vmbr0' }),
    /^Check the cable .* eno1 on db1/,
  );
  assert.equal(adviseWith(['UP'], { ifname: 'eno1', flags: [], master: 'vmbr0' }), 'Bring eno1 on db1 up again.');
});
