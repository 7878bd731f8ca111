/** Tests the text edit of each gesture in the diagram, in files of several styles and on a running cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diagnose, linksOf, model, parse, type ConfFacts } from '../../../agent/core/conf/index.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { machinesOf, type Machine } from '../../../renderer/features/addresses/address-offers.ts';
import { draftRing } from '../../../renderer/features/configuration/canvas/draft-ring.ts';
import {
  describeDrop,
  findKeyGesture,
  planGesture,
  type Gesture,
} from '../../../renderer/features/configuration/canvas/gestures.ts';

const FILE: ConfFacts = { dialect: 'corosync3', hasTree: false, running: null };
const NODE: Gesture = { kind: 'add-node' };
const LINK: Gesture = { kind: 'add-link' };
const set = (part: string, field: string, value: string): Gesture => ({ kind: 'set', part, field, value });
const connect = (index: number, link: number | null): Gesture => ({ kind: 'connect', part: `node ${index}`, link });

/** The style of pcs, with tabs and comments. Each node is given by its addresses. */
const fileOf = (...nodes: readonly string[]): string =>
  [
    '# kept by hand\ntotem {\n\tversion: 2\n\tcluster_name: prod\n\ttransport: knet\n\tcrypto_cipher: aes256\n\tcrypto_hash: sha256\n}\n\nnodelist {',
    ...nodes.flatMap((addresses, index) => [
      `\t# rack ${index}\n\tnode {`,
      ...addresses.split(' ').map((address, link) => `\t\tring${link}_addr: ${address}`),
      `\t\tname: db${index + 1}\n\t\tnodeid: ${index + 1}\n\t}`,
    ]),
    '}\n\nquorum {\n\tprovider: corosync_votequorum\n}\n',
  ].join('\n');
const THREE = fileOf('10.0.0.11', '10.0.0.12', '10.0.0.13');

const contextOf = (text: string, facts = FILE) => ({
  ring: draftRing(text, text),
  facts,
  machines: machinesOf(text, null, []),
  live: null,
});

function play(start: string, gestures: readonly Gesture[], facts = FILE): string {
  return gestures.reduce((text, gesture) => {
    const planned = planGesture(gesture, contextOf(text, facts));
    return planned.ok && planned.value.kind === 'edit' ? planned.value.text : assert.fail(JSON.stringify(planned));
  }, start);
}

function refusalOf(text: string, gesture: Gesture): string {
  const planned = planGesture(gesture, contextOf(text));
  return planned.ok ? assert.fail('it was accepted') : planned.error;
}

const listErrors = (text: string, facts = FILE): string[] =>
  diagnose(text, facts).flatMap(({ message, severity }) => (severity === 'error' ? message : []));
const addressesOn = (text: string, link: number): string =>
  model(parse(text))
    .nodelist.flatMap(({ addresses }) => addresses.flatMap((entry) => (entry.link === link ? entry.address : [])))
    .join(' ');

test('an empty file becomes a valid cluster for every target, and keeps its comment', () => {
  for (const target of [
    {},
    { proxmox: true },
    { dialect: 'corosync2' },
    { dialect: 'bundled', hasTree: true },
  ] as const)
    for (const start of ['', '# lab', '# lab\r\n']) {
      const facts = { ...FILE, ...target };
      const text = play(start, [NODE, NODE, LINK, NODE, NODE, NODE, { kind: 'add-qdevice' }], facts);
      assert.deepEqual(listErrors(text, facts), [], text);
      assert.equal(addressesOn(text, 1), '10.10.20.1 10.10.20.2 10.10.20.3 10.10.20.4 10.10.20.5');
      assert.ok(text.startsWith(start));
      if (start.includes('\r')) assert.doesNotMatch(text, /(?<!\r)\n/);
    }
});

test('a file without a nodelist gets one', () => {
  const totem = THREE.replace(/nodelist \{.*\n\}\n\n(?=quorum)/s, '');
  assert.equal(
    play(totem, [NODE]),
    `${totem}\nnodelist {\n\tnode {\n\t\tname: node1\n\t\tnodeid: 1\n\t\tring0_addr: 10.10.10.1\n\t}\n}\n`,
  );
});

test('a new link follows the addresses of the file, and its lines follow the first address', () => {
  assert.equal(play(THREE, [LINK]), fileOf('10.0.0.11 10.0.1.11', '10.0.0.12 10.0.1.12', '10.0.0.13 10.0.1.13'));
  assert.equal(addressesOn(play(fileOf('fd00:1::a', 'fd00:1::b'), [LINK]), 1), 'fd00:1:0:1::a fd00:1:0:1::b');
  assert.equal(addressesOn(play(fileOf('db1', 'db2'), [LINK]), 1), '10.10.10.1 10.10.10.2');
  assert.equal(addressesOn(play(fileOf('10.0.0.5', '10.0.1.5'), [LINK]), 1), '10.0.2.5 10.0.2.6');
});

test('a node that is dragged to a link gets an address like its peers', () => {
  const connected = (...nodes: string[]): string => addressesOn(play(fileOf(...nodes), [connect(1, 1)]), 1);
  assert.equal(connected('10.0.0.11 172.16.5.11', '10.0.0.40'), '172.16.5.11 172.16.5.40');
  assert.equal(connected('10.0.0.11 172.16.5.101', '10.0.0.40'), '172.16.5.101 172.16.5.102');
  assert.equal(connected('db1 db1-hb.example.com', 'db2'), 'db1-hb.example.com db2-hb.example.com');
  assert.equal(describeDrop(connect(2, null), contextOf(THREE)), 'Connect db3 to link 1 as 10.0.1.13');
});

test('a node is added even where the addresses follow no pattern', () => {
  assert.equal(addressesOn(play(fileOf('10.0.0.254'), [NODE]), 0), '10.0.0.254 10.0.0.1');
  const named = play(fileOf('alpha beta'), [NODE]);
  assert.deepEqual([addressesOn(named, 0), addressesOn(named, 1)], ['alpha db2', 'beta db2-link1']);
});

test('a gesture and its opposite leave the text as it was', () => {
  assert.equal(play(THREE, [connect(1, null), set('node 1', 'link 1', '')]), THREE);
  assert.equal(play(THREE, [LINK, { kind: 'remove', part: 'link 1' }]), THREE);
  assert.equal(play(THREE, [NODE, { kind: 'remove', part: 'node 3' }]), THREE);
  assert.equal(play(THREE, [{ kind: 'add-qdevice' }, { kind: 'remove', part: 'qdevice' }]), THREE);
  assert.equal(play(THREE, [set('node 0', 'votes', '2'), set('node 0', 'votes', '1')]), THREE);
});

test('another subnet renumbers its link, and keeps the last numbers where they fit', () => {
  const moved = (subnet: string): string => addressesOn(play(THREE, [set('link 0', 'subnet', subnet)]), 0);
  assert.equal(moved('192.168.7.*'), '192.168.7.11 192.168.7.12 192.168.7.13');
  assert.equal(moved('192.168.7.64/29'), '192.168.7.65 192.168.7.66 192.168.7.67');
  assert.equal(moved('fd00:7::/64'), 'fd00:7::b fd00:7::c fd00:7::d');
  assert.equal(moved('10.0.0.0/16'), addressesOn(THREE, 0));
});

test('bad input is refused with a reason', () => {
  const twoLinks = play(THREE, [LINK]);
  for (const [gesture, reason] of [
    [set('node 0', 'link 0', '10.0.1.12'), /already in use/],
    [set('node 0', 'link 0', 'fd00::1'), /IPv4 address, like the other nodes/],
    [set('node 0', 'link 0', '10.0.0.1 }'), /valid IP address/],
    [set('node 0', 'name', 'db2'), /already named/],
    [set('node 0', 'votes', '-1'), /whole number/],
    [set('link 0', 'priority', '256'), /0 to 255/],
    [set('link 0', 'subnet', '10.0.1.0/24'), /overlaps link 1/],
    [set('link 0', 'subnet', '10.9.0.0/30'), /no room for 3 nodes/],
    [set('link 0', 'subnet', 'lan'), /Enter a subnet/],
    [set('quorum', 'name', 'a {'), /letters, digits/],
    [{ kind: 'remove', part: 'node 7' }, /no longer in the file/],
  ] as const)
    assert.match(refusalOf(twoLinks, gesture), reason);
  assert.match(refusalOf(THREE, set('node 0', 'link 0', '')), /at least one link/);
  assert.match(refusalOf(THREE, { kind: 'remove', part: 'link 0' }), /only link/);
  assert.match(refusalOf(THREE.replace('knet', 'udpu'), LINK), /only with the knet transport/);
});

test('a QDevice gets ffsplit with an even number of nodes, and lms with an odd one', () => {
  const drop = (text: string): string => describeDrop({ kind: 'add-qdevice' }, contextOf(text));
  assert.equal(drop(THREE), 'Add a QDevice with 2 votes (lms)');
  assert.equal(drop(play(THREE, [NODE])), 'Add a QDevice with 1 vote (ffsplit)');
});

test('on a running cluster, membership is left to the procedures, and addresses come from the NICs', () => {
  const plan = (text: string, gesture: Gesture, networks: readonly string[]) => {
    const machines = machinesOf(text, null, []).map((machine, index): Machine => ({
      ...machine,
      addresses: networks.map((network, nic) => ({
        address: `${network}.${index + (nic === 0 ? 11 : 51)}`,
        interface: `eth${nic}`,
        network: `${network}.0/24`,
      })),
    }));
    const planned = planGesture(gesture, {
      ...contextOf(text),
      machines,
      live: { renames: true, removesQDevice: true, changesAddresses: true },
      facts: { ...FILE, running: THREE },
    });
    return planned.ok ? planned.value : assert.fail(planned.error);
  };
  const summarize = (text: string, gesture: Gesture, ...networks: string[]): string => {
    const effect = plan(text, gesture, ['10.0.0', ...networks]);
    if (effect.kind === 'edit') return `${addressesOn(effect.text, 1)}${effect.field ? `, opens ${effect.field}` : ''}`;
    if (effect.kind === 'new-address') return `new address: ${effect.subject.kind}`;
    return effect.kind === 'ask' ? `asks ${effect.about}` : effect.edit.kind;
  };
  assert.equal(summarize(THREE, NODE), 'asks add-node');
  assert.equal(summarize(THREE, set('node 1', 'link 0', '10.0.0.99')), 'new address: node');
  assert.equal(summarize(THREE, set('link 0', 'subnet', '172.16.0.0/24')), 'new address: subnet');
  assert.equal(plan(THREE, set('node 1', 'link 0', '172.16.0.52'), ['10.0.0', '172.16.0']).kind, 'edit');
  assert.equal(plan(THREE, set('link 0', 'subnet', '172.16.0.0/24'), ['10.0.0', '172.16.0']).kind, 'edit');
  assert.equal(summarize(THREE, { kind: 'add-qdevice' }), 'asks add-qdevice');
  assert.equal(summarize(THREE, { kind: 'remove', part: 'node 1' }), 'remove-node');
  assert.equal(summarize(THREE, set('node 1', 'name', 'web')), 'rename-node');
  assert.equal(
    summarize(play(THREE, [{ kind: 'add-qdevice' }]), { kind: 'remove', part: 'qdevice' }),
    'remove-qdevice',
  );
  assert.equal(summarize(THREE, connect(1, null), '172.16.0'), '172.16.0.52');
  assert.equal(summarize(THREE, connect(1, null), '172.16.0', '172.17.0'), 'asks add-link');
  const begun = fileOf('10.0.0.11 172.17.0.51', '10.0.0.12', '10.0.0.13');
  const all: Gesture = { kind: 'connect-all', link: 1 };
  assert.equal(summarize(begun, all, '172.16.0', '172.17.0'), '172.17.0.51 172.17.0.52 172.17.0.53');
  assert.equal(summarize(begun, connect(1, 1), '172.16.0'), '172.17.0.51, opens link 1');
});

test('a letter adds a part only with Shift, and Delete needs a part', () => {
  const ring = draftRing(THREE, THREE);
  assert.deepEqual(findKeyGesture('N', true, null, ring), NODE);
  assert.deepEqual(findKeyGesture('1', false, 'node 2', ring), connect(2, 1));
  for (const key of ['n', 'N', 'Delete', '1']) assert.equal(findKeyGesture(key, false, null, ring), null);
});

test('any sequence of gestures keeps comments, indentation and line endings, and a connected cluster stays valid', () => {
  const files = [THREE, fileOf('fd00::1', 'fd00::2'), fileOf('db1 db1-hb', 'db2 db2-hb', 'db3 db3-hb')];
  const removalMark = /# The node \S+ was removed here\./g;
  const listComments = (text: string): string[] => text.replaceAll(removalMark, '').match(/#.*/g) ?? [];
  const listMarks = (text: string): string[] => text.match(removalMark) ?? [];
  const accepted = new Set<string>();
  for (let seed = 1; seed <= 24; seed += 1) {
    const chance = seeded(seed);
    const start = (files[seed % files.length] ?? '').replaceAll('\n', seed % 2 === 0 ? '\r\n' : '\n');
    let text = start;
    for (let step = 0; step < 10; step += 1) {
      const index = chance.below(model(parse(text)).nodelist.length);
      const link = linksOf(text)[chance.below(linksOf(text).length)] ?? 0;
      const choices: readonly Gesture[] = [
        NODE,
        LINK,
        { kind: 'add-qdevice' },
        connect(index, null),
        { kind: 'connect-all', link },
        { kind: 'prefer', link },
        { kind: 'remove', part: [`node ${index}`, `link ${link}`, 'qdevice'][chance.below(3)] ?? '' },
        set(`node ${index}`, 'name', `web${step}`),
        set(`link ${link}`, 'subnet', `172.${16 + step}.0.0/24`),
      ];
      const gesture: Gesture = choices[chance.below(choices.length)] ?? NODE;
      const planned = planGesture(gesture, contextOf(text));
      if (!planned.ok || planned.value.kind !== 'edit') continue;
      accepted.add(gesture.kind);
      const marks = listMarks(text);
      text = planned.value.text;
      const where: string = `seed ${seed}, step ${step}, ${JSON.stringify(gesture)}:\n${text}`;
      assert.deepEqual(listComments(text), listComments(start), where);
      const removesNode = gesture.kind === 'remove' && gesture.part === `node ${index}`;
      if (!removesNode) assert.deepEqual(listMarks(text), marks, where);
      assert.doesNotMatch(text, /^\t* /m, where);
      assert.doesNotMatch(text, seed % 2 === 0 ? /(?<!\r)\n/ : /\r/, where);
      const connected = play(
        text,
        linksOf(text).map((each) => ({ kind: 'connect-all', link: each })),
      );
      assert.deepEqual(listErrors(connected), [], where);
    }
  }
  assert.equal(accepted.size, 8);
});

test('a gesture on several nodes changes all of them in one edit, or none', () => {
  const aim = { part: 'node 0', others: ['node 2'] };
  const listVotes = (text: string): number[] => model(parse(text)).nodelist.map(({ votes }) => votes);
  const heavy = play(THREE, [set('node 2', 'votes', '3'), { kind: 'add-votes', votes: 1, ...aim }]);
  assert.deepEqual(listVotes(heavy), [2, 1, 4]);
  assert.deepEqual(listVotes(play(heavy, [{ kind: 'set', field: 'votes', value: '5', ...aim }])), [5, 1, 5]);
  const connected = play(THREE, [{ kind: 'connect', link: 5, ...aim }]);
  assert.deepEqual([linksOf(connected), addressesOn(connected, 1).split(' ').length], [[0, 1], 2]);
  assert.equal(addressesOn(play(THREE, [{ kind: 'remove', ...aim }]), 0), '10.0.0.12');
  assert.match(refusalOf(THREE, { kind: 'remove', part: 'node 0', others: ['node 1', 'node 2'] }), /at least one node/);
  assert.match(refusalOf(THREE, { kind: 'set', field: 'name', value: 'db', ...aim }), /its own name/);
});
