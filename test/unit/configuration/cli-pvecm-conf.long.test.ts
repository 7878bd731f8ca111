/** `pvecm conf check` and `diff A B`: exit codes, the report in JSON, and the checks for a certain machine. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { newConf } from '../../../agent/core/conf/index.ts';

const entry = join(import.meta.dirname, '../../../agent/cli/main.ts');
const directory = mkdtempSync(join(tmpdir(), 'ringmaster-conf-'));
after(() => rmSync(directory, { recursive: true, force: true }));

const file = (name: string, text: string | Uint8Array): string => {
  writeFileSync(join(directory, name), text);
  return join(directory, name);
};
const conf = (args: readonly string[], input = '') => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [entry, 'pvecm', 'conf', ...args], {
    encoding: 'utf8',
    input,
  });
  return { status, stdout, stderr };
};
const check = (...args: string[]) => conf(['check', ...args]);
interface Report {
  readonly file: string;
  readonly errors: { readonly rule: string; readonly line: number; readonly fix?: { readonly title: string } }[];
  readonly warnings: { readonly rule: string }[];
  readonly live: boolean;
  readonly consequences: { readonly topic: string; readonly trend: string }[];
}
const report = (stdout: string): Report[] =>
  stdout
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Report);

const node = (id: number, address: string) => ({
  nodeId: id,
  name: `n${id}`,
  votes: 1,
  addresses: [{ link: 0, address }],
});
const GOOD = newConf({
  clusterName: 'c',
  transport: 'knet',
  secauth: 'on',
  nodes: [node(1, '10.0.0.1'), node(2, '10.0.0.2')],
});
const good = file('good.conf', GOOD);

const CONSEQUENCES = `  Node failures tolerated: 0
  Link failures tolerated: 0
  Votes needed: 2 of 2
  Cluster stall after a node failure: 6.6 s
  Cluster traffic: encrypted
`;

describe('pvecm conf check', () => {
  test('says what gets worse than in the running file', () => {
    const open = file('open.conf', GOOD.replace('secauth: on', 'secauth: off'));
    const [found] = report(check(open, '--against', good, '--json').stdout);
    assert.deepEqual(
      found?.warnings.map(({ rule }) => rule),
      ['config-version-not-raised', 'no-crypto', 'worse-security'],
    );
    assert.deepEqual(
      found.consequences.flatMap(({ topic, trend }) => (trend === 'same' ? [] : topic)),
      ['security'],
    );
  });

  test('names the one cause for CR line ends, UTF-16 and a huge file, and takes a comment in Latin-1', () => {
    const huge = file('huge.log', '');
    truncateSync(huge, 3_000_000_000);
    const { status, stdout } = check(
      file('cr.conf', `# old Mac\n${GOOD}`.replaceAll('\n', '\r')),
      file('marked.conf', Buffer.from(`\ufeff${GOOD}`, 'utf16le')),
      file('unmarked.conf', Buffer.from(GOOD, 'utf16le').swap16()),
      huge,
      file('latin.conf', Buffer.from(`# Büro\n${GOOD}`, 'latin1')),
      '--json',
    );
    assert.equal(status, 1);
    assert.deepEqual(
      report(stdout).map(({ errors, warnings }) => [...errors, ...warnings].map(({ rule }) => rule).join()),
      ['line-ends', 'not-text', 'not-text', 'file-too-large', ''],
    );
    assert.match(stdout, /saved as UTF-16, .*\n.*saved as UTF-16BE, /);
  });

  test('exits with 0 for a good file, and for one with warnings only', () => {
    const result = check(good);
    const [verdict, advice = ''] = result.stdout.split('Design advice:\n');
    assert.deepEqual(
      { ...result, stdout: verdict },
      {
        status: 0,
        stdout: `${good}: no problems found\n${good}: checked for Corosync 3, because it has linknumber\n${CONSEQUENCES}`,
        stderr: '',
      },
    );
    assert.match(advice, /QDevice/);
    const odd = file('odd.conf', GOOD.replace('link_mode', 'link_node'));
    const { status, stdout } = check(odd);
    assert.equal(status, 0);
    assert.match(stdout, /odd\.conf:\d+:3: warning: .*Did you mean "link_mode".*\[unknown-key\]/);
  });

  test('control characters of a file are escaped, and text direction marks too', () => {
    // These would clear the screen, change its title (C0 and C1 forms), and write from right to left.
    const evil = '\u001b[2J\u001b]0;title\u0007\u009b31m\u202edlrow';
    const hostile = file('hostile.conf', GOOD.replace('link_mode', `link${evil}`));
    const { stdout } = check(hostile);
    assert.match(stdout, /link\\u001b\[2J\\u001b\]0;title\\u0007\\u009b31m\\u202edlrow/);
    assert.doesNotMatch(stdout, /[\p{Cc}\u202e](?<!\n)/u);
    assert.doesNotMatch(check(hostile, '--json').stdout, /[\p{Cc}\u202e](?<!\n)/u);
    assert.doesNotMatch(check(`/nowhere/${evil}`).stderr, /[\p{Cc}\u202e](?<!\n)/u);
  });

  test('--against lists the changes that a reload would not bring into effect', () => {
    const other = file(
      'other.conf',
      GOOD.replace('transport: knet', 'transport: udpu').replace('secauth: on', 'secauth: off'),
    );
    const { status, stdout } = check(other, '--against', good);
    assert.equal(status, 0);
    assert.match(stdout, /warning: totem: transport changes from knet to udpu\. .*\[needs-restart\]/);
    assert.equal(check(other, '--against', join(directory, 'none.conf')).status, 2);
  });

  test('exits with 1 for an error, and prints its place, reason and fix', () => {
    const { status, stdout } = check(file('bad.conf', GOOD.replace('config_version: 1', 'config_version: 1 # first')));
    assert.equal(status, 1);
    assert.match(
      stdout,
      /bad\.conf:\d+:19: error: config_version must be a whole number[\s\S]*crashes[\s\S]*fix: Move the comment to its own line/,
    );
  });

  test('exits with 2 when a file is missing, and still checks the others', () => {
    const { status, stdout, stderr } = check(join(directory, 'none'), good);
    assert.equal(status, 2);
    assert.match(stderr, /none: cannot be read/);
    assert.match(stdout, /good\.conf: no problems found/);
  });

  test('--json prints one line per file, in order', () => {
    const broken = file('broken.conf', GOOD.replace(/\}\n$/, ''));
    const [first, second] = report(check('--json', broken, good).stdout);
    assert.equal(first?.file, broken);
    assert.deepEqual(
      first?.errors.map(({ rule, fix }) => [rule, fix?.title]),
      [['missing-closing-brace', 'Add the missing "}"']],
    );
    assert.deepEqual([first?.live, second?.errors, second?.live], [false, [], true]);
  });

  test('`live` is true for an error that a reload would accept', () => {
    const [found] = report(
      check('--json', file('bomb.conf', GOOD.replace('link_mode: passive', 'link_mode: fast'))).stdout,
    );
    assert.deepEqual(
      found?.errors.map(({ rule }) => rule),
      ['choice'],
    );
    assert.equal(found?.live, true);
  });

  test('--env adds the checks for that machine', () => {
    const env = file('env.json', JSON.stringify({ hostname: 'n1', ips: ['10.0.0.1/24'], hosts: {}, authkey: false }));
    const rules = (text: string): string[] =>
      (report(check('--json', '--env', env, file('env.conf', text)).stdout)[0]?.errors ?? []).map(({ rule }) => rule);
    assert.deepEqual(rules(GOOD), ['authkey-missing']);
    assert.deepEqual(rules(GOOD.replace('10.0.0.2', 'nowhere.example').replace('secauth: on', 'secauth: off')), [
      'unresolvable',
    ]);
    assert.deepEqual(
      rules(
        GOOD.replace('name: n1', 'name: n9').replace('10.0.0.1', '10.0.0.9').replace('secauth: on', 'secauth: off'),
      ),
      ['local-missing'],
    );
  });

  test('what Corosync 3.2 rejects is a warning for corosync3, and an error for corosync3.2', () => {
    const plain = file('plain.conf', GOOD.replace('secauth: on', 'secauth: off'));
    const [three, newer] = ['corosync3', 'corosync3.2'].map((dialect) => check('--json', '--dialect', dialect, plain));
    assert.deepEqual([three?.status, newer?.status], [0, 1]);
    assert.match(three?.stdout ?? '', /"warnings":\[\{"rule":"no-crypto".*Corosync 3\.2 rejects/);
    assert.match(newer?.stdout ?? '', /"errors":\[\{"rule":"no-crypto".*"dialect":"corosync3\.2"/);
  });

  test('a file of Corosync 2 is recognised, and one of Pacemaker gets no word on /etc/pve', () => {
    const rings = GOOD.replace(/ *(?:link_mode|ip_version).*\n| *interface \{[^}]*\}\n/g, '')
      .replace('transport: knet', 'transport: udpu\n  rrp_mode: passive')
      .replace(/ring0_addr: 10.0.0.(\d)/g, '$&\n    ring1_addr: 10.0.1.$1');
    const old = file('old.conf', rings);
    const { status, stdout } = check(old);
    assert.equal(status, 0);
    assert.match(
      stdout,
      /warning: Corosync 3 would reject this file: .*\n.*\n.*Corosync 3\.2 rejects the udpu transport.*\n.*\n.*checked for Corosync 2, because it has rrp_mode: passive; Corosync 3 would reject/,
    );
    assert.match(check('--json', '--dialect', 'corosync3', old).stdout, /crypto-needs-knet.*"dialect":"corosync3"/);
    assert.doesNotMatch(check(file('two.conf', GOOD.replace('quorum {', '$&\n  two_node: 1'))).stdout, /etc\/pve/);
  });

  test('a file in the layout of Proxmox VE gets its findings as warnings, unless --dialect asks for it', () => {
    const commented = file('pve.conf', `# was config_version: 15\n${GOOD.replace('  transport: knet\n', '')}`);
    const { status, stdout } = check(commented);
    assert.equal(status, 0);
    assert.match(stdout, /warning: .*\[proxmox-version\][^]*checked for Proxmox VE, based on the file's layout/);
    assert.equal(check('--dialect', 'proxmox', commented).status, 1);
  });

  test('--dialect bundled, and its former name, check for the bundled engine', () => {
    const rings = file('rings.conf', GOOD.replace('transport: knet', 'transport: udpu\n  rrp_mode: passive'));
    assert.equal(check('--dialect', 'bundled', good).status, 0);
    assert.equal(check('--dialect', 'bundled', rings).status, 1);
    assert.deepEqual(check('--dialect', 'ringmaster', rings).stdout, check('--dialect', 'bundled', rings).stdout);
    assert.equal(check('--dialect', 'latin', good).status, 2);
  });
});

describe('standard input and two files', () => {
  const slower = GOOD.replace('secauth: on', '$&\n  token: 5000');

  test('check reads - once', () => {
    const { status, stdout } = conf(['check', '-', '--against', good], slower);
    assert.equal(status, 0);
    assert.match(stdout, /^<stdin>:\d+:3: warning: The file has changed, but config_version is still 1\./m);
    assert.equal(conf(['check', '-', '--against', '-'], slower).status, 2);
  });

  test('diff compares two files without a cluster, in each format', () => {
    const { status, stdout } = conf(['diff', good, '-'], slower);
    assert.equal(status, 0);
    assert.match(
      stdout,
      /Token timeout is set to 5000 ms[^]*No restart[^]*still 1[^]*Rollback:[^]*^\+ {2}token: 5000$/m,
    );
    assert.match(conf(['diff', '-', good, '--json'], slower).stdout, /^\{"dialect":"corosync3".*"method":"reload"/);
    assert.match(conf(['diff', good, '-', '--format', 'html'], slower).stdout, /^<!doctype html>[^]*<svg/);
    assert.match(
      conf(['diff', good, '-', '--format', 'markdown', '--dialect', 'proxmox'], slower).stdout,
      /^# .*[^]*\/etc\/pve/,
    );
  });

  test('diff exits with 1 for errors in the new file, and with 2 for bad input', () => {
    assert.equal(conf(['diff', good, '-'], `${GOOD}}\n`).status, 1);
    for (const args of [
      ['-', '-'],
      [good, directory],
      [good, '--format', 'html'],
    ]) {
      const { status, stderr } = conf(['diff', ...args]);
      assert.deepEqual([status, stderr === ''], [2, false], args.join(' '));
    }
  });
});
