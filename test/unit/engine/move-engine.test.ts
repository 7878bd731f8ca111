import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { expressFor, pauseMs, whyNotKey } from '../../../agent/changes/move-engine/express.ts';
import { planFrom } from '../../../agent/changes/move-engine/move.ts';
import { newerFileIn } from '../../../agent/rollout/news/news.ts';
import { diagnose, newConf } from '../../../agent/core/conf/index.ts';
import { SwitchableEngine } from '../../../agent/engine/switchable-engine.ts';
import type { Delivery, EngineStatus, GroupEngine, View } from '../../../agent/core/engine/engine.ts';
import { Listeners } from '../../../agent/engine/listeners.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

const conf = (transport: string, secauth: 'on' | 'off', extraTotem: Record<string, string> = {}): string =>
  newConf({
    clusterName: 'lab',
    transport,
    secauth,
    extraTotem,
    nodes: [1, 2, 3].map((id) => ({
      nodeId: id,
      name: `pve${id}`,
      votes: 1,
      addresses: [{ link: 0, address: `10.0.0.${id}` }],
    })),
  });
const CREATED = conf('udpu', 'on');
const KEY = Buffer.alloc(256).toString('base64');

function expressed(text: string, to: EngineKind): { text: string; notes: readonly string[] } {
  const made = expressFor(text, to);
  assert.ok(made.ok, made.ok ? '' : made.error);
  return made.value;
}

describe('corosync.conf in the words of the other engine', () => {
  test('for Corosync an encrypted udpu becomes knet, and no other line changes', () => {
    const { text, notes } = expressed(CREATED, 'corosync');
    assert.equal(text, CREATED.replace('transport: udpu', 'transport: knet'));
    assert.deepEqual(notes, ['transport changes from udpu to knet: Corosync supports encryption only with knet.']);
    assert.deepEqual(
      diagnose(text).filter(({ severity }) => severity === 'error'),
      [],
    );
  });

  test('udpu without encryption, and knet, stay as they are', () => {
    for (const text of [conf('udpu', 'off'), conf('knet', 'on')]) {
      assert.deepEqual(expressed(text, 'corosync'), { text, notes: [] });
    }
  });

  test('a cipher without a hash gets one', () => {
    const { text } = expressed(conf('knet', 'off', { crypto_cipher: 'aes256' }), 'corosync');
    assert.match(text, /crypto_hash: sha256/);
  });

  test('the bundled engine takes a file from Corosync unchanged', () => {
    const { text } = expressed(CREATED, 'corosync');
    assert.deepEqual(expressed(text, 'totem'), { text, notes: [] });
  });

  test('a setting that an engine does not support is refused, with its line', () => {
    const three = CREATED.replace('transport: udpu', 'transport: udpu\n  netmtu: 100');
    const made = expressFor(three, 'totem');
    assert.match(
      made.ok ? '' : made.error,
      /^the bundled engine does not accept this corosync\.conf: line \d+: netmtu/,
    );
  });

  test('the key has to be one that Corosync takes', () => {
    assert.equal(whyNotKey(CREATED, 'corosync', KEY), null);
    assert.match(whyNotKey(CREATED, 'corosync', null) ?? '', /this node has no key/);
    assert.match(whyNotKey(CREATED, 'corosync', 'a2V5') ?? '', /has 3 bytes, but Corosync requires 128 to 4096/);
    assert.equal(whyNotKey(conf('udpu', 'off'), 'corosync', null), null);
  });
});

describe('the plan of a move', () => {
  const status: EngineStatus = {
    engine: 'totem',
    state: { kind: 'operational' },
    clusterName: 'lab',
    configVersion: 4,
    transport: 'udpu',
    localNode: nodeId(1),
    ringId: { representative: nodeId(1), sequence: 8 },
    members: [1, 2, 3].map((id) => ({
      nodeId: nodeId(id),
      name: `pve${id}`,
      votes: 1,
      addresses: [],
      state: 'member',
      local: id === 1,
    })),
    links: [],
    quorum: { quorate: true, expectedVotes: 3, highestExpected: 3, totalVotes: 3, quorum: 2, flags: [] },
  };
  const facts = new Map([1, 2, 3].map((id) => [id, { nodeId: id, name: `pve${id}`, disk: null, running: 4 }]));
  const known = { status, present: CREATED, facts, history: [], key: KEY as string | null };
  const refusal = (change: Partial<typeof known>, to: EngineKind = 'corosync'): string => {
    const plan = planFrom({ ...known, ...change }, to);
    return plan.ok ? 'no refusal' : plan.error;
  };

  test('says how long writes pause, and raises config_version above all that was ever seen', () => {
    const plan = planFrom(known, 'corosync');
    assert.ok(plan.ok);
    assert.equal(plan.value.version, 5);
    assert.match(plan.value.text, /config_version: 5/);
    assert.match(plan.value.sentences.join(' '), /pause for about 4 s; the file system stays mounted/);
    assert.ok(pauseMs('corosync', 9) > pauseMs('corosync', 3));
  });

  test('is refused with a node away, and where the engine runs already', () => {
    const members = status.members.map((one) => (one.nodeId === 3 ? { ...one, state: 'absent' as const } : one));
    assert.match(
      refusal({ status: { ...status, members } }),
      /pve3 is offline and would be left behind.*run "pvecm status"/,
    );
    assert.match(refusal({}, 'totem'), /already runs on the bundled engine/);
    assert.match(refusal({ key: null }), /this node has no key/);
  });
});

describe('the announcement of a node with quorum', () => {
  const newer = conf('knet', 'on').replace('config_version: 1', 'config_version: 7');
  const said = { kind: 'member', engine: 'corosync', conf: newer, from: 'pve2', key: null } as const;

  test('is news to a node with an older file of the same cluster', () => {
    assert.equal(newerFileIn([said], [CREATED]), said);
    assert.equal(newerFileIn([said], [newer]), null, 'the same version');
    const other = { ...said, conf: newer.replace('cluster_name: lab', 'cluster_name: other') };
    assert.equal(newerFileIn([other], [CREATED]), null, 'another cluster');
    assert.equal(newerFileIn([other], [CREATED, other.conf]), other, 'a new name whose confirmation was missed');
  });
});

describe('a process that lives on the chosen engine', () => {
  test('changes over: its groups see the old engine go and a view of the new one, and go on', async () => {
    const opened: FakeEngine[] = [];
    const open = (kind: EngineKind): GroupEngine => {
      const engine = new FakeEngine(kind);
      opened.push(engine);
      return engine;
    };
    const engine = new SwitchableEngine(open, 'totem');
    const group = await engine.group('pmxcfs');
    const seen: string[] = [];
    group.onDeliver(({ payload }) => seen.push(Buffer.from(payload).toString()));
    group.onConnection((connected) => seen.push(connected ? 'connected' : 'lost'));
    group.onView(({ members }) => seen.push(`view ${members.join(' ')}`));
    opened[0]?.views.call(view(1, 2));
    await engine.switchTo('totem');
    assert.equal(opened.length, 1, 'it runs on that engine already');
    await engine.switchTo('corosync');
    opened[0]?.views.call(view(9));
    opened[1]?.views.call(view(1, 2, 3));
    await group.multicast(Buffer.from('over the new one'));
    assert.deepEqual(seen, ['view 1 2', 'lost', 'view 1 2 3', 'over the new one']);
    assert.equal(opened[0]?.closed, true);
    assert.equal(engine.status().engine, 'corosync');
  });
});

const view = (...members: number[]): View => ({
  ringId: { representative: nodeId(1), sequence: 4 },
  members: members.map(nodeId),
  joined: [],
  left: [],
});

/** One group that hands back what it is given. */
class FakeEngine implements GroupEngine {
  readonly views = new Listeners<View>();
  readonly #kind: EngineKind;
  closed = false;

  constructor(kind: EngineKind) {
    this.#kind = kind;
  }
  status(): EngineStatus {
    return {
      engine: this.#kind,
      state: { kind: 'forming' },
      clusterName: 'lab',
      configVersion: 1,
      transport: 'knet',
      localNode: nodeId(1),
      ringId: null,
      members: [],
      links: [],
      quorum: { quorate: false, expectedVotes: 3, highestExpected: 3, totalVotes: 1, quorum: 2, flags: [] },
    };
  }
  group: GroupEngine['group'] = async (name) => {
    const deliveries = new Listeners<Delivery>();
    return {
      name,
      multicast: async (payload) => deliveries.call({ sender: nodeId(1), payload, place: 'ordered' }),
      direct: () => undefined,
      onDeliver: (handler) => deliveries.add(handler),
      onView: (handler) => this.views.add(handler),
      onConnection: () => () => undefined,
      leave: async () => undefined,
    };
  };
  setExpectedVotes = async (): Promise<void> => undefined;
  treeInSync = (): void => undefined;
  reload = async () => ({ configVersion: 1, live: [], needsRestart: [] });
  readBack = async (): Promise<string[]> => [];
  onStatus = () => () => undefined;
  close = async (): Promise<void> => void (this.closed = true);
}
