/** Tests the health check of storage.cfg and the other files of Proxmox VE that consist of sections. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { findNewTypes } from '../../../agent/core/guests/conf/proxmox-sections.ts';
import { questionsFor } from '../../../agent/core/read-host/full-check/questions.ts';
import { checked, proxmox } from './checked-cluster.ts';

test('a line that Proxmox VE ignores in a file of sections is a warning, and no value leaves the node', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'ringmaster-checkup-'));
  context.after(() => rmSync(root, { recursive: true }));
  for (const folder of ['ha', 'mapping']) mkdirSync(join(root, 'etc/pve', folder), { recursive: true });
  const node = { nodeId: 1, name: 'pve1', addresses: [] };
  const questions = questionsFor({ node, members: [], hasAgent: false, usesCorosync: true });
  const examine = (files: Readonly<Record<string, string>>): string[] => {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(root, 'etc/pve', name), text);
    const script = questions.find(({ name }) => name === 'tree')?.command ?? '';
    const tree = execFileSync('sh', ['-c', script], {
      env: { ...process.env, RINGMASTER_ROOT: root },
      encoding: 'utf8',
    });
    assert.doesNotMatch(tree, /secret/);
    return checked(proxmox({}, { tree })).findings.flatMap(({ evidence, id, message, severity }) =>
      id === 'unreadable-file' ? `${severity}: ${message} ${evidence.map(({ text }) => text).join(' ')}` : [],
    );
  };
  const good = {
    'storage.cfg': '# secret\ndir: local\n\tpath /var/lib/vz\n\n\ndrbd: plugin\n\t# why\n\tshared\n',
    'status.cfg': 'influxdb: metrics\n\ttoken secret\n',
    'ha/resources.cfg': 'vm: 100\n\tstate started\n\nct:101\n',
    'mapping/pci.cfg': 'gpu\n\tmap node=pve1\n\tmap node=pve2\n',
  };
  assert.deepEqual(examine(good), []);
  for (const [path, text, expected] of [
    ['storage.cfg', 'dir: local\n\nnfs nas\n\texport /a\n', /Line 3 is not a section header \(TYPE: ID\)[^.]*\.$/],
    ['storage.cfg', 'dir: local\n \nnfs: nas\n', /Line 3 has no empty line above it \(that line has a space.*"nas"/],
    ['status.cfg', 'influxdb: metrics\ntoken secret\n', /Line 2 is not indented/],
    ['ha/resources.cfg', 'vm: 100\n\n\tstate stopped\n', /Line 3 is indented, but follows no section header/],
    ['ha/resources.cfg', 'vm: 100\n\nvm: 100\n', /Line 3 repeats the ID "100"/],
    ['mapping/pci.cfg', 'my gpu\n\tmap node=pve1\n', /Line 1 is not a section header \(ID\)/],
  ] as const) {
    const [finding = '', ...others] = examine({ ...good, [path]: text });
    assert.ok(finding.startsWith(`warning: /etc/pve/${path} has an error.`) && others.length === 0, finding);
    assert.match(finding, expected);
  }
  assert.match(findNewTypes('storage.cfg', 'drbd: a\n', 'drbd: a\n\nnsf: b\n\nnfs: c\n').join(), /^"nsf" is not[^"]*$/);
});
