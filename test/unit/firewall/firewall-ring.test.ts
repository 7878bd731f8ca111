/** Tests that no rule cuts the ring or the QDevice off. That is why a trial of the firewall may run beside an armed sbd. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SurroundingsFinder } from '../../../agent/changes/firewall/find-surroundings.ts';
import { setValue, withDevice } from '../../../agent/core/conf/index.ts';
import { nftText } from '../../../agent/core/firewall/rules/nft-text.ts';
import { planFirewall } from '../../../agent/core/firewall/rules/plan.ts';
import { confOf } from '../ha/sbd-cluster.ts';

const SHUT = '[OPTIONS]\nenable: 1\npolicy_out: DROP\n[IPSET blacklist]\n0.0.0.0/0\n[RULES]\nIN DROP\nOUT DROP';

/** The lines for nft that accept packets. */
async function accepted(conf: string, migration: readonly string[] = []): Promise<string[]> {
  const around = await new SurroundingsFinder({
    confs: () => Promise.resolve([conf]),
    resolve: () => Promise.resolve([]),
    migrationAddresses: () => Promise.resolve(migration),
    ownAddresses: () => [],
    isWitness: () => false,
    sessionPorts: () => Promise.resolve([22]),
    monotonic: () => 0,
  }).find();
  assert.ok(around.ok);
  const plan = planFirewall({ cluster: SHUT, host: '' }, { ...around.value, loggedIn: [] });
  assert.ok(plan.ok);
  return nftText(plan.value)
    .split('\n')
    .filter((line) => /\baccept\b/.test(line));
}

void test('a ring on SCTP is let in and out, and no other cluster has that rule', async () => {
  const link = 'totem {\n  interface {\n    linknumber: 0\n    knet_transport: sctp\n  }\n';
  const sctp = async (conf: string) => (await accepted(conf)).filter((line) => /sctp dport.*5403-5412/.test(line));
  const lines = await sctp(confOf(2).replace('totem {\n', link));
  for (const side of ['saddr', 'daddr'])
    assert.ok(
      lines.some((line) => line.includes(side)),
      side,
    );
  assert.deepEqual(await sctp(confOf(2)), []);
});

void test('SSH passes in and out between the addresses in the migration network, and nothing else does', async () => {
  const lines = (await accepted(confOf(2), ['10.30.0.1'])).filter((line) => line.includes('10.30.0.1'));
  assert.deepEqual(lines.map((line) => /([sd]addr).*tcp dport (?:\{ )?22\b(?!,)/.exec(line)?.[1]).sort(), [
    'daddr',
    'saddr',
  ]);
});

void test('a QDevice is reached on a port of its own', async () => {
  const lines = await accepted(setValue(withDevice(confOf(2), '10.9.9.9'), 'quorum.device.net', 'port', '6000'));
  assert.ok(
    lines.some((line) => /daddr.*10\.9\.9\.9/.test(line) && /tcp dport.*6000/.test(line)),
    lines.join('\n'),
  );
});
