import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { editHostsFile, hasAddress, hasName, isNameOf, parseHostsFile } from '../../../agent/core/conf/hosts-file.ts';
import { withAddress, withNames } from '../../../agent/core/conf/hosts-file.ts';

const TEXT = [
  '# 10.0.0.9 old',
  '  10.0.0.1\tPVE1.example  pve1# rack 2',
  'fd00:0::1 pve1\r',
  '10.0.0.2',
  '10.3 short',
  'pve4 10.0.0.4',
  '',
].join('\n');

describe('/etc/hosts', () => {
  it('has only the lines that glibc reads', () => {
    assert.deepEqual(
      parseHostsFile(TEXT).map(({ address, names }) => [address, ...names]),
      [
        ['10.0.0.1', 'PVE1.example', 'pve1'],
        ['fd00:0::1', 'pve1'],
      ],
    );
  });

  it('compares names without case, and addresses in any spelling', () => {
    const entries = parseHostsFile(TEXT);
    assert.deepEqual(
      entries.map((entry) => [hasName(entry, 'pve1.EXAMPLE'), hasAddress(entry, 'FD00::1')]),
      [
        [true, false],
        [false, true],
      ],
    );
    assert.deepEqual(
      ['PVE1', 'pve1.example', 'pve11', 'pve1-ipmi', 'a.pve1'].filter((name) => isNameOf(name, 'pve1')),
      ['PVE1', 'pve1.example'],
    );
  });

  it('keeps the spacing, the comments and all other lines in an edit', () => {
    const edit = (change: Parameters<typeof editHostsFile>[1]): string[] => editHostsFile(TEXT, change).split('\n');
    const lines = TEXT.split('\n');
    assert.deepEqual(
      edit((entry) => withAddress(entry, '10.1.1.1')),
      lines.toSpliced(1, 2, '  10.1.1.1\tPVE1.example  pve1# rack 2', '10.1.1.1 pve1\r'),
    );
    assert.deepEqual(
      edit((entry) => withNames(entry, [...entry.names, 'db1'])),
      lines.toSpliced(1, 2, '  10.0.0.1\tPVE1.example  pve1 db1# rack 2', 'fd00:0::1 pve1 db1\r'),
    );
    assert.deepEqual(
      edit((entry) => (entry.names.length > 1 ? withNames(entry, ['db1']) : null)),
      lines.toSpliced(1, 2, '  10.0.0.1\tdb1# rack 2'),
    );
  });
});
