/** The verdicts are those of `corosync -t` of versions 2.4.6 and 3.1.7, or of their sources where -t does not look. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diagnose, recogniseDialect } from '../../../agent/core/conf/index.ts';
import { dialectWarning } from '../../../agent/core/conf/dialect.ts';

const nodes = (second = false): string =>
  `nodelist {\n${[1, 2].map((id) => `node {\nring0_addr: 10.0.0.${id}\n${second ? `ring1_addr: 10.0.1.${id}\n` : ''}nodeid: ${id}\n}\n`).join('')}}\n`;
const ring = (number: number, more = ''): string =>
  `interface {\nringnumber: ${number}\nbindnetaddr: 10.0.${number}.0\nmcastaddr: 239.0.0.${number + 1}\n${more}}\n`;
const conf = (totem: string, rest = nodes()): string =>
  `totem {\nversion: 2\ncluster_name: c\nconfig_version: 1\n${totem}\n}\nquorum {\nprovider: corosync_votequorum\nexpected_votes: 2\ntwo_node: 1\n}\n${rest}`;

test('a working file of Corosync 2 is recognised, and gets no advice', () => {
  for (const text of [
    conf('transport: udpu\nrrp_mode: passive\nsecauth: off', nodes(true)),
    conf(ring(0, 'ttl: 4\n'), ''),
    conf(`rrp_mode: active\n${ring(0)}${ring(1)}`),
    conf(`transport: udpu\n${ring(0, 'member {\nmemberaddr: 10.0.0.1\n}\n')}`, 'qb {\nipc_type: shm\n}\n'),
  ]) {
    assert.equal(recogniseDialect(text).dialect, 'corosync2', text);
    assert.deepEqual(diagnose(text, { dialect: 'corosync2' }), [], text);
  }
});

test('old lines of an upgraded cluster, and mistakes beside knet, leave a file to Corosync 3', () => {
  for (const text of [
    conf(`secauth: on\n${ring(0)}`),
    conf('transport: knet\nrrp_mode: passive', nodes(true)),
    conf('transport: udpu\nsecauth: on\nlink_mode: passive'),
    conf('', ''),
  ])
    assert.equal(recogniseDialect(text).dialect, 'corosync3', text);
});

test('the files that Corosync 2 refuses get an error', () => {
  for (const [rule, text] of Object.entries({
    'rings-need-mode': conf('transport: udpu', nodes(true)),
    'link-number': conf(`rrp_mode: active\n${ring(0)}${ring(2)}`),
    choice: conf('rrp_mode: fast'),
    'nodelist-missing': conf('', ''),
    'address-missing': conf('').replace('ring0_addr: 10.0.0.2\n', ''),
  })) {
    const errors = diagnose(text, { dialect: 'corosync2' }).filter(({ severity }) => severity === 'error');
    assert.equal(errors.map((one) => one.rule).join(), rule);
  }
});

test('a mistake is no evidence of Corosync 2', () => {
  for (const text of [
    conf('transport: udpu\nsecauth: on'),
    conf(`transport: udpu\nsecauth: on\n${ring(0)}`),
    conf('crypto_cipher: 3des\ncrypto_hash: sha1'),
    conf('transport: iba'),
    conf('').replaceAll(/nodeid.*\n/g, ''),
  ]) {
    assert.equal(recogniseDialect(text).dialect, 'corosync3', text);
    assert.ok(
      diagnose(text).some(({ severity }) => severity === 'error'),
      text,
    );
    assert.ok(!diagnose(text, { dialect: 'corosync2' }).some(({ severity }) => severity === 'error'), text);
  }
});

test('an inferred Corosync 2 gets a warning where Corosync 3 would refuse the file', () => {
  const text = conf('transport: udpu\nrrp_mode: passive\nsecauth: on', nodes(true));
  assert.match(dialectWarning(text)?.message ?? '', /^Corosync 3 would reject this file: /);
  assert.equal(
    dialectWarning(text)?.why,
    'The file was validated for Corosync 2, because line 6 contains rrp_mode: passive.',
  );
  assert.equal(dialectWarning(conf('rrp_mode: passive')), null);
  assert.equal(dialectWarning(conf('transport: udpu\nsecauth: on')), null);
});
