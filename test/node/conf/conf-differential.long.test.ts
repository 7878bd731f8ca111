/**
 * Compares our checks with the real `corosync -t` on generated files with small mistakes. When Corosync reports a line, one
 * of our errors must be there. The seed identifies the file.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, networkInterfaces, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, test } from 'node:test';
import { findEngineErrors, findingsOfLines, syntaxErrorOf } from '../../../agent/core/conf/diagnose.ts';
import { accidentalFile } from './conf-accidents.ts';

const COROSYNC = '/usr/sbin/corosync';
const skip = existsSync(COROSYNC) ? false : "Debian's package corosync is not installed";
const FILES = 1000;
const NAME = hostname();

/** Stricter on purpose: Corosync accepts these files, but does something else than intended. */
const STRICTER = new Set([
  'name-twice',
  'address-twice',
  'address-missing',
  'local-address-missing',
  // Corosync checks for this machine only, and may refuse the same file on another node.
  'link-missing',
  // Corosync accepts these, and then forms no ring or crashes (test/fixtures/corosync-rings.jsonl).
  'address-unreachable',
  'address-broadcast',
  'local-address-loopback',
  'votes-none',
  'quorum-out-of-reach',
  'netmtu-range',
  'knet-mtu',
  'dotted-place',
  // Corosync 3.1.7 ignores ip_dscp. Version 3.1.10 reads it, and refuses an invalid value.
  'dscp',
]);
/** Corosync checks these only when it starts, not with -t. */
const AT_START = new Set([
  'two-node-device',
  'device-excludes',
  'tie-breaker-odd',
  'device-votes',
  'device-majority',
  'priority',
  'quorum-provider',
]);

interface Verdict {
  readonly taken: boolean;
  readonly words: string;
  /** The line that its parser reports, or null. */
  readonly line: number | null;
}

/** Corosync creates a logfile without a path in its working directory. */
function verdictOf(file: string): Verdict {
  const { status, signal, stdout, stderr } = spawnSync(COROSYNC, ['-t', '-c', file], {
    encoding: 'utf8',
    cwd: dirname(file),
  });
  const words = `${stdout}${stderr}`
    .split('\n')
    .filter((line) => /error/i.test(line) && !/exiting with status/.test(line))
    .at(-1);
  const line = /\.conf:(\d+):/.exec(words ?? '')?.[1];
  return { taken: status === 0 && signal === null, words: words ?? '', line: line === undefined ? null : Number(line) };
}

describe('comparison with corosync -t', { skip }, () => {
  const directory = mkdtempSync(join(tmpdir(), 'ringmaster-diff-'));
  const file = join(directory, 'corosync.conf');
  after(() => rmSync(directory, { recursive: true, force: true }));
  // No transport is started, so the machine does not need the addresses of the nodes; it is found by its name.
  const ips = Object.values(networkInterfaces()).flatMap((all) => (all ?? []).map(({ address }) => address));
  const environment = { hostname: NAME, ips, hosts: {}, authkey: existsSync('/etc/corosync/authkey') };

  test(`on ${FILES} files our checks refuse what it refuses, at the same line, and accept the rest`, () => {
    const table = { bothTake: 0, bothRefuse: 0 };
    const onlyUs: string[] = [];
    const onlyIt: string[] = [];
    const elsewhere: string[] = [];
    for (let seed = 1; seed <= FILES; seed += 1) {
      const text = accidentalFile(seed, NAME);
      writeFileSync(file, text);
      const { taken, words, line } = verdictOf(file);
      const all = findEngineErrors(text, { environment }).filter(({ rule }) => rule !== 'local-address-absent');
      // Rules that are stricter on purpose do not count when Corosync accepts the file.
      const isOurs = ({ rule }: (typeof all)[number]): boolean => !STRICTER.has(rule) && !AT_START.has(rule);
      const ours = taken ? all.filter(isOurs) : all;
      const said = ours.map((one) => `${one.rule}:${one.line}`).join(' ');
      if (taken && ours.length === 0) table.bothTake += 1;
      else if (!taken && ours.length > 0) table.bothRefuse += 1;
      else if (taken) onlyUs?.push(`seed ${seed}: ${said}`);
      else onlyIt?.push(`seed ${seed}: ${words}`);
      // A syntax error is shown alone. Corosync stops at its first error, which may be one that we hold back until then.
      const heldBack =
        syntaxErrorOf(all) === null ? [] : findingsOfLines(text).filter(({ severity }) => severity === 'error');
      if (!taken && line !== null && ![...ours, ...heldBack].some((one) => one.line === line)) {
        elsewhere?.push(`seed ${seed}: ${words}; we: ${said}`);
      }
    }
    const row = (name: string, ...counts: number[]): string =>
      `    ${name.padEnd(14)}${String(counts[0]).padStart(16)}${String(counts[1]).padStart(18)}`;
    console.log('                    corosync takes  corosync refuses');
    console.log(row('we take', table.bothTake, onlyIt?.length ?? 0));
    console.log(row('we refuse', onlyUs?.length ?? 0, table.bothRefuse));
    assert.deepEqual({ onlyUs, onlyIt, elsewhere }, { onlyUs: [], onlyIt: [], elsewhere: [] });
    assert.ok(table.bothTake > 300 && table.bothRefuse > 300, 'the files are of both kinds');
  });
});
