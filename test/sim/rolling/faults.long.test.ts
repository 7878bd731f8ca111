/** Leads rolling updates and reboots in seeded clusters, with a fault at every step. `SEEDS=8` takes more clusters, and every fault at each step. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ok } from '../../../agent/core/result.ts';
import type { Replies, SeenCluster, SeenNode } from '../../../agent/core/rolling/facts.ts';
import { FAULTS, trial, type Trial } from './runs.ts';

const SEEDS = Number(process.env['SEEDS'] ?? 3);
const NAMES = Object.keys(FAULTS) as (keyof typeof FAULTS)[];
/** Each step gets one of the faults, by turns. */
const SHARES = process.env['SEEDS'] === undefined ? NAMES.length : 1;

/** Null when no trial breaks a promise. */
async function firstBreach(seed: number, defect?: Trial['defect'], names = NAMES): Promise<string | null> {
  const planted = defect === undefined ? { seed } : { seed, defect };
  const { breaches, steps } = await trial(planted);
  if (breaches.length > 0) return `seed ${seed}: ${breaches.join('; ')}`;
  for (let step = 0; step < steps; step++)
    for (const name of names.filter((_, index) => names.length === 1 || (index + step + seed) % SHARES === 0)) {
      const found = (await trial({ ...planted, fault: { name, step } })).breaches;
      if (found.length > 0) return `seed ${seed}, ${name} at step ${step}: ${found.join('; ')}`;
    }
  return null;
}

test(`${SEEDS} clusters: no fault at any step takes two nodes down, costs the quorum or loses a guest`, async () => {
  for (let seed = 12; seed < 12 + SEEDS; seed++) assert.equal(await firstBreach(seed), null);
});

test('30 more clusters end as they began', async () => {
  for (let seed = 1001; seed <= 1030; seed++) assert.deepEqual((await trial({ seed })).breaches, [], `seed ${seed}`);
});

type Defect = NonNullable<Trial['defect']>;

const sees =
  (change: (seen: SeenCluster) => Partial<SeenCluster>): Defect =>
  ({ look }) => ({ look: () => look().then((seen) => ({ ...seen, ...change(seen) })) });
const nodesSay = (change: Partial<SeenNode>): Defect =>
  sees(({ nodes }) => ({
    nodes: new Map([...nodes].map(([name, own]) => [name, own.ok ? ok({ ...own.value, ...change }) : own])),
  }));
const assumes =
  (replies: Partial<Replies>): Defect =>
  ({ ask }) => ({
    ask: async (question) => {
      const reply = replies[question.kind];
      return reply === undefined ? ask(question) : ok(reply);
    },
  });

const DEFECTS: readonly (readonly [string, Defect, keyof typeof FAULTS, RegExp])[] = [
  [
    'a guest that was started later is overlooked',
    sees(({ guests }) => ({ guests: guests.filter(({ vmid }) => vmid !== 999) })),
    'somebody starts a guest',
    /with a guest, which is lost/,
  ],
  [
    'a node that is away is overlooked',
    sees(({ cluster }) => ({
      cluster: { ...cluster, nodes: cluster.nodes.filter(({ state }) => state !== 'absent') },
    })),
    'another node is cut off',
    /while another node was down/,
  ],
  [
    'the QDevice is taken for granted',
    sees(({ cluster: { quorum, ...cluster } }) => ({
      cluster: { ...cluster, qdeviceAway: false, quorum: { ...quorum, totalVotes: quorum.expectedVotes } },
    })),
    'the QDevice fails',
    /without a quorum/,
  ],
  ['an order to reboot is forgotten', nodesSay({ isRebooting: false }), 'the leader dies', /told twice to reboot/],
  ["a dead leader's action is overlooked", nodesSay({ isActing: false }), 'the leader dies during its action', /twice/],
  ['storages are not looked at', nodesSay({ storagesDown: [] }), 'a storage fails', /before another was whole/],
  [
    'silence of Ceph counts as yes',
    assumes({
      work: {
        ceph: { kind: 'yes', running: ['osd.1'], degraded: null, uncleanGroups: 0, flags: [], errors: [] },
        doubts: [],
      },
      'ceph-daemons': [],
    }),
    'Ceph falls silent',
    /against Ceph/,
  ],
  [
    "Ceph's flag is left behind",
    ({ act }) => ({ act: async (action, run) => (action.kind === 'noout' && !action.isOn ? true : act(action, run)) }),
    'the person aborts',
    /flag/,
  ],
];

/** Each defect needs its cluster: the QDevice is in that of two nodes, and only five nodes keep quorum without two. */
const seedFor = (fault: keyof typeof FAULTS): number =>
  fault === 'the QDevice fails' ? 8 : fault === 'another node is cut off' ? 7 : WITH_CEPH;
const WITH_CEPH = 13;

describe('the simulation finds a planted defect', () => {
  for (const [name, defect, fault, expected] of DEFECTS)
    test(name, async () => {
      const breach = await firstBreach(seedFor(fault), defect, [fault]);
      assert.match(breach ?? 'none was found', expected);
    });
});
