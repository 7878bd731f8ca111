/** Settings that cmap stores and knet rejects. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { corosyncLogScript, findRejections, mayBeRejected } from '../../../agent/core/health/baseline/rejections.ts';

/** Logged by Corosync 3.1.7 at a reload with zlib at level 77, knet_pmtud_interval 100000 and knet_mtu 70000. */
const LOG = `Dec 31 07:03:43.767 notice  [CFG   ] Config reload requested by node 1
Dec 31 07:03:43.771 error   [TOTEM ] knet_handle_compress failed: Invalid argument (22)
Dec 31 07:03:43.771 warning [TOTEM ] knet_handle_pmtud_setfreq failed: Invalid argument (22)
Dec 31 07:03:43.771 warning [TOTEM ] knet_handle_pmtud failed: Invalid argument (22)
Dec 31 07:03:43.775 error   [KNET  ] zlibcomp: zlib compress stream error
`;

const totem = (...lines: string[]): string =>
  `totem {\n  version: 2\n${lines.map((line) => `  ${line}\n`).join('')}}\n`;

test('a rejected setting is named with the message of the log', () => {
  assert.deepEqual(findRejections(LOG, totem(), totem('knet_pmtud_interval: 100000', 'knet_compression_level: 77')), [
    'knet has rejected totem.knet_compression_level: 77 (knet_handle_compress failed: Invalid argument (22)).',
    'knet has rejected totem.knet_pmtud_interval: 100000 (knet_handle_pmtud_setfreq failed: Invalid argument (22)).',
  ]);
  assert.deepEqual(findRejections('', totem(), totem('knet_mtu: 1400')), []);
});

test('a value that was rejected before the change is not reported as a loss', () => {
  const before = totem('knet_mtu: 70000');
  const after = totem('knet_mtu: 70000', 'token: 5000');
  assert.equal(mayBeRejected(before, after), false);
  assert.deepEqual(findRejections(LOG, before, after), []);
});

test('the script prints the lines since a second from the logfile and from syslog', (context) => {
  const root = mkdtempSync(join(tmpdir(), 'rejections-'));
  context.after(() => rmSync(root, { recursive: true }));
  const write = (path: string, lines: readonly string[]): void => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), `${lines.join('\n')}\n`);
  };
  const since = Math.floor(Date.now() / 1000) - 60;
  const iso = (second: number): string => new Date(second * 1000).toISOString();
  const short = (second: number): string => {
    const [, day, month, , time] = new Date(second * 1000).toUTCString().split(' ');
    return `${month} ${day} ${time}.123`;
  };
  write('etc/corosync/corosync.conf', ['logging {', '  logfile: /var/log/own.log', '}']);
  write('var/log/own.log', [`${short(since - 1)} [TOTEM ] old`, `${short(since)} [TOTEM ] new`, '[TOTEM ] no time']);
  write('var/log/syslog', [
    `${iso(since - 1)} n1 corosync[1]: [TOTEM ] old`,
    `${iso(since + 1)} n1 corosync[1]: [TOTEM ] newer`,
    `${iso(since + 1)} n1 cron[2]: other`,
  ]);
  const env = { PATH: process.env['PATH'], RINGMASTER_ROOT: root, TZ: 'UTC' };
  const output = execFileSync('sh', ['-c', corosyncLogScript(since)], { env, encoding: 'utf8' });
  assert.deepEqual(output.match(/\w+$/gm), ['new', 'newer']);
});
