/** Files as other programs write them, and as they arrive from a terminal or a web page. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { DiagnoseOptions } from '../../../agent/core/conf/diagnose.ts';
import {
  addInterface,
  applyEdits,
  cmapOf,
  diagnose,
  findEngineErrors,
  isFromProxmox,
  isOldDialect,
  protectionOf,
  recogniseDialect,
  rrpToKnet,
} from '../../../agent/core/conf/index.ts';
import { numbers } from '../../node/conf/conf-accidents.ts';
import { changing, STYLES, writeGoodFile } from './faulty-files.ts';
import { confOf } from './numbered-nodes.ts';

const GOOD = confOf(3);
const listRules = (text: string, options: DiagnoseOptions = {}): string[] =>
  diagnose(text, options).map(({ severity, rule }) => `${severity} ${rule}`);

/** Asserts that the text has exactly one finding, and returns the text after its fix. */
function fixOnly(text: string, message: RegExp): string {
  const [finding, ...others] = diagnose(text);
  assert.deepEqual(others, [], text);
  assert.match(finding?.message ?? '', message);
  return applyEdits(text, finding?.fix?.edits ?? []);
}

describe('a pasted file', () => {
  test('has one finding for all shell prompts and code fences', () => {
    for (const [before, after, message] of [
      ['root@n1:~# cat corosync.conf\n', '', /shell prompt/],
      ['[root@n1 ~]# cat corosync.conf\n', '[root@n1 ~]# ', /shell prompt/],
      ['node1:~ # cat /etc/corosync/corosync.conf\n', 'node1:~ # \n', /shell prompt/],
      ['$ sudo cat corosync.conf\n', '', /shell prompt/],
      ['```text\n', '```\n', /code block marker/],
    ] as const)
      assert.equal(fixOnly(before + GOOD + after, message), GOOD);
  });

  test('has one finding for all invisible characters', () => {
    assert.equal(fixOnly(GOOD.replaceAll(' ', '\u00a0'), /no-break space/), GOOD);
    assert.equal(fixOnly(`\ufeff${GOOD}`, /byte order mark/), GOOD);
    assert.deepEqual(listRules(GOOD.replaceAll(/^ /gm, '\u00a0')), ['error strange-character']);
  });

  test('is not said to lack a brace that only shares its line', () => {
    assert.equal(
      fixOnly(
        GOOD.replace('quorum {\n  provider: corosync_votequorum\n}', (all) => all.replaceAll('\n', ' ')),
        /follow/,
      ),
      GOOD,
    );
    fixOnly(GOOD.replace('10.0.0.2', '{{ address }}'), /Jinja template/);
  });
});

test('the fix for any one lost or doubled line with a brace restores the sections, with or without indentation', () => {
  const good = addInterface(GOOD, 0, { mcastport: '5405' }).replace(/ *interface \{[^}]*\}\n/, '');
  for (const text of [good, good.replaceAll(/^ +/gm, '')]) {
    const lines = text.split('\n');
    for (const [index, line] of lines.entries()) {
      if (!/[{}]/.test(line)) continue;
      const doubled = line.includes('}') ? [lines.toSpliced(index, 0, line)] : [];
      for (const broken of [lines.toSpliced(index, 1), ...doubled].map((changed) => changed.join('\n'))) {
        const [finding] = diagnose(broken);
        assert.deepEqual(cmapOf(applyEdits(broken, finding?.fix?.edits ?? [])), cmapOf(good), broken);
      }
    }
  }
});

describe('noise', () => {
  test('a missing config_version matters only to Proxmox VE and our agent', () => {
    const text = changing('totem.config_version')(GOOD);
    assert.deepEqual(
      [{}, { hasTree: true }, { proxmox: true }].flatMap((options) => listRules(text, options)),
      ['info', 'warning', 'error'].map((severity) => `${severity} config-version-missing`),
    );
  });

  test('the same mistake in every node is one finding with one fix', () => {
    assert.equal(fixOnly(GOOD.replaceAll('quorum_votes', 'quorum_vote'), /Also on lines \d+ and \d+/), GOOD);
    fixOnly(GOOD.replaceAll(/ +name: .*\n/g, ''), /^3 nodes have no name/);
  });

  test('a token of 30 s delays the start only with knet', () => {
    const slow = changing('totem.token=30000')(GOOD);
    assert.deepEqual(listRules(slow), ['info timer-very-long']);
    assert.deepEqual(listRules(changing('totem.transport=udpu, totem.secauth=off')(slow)), [
      'warning no-crypto',
      'warning transport-not-knet',
    ]);
  });
});

describe('Corosync 2', () => {
  const suse = changing(
    'totem.transport=udpu, totem.link_mode, totem.ip_version, totem.crypto_cipher=aes256, totem.crypto_hash=sha1',
  )(GOOD.replace('linknumber', 'ringnumber').replaceAll(/ *nodeid.*\n/g, ''));

  test('an encrypted file with one ring is told that Corosync 2 accepts it, and its fix keeps the encryption', () => {
    const [error, ...others] = diagnose(suse).filter(({ severity }) => severity === 'error');
    assert.deepEqual([error?.rule, others, isOldDialect(suse)], ['crypto-needs-knet', [], false]);
    assert.match(error?.why ?? '', /Corosync 2 accepts/);
    assert.match(recogniseDialect(suse).why, /Corosync 2 would accept it/);
    const fixed = applyEdits(suse, error?.fix?.edits ?? []);
    assert.deepEqual([listRules(fixed), protectionOf(fixed)], [[], 'encrypted']);
  });

  test('a ring without addresses in the nodelist is not converted away', () => {
    const converted = rrpToKnet(addInterface(suse, 1, { bindnetaddr: '10.0.1.0' }).replace('linknumber', 'ringnumber'));
    assert.match(converted.ok ? '' : converted.error, /needs a ring1_addr/);
  });

  test('an unencrypted cluster of the bundled engine stays so, because it may have no key', () => {
    const converted = rrpToKnet(changing('totem.transport=udpu, totem.secauth')(GOOD), 'bundled');
    assert.equal(converted.ok && protectionOf(converted.value.text), 'none');
  });
});

describe('Proxmox VE', () => {
  test('its files are told from those of pcs, crmsh and our agent', () => {
    for (const style of STYLES) assert.equal(isFromProxmox(writeGoodFile(style, numbers(1)).text), style === 'proxmox');
    assert.equal(isFromProxmox(GOOD), false);
  });

  test('settings that only pmxcfs or its parser rejects are errors for it alone', () => {
    for (const [settings, rule] of Object.entries({
      'totem.config_version=0': 'config-version-positive',
      'totem.config_version=+5': 'proxmox-version',
      'totem.cluster_name': 'cluster-name-missing',
      'totem.interface=eth0': 'proxmox-key-as-section',
      'totem.interface.linknumber=00': 'proxmox-interface-missing',
      'totem.transport=udpu, totem.secauth=off, nodelist.node.nodeid': 'nodeid-missing',
    })) {
      const text = changing(settings)(GOOD);
      assert.ok(listRules(text, { proxmox: true }).includes(`error ${rule}`), settings);
      assert.deepEqual(findEngineErrors(text, { proxmox: true }), [], settings);
    }
  });

  test('settings that its next rewrite of the file would drop get a warning', () => {
    const twice = addInterface(addInterface(GOOD, 0, { mcastport: '5410' }), 0, { knet_link_priority: '5' });
    assert.deepEqual(listRules(twice, { proxmox: true }), ['warning proxmox-interface-twice']);
    assert.deepEqual(listRules(changing('totem.cluster_name=a#1')(GOOD), { proxmox: true }), [
      'warning proxmox-comment',
    ]);
  });
});
