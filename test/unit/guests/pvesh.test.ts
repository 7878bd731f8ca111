/** Tests the output of pvesh, and the checks of `pvesm alloc`. The expected texts follow pve-common, src/PVE/CLIFormatter.pm. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planAllocation } from '../../../agent/changes/storage/volumes.ts';
import { formatAnswer, type Style } from '../../../agent/cli/guests/pvesh-output.ts';

const ROWS = [
  { node: 'no', mem: 1536, uptime: 694_805, level: '' },
  { node: 'a: b', level: '10' },
];
const USUAL: Style = { format: 'text', hasBorder: true, hasHeader: true, isHumanReadable: true, isUtf8: true };
const shown = (style: Partial<Style>, answer: Parameters<typeof formatAnswer>[0] = ROWS): string =>
  formatAnswer(answer, { node: 'text', mem: 'bytes', uptime: 'duration' }, { ...USUAL, ...style });

test('a table is sorted by its first column, with units and borders', () => {
  assert.equal(
    shown({}),
    `┌──────┬──────────┬─────────────┐
│ node │      mem │      uptime │
╞══════╪══════════╪═════════════╡
│ a: b │          │             │
├──────┼──────────┼─────────────┤
│ no   │ 1.50 KiB │ 1w 1d 1h 5s │
└──────┴──────────┴─────────────┘
`,
  );
  assert.match(shown({ isUtf8: false }), /^\+------\+-+\+-+\+\n\| node .*\n\+======\+/);
  assert.equal(shown({ hasBorder: false, hasHeader: false, isHumanReadable: false }), 'a: b      \nno   1536 694805\n');
  assert.equal(shown({}, []), '');
});

test('documents have sorted keys, and YAML keeps texts texts', () => {
  assert.equal(
    shown({ format: 'json' }),
    '[{"level":"","mem":1536,"node":"no","uptime":694805},{"level":"10","node":"a: b"}]\n',
  );
  assert.deepEqual(JSON.parse(shown({ format: 'json-pretty' })), ROWS);
  assert.equal(
    shown({ format: 'yaml' }),
    `---\n- level: ''\n  mem: 1536\n  node: "no"\n  uptime: 694805\n- level: "10"\n  node: "a: b"\n`,
  );
  assert.deepEqual([shown({}, 100), shown({ format: 'yaml' }, 100)], ['100\n', '--- 100\n']);
});

test('pvesm alloc reads sizes and formats as Proxmox VE does, and takes no name that leaves its folder', () => {
  const plan = (filename: string, size: string, format?: 'raw'): unknown => {
    const planned = planAllocation({ storage: 'local', vmid: 100, filename, size, format }, null);
    return planned.ok ? planned.value : planned.error;
  };
  assert.deepEqual(plan('vm-100-disk-0.qcow2', '4M'), { format: 'qcow2', bytes: 4 * 2 ** 20 });
  assert.deepEqual(plan('', '128'), { format: 'raw', bytes: 131_072 });
  for (const name of ['vm-100-disk-0', '../101/a.raw', 'a b.raw', 'a.iso'])
    assert.match(String(plan(name, '1G')), /unable to parse volume filename/);
  for (const size of ['1.5G', '4K', '', '0', '99999999999G']) assert.match(String(plan('a.raw', size)), /^size: /);
  assert.match(String(plan('a.qcow2', '1G', 'raw')), /different storage formats/);
});
