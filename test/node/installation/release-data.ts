/** The data that a released agent stores before an upgrade, and that the present one must still have. */
import assert from 'node:assert/strict';
import type { EndedApply } from '../../../agent/rpc/api.ts';
import type { LabNodes } from '../lab-nodes.ts';
import { NODES } from './upgrade-writers.ts';

export const applyToken = (token: number): string =>
  `sed '/^ *token:/d; s/^\\( *\\)version: 2$/&\\n\\1token: ${token}/; s/config_version: .*/config_version: ${token}/' /etc/pve/corosync.conf > /root/new.conf && pvecm conf apply /root/new.conf --yes`;

export function storeData(lab: LabNodes): void {
  lab.run('pve2', 'echo first > /etc/pve/kept.cfg && echo second > /etc/pve/kept.cfg');
  lab.run('pve2', applyToken(2500));
}

export function assertDataKept(lab: LabNodes): void {
  for (const node of NODES) assert.equal(lab.run(node, 'cat /etc/pve/kept.cfg'), 'second\n');
  const versions = lab.run('pve2', 'pvecm history kept.cfg').match(/^[\da-f]{10}\b/gm) ?? [];
  assert.ok(
    versions.some((id) => lab.run('pve2', `pvecm history --show ${id}`) === 'first\n'),
    versions.join(),
  );
  const { ended } = JSON.parse(lab.run('pve2', 'pvecm conf history --json')) as { ended: EndedApply[] };
  assert.equal(ended.find(({ after: text }) => text.includes('token: 2500'))?.outcome, 'confirmed');
}

/** Run on a node with the present agent, beside `older`. */
export function assertChangesRefused(lab: LabNodes, node: string, older: string): void {
  const refusal = new RegExp(`The agent on ${older} \\(0\\.\\d\\.0\\) is older than this version of Ringmaster`);
  for (const command of [
    applyToken(2600),
    'pvecm rolling reboot',
    'pvecm rekey',
    'pvecm ha standby pve3',
    'pvesm add dir more --path /tmp',
  ]) {
    const { code, err } = lab.on(node, command);
    assert.match(err, refusal, command);
    assert.notEqual(code, 0, command);
  }
  for (const command of ['pvecm status', 'pvecm doctor']) assert.match(lab.on(node, command).out, refusal, command);
}
