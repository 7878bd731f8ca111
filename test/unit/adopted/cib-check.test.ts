/** Tests that no host joins whose CIB could replace the cluster's. The hosts are folders, on which the real script runs. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkCib } from '../../../electron/host/drivers/adopted/pacemaker/cib-check.ts';

const cib = (epoch: number, resources = '', adminEpoch = 0): string =>
  `<cib crm_feature_set="3.16.2" admin_epoch="${adminEpoch}"\n  epoch="${epoch}" num_updates="0">\n<configuration><resources>${resources}</resources></configuration></cib>`;
const WEB = '<primitive id="web" class="ocf" provider="pacemaker" type="Dummy"/>';

/** `running`: what cibadmin prints; null when Pacemaker is stopped. */
const host = (name: string, files: Readonly<Record<string, string>>, running: string | null = null) => ({
  name,
  shell: async (script: string): Promise<string> => {
    const root = mkdtempSync(join(tmpdir(), 'ringmaster-cib-'));
    try {
      mkdirSync(join(root, 'cib'));
      for (const [file, text] of Object.entries(files)) writeFileSync(join(root, 'cib', file), text);
      const tools = `pidof() { ${running !== null}; }; timeout() { printf %s "$RUNNING"; }`;
      const options = { cwd: root, encoding: 'utf8', env: { ...process.env, RUNNING: running ?? '' } } as const;
      const output = execFileSync('sh', ['-c', `${tools}\n${script.replaceAll('/var/lib/pacemaker/', './')}`], options);
      return output.replaceAll('./cib/', '/var/lib/pacemaker/cib/');
    } finally {
      rmSync(root, { recursive: true });
    }
  },
});

const member = host('hp1', { 'cib.xml': cib(12, WEB) }, cib(12, WEB));
const check = async (newcomer: ReturnType<typeof host>, members = [member]): Promise<string> => {
  const { state, detail } = await checkCib(newcomer, members, true);
  return `${state}: ${detail}`;
};

test('a host without a CIB passes, and so does a fresh Debian', async () => {
  assert.match(await check(host('hp4', {})), /^pass/);
  const files = { 'cib.xml': cib(5), 'cib.xml.sig': 'digest', 'cib-1.raw': cib(0), 'cib-1.raw.sig': 'digest' };
  assert.match(await check(host('hp4', files, cib(5))), /^pass/);
});

test('a CIB with resources fails at any epoch, with its path and the command that moves it', async () => {
  for (const epoch of [3, 40])
    assert.match(
      await check(host('hp4', { 'cib.xml': cib(epoch, WEB) })),
      /^fail: hp4 has resources in the CIB in \/var\/lib\/pacemaker\/cib\/cib\.xml.* mv \/var\/lib\/pacemaker\/cib\/\* /,
    );
});

test('an empty CIB fails unless it is older than the cluster’s', async () => {
  for (const text of [cib(12), cib(13), cib(1, '', 1)])
    assert.match(await check(host('hp4', { 'cib.xml': text })), /^fail: .*could replace .*epoch 12/);
  assert.match(await check(host('hp4', { 'cib.xml': cib(11) })), /^pass/);
  assert.match(await check(host('hp4', { 'cib.xml': cib(99) }), [host('hp1', {}, cib(5, WEB, 1))]), /^pass/);
});

test('an example cluster that has only just started counts with the epoch that it will reach', async () => {
  assert.match(await check(host('hp4', {}, cib(0)), [host('hp1', {}, cib(3, WEB))]), /^fail/);
});

test('deleting cib.xml is not enough: a backup and a running Pacemaker count too', async () => {
  assert.match(await check(host('hp4', { 'cib-7.raw': cib(40, WEB) })), /^fail: .*cib-7\.raw/);
  assert.match(await check(host('hp4', {}, cib(40, WEB))), /^fail: .*running Pacemaker/);
});

test('no answer is not "no CIB"', async () => {
  assert.match(await check({ name: 'hp4', shell: () => Promise.reject(new Error('timeout')) }), /^fail: .*timeout/);
  assert.match(await check({ name: 'hp4', shell: async () => '' }), /^fail: .*incomplete/);
  assert.match(await check(host('hp4', { 'cib.xml': 'damaged' })), /^fail: hp4 cannot read/);
  assert.match(await check(host('hp4', {}, '')), /^fail: hp4 cannot read/);
  assert.match(await check(host('hp4', { 'cib.xml': cib(5) }), [host('hp1', {}, '')]), /^fail: .*not responding/);
});

test('Pacemaker must run on the members if they have resources', async () => {
  const stopped = [host('hp1', { 'cib.xml': cib(6, WEB) })];
  assert.match(await check(host('hp4', {}), stopped), /^fail: Pacemaker is stopped on every member/);
  assert.match(await check(host('hp4', { 'cib.xml': cib(5) }), [host('hp1', {})]), /^pass/);
});
