/**
 * `npm run bench -- assessment [--sizes 125,500,2000]`: the time of one assessment of a Pacemaker cluster of three nodes. It should grow
 * linearly with the resources and constraints, and 500 stopped resources should take less than 200 ms. It then assesses 32 nodes
 * with 3,000 guests, and fails if that takes half a second.
 */
import { parseArgs } from 'node:util';
import { assessCluster } from '../../agent/core/health/cluster/assess.ts';
import type { ObservedHost } from '../../agent/core/health/cluster/identify.ts';
import { facts, NAMES, said } from '../unit/adopted/recorded-cluster.ts';
import { inventAnswers, inventChains, type InventedResource } from '../unit/health/many-resources.ts';
import { observeLargeCluster } from './large-cluster.ts';

const RUNS = 5;
const LARGE = { nodes: 32, guests: 3000 };
const LARGE_LIMIT_MS = 500;

const SHAPES: Readonly<Record<string, (count: number) => InventedResource[]>> = {
  'stopped, in chains of 5': (count) => inventChains(count, 5),
  'stopped, in chains of 25': (count) => inventChains(count, 25),
  'stopped, in one chain': (count) => inventChains(count, count).toReversed(),
  'banned, in chains of 25': (count) => inventChains(count, 25, { bannedFrom: NAMES }),
  'each failed on all nodes': (count) => inventChains(count, 1, { failedOn: NAMES }),
  'running, in chains of 25': (count) => inventChains(count, 25).map((resource) => ({ ...resource, node: 'db1' })),
};

function observeResources(resources: readonly InventedResource[]): ObservedHost[] {
  const answers = Object.entries({ running: 'corosync\npacemakerd\n', ...inventAnswers(resources) });
  const told = Object.fromEntries(answers.map(([name, text]) => [name, said(text)]));
  return NAMES.map((id) => ({ id, isLive: true, observation: facts(id, told).observation }));
}

/** Processor time, so that other programs on the machine matter less. Each run gets new observations, and so finds no index. */
function measure(observed: readonly ObservedHost[]): number {
  const times = Array.from({ length: RUNS }, () => {
    const hosts = structuredClone(observed);
    const before = process.cpuUsage();
    if (assessCluster({ hosts }) === null) throw new Error('the hosts form no cluster');
    const { system, user } = process.cpuUsage(before);
    return (system + user) / 1000;
  });
  return Math.round(times.toSorted((a, b) => a - b)[Math.floor(RUNS / 2)] ?? Number.NaN);
}

/** An assessment that lacks its facts is fast, so the table also has the number of guests for which the Failover check has an answer. */
function measureLargeClusters(): void {
  console.log(
    `\n| ${LARGE.nodes} nodes, ${LARGE.guests} guests | Time | Status | Failover answered for |\n|---|---|---|---|`,
  );
  for (const type of ['proxmox', 'pacemaker'] as const)
    for (const hasLostNode of [false, true]) {
      const hosts = observeLargeCluster({ ...LARGE, type, hasLostNode });
      const { checks = [], label } = assessCluster({ hosts })?.verdict ?? {};
      const results = checks.find(({ id }) => id === 'recovery')?.results ?? [];
      const answered = new Set(results.flatMap(({ answer, subjects }) => (answer === 'unknown' ? [] : subjects)));
      const ms = measure(hosts);
      const name = `${type === 'proxmox' ? 'Proxmox VE with HA' : 'Pacemaker'}${hasLostNode ? ', one node lost' : ''}`;
      console.log(`| ${name} | ${ms} ms | ${label} | ${answered.size} |`);
      if (ms >= LARGE_LIMIT_MS) process.exitCode = 1;
    }
}

export function benchAssessment(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { sizes: { type: 'string', default: '125,500,2000' } } });
  const sizes = values.sizes.split(',').map(Number);
  console.log(`| Resources | ${sizes.join(' | ')} |\n|---|${'---|'.repeat(sizes.length)}`);
  for (const [name, invent] of Object.entries(SHAPES))
    console.log(`| ${name} | ${sizes.map((size) => `${measure(observeResources(invent(size)))} ms`).join(' | ')} |`);
  measureLargeClusters();
  return Promise.resolve();
}
