/**
 * `npm run bench -- assessment [--sizes 125,500,2000]`: the time of one assessment of a Pacemaker cluster of three nodes. It should grow
 * linearly with the resources and constraints, and 500 stopped resources should take less than 200 ms.
 */
import { parseArgs } from 'node:util';
import { assessCluster } from '../../agent/core/health/cluster/assess.ts';
import { facts, NAMES, said } from '../unit/adopted/recorded-cluster.ts';
import { inventAnswers, inventChains, type InventedResource } from '../unit/health/many-resources.ts';

const RUNS = 5;

const SHAPES: Readonly<Record<string, (count: number) => InventedResource[]>> = {
  'stopped, in chains of 5': (count) => inventChains(count, 5),
  'stopped, in chains of 25': (count) => inventChains(count, 25),
  'stopped, in one chain': (count) => inventChains(count, count).toReversed(),
  'banned, in chains of 25': (count) => inventChains(count, 25, { bannedFrom: NAMES }),
  'each failed on all nodes': (count) => inventChains(count, 1, { failedOn: NAMES }),
  'running, in chains of 25': (count) => inventChains(count, 25).map((resource) => ({ ...resource, node: 'db1' })),
};

/** Processor time, so that other programs on the machine matter less. Each run gets new observations, and so finds no index. */
function measure(resources: readonly InventedResource[]): number {
  const answers = Object.entries({ running: 'corosync\npacemakerd\n', ...inventAnswers(resources) });
  const told = Object.fromEntries(answers.map(([name, text]) => [name, said(text)]));
  const observed = NAMES.map((id) => ({ id, isLive: true, observation: facts(id, told).observation }));
  const times = Array.from({ length: RUNS }, () => {
    const hosts = structuredClone(observed);
    const before = process.cpuUsage();
    if (assessCluster({ hosts }) === null) throw new Error('the hosts form no cluster');
    const { system, user } = process.cpuUsage(before);
    return (system + user) / 1000;
  });
  return times.toSorted((a, b) => a - b)[Math.floor(RUNS / 2)] ?? Number.NaN;
}

export function benchAssessment(args: readonly string[]): Promise<void> {
  const { values } = parseArgs({ args: [...args], options: { sizes: { type: 'string', default: '125,500,2000' } } });
  const sizes = values.sizes.split(',').map(Number);
  console.log(`| Resources | ${sizes.join(' | ')} |\n|---|${'---|'.repeat(sizes.length)}`);
  for (const [name, invent] of Object.entries(SHAPES))
    console.log(`| ${name} | ${sizes.map((size) => `${Math.round(measure(invent(size)))} ms`).join(' | ')} |`);
  return Promise.resolve();
}
