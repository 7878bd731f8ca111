/** The repair of a damaged config.db on a node whose pmxcfs is stopped, so that the agent reports no damage. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import { DAMAGE_ADVICE } from '../../../agent/pmxcfs/store/store.ts';
import { readRepairFacts } from '../../../electron/host/drivers/repair/read-evidence.ts';
import { report } from '../app/node-reports.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

/** The output of `pmxcfs describe --json` for a database of random bytes. */
const DAMAGED = `pmxcfs: /var/lib/ringmaster/tree/check-fubBA3/config.db is damaged (file is not a database)${DAMAGE_ADVICE}\n`;

function listResets(text: string, isRunning: boolean): string[] {
  const cluster = new SimulatedCluster('agent', 3);
  const evidence = cluster.evidence(({ hostname, services }) =>
    hostname === 'n2' ? { services: { ...services, pmxcfs: { isRunning: false, boot: null } } } : {},
  );
  const answers = new Map<string, Answer>([['copy', { kind: 'said', code: 1, text }]]);
  const hosts = evidence.hosts.map((host) => {
    if (host.id !== 'host-n2') return host;
    const { observation } = host;
    const { agent } = readRepairFacts({
      answers,
      asked: [],
      observation,
      report: report({ local: 2, files: isRunning }),
    });
    return { ...host, agent };
  });
  const { steps } = cluster.plan({}, { ...evidence, hosts });
  return steps.flatMap(({ action, where }) => (action.kind === 'reset-database' ? where : []));
}

test('the damaged database of a stopped pmxcfs is set aside', () => {
  assert.deepEqual(listResets(DAMAGED, false), ['n2']);
});

test('another error, or a duplicate of a database in use, is no damage', () => {
  assert.deepEqual(listResets('pmxcfs: ENOSPC: no space left on device, copyfile\n', false), []);
  assert.deepEqual(listResets(DAMAGED, true), []);
});
