/** A report of a folder that stands for a node: the real scripts read it, and GNU tar unpacks the archive. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { after, test } from 'node:test';
import { gunzipSync, gzipSync } from 'node:zlib';
import { explainFiles, type SavedFile } from '../../../agent/core/incidents/explain-files.ts';
import { collectReport } from '../../../agent/core/support-report/collect.ts';
import { withoutNotes } from '../../../agent/core/support-report/node-files.ts';
import { SecretFilter } from '../../../agent/core/support-report/secrets.ts';
import { cut } from '../incidents/incident-logs.ts';
import { PLANTED_FILES, PLANTED_MESSAGES, SECRET_MARK } from './planted-secrets.ts';

const FIXTURES = join(import.meta.dirname, '../../fixtures/incidents');
const root = mkdtempSync(join(tmpdir(), 'ringmaster-report-'));
after(() => rmSync(root, { recursive: true, force: true }));

const saved = (name: string, contents: Uint8Array | string): SavedFile => ({
  name,
  writtenMs: Date.now(),
  read: () => [Buffer.from(contents)],
});
const leaks = (text: string): string[] => text.split(/[\n\0]/).filter((line) => SECRET_MARK.test(line));
async function summaries(files: readonly SavedFile[]): Promise<string[] | string> {
  const found = await explainFiles(files);
  return found.ok ? found.value.incidents.map(({ summary }) => summary) : found.error.message;
}

test('secrets leave lines of logs, settings of Pacemaker and corosync.conf', () => {
  const filter = new SecretFilter();
  filter.learn(PLANTED_FILES['etc/pve/storage.cfg'] ?? '');
  const lines = [
    ...PLANTED_MESSAGES.map((message) => `2026-12-26T13:02:41.000000+00:00 pve1 pvedaemon[7]: ${message}`),
    '<nvpair id="a" name="password" value="a &quot; Zq9v"/>',
    '<nvpair value="Zq9w" id="b" name="snmp_priv_passwd"/>',
    '<nvpair id="c" name="token" value="Zq9x"/>',
    '  key: Zq9y',
    'totem.key (str) = Zq9z',
  ];
  assert.deepEqual(leaks(filter.text(lines.join('\n'))), []);
});

test('secrets leave the options of agents, the recipients of alerts and the logged changes of guests', () => {
  for (const line of [
    '<nvpair id="a" name="hexadecimal_kg" value="Zq9a"/>',
    '<nvpair id="a" name="bindpw" value="Zq9b"/>',
    '<recipient id="r" value="https://hooks.example.org/services/T0/Zq9c"/>',
    "stderr: [ /usr/bin/snmpget -v '3' -A 'Zq9d' -X 'Zq9e' 192.0.2.9 ]",
    '<root@pam> update VM 100: -memory 512 -description log in with Zq9f',
    '\tapitoken Zq9g',
    'smbclient //nas/vm -U ann%Zq9h',
    'Command line: ro netroot=iscsi:ann:Zq9i@192.0.2.9::::iqn.2026-01.example:root',
    'subscriptionKey=Zq9j',
  ])
    assert.doesNotMatch(new SecretFilter().text(line), SECRET_MARK);
});

test('what Corosync calls a token or a key stays', () => {
  const lines = [
    '  token: 3000',
    '  token_retransmits_before_loss_const: 10',
    '  secauth: on',
    '  keyfile: /etc/corosync/authkey',
    'runtime.config.totem.token (u32) = 3650',
    'corosync[7]:   [TOTEM ] Token has not been received in 2737 ms',
    'corosync[7]:   [MAIN  ] Could not open /etc/corosync/authkey: No such file or directory',
    '<nvpair id="d" name="pcmk_host_list" value="pve1"/>',
  ].join('\n');
  assert.equal(new SecretFilter().text(lines), lines);
});

test('a report has the allowed files without their secrets, names a silent node, and is explained like its logs', async () => {
  const fixture = (name: string): string => readFileSync(join(FIXTURES, 'pacemaker', name), 'utf8');
  const files = {
    ...PLANTED_FILES,
    'etc/corosync/authkey': 'Zq9',
    'etc/corosync/corosync.conf': fixture('corosync.conf'),
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  }
  symlinkSync(join(root, 'etc/corosync/authkey'), join(root, 'etc/network/interfaces.d/link'));
  // The tools of this machine are no part of the test.
  const shell = (script: string): Buffer =>
    execFileSync('sh', ['-c', script.replace(/^ask (?!'the files)[^]*?<\/dev\/null$/gm, '')], {
      env: { ...process.env, RINGMASTER_ROOT: root },
    });
  const names = ['pve1', 'pve2', 'pve3'];
  const { archive, contents, fileName } = await collectReport({
    cluster: '../a b',
    nodelist: [],
    sources: [
      ...names.map((node) => ({
        node,
        run: async (script: string) =>
          script.includes('--show-cursor')
            ? gzipSync(`${fixture(`${node}.log`)}-- End --\n`)
            : node === 'pve1'
              ? shell(script)
              : gzipSync('-- End --\n'),
      })),
      { node: 'pve4', run: () => Promise.reject(new Error('no route')) },
    ],
    sinceMs: 0,
    nowMs: Date.now(),
    mark: 'm4rk',
    conf: null,
    assess: async () => null,
    knownFindings: [],
    checkUp: () => Promise.reject(new Error('it broke')),
  });
  const bytes = await buffer(archive());
  assert.deepEqual(leaks(gunzipSync(bytes).toString()), []);
  const folder = fileName.replace('.tar.gz', '');
  assert.match(folder, /^ringmaster-report-[\w.-]+$/);
  const tar = (...args: string[]): string => execFileSync('tar', args, { input: bytes, encoding: 'utf8' });
  assert.deepEqual(
    tar('-tz').trim().split('\n'),
    contents.files.map(({ path }) => `${folder}/${path}`),
  );
  const own = (path: string): string => tar('-xzO', `${folder}/${path}`);
  assert.match(own('nodes/pve1/etc/pve/storage.cfg'), /server 192\.0\.2\.5\n\tpassword \[removed\]\n/);
  assert.equal(own('nodes/pve1/etc/pve/qemu-server/900.conf'), 'cipassword: [removed]\nargs: [removed]\nmemory: 512\n');
  assert.match(own('pve1.log'), /update VM 100: -cipassword \[removed\] -ciuser ann/);
  assert.match(
    own('README.md'),
    /pve4 is not responding, so its log is missing: no route[^]*health check results are missing \(it broke/,
  );

  const expected = await summaries(
    [...names.map((name) => `${name}.log`), 'corosync.conf'].map((name) => saved(name, fixture(name))),
  );
  assert.ok(Array.isArray(expected) && expected.length > 0);
  assert.deepEqual(await summaries([saved(fileName, bytes)]), expected);
  for (let lost = 100; lost < bytes.length - 10; lost += 250) {
    const said = String(await summaries([saved(fileName, bytes.subarray(0, -lost))]));
    assert.ok(said.includes(`${fileName} cannot be read: `), `without its last ${lost} bytes: ${said}`);
  }
});

test('a report has the commands before an incident without their secrets, and no other line of an application', async () => {
  const sudo = 'ann : TTY=pts/0 ; PWD=/home/ann ; USER=root ;';
  const logs = cut()
    .say(3, 30, 'sudo', `${sudo} COMMAND=/usr/local/bin/unlock vault Zq9a`)
    .say(3, 40, 'sudo', `${sudo} ENV=DB=Zq9b ; COMMAND=/usr/bin/sh -c 'echo Zq9c | chpasswd'`)
    .say(3, 50, 'sudo', 'ann : (command continued) Zq9d')
    .say(3, 60, 'sudo', `${sudo} COMMAND=/usr/bin/systemctl set-environment DB=Zq9e`)
    .say(3, 70, 'sudo', `${sudo} COMMAND=/usr/sbin/ip xfrm state add enc aes Zq9f`)
    .say(3, 80, 'sshd', 'Failed none for invalid user Zq9g from 192.0.2.9')
    .say(3, 98, 'sudo', `${sudo} COMMAND=/usr/sbin/iptables -P INPUT DROP`)
    .say(3, 99, 'sudo', `${sudo} COMMAND=/usr/bin/pcs host auth pve1 -u hacluster -p Zq9h`)
    .say(3, 5_000, 'shop', 'order of Zq9i');
  const { archive, fileName } = await collectReport({
    cluster: 'a',
    nodelist: [],
    sources: ['pve1', 'pve2', 'pve3'].map((node) => ({
      node,
      run: async (script) =>
        gzipSync(`${script.includes('--show-cursor') ? logs.texts()[`${node}.log`] : ''}-- End --\n`),
    })),
    sinceMs: 0,
    nowMs: Date.now(),
    mark: 'm4rk',
    conf: null,
    assess: async () => null,
    knownFindings: [],
    checkUp: async () => ({ findings: [] }),
  });
  const bytes = await buffer(archive());
  assert.deepEqual(leaks(gunzipSync(bytes).toString()), []);
  assert.match(
    String(await summaries([saved(fileName, bytes)])),
    /"COMMAND=\/usr\/sbin\/iptables -P INPUT DROP", and .* "COMMAND=\/usr\/bin\/pcs \[removed\]"/,
  );
});

test('the notes of the datacenter, of HA, of jobs and of the firewall are left out', () => {
  for (const [path, text] of Object.entries({
    'datacenter.cfg': '#the door opens with hunter2\nkeyboard: de\n',
    'ha/resources.cfg': 'vm: 100\n\tcomment hunter2\n\tkeyboard de\n',
    'jobs.cfg': 'vzdump: a\n\tcomment hunter2\n\tnotes-template hunter2\n\tkeyboard de\n',
    'firewall/cluster.fw': 'IN ACCEPT -source keyboard # hunter2\n',
  })) {
    const kept = withoutNotes(`etc/pve/${path}`, text);
    assert.deepEqual(
      [/hunter2/.test(kept), /keyboard/.test(kept), kept.split('\n').length],
      [false, true, text.split('\n').length],
    );
  }
});
