/** Tests the comparison of Corosync's running settings with its file. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { newConf, setValue } from '../../../agent/conf/index.ts';
import type { EngineStatus } from '../../../agent/engine/engine.ts';
import { readBackCorosync } from '../../../agent/engine/read-back.ts';
import { nodeId } from '../../../agent/totem/ids.ts';
import { readCmap } from '../../../agent/health/readers/read-cmap.ts';

const cmap = readCmap(readFileSync(join(import.meta.dirname, '../../fixtures/adopt/knet.cmap.txt'), 'utf8'));
const nodes = [1, 2, 3].map((id) => {
  return { name: `db${id}`, nodeId: id, votes: 1, addresses: [{ link: 0, address: `10.243.114.${id}` }] };
});
const conf = newConf({ clusterName: 'payroll', transport: 'knet', nodes, secauth: 'on' });
const status: EngineStatus = {
  engine: 'corosync',
  state: { kind: 'operational' },
  clusterName: 'payroll',
  configVersion: 1,
  transport: 'knet',
  localNode: nodeId(1),
  ringId: null,
  members: [],
  links: [],
  quorum: { quorate: true, expectedVotes: 3, highestExpected: 3, totalVotes: 3, quorum: 2, flags: [] },
};
const faults = (text: string): string =>
  readBackCorosync(text, status, (key) => cmap.get(key) ?? null)
    .filter((one) => one.startsWith('totem.'))
    .join('; ');

test('a setting that Corosync 3 does not use is no difference, though cmap keeps its old value', () => {
  assert.equal(faults(setValue(conf, 'totem', 'rrp_mode', 'passive')), '');
  assert.match(
    faults(setValue(conf, 'totem', 'ip_version', 'ipv4')),
    /^totem\.ip_version is ipv4-6 and should be ipv4$/,
  );
});
