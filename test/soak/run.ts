/** `npm run soak`: draws changes for a cluster that has everything switched on, with restarts of nodes between them. */
import { parseArgs } from 'node:util';
import { messageOf } from '../../agent/core/result.ts';
import { installPackages } from '../../build/test-run/prepare.ts';
import { seeded } from '../../electron/simulator/chance.ts';
import { whyNoLab } from '../node/lab-nodes.ts';
import { CHANGE_NAMES, makeChange, restartNode, type ChangeName } from './changes.ts';
import { FullCluster } from './full-cluster.ts';

const USAGE = `usage: npm run soak -- [--seed N] [--minutes N] [--all | CHANGE[:down] ...] [--keep]

  --seed N     the same seed draws the same changes and nodes; 1 unless given
  --minutes N  begin no change after this time; 60 unless given
  --all        make every change twice, once with link 0 down, in the order that the seed draws
  CHANGE       make these changes, with link 0 down after ":down": ${CHANGE_NAMES.join(', ')}
  --keep       after a failure, keep the lab until Ctrl-C`;

function refuse(why: string): never {
  console.error(`${why}\n\n${USAGE}`);
  process.exit(2);
}

function commandLine() {
  const [text, flag] = [{ type: 'string' }, { type: 'boolean' }] as const;
  try {
    return parseArgs({ options: { seed: text, minutes: text, all: flag, keep: flag }, allowPositionals: true });
  } catch (error) {
    return refuse(messageOf(error));
  }
}

interface Pair {
  readonly name: ChangeName;
  readonly isLink0Down: boolean;
}

function pairOf(word: string): Pair {
  const name = CHANGE_NAMES.find((one) => one === word.replace(/:down$/, '')) ?? refuse(`There is no change ${word}.`);
  return { name, isLink0Down: word.endsWith(':down') };
}

const { positionals, values } = commandLine();
const named = positionals.map(pairOf);
const isDrawn = named.length === 0 && values.all !== true;
const seed = Number(values.seed ?? 1);
const minutes = Number(values.minutes ?? (isDrawn ? 60 : 600));
if (!Number.isInteger(seed) || !(minutes > 0)) refuse('--seed takes a whole number, and --minutes a positive one.');
const chance = seeded(seed);

/** Each round has every pair once, so that a long run leaves none out. */
function* pairs(): Generator<Pair> {
  yield* named;
  for (let round = 0; isDrawn || (values.all === true && round === 0); round += 1) {
    const left = CHANGE_NAMES.flatMap((name) => [false, true].map((isLink0Down) => ({ name, isLink0Down })));
    while (left.length > 0) yield* left.splice(chance.below(left.length), 1);
  }
}

const missing = await installPackages(true);
const why = whyNoLab || (missing.length > 0 && `it needs ${missing.join(', ')}`);
if (why !== false) refuse(`It cannot run here: ${why}.`);
process.on('SIGINT', () => process.exit(130));
const begun = Date.now();
const say = (line: string): void =>
  console.log(`${String(Math.round((Date.now() - begun) / 1000)).padStart(5)} s ${line}`);
const cluster = new FullCluster(say);
const done = { changes: 0, restarts: 0 };
try {
  say(`seed ${seed}, in ${cluster.directory}`);
  await cluster.build();
  for (const { isLink0Down, name } of pairs()) {
    if (Date.now() - begun > minutes * 60_000) break;
    say(`${name}${isLink0Down ? ', with link 0 down' : ''}`);
    await makeChange(cluster, name, isLink0Down, chance);
    done.changes += 1;
    if (!isDrawn || !chance.happens(0.5)) continue;
    say('a node restarts');
    await restartNode(cluster, chance);
    done.restarts += 1;
  }
  say(`seed ${seed}: ${done.changes} changes and ${done.restarts} restarts harmed nothing`);
  process.exit(0);
} catch (error) {
  console.error(error);
  say(`seed ${seed} FAILED after ${done.changes} changes. The logs of the nodes stay in artefacts/lab-events.`);
  if (values.keep !== true) process.exit(1);
  setInterval(() => undefined, 60_000);
}
