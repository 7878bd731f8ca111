/**
 * `npm run sim -- --seeds N --nodes K [--seed S]`: runs the ring in the simulator, and with `--paths` on broken paths. The replicas
 * above it run with `--replica`, with a QDevice (`--qdevice`), or with rules by which less than a majority goes on (`--rules`), or
 * with a forced quorum (`--forced`). The first breach of an invariant ends a seed. With `--seed` the trace before it is printed.
 */
import { parseArgs } from 'node:util';
import { brokenPathsPlanOf, weatherOfPaths } from './totem/links/broken-paths.ts';
import { planOf } from './plan.ts';
import { forcedWeather } from './replica/forced.ts';
import { replicaPlanOf, replicaWeather } from './replica/replica-storm.ts';
import { rulesPlanOf } from './replica/rules.ts';
import { weather } from './storm.ts';
import { qdevicePlanOf, qdeviceWeather } from './qdevice/halves.ts';

type Trace = ((line: string) => void) | null;
type Breach = { readonly invariant: string; readonly text: string; readonly at: number } | null;

const KINDS = {
  forced: (seed: number, nodes: number, trace: Trace): Breach =>
    forcedWeather(replicaPlanOf(seed, nodes), trace).breach,
  paths: (seed: number, nodes: number, trace: Trace): Breach => weatherOfPaths(brokenPathsPlanOf(seed, nodes), trace),
  replica: (seed: number, nodes: number, trace: Trace): Breach =>
    replicaWeather(replicaPlanOf(seed, nodes), trace).breach,
  rules: (seed: number, nodes: number, trace: Trace): Breach => replicaWeather(rulesPlanOf(seed, nodes), trace).breach,
  qdevice: (seed: number, nodes: number, trace: Trace): Breach =>
    qdeviceWeather(qdevicePlanOf(seed, nodes), trace).breach,
};

const { values } = parseArgs({
  options: {
    seeds: { type: 'string', default: '200' },
    nodes: { type: 'string', default: '5' },
    seed: { type: 'string' },
    forced: { type: 'boolean', default: false },
    paths: { type: 'boolean', default: false },
    replica: { type: 'boolean', default: false },
    rules: { type: 'boolean', default: false },
    qdevice: { type: 'boolean', default: false },
    /** The first of `seeds`. */
    from: { type: 'string', default: '1' },
    /** Lines of the trace to print before the breach; 0 for all. */
    lines: { type: 'string', default: '400' },
  },
});

const nodes = Number(values.nodes);
const kind = (['forced', 'paths', 'replica', 'rules', 'qdevice'] as const).find((name) => values[name]);
const again = `npm run sim -- ${kind === undefined ? '' : `--${kind} `}--nodes ${nodes}`;
const play = (seed: number, trace: Trace): Breach =>
  kind === undefined ? weather(planOf(seed, nodes), trace) : KINDS[kind](seed, nodes, trace);
const begun = Date.now();

if (values.seed !== undefined) {
  const lines: string[] = [];
  const breach = play(Number(values.seed), (line) => lines.push(line));
  console.log(lines.slice(values.lines === '0' ? 0 : -Number(values.lines)).join('\n'));
  console.log(breach === null ? 'no breach' : `${breach.invariant}, at ${breach.at.toFixed(1)} ms: ${breach.text}`);
  process.exit(breach === null ? 0 : 1);
}

const first = Number(values.from);
const count = Number(values.seeds);
let failed = 0;
for (let seed = first; seed < first + count && failed < 5; seed += 1) {
  const breach = play(seed, null);
  if (breach === null) continue;
  failed += 1;
  console.log(`seed ${seed}, ${nodes} nodes, ${breach.at.toFixed(0)} ms: ${breach.invariant}: ${breach.text}`);
  console.log(`  again, with a trace: ${again} --seed ${seed}`);
}
const seconds = (Date.now() - begun) / 1000;
const pace = Math.round((count / seconds) * 60);
console.log(`${count} seeds, ${nodes} nodes: ${failed} failed, ${seconds.toFixed(1)} s, ${pace} seeds a minute`);
process.exitCode = failed > 0 ? 1 : 0;
