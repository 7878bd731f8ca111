/** The form of corosync.conf: plain words that follow from the file, and edits that leave everything else as it is. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  consequencesOf,
  diagnose,
  newConf,
  protect,
  protectionOf,
  setValue,
  withDevice,
} from '../../../agent/core/conf/index.ts';
import { machinesOf } from '../../../renderer/features/addresses/address-offers.ts';
import {
  effectWords,
  nameOfSetting,
  originOf,
  situationOf,
} from '../../../renderer/features/configuration/form/setting-words.ts';
import { placeProblems, searchSettings, settingsOf } from '../../../renderer/features/configuration/form/settings.ts';
import { withSetting } from '../../../agent/core/conf/setting-edits.ts';

const conf = (count: number, ...votes: readonly number[]): string =>
  newConf({
    clusterName: 'c',
    transport: 'knet',
    secauth: 'on',
    nodes: Array.from({ length: count }, (_, index) => ({
      nodeId: index + 1,
      name: `n${index + 1}`,
      votes: votes[index] ?? 1,
      addresses: [0, 1].map((link) => ({ link, address: `10.0.${link}.${index + 1}` })),
    })),
  });
const settingOf = (text: string, id: string) => {
  const found = settingsOf(text, 'corosync3').find((one) => one.id === id);
  assert.ok(found !== undefined, id);
  return found;
};
const effect = (text: string, id: string) => effectWords(settingOf(text, id), situationOf(text, 'corosync3'));
const origin = (text: string, id: string) => originOf(settingOf(text, id), situationOf(text, 'corosync3'));
const survives = (text: string, dialect: 'corosync3' | 'bundled' = 'corosync3') =>
  consequencesOf(text, { running: null, dialect, hasTree: dialect === 'bundled' }).rows.map(({ after }) => after);

describe('the form of corosync.conf', () => {
  test('says how long a dead node stays unnoticed, which depends on the number of nodes', () => {
    assert.match(effect(conf(3), 'totem.token'), /detected after 3\.65 s\..* within 8\.03 s/);
    assert.match(effect(conf(9), 'totem.token'), /detected after 7\.55 s/);
    assert.match(effect(setValue(conf(2), 'totem', 'token', '1000'), 'totem.token'), /detected after 1 s/);
  });

  test('describes the effect of waiting for all nodes, also while it is off', () => {
    const effectOfOn = /has no quorum after a cold start until all 3 nodes/;
    assert.match(effect(conf(3), 'quorum.wait_for_all'), effectOfOn);
    assert.match(effect(conf(3), 'quorum.wait_for_all'), /^When on/);
    assert.match(effect(setValue(conf(3), 'quorum', 'wait_for_all', '1'), 'quorum.wait_for_all'), /^On: /);
  });

  test('describes two-node mode beside a QDevice and a tie-breaker', () => {
    assert.match(effect(conf(2), 'quorum.two_node'), /the other loses quorum/);
    assert.match(effect(withDevice(conf(2), 'q'), 'quorum.two_node'), /^Not needed: the QDevice/);
    assert.match(effect(setValue(conf(2), 'quorum', 'auto_tie_breaker', '1'), 'quorum.two_node'), /^Has no effect/);
  });

  test('calls no node of a file without a cluster unreachable', () => {
    assert.deepEqual(
      machinesOf(conf(2), null, []).map(({ old }) => old),
      [false, false],
    );
  });

  test('says how many nodes may fail', () => {
    assert.deepEqual(survives(conf(3)).slice(0, 2), ['1', '1']);
    assert.equal(survives(conf(5))[0], '2');
    assert.equal(survives(conf(2))[0], '0');
    assert.equal(survives(conf(3, 3))[0], '0');
    const two = setValue(conf(2), 'quorum', 'two_node', '1');
    assert.equal(survives(two)[0], '1');
    assert.equal(survives(two, 'bundled')[0], '0');
  });

  test('says why a setting has its value', () => {
    const text = setValue(conf(2), 'quorum', 'two_node', '1');
    assert.equal(origin(text, 'totem.token').kind, 'default');
    assert.deepEqual(
      [origin(text, 'quorum.wait_for_all').kind, origin(text, 'quorum.two_node').kind],
      ['computed', 'set'],
    );
    assert.match(origin(text, 'totem.consensus').words, /^3600 ms, computed from: token timeout/);
    assert.match(origin(conf(3), 'totem.token').words, /plus 650 ms for each node beyond the second: 3650 ms/);
  });

  test('changes one line, and keeps comments and order', () => {
    const text = conf(3).replace('  secauth: on', '  # ours\n  token: 2000 \n  secauth: on');
    const changed = withSetting(text, settingOf(text, 'totem.token'), '5000');
    assert.equal(changed, text.replace('token: 2000', 'token: 5000'));
    assert.equal(withSetting(text, settingOf(text, 'totem.token'), null), text.replace('  token: 2000 \n', ''));
    const port = withSetting(text, settingOf(text, 'totem.interface.mcastport#1'), '5500');
    assert.equal(port, text.replace('linknumber: 1\n', 'linknumber: 1\n    mcastport: 5500\n'));
  });

  test('shows each problem at its field, also for a setting that the file leaves out', () => {
    const text = setValue(conf(3), 'totem', 'netmtu', '50')
      .replace('  provider: corosync_votequorum\n', '')
      .replace('ring1_addr: 10.0.1.2', 'ring1_addr: 10.0.1.1');
    const { ofSetting, ofNode } = placeProblems(text, settingsOf(text, 'corosync3'), diagnose(text));
    assert.equal(ofSetting.get('totem.netmtu')?.[0]?.fix?.title, 'Remove the line');
    assert.equal(ofSetting.get('quorum.provider')?.[0]?.rule, 'no-quorum');
    assert.ok((ofNode.get(1)?.length ?? 0) + (ofNode.get(0)?.length ?? 0) > 0);
    // The bundled engine has no field for the provider.
    const bundled = diagnose(text, { dialect: 'bundled' });
    const { others } = placeProblems(text, settingsOf(text, 'bundled'), bundled);
    assert.ok(others.some(({ rule, fix }) => rule === 'no-quorum' && fix !== null));
  });

  test('finds settings by key, plain name and description', () => {
    const names = (words: string) =>
      searchSettings(settingsOf(conf(3), 'corosync3'), words, nameOfSetting).map(({ id }) => id);
    assert.ok(names('token timeout').includes('totem.token'));
    assert.ok(names('knet_mtu').includes('totem.knet_mtu'));
    assert.ok(names('syslog level').includes('logging.syslog_priority'));
    assert.equal(names('link 1 port')[0], 'totem.interface.mcastport#1');
  });

  test('protects packets with one choice, whichever keys the file uses', () => {
    for (const text of [
      conf(3),
      setValue(setValue(conf(3), 'totem', 'crypto_cipher', 'aes128'), 'totem', 'crypto_hash', 'sha1'),
    ]) {
      for (const wanted of ['none', 'signed', 'encrypted'] as const) {
        const made = protect(text, wanted);
        assert.equal(protectionOf(made), wanted);
        assert.deepEqual(
          diagnose(made).filter(({ severity }) => severity === 'error'),
          [],
        );
        assert.equal(protectionOf(protect(made, 'encrypted')), 'encrypted');
      }
    }
  });
});
