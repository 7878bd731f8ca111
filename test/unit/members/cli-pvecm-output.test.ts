import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { formatFile, formatRecent } from '../../../agent/cli/file-system/pvecm-history.ts';
import { formatTasks } from '../../../agent/cli/health/pvecm-log.ts';
import {
  formatAbsent,
  formatDate,
  formatNodes,
  formatHistory,
  formatReadOnly,
  formatStatus,
} from '../../../agent/cli/pvecm-output.ts';
import { longOption } from '../../../agent/cli/run-pvecm.ts';
import { parseTicket } from '../../../agent/cli/members/pvecm-add.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { visibleText } from '../../../agent/core/visible-text.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';

/** The cluster of pvecm(1), "Cluster status after adding 4 nodes", seen from its second node. */
const status: EngineStatus = {
  engine: 'totem',
  state: { kind: 'operational' },
  clusterName: 'hp',
  configVersion: 4,
  transport: 'udpu',
  localNode: nodeId(2),
  ringId: { representative: nodeId(1), sequence: 0x1928 },
  members: [1, 2, 3, 4].map((id) => ({
    nodeId: nodeId(id),
    name: `hp${id}`,
    votes: 1,
    addresses: [{ link: 0, address: `192.168.15.9${id}` }],
    state: 'member',
    local: id === 2,
  })),
  links: [],
  quorum: { quorate: true, expectedVotes: 4, highestExpected: 4, totalVotes: 4, quorum: 3, flags: ['Quorate'] },
};

const shownStatus = `Quorum information
~~~~~~~~~~~~~~~~~~
Date:             Mon Apr 20 12:30:13 2015
Quorum provider:  corosync_votequorum
Nodes:            4
Node ID:          0x00000002
Ring ID:          1.1928
Quorate:          Yes

Votequorum information
~~~~~~~~~~~~~~~~~~~~~~
Expected votes:   4
Highest expected: 4
Total votes:      4
Quorum:           3
Flags:            Quorate

Membership information
~~~~~~~~~~~~~~~~~~~~~~
    Nodeid      Votes Name
0x00000001          1 192.168.15.91
0x00000002          1 192.168.15.92 (local)
0x00000003          1 192.168.15.93
0x00000004          1 192.168.15.94
`;

describe('pvecm output', () => {
  test('status has the sections, labels and columns of the manual page', () => {
    assert.equal(formatStatus(status, new Date(2015, 3, 20, 12, 30, 13)), shownStatus);
  });

  test('nodes lists ids in decimal and names', () => {
    assert.equal(
      formatNodes(status),
      `Membership information
~~~~~~~~~~~~~~~~~~~~~~
    Nodeid      Votes Name
         1          1 hp1
         2          1 hp2 (local)
         3          1 hp3
         4          1 hp4
`,
    );
  });

  test('an absent node is neither listed nor counted', () => {
    const members = status.members.map((member) =>
      member.nodeId === 4 ? { ...member, state: 'absent' as const } : member,
    );
    const text = formatStatus({ ...status, members }, new Date());
    assert.match(text, /^Nodes: {12}3$/m);
    assert.doesNotMatch(text, /192\.168\.15\.94/);
  });

  test('a node that left the ring is told with the time and the reason', () => {
    const left = { atMs: new Date(2015, 3, 20, 3, 0, 7).getTime(), reason: 'its engine was stopped' };
    const members = status.members.map((member) =>
      member.nodeId === 4 ? { ...member, state: 'absent' as const, left } : member,
    );
    assert.equal(
      formatAbsent({ members }),
      '\nOffline nodes\n~~~~~~~~~~~~~\n         4 hp4: its engine was stopped (Mon Apr 20 03:00:07 2015)\n',
    );
    assert.equal(formatAbsent(status), '');
  });

  test('without quorum it says that activity is blocked', () => {
    const quorum = { ...status.quorum, quorate: false, flags: [] };
    const text = formatStatus({ ...status, quorum }, new Date());
    assert.match(text, /^Quorate: {10}No$/m);
    assert.match(text, /^Quorum: {11}3 Activity blocked$/m);
    assert.match(text, /^Flags:$/m);
  });

  test('a read-only tree is shown with its reason', () => {
    assert.equal(
      formatReadOnly({ writability: { kind: 'read-only', reason: 'The disk failed.' } }),
      '\nFile system\n~~~~~~~~~~~\n/etc/pve is read-only on this node. The disk failed.\n',
    );
    assert.equal(formatReadOnly({ writability: { kind: 'writable' } }), '');
    assert.match(formatReadOnly(null), /pmxcfs is not responding on this node/);
  });

  test('days below ten are padded with a space, as asctime does', () => {
    assert.equal(formatDate(new Date(2024, 0, 5, 3, 4, 5)), 'Fri Jan  5 03:04:05 2024');
  });
});

describe('pvecm command line', () => {
  test('long options may have one dash; values and addresses are not changed', () => {
    const given = ['-ring0_addr', '10.0.0.1', '-votes=2', '--nodeid', '3', '-h', '-1', 'add'];
    assert.deepEqual(given.map(longOption), [
      '--ring0_addr',
      '10.0.0.1',
      '--votes=2',
      '--nodeid',
      '3',
      '-h',
      '-1',
      'add',
    ]);
  });

  test('a ticket is the last line, whatever the login shell printed before', () => {
    const ticket = { clusterName: 'lab', engine: 'totem', nodeId: 4, conf: 'totem {\n}\n', authkey: null };
    assert.deepEqual(parseTicket(`Welcome!\n{"motd":1}\n${JSON.stringify(ticket)}\n`), ticket);
  });

  test('any other output of the member is refused', () => {
    for (const output of [
      '',
      'bash: pvecm: not found',
      '{}',
      '{"clusterName":"x","engine":"other","nodeId":1,"conf":"","authkey":null}',
    ]) {
      assert.throws(
        () => parseTicket(output),
        /the (cluster )?member did not return (the join information|valid JSON)/,
      );
    }
  });
});

describe('names of files and people', () => {
  const shown = ['Bücher für Zoë.txt', "o'neill & sons", '50 % $HOME'];
  const hidden = [
    'a\nversion 9 confirmed',
    'a\r\n2026-12-24 done',
    '\u001b[2Jx',
    'abc\u202efdp.exe',
    'tab\there',
    'a\u2028b',
  ];
  const version = {
    id: 'v1',
    bytes: 5,
    writtenMs: 0,
    writer: 'pve1',
    end: 'renamed' as const,
    endedMs: 1,
    endedBy: 'pve1',
    leftOut: 0,
    lines: null,
  };
  const apply = {
    id: 'a',
    leader: 'pve1',
    startedMs: 0,
    endedMs: 1,
    fromVersion: 1,
    version: 2,
    method: 'reload' as const,
    outcome: 'reverted' as const,
    before: '',
    after: '',
  };
  const task = {
    format: 1 as const,
    id: 'a',
    kind: 'join',
    node: 'pve1',
    startedMs: 0,
    endedMs: 1,
    outcome: 'failed' as const,
  };
  /** Each function prints the name, and must print the same number of lines for every name. */
  const printers: Readonly<Record<string, (name: string) => string>> = {
    'pvecm history': (name) => formatRecent([{ ...version, path: name, renamedTo: name }]),
    'pvecm history FILE': (name) => formatFile(name, 'kept', 0, [{ ...version, path: name, renamedTo: name }]),
    'pvecm log': (name) =>
      formatTasks(
        [
          {
            ...task,
            title: name,
            by: name,
            from: null,
            detail: name,
            steps: [{ title: name, state: 'done' as const, output: [] }],
          },
        ],
        true,
      ),
    'pvecm conf history': (name) =>
      formatHistory([{ ...apply, author: name, by: name, reason: name, changes: [name] }]),
  };
  for (const [command, print] of Object.entries(printers)) {
    test(`stay on their line in ${command}, and command no terminal`, () => {
      const lines = print('x').split('\n').length;
      for (const name of shown) assert.ok(print(name).includes(name), name);
      for (const name of hidden) {
        assert.equal(print(name).split('\n').length, lines, JSON.stringify(name));
        assert.equal(print(name), visibleText(print(name)));
      }
    });
  }
});
