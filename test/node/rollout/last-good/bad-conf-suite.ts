/** A cluster survives mistakes that people make in corosync.conf: after each, all nodes lose their power and must form a ring again. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import type { EngineKind } from '../../../../agent/core/conf/engines.ts';
import { modelOf } from '../../../../agent/core/conf/read-model.ts';
import type { ConfRecord } from '../../../../agent/node/conf-record.ts';
import { removeKey, setConfigVersion, setValue } from '../../../../agent/core/conf/index.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab, type Outcome } from '../../lab-nodes.ts';

const NODES = ['pve1', 'pve2', 'pve3'] as const;
/** The cluster must be whole this long after the power returns. */
const BACK_MS = 60_000;
/** Longer than the nodes need to agree on a file and to install it. */
const SETTLED_MS = 2_500;

type Edit = (good: string) => string;
const inTotem =
  (name: string, value: string): Edit =>
  (good) =>
    setValue(good, 'totem', name, value);
const inQuorum =
  (name: string, value: string): Edit =>
  (good) =>
    setValue(good, 'quorum', name, value);
/** Changes the address of the third node. */
const addressed =
  (address: string): Edit =>
  (good) =>
    good.replace(/(ring0_addr: ).*\.3$/m, `$1${address}`);

const MISTAKES: readonly (readonly [name: string, edit: Edit])[] = [
  ['a name that cannot be resolved', addressed('nosuchhost')],
  ['an address that nobody has', addressed('10.255.255.3')],
  ['127.0.0.1 as the address of a node', addressed('127.0.0.1')],
  ['a multicast group as the address of a node', addressed('239.1.2.3')],
  ['an empty address', addressed('')],
  [
    'the addresses of two nodes swapped',
    (good) => good.replace(/\.2$/m, '.x').replace(/\.3$/m, '.2').replace(/\.x$/m, '.3'),
  ],
  ['the same address twice', (good) => good.replace(/\.3$/m, '.2')],
  [
    'a second link on one node only',
    (good) => good.replace(/^( *)(ring0_addr: .*\.3)$/m, '$1$2\n$1ring1_addr: 10.9.9.3'),
  ],
  ['the same node id twice', (good) => good.replace('nodeid: 3', 'nodeid: 2')],
  ['another id for a running node', (good) => good.replace('nodeid: 3', 'nodeid: 7')],
  ['a running node left out', (good) => good.replace(/ *node \{[^}]*nodeid: 3[^}]*\}\n/, '')],
  ['no nodelist', (good) => good.replace(/nodelist \{[\s\S]*?\n\}\n/, '')],
  ['no votes', (good) => good.replaceAll('quorum_votes: 1', 'quorum_votes: 0')],
  ['more expected votes than there are', inQuorum('expected_votes', '9')],
  ['two_node with three nodes', inQuorum('two_node', '1')],
  ['an unknown quorum provider', inQuorum('provider', 'corosync_votes')],
  ['a key file that is missing', inTotem('keyfile', '/etc/corosync/nokey')],
  ['a folder as key file', inTotem('keyfile', '/etc/corosync')],
  ['a cipher that does not exist', inTotem('crypto_cipher', 'aes999')],
  ['secauth: yes', inTotem('secauth', 'yes')],
  ['a netmtu that crashes Corosync', inTotem('netmtu', '10')],
  ['a token timeout of one millisecond', inTotem('token', '1')],
  ['an unknown transport', inTotem('transport', 'tcp')],
  ['no totem.version', (good) => removeKey(good, 'totem', 'version')],
  ['a link_mode that does not exist', inTotem('link_mode', 'fast')],
  ['a port beyond the last one', (good) => good.replace('linknumber: 0', 'linknumber: 0\n    mcastport: 70000')],
  ['debug: yes', (good) => good.replace('debug: off', 'debug: yes')],
  ['a comment behind config_version', (good) => good.replace(/(config_version: .*)/, '$1  # raised')],
  ['a brace that is never closed', (good) => good.replace(/\n\}\n/, '\n')],
  ['a line of 600 characters', (good) => `# ${'x'.repeat(600)}\n${good}`],
  ['an empty file', () => ''],
  ['something else altogether', () => '\0\x01\x02 PK\n'],
];

/** The text alone does not show these mistakes, so the tree takes the file. It refuses all others. */
const TAKEN_ON_BOTH = [
  'a name that cannot be resolved',
  'an address that nobody has',
  'the addresses of two nodes swapped',
  'another id for a running node',
  'a running node left out',
  'a key file that is missing',
  'a folder as key file',
  'secauth: yes',
];
const TAKEN: Readonly<Record<EngineKind, readonly string[]>> = {
  totem: TAKEN_ON_BOTH,
  corosync: [...TAKEN_ON_BOTH, 'two_node with three nodes', 'a token timeout of one millisecond'],
};

/** Mistakes that are also written into /etc/corosync of every node, where nothing checks the file before an engine starts. */
const ON_DISK = [
  'a name that cannot be resolved',
  'the addresses of two nodes swapped',
  'more expected votes than there are',
  'a key file that is missing',
  'a netmtu that crashes Corosync',
  'an empty file',
];

export function badConfSuite(engine: EngineKind): void {
  const skip = engine === 'corosync' ? whyNoCorosyncLab : whyNoLab;
  describe(`a cluster on ${engine} is back within 60 s after a power cut`, { skip }, () => {
    const lab = new LabNodes();
    let good = '';
    let version = 100;
    /** Both engines get the file from the same procedures, so each has a power cut with every second mistake. */
    const isForThisEngine = (_: unknown, index: number): boolean => index % 2 === (engine === 'corosync' ? 0 : 1);
    /** The good file with a new version and this mistake. */
    const next = (edit: Edit): string => {
      version += 1;
      return edit(setConfigVersion(good, version));
    };

    before(async () => {
      await lab.formed({ engine });
      good = lab.run('pve1', 'cat /etc/pve/corosync.conf');
    });
    after(() => lab.remove());

    const isTaken = ([name]: (typeof MISTAKES)[number]): boolean => TAKEN[engine].includes(name);
    const moveIntoTree = (text: string): Outcome =>
      lab.on(
        'pve1',
        `echo ${Buffer.from(text).toString('base64')} | base64 -d > /root/x; mv /root/x /etc/pve/corosync.conf`,
      );
    const files = (): string[] =>
      NODES.map((node) => lab.run(node, 'sha256sum /etc/pve/corosync.conf /etc/corosync/corosync.conf'));

    const recordOf = (node: string): ConfRecord =>
      JSON.parse(lab.run(node, 'cat /var/lib/ringmaster/last-good-conf.json')) as ConfRecord;
    const confOf = (node: string): string => lab.run(node, 'cat /etc/corosync/corosync.conf');
    /** The node has recorded its present file as the last good one. */
    const isProven = (node: string): boolean => recordOf(node).proven[0]?.text === confOf(node);
    const recordsOf = (): string =>
      NODES.map((node) => {
        const { proven, refused } = recordOf(node);
        const versions = [confOf(node), ...proven.map(({ text }) => text)].map(
          (text) => modelOf(text).totem.configVersion,
        );
        const status = lab.status(node);
        return `${node}: file and proven ${versions.join()}, runs ${status?.configVersion}, quorate ${status?.quorum.quorate}, refused ${refused?.reason}`;
      }).join('\n');

    const powerCut = async (whileOff: () => void = () => undefined): Promise<void> => {
      await lab.together(...NODES.map((node) => ['kill', node]));
      whileOff();
      await lab.together(...NODES.map((node) => ['start', node]));
      await until('quorum of all three nodes', BACK_MS, () => NODES.every((node) => lab.quorate(node, 3)));
      await until('a write to the tree', BACK_MS, () => lab.on('pve2', 'echo 1 > /etc/pve/proof').code === 0);
    };

    // Nothing changes, so these need no power cut.
    for (const [name, edit] of MISTAKES.filter((mistake) => !isTaken(mistake))) {
      test(`${name} is refused in /etc/pve/corosync.conf`, async () => {
        const before = files();
        const { code, err } = moveIntoTree(next(edit));
        assert.equal(code, 1, err);
        assert.match(err, /(error writing|failed to close) .*: Operation not permitted/);
        await until('the former files', 5_000, () => files().join() === before.join());
        assert.ok(lab.quorate('pve1', 3));
      });
    }

    // These tests must run first. The later ones can leave a change unfinished, which the nodes would install over the bad file.
    for (const name of ON_DISK.filter(isForThisEngine)) {
      test(`with ${name} put on the disk of every node`, async () => {
        const edit = MISTAKES.find(([mistake]) => mistake === name)?.[1] ?? assert.fail(name);
        const text = next(edit);
        // Otherwise the nodes start with an older file, then install that of the tree, and `pvecm status` has nothing to report.
        await until('a record of the good file on every node', BACK_MS, () => NODES.every(isProven), recordsOf);
        // A running node would put the tree's file back.
        await powerCut(() => {
          for (const node of NODES)
            writeFileSync(join(lab.directory, 'nodes', node, 'etc/corosync/corosync.conf'), text);
        });
        assert.match(lab.run('pve1', 'pvecm status'), /cannot be used: /);
      });
    }

    for (const [name, edit] of MISTAKES.filter(isForThisEngine).filter(isTaken)) {
      test(`with ${name} moved to /etc/pve/corosync.conf`, async () => {
        const { code, err } = moveIntoTree(next(edit));
        assert.equal(code, 0, err);
        await sleep(SETTLED_MS);
        // Corosync turns a token timeout of 1 ms into 651 ms with three nodes: a busy machine may lose the token for a moment.
        await until('the running cluster keeps its quorum', 3_000, () => lab.status('pve1')?.quorum.quorate === true);
        await powerCut();
      });
    }

    test('with corosync.conf removed from every node', async () => {
      for (const node of NODES) lab.run(node, 'rm /etc/corosync/corosync.conf');
      await powerCut();
    });
  });
}
