/** Compares our checks with the recorded verdicts of Corosync 3.1.7, and of 3.2.0 with and without udpu and unencrypted traffic. */
import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { PLANS } from '../../../agent/changes/edit-conf/ask-nodes.ts';
import { expressFor } from '../../../agent/changes/move-engine/express.ts';
import { buildOf, COROSYNC_3_2, readBuild, type Builds } from '../../../agent/core/conf/builds.ts';
import { isRejection } from '../../../agent/core/conf/diagnose.ts';
import {
  applyEdits,
  completions,
  consequencesOf,
  diagnose,
  findEngineErrors,
  hover,
  reviewChange,
  setValue,
  TEMPLATES,
} from '../../../agent/core/conf/index.ts';
import { findUpgradeObstacle, whyNotForBuilds } from '../../../agent/core/conf/upgrade.ts';
import { listInstalledBuilds } from '../../../agent/node/packages/installed-build.ts';
import { buildFile } from '../../node/conf/build-files.ts';

const recorded = (
  JSON.parse(readFileSync(join(import.meta.dirname, '../../fixtures/corosync-builds.json'), 'utf8')) as {
    version: string;
    verdicts: string;
  }[]
).map(({ verdicts, version }) => ({ verdicts, build: readBuild(version) ?? assert.fail(version) }));
const files = Array.from(recorded[0]?.verdicts ?? '', (_, index) => buildFile(index + 1, 'first'));

const conf = (...totem: string[]): string => `totem {
  version: 2
  cluster_name: depot
  config_version: 1
${totem.map((line) => `  ${line}\n`).join('')}}
nodelist {
${[1, 2, 3].map((id) => `  node {\n    name: n${id}\n    nodeid: ${id}\n    ring0_addr: 10.0.0.${id}\n  }\n`).join('')}}
quorum {
  provider: corosync_votequorum
}
`;
const OLD = buildOf('3.1.9');
const WITH_UDPU = buildOf('3.2.0', 'Built-in features: systemd unencrypted udpu pie');
const MIXED = [
  { ...buildOf('3.2.0'), node: 'n1' },
  { ...OLD, node: 'n2' },
  { ...OLD, node: 'n3' },
];
const found = (text: string, builds?: Builds): string[] =>
  diagnose(text, { builds }).map(({ message, severity }) => `${severity}: ${message}`);

describe('the verdicts of the real builds', () => {
  for (const { build, verdicts } of recorded)
    test(`${JSON.stringify(build)}: no miss and no false error`, () => {
      const wrong = files.flatMap((text, index) => {
        const errors = findEngineErrors(text, { builds: [build] }).filter(isRejection);
        return (errors.length === 0) === (verdicts[index] === 'y') ? [] : `seed ${index + 1}: ${errors[0]?.rule}`;
      });
      assert.deepEqual(wrong, []);
      assert.ok(verdicts.replaceAll('n', '').length > 100 && verdicts.replaceAll('y', '').length > 100);
    });

  test('a file that only 3.1 accepts gets a warning that names 3.2, and its fixes lead to a file that both accept', () => {
    const [old, standard] = recorded;
    const refused = files.filter((_, index) => old?.verdicts[index] === 'y' && standard?.verdicts[index] === 'n');
    assert.ok(refused.length > 100);
    for (const text of refused.filter((file) => !file.includes('ip_dscp: fast'))) {
      const warnings = diagnose(text).filter(({ message, severity }) => severity === 'warning' && /3\.2/.test(message));
      assert.notEqual(warnings.length, 0, text);
    }
    for (const settings of [['transport: udpu'], ['secauth: off'], ['crypto_cipher: none', 'crypto_hash: sha1'], []]) {
      const text = conf(...settings);
      const fixed = applyEdits(text, diagnose(text).find(({ fix }) => fix !== null)?.fix?.edits ?? []);
      assert.deepEqual([found(fixed), found(fixed, MIXED)], [[], []], fixed);
    }
  });
});

describe('the builds of a cluster', () => {
  test('an error names the nodes that refuse the file, unless the file removes them', () => {
    assert.deepEqual(found(conf('secauth: off'), MIXED), ['error: Corosync 3.2.0 on n1 rejects "secauth: off".']);
    const without = conf('secauth: off').replace('name: n1', 'name: n4');
    assert.deepEqual(found(without, MIXED), ['warning: Corosync 3.2 rejects "secauth: off".']);
  });

  test('a file without encryption settings splits only a cluster whose builds differ', () => {
    assert.deepEqual(found(conf(), MIXED), [
      'error: Corosync 3.2.0 on n1 encrypts by default, unlike Corosync 3.1.9 on n2 and n3.',
    ]);
    assert.match(found(conf(), [OLD, WITH_UDPU]).join(), /^warning: .*3\.2 encrypts by default\.$/);
    assert.match(found(conf(), MIXED.slice(0, 1)).join(), /^info: /);
    assert.match(found(conf(), [COROSYNC_3_2]).join(), /^warning: /);
  });

  test('our agent accepts a cipher without a hash only where all nodes have 3.2, and compares their builds', () => {
    const text = conf('crypto_cipher: aes256');
    assert.equal(whyNotForBuilds(text, [COROSYNC_3_2]), null);
    assert.match(whyNotForBuilds(text, MIXED) ?? '', /^Line 5: Encryption needs a crypto_hash/);
    assert.match(whyNotForBuilds(conf(), MIXED) ?? '', /3\.2\.0 on n1 encrypts by default, unlike Corosync 3\.1\.9/);
    assert.equal(whyNotForBuilds(conf('secauth: on'), MIXED), null);
  });

  test('a move from 3.2 to the bundled engine keeps the encryption that was the default', () => {
    for (const text of [conf(), conf('crypto_cipher: aes128')]) {
      const moved = expressFor(text, 'totem', [COROSYNC_3_2]);
      assert.equal(moved.ok && moved.value.text, setValue(text, 'totem', 'secauth', 'on'));
    }
    assert.deepEqual(expressFor(conf(), 'totem', [OLD]), { ok: true, value: { text: conf(), notes: [] } });
  });

  test('a node reads its build again after an update, and sends it in a form that the planning node accepts', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-build-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const program = join(folder, 'corosync');
    const install = (version: string): Builds => {
      writeFileSync(`${program}.new`, `#!/bin/sh\necho "Corosync Cluster Engine, version '${version}'"`, {
        mode: 0o700,
      });
      renameSync(`${program}.new`, program);
      return listInstalledBuilds(program);
    };
    assert.deepEqual(['3.1.9', '3.2.0', '2.4.5'].map(install), [[OLD], [buildOf('3.2.0')], []]);
    assert.deepEqual(listInstalledBuilds(join(folder, 'missing')), []);
    const answer = { refusal: null, machine: { addresses: [] }, builds: install('3.2.0') };
    assert.deepEqual(PLANS.answer.parse(answer), answer);
  });

  test('defaults, help and consequences follow the build', () => {
    const builds = [COROSYNC_3_2];
    const text = conf('crypto_cipher: aes256');
    assert.deepEqual([found(text, builds), found(text, [WITH_UDPU]).length], [[], 1]);
    assert.match(hover(text, 5, 4, builds)?.body ?? '', /One of: aes128, aes192, aes256\. Default: aes256\./);
    assert.match(hover(text, 5, 4, MIXED)?.body ?? '', /Default: none, with Corosync 3\.2\.0 on n1 aes256\./);
    const offered = completions(conf('transport: '), 5, 14, [], builds);
    assert.deepEqual(
      offered.map(({ label }) => label),
      ['knet'],
    );
    const { rows } = consequencesOf(conf(), { running: null, dialect: 'corosync3', hasTree: false, builds });
    assert.match(JSON.stringify(rows.find(({ topic }) => topic === 'security')), /"encrypted"/);
  });

  test('an upgrade is stopped only by what the new build changes', () => {
    const obstacle = (text: string, next = COROSYNC_3_2) => findUpgradeObstacle(text, [OLD], next)?.rule;
    assert.equal(obstacle(conf('transport: udp')), 'transport-not-knet');
    assert.equal(obstacle(conf('crypto_hash: sha1')), 'encryption-differs');
    assert.equal(obstacle(conf('secauth: on', 'ip_dscp: fast'), buildOf('3.1.10-1')), 'dscp');
    assert.equal(obstacle(conf('transport: udp'), WITH_UDPU), undefined);
    assert.equal(obstacle(conf('secauth: on').replace('10.0.0.2', '10.0.0.1')), undefined);
  });
});

test('a file that is taken for one of Corosync 2 is warned too', () => {
  const facts = { running: null, dialect: 'corosync2', hasTree: false, isInferred: true } as const;
  const { problems } = reviewChange(conf('transport: udpu', 'rrp_mode: passive'), facts);
  assert.ok(problems.some(({ message }) => message === 'Corosync 3.2 rejects the udpu transport.'));
});

test('3.2 accepts every example of the editor', () => {
  for (const { text } of TEMPLATES) assert.deepEqual(findEngineErrors(text, { builds: MIXED }), []);
});

describe('a template gets one message', () => {
  const GOOD = conf('secauth: on');
  for (const [name, from, to] of [
    ['a Jinja template', '10.0.0.2', '{{ hostvars[host].address }}'],
    ['a Jinja template', '  node {', '{% for host in groups.cluster %}\n  node {'],
    ['an ERB template', '  node {', '<% @members.each do |member| -%>\n  node {'],
    ['an ERB template', 'secauth: on', 'token: <%= @token %>'],
    ['an EPP template', 'nodeid: 2', 'nodeid: <%= $id %>'],
    ['a Go template', '10.0.0.2', '{{ .Address }}'],
    ['a template', '10.0.0.2', '${ADDRESS}'],
    ['a template', 'nodeid: 2', 'nodeid: $NODE_ID'],
    ['a template', 'nodeid: 2', 'nodeid: @NODE_ID@'],
  ] as const)
    test(to, () => {
      for (const dialect of ['corosync3', 'corosync2', 'bundled'] as const) {
        const messages = diagnose(GOOD.replace(from, to), { dialect }).map(({ message }) => message);
        assert.deepEqual(messages, [`This file is ${name}: this line has a placeholder.`]);
      }
    });

  test('a placeholder that Corosync accepts is a warning, and one in a comment or a command is none', () => {
    assert.match(found(GOOD.replace('depot', '<%= @name %>')).join(), /^warning: This file is an ERB template[^,]*$/);
    assert.deepEqual(found(`# {{ header }}\n${GOOD}`), []);
    assert.doesNotMatch(found(conf('secauth: on', 'exec_ping: /bin/ping ${GATEWAY}')).join(), /template/);
  });
});
