/** Compares our table of keys with the sources of Corosync and corosync-qdevice. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { completions, derivedValues, diagnose, hover, parse, plannedChanges } from '../../../agent/core/conf/index.ts';

const conf = (totem: string, device = ''): string => `totem {
  version: 2
  config_version: 1
  cluster_name: demo${totem}
}
nodelist {
  node {
    name: n1
    nodeid: 1
    ring0_addr: 10.0.0.1
  }
  node {
    name: n2
    nodeid: 2
    ring0_addr: 10.0.0.2
  }
}
quorum {
  provider: corosync_votequorum${device}
}
`;
const inTotem = (...lines: string[]): string => conf(lines.map((line) => `\n  ${line}`).join(''));
const inDevice = (line: string): string => conf('', `\n  device {\n    model: net\n    ${line}\n  }`);
const inNet = (line: string): string =>
  conf('', `\n  device {\n    model: net\n    net {\n      host: 10.0.0.9\n      ${line}\n    }\n  }`);

/** Returns the text that an editor shows about this word, at its last occurrence. */
function about(text: string, word: string): string {
  const line = text.split('\n').findLastIndex((one) => one.includes(word)) + 1;
  return hover(text, line, (text.split('\n')[line - 1] ?? '').indexOf(word) + 1)?.body ?? '';
}

describe('the default of a key', () => {
  for (const [text, word, standard] of [
    // KNET_MAX_PACKET_SIZE and UDP_NETMTU (exec/totemconfig.c).
    [inTotem('netmtu: 9000'), 'netmtu', '65536, with the bundled engine 1500'],
    [inTotem('transport: udpu', 'netmtu: 9000'), 'netmtu', '1500'],
    [inTotem('transport: udp', 'ip_version: ipv6'), 'ip_version', 'ipv4, with the bundled engine ipv6-4'],
    [inTotem('token: 5000'), 'token', '3000, with the bundled engine 800'],
    [inTotem('knet_compression_threshold: 9'), 'knet_compression_threshold', '100'],
    // qdevices/qnet-config.h of corosync-qdevice.
    [inNet('algorithm: lms'), 'algorithm', 'ffsplit'],
    [inNet('keep_active_partition_tie_breaker: off'), 'keep_active', 'on'],
    [inNet('connect_timeout: 5000'), 'connect_timeout', '0.8 * timeout'],
  ] as const)
    test(`${word}: ${standard}`, () =>
      assert.ok(about(text, word).includes(` Default: ${standard}.`), about(text, word)));

  test('is marked among the values that an editor offers', () => {
    const text = inNet('keep_active_partition_tie_breaker: ');
    const at = text.split('\n').findIndex((line) => line.includes('keep_active')) + 1;
    const marked = completions(text, at, 100).filter(({ detail }) => detail === 'the default');
    assert.deepEqual(
      marked.map(({ label }) => label),
      ['on'],
    );
  });

  test('follows from the transport in the form', () => {
    const of = (text: string): unknown => derivedValues(parse(text), 'corosync3').get('totem.netmtu');
    assert.deepEqual(of(inTotem('transport: udpu')), { value: '1500', from: 'totem.transport' });
    assert.equal(of(inTotem()), undefined);
  });
});

describe('the restart that a change needs', () => {
  for (const [before, after, effects] of [
    [inTotem(), inTotem('netmtu: 1500'), ['rolling-restart']],
    [inTotem(), inTotem('netmtu: 65536'), ['none']],
    [inTotem('transport: udpu'), inTotem('transport: udpu', 'netmtu: 1500'), ['none']],
    // Since 3.1.10, a running Corosync treats this key as read-only (remove_ro_entries).
    [inTotem(), inTotem('ip_dscp: 46'), ['rolling-restart']],
    // Corosync parses this key, but no code reads it.
    [inDevice(''), inDevice('master_wins: 1'), ['none']],
    [conf(''), conf('', '\n  leaving_timeout: 5000'), ['none']],
    // wd_top_level_key_changed (exec/wd.c).
    [conf(''), `${conf('')}resources {\n  watchdog_timeout: 20\n}\n`, ['live']],
  ] as const)
    test(`${after
      .split('\n')
      .find((line) => !before.includes(line))
      ?.trim()}: ${effects.join()}`, () =>
      assert.deepEqual(
        plannedChanges(before, after).map(({ effect }) => effect),
        effects,
      ));
});

describe('a value that Corosync or corosync-qdevice takes', () => {
  for (const text of [inTotem('ip_dscp: 46'), inTotem('ip_dscp: ef'), inNet('tls: yes'), inNet('tls: Required')])
    test(`is not reported: ${text
      .split('\n')
      .find((line) => /ip_dscp|tls/.test(line))
      ?.trim()}`, () =>
      assert.deepEqual(
        diagnose(text, { dialect: 'corosync3' }).filter(({ rule }) => /choice|number|unknown/.test(rule)),
        [],
      ));

  test('is told from one that corosync-qdevice refuses', () => {
    for (const line of ['port: 0', 'connect_timeout: 10', 'tls: maybe']) {
      const [found] = diagnose(inNet(line), { dialect: 'corosync3' }).filter(({ rule }) => /choice|number/.test(rule));
      assert.deepEqual(
        [found?.severity, found?.why],
        ['error', 'corosync-qdevice exits, so the QDevice casts no vote.'],
        line,
      );
    }
  });
});
