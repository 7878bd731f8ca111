/** Tests the comparison of Corosync's running settings with its file. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { cmapOf, diagnose, newConf, setValue } from '../../../agent/core/conf/index.ts';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { differingSettings, readBackCorosync } from '../../../agent/core/engine/read-back.ts';
import { nodeId } from '../../../agent/core/totem/ids.ts';
import { readCmap } from '../../../agent/core/tool-output/read-cmap.ts';

const cmap = readCmap(readFileSync(join(import.meta.dirname, '../../fixtures/adopt/knet.cmap.txt'), 'utf8'));
const nodes = [1, 2, 3].map((id) => {
  return { name: `db${id}`, nodeId: id, votes: 1, addresses: [{ link: 0, address: `10.243.114.${id}` }] };
});
const conf = newConf({ clusterName: 'payroll', transport: 'knet', nodes, secauth: 'on' });
const status: EngineStatus = {
  engine: 'corosync',
  state: { kind: 'operational' },
  clusterName: 'payroll',
  configVersion: 1,
  transport: 'knet',
  localNode: nodeId(1),
  ringId: null,
  members: [],
  links: [],
  quorum: { quorate: true, expectedVotes: 3, highestExpected: 3, totalVotes: 3, quorum: 2, flags: [] },
};
const faults = (text: string): string =>
  readBackCorosync(text, status, (key) => cmap.get(key) ?? null)
    .filter((one) => one.startsWith('totem.'))
    .join('; ');

test('a setting that Corosync 3 does not use is no difference, though cmap keeps its old value', () => {
  assert.equal(faults(setValue(conf, 'totem', 'rrp_mode', 'passive')), '');
  assert.match(faults(setValue(conf, 'totem', 'ip_version', 'ipv4')), /^totem\.ip_version is ipv4-6 instead of ipv4$/);
});

test('ip_dscp is read back as a number since 3.1.10, and as written before', () => {
  const differences = (written: string, stored: string): string[] =>
    differingSettings(cmapOf(`totem {\nip_dscp: ${written}\n}\n`), () => stored);
  const stored = { ef: '46', af41: '34', cs6: '48', '0x2e': '46', '056': '46', '010': '8', '46': '46' };
  for (const [written, number] of Object.entries(stored))
    assert.deepEqual([...differences(written, number), ...differences(written, written)], [], written);
  assert.deepEqual(differences('ef', '0'), ['totem.ip_dscp is 0 instead of ef']);
  assert.equal(differences('010', '10').length, 1);
});

test('the rings of Corosync 2 are no difference', () => {
  // Written by hand: Corosync 2 files the keys of an interface section under its ringnumber.
  const running = new Map([
    ['totem.token', '5000'],
    ['totem.interface.0.ttl', '1'],
    ['totem.interface.1.ttl', '2'],
  ]);
  const ring = (number: number): string => `interface {\nringnumber: ${number}\nttl: ${number + 1}\n}\n`;
  const differences = (lines: string): string[] =>
    differingSettings(cmapOf(`totem {\n${lines}}\n`), (key) => running.get(key) ?? null);
  assert.deepEqual([...differences(ring(0)), ...differences(ring(0) + ring(1))], []);
  assert.deepEqual(differences(`token: 3000\n${ring(0)}`), ['totem.token is 5000 instead of 3000']);
});

test('an ip_dscp that Corosync refuses is an error', () => {
  const errors = (value: string) =>
    diagnose(setValue(conf, 'totem', 'ip_dscp', value)).filter(({ severity }) => severity === 'error');
  for (const value of ['99', '64', '-1', '08', '0x40', 'EF', 'af44', 'cs8', 'fast'])
    assert.deepEqual(
      errors(value).map(({ rule }) => rule),
      ['dscp'],
      value,
    );
  for (const value of ['0', '63', '077', '0x3F', 'ef', 'af11', 'cs7']) assert.deepEqual(errors(value), [], value);
  assert.equal(errors('EF')[0]?.fix?.title, 'Change to ef');
});

test('the logging_daemon section of Corosync itself is read back from the plain logging keys', () => {
  const daemon = (lines: string): string => `logging_daemon {\nname: corosync\n${lines}\n}\n`;
  const text = `logging {\n${daemon('debug: off')}${daemon('subsys: QUORUM\ndebug: off')}}\n`;
  // corosync-cmapctl of 3.1.7 printed these for that section.
  const stored = readCmap(`logging.debug (str) = off
logging.logger_subsys.QUORUM.debug (str) = off
logging.logger_subsys.QUORUM.subsys (str) = QUORUM
`);
  assert.deepEqual(cmapOf(text), stored);
});

test('a default value that a reload cannot store counts as running, and no other value does', () => {
  const differs = (key: string, value: string): boolean =>
    differingSettings(new Map([[key, value]]), () => null).length > 0;
  assert.deepEqual([differs('totem.transport', 'knet'), differs('totem.ip_version', 'ipv6-4')], [false, false]);
  assert.deepEqual([differs('totem.transport', 'udpu'), differs('totem.token', '3000')], [true, true]);
});
