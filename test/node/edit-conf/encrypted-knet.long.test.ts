/** The move to encrypted knet on three real nodes with our agent, on Corosync and on the bundled engine. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { dialectOfEngine } from '../../../agent/core/conf/engines.ts';
import { setValue } from '../../../agent/core/conf/index.ts';
import { DESCRIBE_KEY, KEY, move } from '../knet-move.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';
import { Applies, NODES } from './apply-suite.ts';

function testMoves(engine: 'corosync' | 'totem'): void {
  const lab = new LabNodes();
  const applies = new Applies(lab);
  const readKeys = (): string[] => NODES.map((name) => lab.run(name, DESCRIBE_KEY));
  const moveHere = (text: string): string => move(text, dialectOfEngine(engine));
  const waitForAll = (): Promise<boolean> =>
    until('three votes', 60_000, () => NODES.every((name) => lab.quorate(name, 3)));

  function apply(edit: (text: string) => string, flags: string): string {
    const text = edit(lab.run('pve1', 'cat /etc/pve/corosync.conf'));
    const output = lab.run(
      'pve1',
      `cat > /root/new.conf <<'END'\n${text}END\npvecm conf apply /root/new.conf ${flags}`,
    );
    return output.replace(/\s+/g, ' ');
  }

  async function startFrom(transport: string): Promise<string[]> {
    apply((text) => setValue(setValue(text, 'totem', 'secauth', 'off'), 'totem', 'transport', transport), '--yes');
    await waitForAll();
    lab.run('pve1', `rm ${KEY}`);
    lab.run('pve2', `echo short > ${KEY}; chmod 640 ${KEY}`);
    applies.remember();
    return readKeys();
  }

  function assertNewKey(old: readonly string[]): void {
    const keys = readKeys().map((described) => described.trim().split('\n').at(-1));
    assert.equal(new Set(keys).size, 1);
    assert.ok(old.every((described) => !described.includes(keys[0] ?? '')));
  }

  before(() => lab.formed({ engine }));
  after(() => lab.remove());

  for (const transport of ['knet', 'udpu'])
    test(`from ${transport}, a rollback restores each key, and Keep leaves a common one`, async () => {
      const old = await startFrom(transport);
      const engines = NODES.map((name) => lab.on(name, 'pidof corosync').out);
      const output = apply(moveHere, '--yes --confirm-within 10');
      assert.match(output, /A new \/etc\/corosync\/authkey is installed on all nodes, because it is missing on pve1/);
      assertNewKey(old);
      await until('the rollback', 120_000, async () => (await applies.differences()).length === 0);
      assert.deepEqual(readKeys(), old);

      apply(moveHere, '--yes');
      await waitForAll();
      assertNewKey(old);
      await until('the end of the trial', 10_000, () => readKeys().every((key) => !key.includes(`${KEY}.`)));
      assert.equal(lab.status('pve2')?.transport, 'knet');
      if (transport === 'knet' && engine === 'corosync')
        assert.deepEqual(
          NODES.map((name) => lab.on(name, 'pidof corosync').out),
          engines,
        );
      // The tree has crossed the network unencrypted.
      const search = `grep -rlF "$(base64 -w 0 ${KEY} | cut -c 1-24)" /etc/pve/ /var/lib/ringmaster/tree /var/log`;
      assert.equal(lab.on('pve2', search).out, '');
    });
}

describe('the move to encrypted knet with our agent on Corosync', { skip: whyNoCorosyncLab }, () =>
  testMoves('corosync'),
);
describe('the move to encrypted knet with the bundled engine', { skip: whyNoLab }, () => testMoves('totem'));
