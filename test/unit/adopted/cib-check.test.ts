/** Tests that the plan of a join finds every old CIB of the host. The hosts are folders, on which the real script runs. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { checkCib } from '../../../electron/host/drivers/pacemaker/membership/cib-check.ts';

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
  const {
    check: { state, detail },
    losses,
  } = await checkCib(newcomer, members);
  return [`${state}: ${detail}`, ...losses].join(' ');
};

test('a host without a CIB passes, and so does a fresh Debian', async () => {
  assert.match(await check(host('hp4', {})), /^pass/);
  const files = { 'cib.xml': cib(5), 'cib.xml.sig': 'digest', 'cib-1.raw': cib(0), 'cib-1.raw.sig': 'digest' };
  assert.match(await check(host('hp4', files, cib(5))), /^pass/);
});

test('a CIB with resources is named as a loss at any epoch', async () => {
  for (const epoch of [3, 40])
    assert.match(
      await check(host('hp4', { 'cib.xml': cib(epoch, WEB) })),
      /^warn: .*The old CIB of hp4, which has resources, is removed .*A backup is kept in \/var\/lib\/ringmaster-backups/,
    );
});

test('an empty CIB is removed too, because its epoch could win', async () => {
  assert.match(await check(host('hp4', { 'cib.xml': cib(13) })), /^pass: .*The old CIB of hp4 is removed/);
  assert.doesNotMatch(await check(host('hp4', {})), /is removed/);
});

test('a backup of cib.xml counts too, and a Pacemaker that manages resources is not stopped', async () => {
  assert.match(await check(host('hp4', { 'cib-7.raw': cib(40, WEB) })), /^warn: .*which has resources/);
  assert.match(await check(host('hp4', {}, cib(40, WEB))), /^fail: Pacemaker is running on hp4 and manages resources/);
});

test('no answer is not "no CIB"', async () => {
  assert.match(await check({ name: 'hp4', shell: () => Promise.reject(new Error('timeout')) }), /^fail: .*timeout/);
  assert.match(await check({ name: 'hp4', shell: async () => '' }), /^fail: .*incomplete/);
  assert.match(await check(host('hp4', { 'cib.xml': 'damaged' })), /^warn: .*is removed/);
  assert.match(await check(host('hp4', {}, '')), /^fail: Pacemaker is running on hp4 and is not responding/);
});

test('Pacemaker must run on the members if they have resources', async () => {
  const stopped = [host('hp1', { 'cib.xml': cib(6, WEB) })];
  assert.match(await check(host('hp4', {}), stopped), /^fail: Pacemaker is stopped on every member/);
  assert.match(await check(host('hp4', { 'cib.xml': cib(5) }), [host('hp1', {})]), /^pass/);
});
