/** The ring of a draft: its marks, its blocks, the edits that it makes, and its answer to "What if". */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { addNode, diagnose, newConf, removeNode, setValue } from '../../../agent/core/conf/index.ts';
import { lineChanges } from '../../../agent/core/conf/line-changes.ts';
import { nextLink, withLink, withoutLink } from '../../../agent/core/conf/link-edits.ts';
import {
  linkSetting,
  nodeSetting,
  withQuorumFlag,
  withSetting,
  withTyped,
} from '../../../agent/core/conf/setting-edits.ts';
import type { Result } from '../../../agent/core/result.ts';
import { likeAddress } from '../../../renderer/features/addresses/address-offers.ts';
import { draftRing, partsAt } from '../../../renderer/features/configuration/canvas/draft-ring.ts';
import { votesWithout } from '../../../renderer/features/configuration/canvas/what-if.ts';
import { versionNotes } from '../../../renderer/features/configuration/version-note.ts';

const upTo = (length: number): number[] => Array.from({ length }, (_, index) => index);
const conf = (nodes: number, links = 2, transport = 'knet'): string =>
  newConf({
    clusterName: 'c',
    transport,
    secauth: transport === 'knet' ? 'on' : 'off',
    nodes: upTo(nodes).map((index) => ({
      nodeId: index + 1,
      name: `n${index + 1}`,
      votes: 1,
      addresses: upTo(links).map((link) => ({ link, address: `10.0.${link}.${index + 1}` })),
    })),
  });
const value = (made: Result<string, string>): string => (made.ok ? made.value : assert.fail(made.error));
const onLink = (nodes: number, link: number) =>
  new Map(upTo(nodes).map((index) => [index + 1, `10.0.${link}.${index + 1}`]));
const lineOf = (text: string, words: string): number => text.split('\n').findIndex((line) => line.includes(words)) + 1;
const THREE = conf(3);
const withQDevice = (text: string): string =>
  text.replace(
    'corosync_votequorum\n',
    '$&  device {\n    model: net\n    votes: 1\n    net {\n      host: w\n    }\n  }\n',
  );

function marks(text: string, origin = THREE): string[] {
  const { nodes, links, quorum, qdevice } = draftRing(origin, text);
  const parts = [
    ...nodes.map((node) => ({ ...node, key: node.label })),
    ...links,
    quorum,
    ...(qdevice === null ? [] : [qdevice]),
  ];
  return parts.flatMap(({ key, mark }) => (mark === null ? [] : `${key} ${mark}`));
}

describe('the marks of the ring', () => {
  test('a comment or a timeout marks nothing', () => {
    assert.deepEqual(marks(`# ours\n${setValue(THREE, 'totem', 'token', '5000')}`), []);
  });

  test('votes mark their node, and an address marks its node and its link', () => {
    const heavy = withSetting(THREE, nodeSetting(1, 'quorum_votes'), '5');
    assert.deepEqual(marks(heavy), ['n2 changed']);
    assert.equal(draftRing(THREE, heavy).nodes[1]?.votesBefore, 1);
    assert.deepEqual(marks(THREE.replace('10.0.1.3', '10.0.1.9')), ['n3 changed', 'link 1 changed']);
  });

  test('a removed node keeps its place, and a new one takes that of its id', () => {
    const without = value(removeNode(THREE, 2));
    assert.deepEqual(marks(without), ['n2 removed']);
    assert.deepEqual(
      draftRing(THREE, without).nodes.map(({ label }) => label),
      ['n1', 'n2', 'n3'],
    );
    const again = value(addNode(without, { nodeId: 2, name: 'new', votes: 1, addresses: [] }));
    assert.deepEqual(marks(again, without), ['new added']);
    assert.deepEqual(
      draftRing(without, again).nodes.map(({ label }) => label),
      ['n1', 'new', 'n3'],
    );
  });

  test('nodes without names and ids, as Corosync 2 takes them, are known by their addresses', () => {
    const bare = THREE.replace(/^ +(name|nodeid): .*\n/gm, '');
    assert.deepEqual(marks(withSetting(bare, nodeSetting(1, 'quorum_votes'), '2'), bare), ['10.0.0.2 changed']);
    assert.equal(nextLink(bare, 'corosync2').ok, false);
  });

  test('a whole link is marked on the link alone', () => {
    assert.deepEqual(marks(value(withLink(THREE, 2, onLink(3, 2)))), ['link 2 added']);
    assert.deepEqual(marks(value(withoutLink(THREE, 0))), ['link 0 removed']);
    assert.deepEqual(marks(withSetting(THREE, linkSetting(1, 'knet_link_priority'), '9')), ['link 1 changed']);
  });

  test('the rule of quorum and the QDevice have marks of their own', () => {
    assert.deepEqual(marks(withQuorumFlag(THREE, 'wait_for_all', true)), ['quorum changed']);
    const four = conf(4);
    const withQDeviceVote = withQDevice(four);
    assert.deepEqual(marks(withQDeviceVote, four), ['qdevice added']);
    assert.deepEqual(marks(four, withQDeviceVote), ['qdevice removed']);
  });

  test('a line belongs to its node, its link or the quorum', () => {
    const at = (words: string): string[] => partsAt(draftRing(THREE, THREE), lineOf(THREE, words));
    assert.deepEqual(at('name: n2'), ['node 1']);
    assert.deepEqual(at('10.0.1.3'), ['node 2', 'link 1']);
    assert.deepEqual(at('linknumber: 0'), ['link 0']);
    assert.deepEqual(at('provider'), ['quorum']);
    assert.deepEqual(at('debug'), []);
  });
});

describe('the edits of the ring', () => {
  const commented = conf(32, 7).replaceAll('  node {\n', '  # rack 4\n  node {\n    # new card in May\n');

  test('at 32 nodes the eighth link only adds lines, and its removal gives the text back', () => {
    assert.deepEqual(nextLink(commented, 'corosync3'), { ok: true, value: 7 });
    const full = value(withLink(commented, 7, onLink(32, 7)));
    assert.deepEqual([...new Set(lineChanges(commented, full).map(({ mark }) => mark))], ['added']);
    assert.deepEqual(
      diagnose(full, { proxmox: true }).filter(({ severity }) => severity === 'error'),
      [],
    );
    assert.equal(value(withoutLink(full, 7)), commented);
    assert.deepEqual(nextLink(full, 'corosync3'), { ok: false, error: 'all eight links are in use' });
  });

  test('without knet a second link brings its rrp_mode, and Corosync 3 has none', () => {
    const single = conf(3, 1, 'udpu');
    assert.equal(nextLink(single, 'corosync3').ok, false);
    const two = value(withLink(single, 1, onLink(3, 1)));
    assert.deepEqual(
      diagnose(two, { dialect: 'bundled' }).filter(({ severity }) => severity === 'error'),
      [],
    );
    assert.equal(nextLink(two, 'bundled').ok, false);
    assert.equal(value(withoutLink(two, 1)), single);
  });

  test('a switch of the quorum that is pressed twice leaves the text as it was', () => {
    for (const flag of ['two_node', 'auto_tie_breaker', 'last_man_standing', 'wait_for_all'] as const)
      assert.equal(withQuorumFlag(withQuorumFlag(commented, flag, true), flag, false), commented, flag);
    // two_node switches wait_for_all on, so switching that off takes a line.
    assert.match(withQuorumFlag(withQuorumFlag(conf(2), 'two_node', true), 'wait_for_all', false), /wait_for_all: 0/);
  });

  test('typed text stays one value', () => {
    for (const typed of ['1 }', 'a\nnodeid: 9', 'node {'])
      assert.equal(withTyped(THREE, nodeSetting(0, 'ring0_addr'), typed).ok, false, typed);
  });

  test('an address is guessed only from one that keeps its last number', () => {
    const [first, second] = draftRing(THREE, THREE).nodes;
    assert.ok(first !== undefined && second !== undefined);
    assert.equal(likeAddress(second, first, '172.16.0.1'), '172.16.0.2');
    assert.equal(likeAddress(second, first, 'fd00::1'), 'fd00::2');
    assert.equal(likeAddress(second, first, '172.16.0.11'), null);
    assert.equal(likeAddress(second, first, 'storage1'), null);
  });
});

test('what if: nodes, links and the QDevice fail together', () => {
  const after = (text: string, ...failed: string[]): string => {
    const { cutOff, quorate, totalVotes } = votesWithout(
      draftRing(text, text),
      { dialect: 'corosync3', hasTree: false },
      failed,
    );
    return `${totalVotes} ${quorate} ${cutOff.length}`;
  };
  assert.equal(after(THREE, 'node 0', 'link 1'), '2 true 0');
  assert.equal(after(THREE, 'node 0', 'node 2'), '1 false 0');
  assert.equal(after(conf(3, 1), 'link 0'), '1 false 2');
  assert.equal(after(withSetting(THREE, nodeSetting(1, 'quorum_votes'), '5'), 'node 1'), '2 false 0');
  assert.equal(after(withQDevice(conf(2)), 'node 0'), '2 true 0');
  assert.equal(after(withQDevice(conf(2)), 'node 0', 'qdevice'), '1 false 0');
});

test('two nodes with the same ID expect two votes', () => {
  const text = withSetting(conf(2), nodeSetting(1, 'nodeid'), '1');
  const { expectedVotes, totalVotes } = votesWithout(
    draftRing(text, text),
    { dialect: 'corosync3', hasTree: false },
    [],
  );
  assert.deepEqual([totalVotes, expectedVotes], [2, 2]);
});

test('the line of config_version shows the old and the new number', () => {
  const shown = (text: string, to: number, why: string | null = null): string => {
    const notes = versionNotes(text, { from: 1, to, why });
    const line = text.split('\n')[(notes[0]?.line ?? 0) - 1] ?? '';
    return notes
      .reduceRight((made, { column, text: note }) => made.slice(0, column - 1) + note + made.slice(column - 1), line)
      .trim();
  };
  assert.equal(shown(THREE, 2), 'config_version: 1 → 2');
  assert.equal(shown(THREE, 3, 'Version 2 was rolled back.'), 'config_version: 1 → 3  Version 2 was rolled back.');
  assert.equal(shown(THREE.replace('config_version: 1', 'config_version: 9'), 9), 'config_version: 1 → 9');
  assert.equal(shown(THREE.replace('  config_version: 1\n', ''), 2), 'totem {  + config_version: 2');
});
