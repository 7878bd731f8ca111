/**
 * Cuts the logs of known incidents down, as people do before they post them. The answer may become "unknown", but never another
 * cause, another node or a new claim. RINGMASTER_CUTS sets the number of cuts of each story.
 */
import assert from 'node:assert/strict';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Incident, IncidentCause } from '../../../agent/core/incidents/incident.ts';
import { textsIn } from '../../node/incidents/judge.ts';
import { explained, recorded } from './incident-logs.ts';
import { STORIES } from './incident-stories.ts';

type Texts = Readonly<Record<string, string>>;
type Pick = <Item>(items: readonly Item[]) => Item;

const CUTS = Number(process.env['RINGMASTER_CUTS'] ?? 40);
const PROXMOX = process.env['RINGMASTER_INCIDENTS'] ?? '';
/** A cut moves the beginning of an incident by the timeouts that it hides, or to the boot. */
const NEAR_MS = 20_000;

const SEARCHES = [
  'TOTEM',
  'KNET',
  'QUORUM',
  'TOTEM|QUORUM',
  'TOTEM|KNET|QUORUM',
  'member',
  'link',
  'down',
  'token',
  'corosync',
  'corosync|pmxcfs',
  'corosync|kernel',
  'fenc|watchdog',
  'error|fail',
  'start|stop',
  'quorum',
  'Linux version|member',
  'pacemaker|sbd',
];

/** A sentence that has one of these says more than that a line was logged. */
const CLAIMS = [
  'kept quorum',
  'cluster lost quorum',
  'no guest stopped',
  'stayed in the cluster',
  'same nodes',
  'without a preceding shutdown',
  'without a clean stop',
  'exited unexpectedly',
  'still offline',
  'rebooted cleanly',
  'guests on',
  'cluster split',
];

/** The whole logs tell these only by what lay behind them. */
const BEHIND: Partial<Record<IncidentCause, readonly IncidentCause[]>> = {
  restart: ['wrong-key', 'old-config', 'disk', 'planned'],
  crash: ['out-of-memory', 'disk', 'bad-config'],
  'link-down': ['one-way', 'packet-loss', 'mtu', 'planned'],
  'packet-loss': ['mtu'],
  // The node was reset, and the cut has taken away by what.
  'power-loss': ['fenced', 'crash', 'hardware'],
};

function picker(seed: number): Pick {
  let state = seed * 2_654_435_761;
  return (items) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    const item = items[Math.floor((state / 2 ** 32) * items.length)];
    assert.ok(item !== undefined);
    return item;
  };
}

function cutOnce(texts: Texts, pick: Pick): [string, Texts] {
  const logs = Object.keys(texts).filter((name) => name.endsWith('.log'));
  const node = pick(logs);
  const lines = (texts[node] ?? '').split('\n');
  const at = pick([...lines.keys()]);
  const program = /^\S+ \S+ ([\w-]+)/.exec(lines[at] ?? '')?.[1] ?? 'corosync';
  const count = pick([2, 5, 10, 30]);
  const search = new RegExp(pick(SEARCHES), 'i');
  const kept = (keep: (line: string, index: number, name: string) => boolean): Texts =>
    Object.fromEntries(
      Object.entries(texts).map(([name, text]) => [
        name,
        logs.includes(name)
          ? text
              .split('\n')
              .filter((line, index) => line === '...' || keep(line, index, name))
              .join('\n')
          : text,
      ]),
    );
  const files = (keep: (name: string) => boolean): Texts =>
    Object.fromEntries(Object.entries(texts).filter(([name]) => keep(name)));
  const cuts: [string, () => Texts][] = [
    [`only ${node}`, () => files((name) => name === node || !logs.includes(name))],
    [`without ${node}`, () => files((name) => name !== node || logs.length === 1)],
    ['without corosync.conf', () => files((name) => logs.includes(name))],
    [
      `only ${program}`,
      () => kept((line) => line.includes(` ${program}`) && line.split(' ')[2]?.startsWith(program) === true),
    ],
    [`the first ${at} lines of ${node}`, () => kept((_, index, name) => name !== node || index < at)],
    [`${node} from line ${at}`, () => kept((_, index, name) => name !== node || index >= at)],
    [
      `${node} with ... for ${count} lines from ${at}`,
      () => ({ ...texts, [node]: lines.toSpliced(at, count, '...').join('\n') }),
    ],
    [`grep -iE '${search.source}'`, () => kept((line) => search.test(line))],
  ];
  const [name, cut] = pick(cuts);
  return [name, cut()];
}

function faultsOf(incident: Incident, whole: readonly Incident[]): string[] {
  const fromMs = Date.parse(incident.begin);
  const toMs = Date.parse(incident.end);
  const near = whole.filter(
    ({ begin, end }) => Date.parse(begin) - NEAR_MS <= toMs && fromMs <= Date.parse(end) + NEAR_MS,
  );
  const isTrue = (cause: IncidentCause): boolean =>
    near.some(({ causes }) => causes.some((one) => one === cause || BEHIND[cause]?.includes(one)));
  const { causes, decide, nodes, summary } = incident;
  const asserted = decide === null ? causes : causes.filter((cause) => cause === 'fenced');
  const isOpen = causes.includes('unknown');
  const named = nodes.filter((node) => !node.startsWith('node '));
  const isBlamed =
    decide !== null ||
    named.length < nodes.length ||
    named.some((node) => near.some((one) => one.nodes.includes(node)));
  return [
    ...asserted.filter((cause) => !isTrue(cause)).map((cause) => `the cause ${cause}`),
    ...(isOpen || causes.some(isTrue) ? [] : ['no true cause']),
    ...(isBlamed ? [] : [`the node ${named.join()}`]),
    ...CLAIMS.filter(
      (claim) => summary.includes(claim) && !near.some((one) => one.summary.includes(claim) || isImplied(claim, one)),
    ).map((claim) => `the claim "${claim}"`),
  ];
}

/** Each clause after a "then" is a step, and no step in front of it in the summary is later. */
function assertInOrder({ steps, summary }: Incident): void {
  const times = steps.map(({ time }) => time);
  assert.deepEqual(times, times.toSorted());
  for (const { index } of summary.matchAll(/; then /g)) {
    const before = steps.find(({ text }) => summary.slice(0, index).endsWith(text));
    const after = steps.findLast(({ text }) => summary.startsWith(text, index + '; then '.length));
    assert.ok(before !== undefined && after !== undefined && before.time <= after.time, summary);
  }
}

/** The whole answer has the same fact in other words. */
const isImplied = (claim: string, { causes, during }: Incident): boolean =>
  (claim === 'kept quorum' && during.quorate === true) ||
  (claim === 'same nodes' && causes.includes('packet-loss')) ||
  (['without a clean stop', 'exited unexpectedly'].includes(claim) && !causes.includes('restart')) ||
  (['without a preceding shutdown', 'guests on'].includes(claim) &&
    causes.some((cause) => BEHIND['power-loss']?.includes(cause)));

const shared = existsSync(PROXMOX)
  ? readdirSync(PROXMOX).filter((name) => existsSync(join(PROXMOX, name, 'truth.txt')))
  : [];
const KNOWN: Readonly<Record<string, () => Texts>> = {
  ...Object.fromEntries(Object.entries(STORIES).map(([name, { logs }]) => [name, () => logs().texts()])),
  ...Object.fromEntries(
    ['corosync', 'totem', 'pacemaker'].map((engine) => [`the bench on ${engine}`, () => recorded(engine)]),
  ),
  ...Object.fromEntries(shared.map((name) => [name, () => textsIn(join(PROXMOX, name))])),
};

for (const [name, textsOf] of Object.entries(KNOWN)) {
  test(`no cut of the logs gives a wrong answer: ${name}`, async () => {
    const texts = Object.fromEntries(Object.entries(textsOf()).filter(([file]) => /\.(?:log|conf)$/.test(file)));
    const whole = (await explained(texts)).incidents;
    assert.ok(whole.length > 0);
    const wrong = new Map<string, string>();
    for (let seed = 1; seed <= CUTS; seed += 1) {
      const pick = picker(seed + name.length * 1_000);
      const [first, once] = cutOnce(texts, pick);
      const [second, cut] = pick([true, false]) ? cutOnce(once, pick) : ['', once];
      if (Object.entries(cut).every(([file, text]) => !file.endsWith('.log') || !/\d:\d\d/.test(text))) continue;
      for (const incident of (await explained(cut)).incidents) {
        assert.ok(incident.evidence.length > 0, incident.summary);
        assertInOrder(incident);
        for (const fault of faultsOf(incident, whole))
          if (!wrong.has(fault))
            wrong.set(
              fault,
              `seed ${seed}, ${first}, ${second}: ${fault} in ${incident.begin.slice(11, 19)} "${incident.summary}"`,
            );
      }
    }
    assert.deepEqual([...wrong.values()], []);
  });
}
