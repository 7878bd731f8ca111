/** Two nodes and a QDevice: what happens when one of the three fails, on either engine. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { EngineKind } from '../../../agent/core/conf/engines.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

const NODES = ['pve1', 'pve2'] as const;
const QDEVICE = 'spare1';
/** The shell's own redirection does not report a failed close(2). */
const write = (name: string): string => `echo "$(hostname)" | dd of=/etc/pve/${name} conv=fsync status=none`;

export function qdeviceSuite(engine: EngineKind, noticedWithinMs: number): void {
  describe(
    `two nodes and a QDevice on the engine ${engine}`,
    {
      skip: engine === 'corosync' ? whyNoCorosyncLab : whyNoLab,
    },
    () => {
      const lab = new LabNodes();
      const isWhole = (): boolean => NODES.every((node) => lab.quorate(node, 3));
      const quorateNodes = (): string[] => NODES.filter((node) => lab.status(node)?.quorum.quorate === true);
      const goesOn = (node: string): Promise<unknown> =>
        until(`${node} is quorate and writable`, noticedWithinMs, () => lab.on(node, write('alone')).code === 0);

      before(() => lab.formed({ nodes: 2, free: 2, engine }));
      after(() => lab.remove());

      test('"pvecm qdevice setup" gives the cluster a third vote, and a second time changes nothing', () => {
        assert.match(lab.on('pve1', 'pvecm doctor').out, /: The cluster has two nodes and no QDevice/);
        lab.run('pve1', `pvecm qdevice setup ${QDEVICE}`);
        const status = lab.run('pve2', 'pvecm status');
        assert.match(status, /Expected votes: +3\n.*\nTotal votes: +3\nQuorum: +2\nFlags: +Quorate Qdevice\n/);
        assert.match(status, /A,V,NMW .*\n.*A,V,NMW .*\(local\)\n0x00000000 +1 +Qdevice\n/);
        assert.deepEqual(JSON.parse(lab.run('pve2', `pvecm qdevice setup ${QDEVICE} --json`)), {
          changed: false,
          host: QDEVICE,
        });
      });

      test('"pvecm qdevice remove --dry-run" asks the dependents, and leaves the QDevice', () => {
        assert.match(lab.run('pve1', 'pvecm qdevice remove --dry-run'), /^Not affected: Guests, HA/m);
        assert.ok(isWhole());
      });

      test('one node killed: the other one goes on, and both are one cluster when it is back', async () => {
        lab.good('kill', 'pve1');
        await goesOn('pve2');
        lab.good('start', 'pve1');
        await until('both nodes and the QDevice', 60_000, isWhole);
        await lab.shows('pve1', 'cat /etc/pve/alone', 'pve2\n', 20_000);
      });

      test('the link between the nodes cut: exactly one of them goes on', async () => {
        const peer = lab.run('pve1', "getent hosts pve2 | cut -d' ' -f1").trim();
        const chain = (hook: string, side: string): string =>
          `chain ${hook} { type filter hook ${hook} priority 0; ip ${side} ${peer} drop; }`;
        lab.run('pve1', `nft 'table inet cut { ${chain('input', 'saddr')}; ${chain('output', 'daddr')}; }'`);
        // Until both have noticed, each one may still count the other.
        await until('one of them has lost quorum', noticedWithinMs, () => quorateNodes().length < 2);
        await until('the other one is quorate', noticedWithinMs, () => quorateNodes().length === 1);
        const written = NODES.filter((node) => lab.on(node, write('one')).code === 0);
        assert.deepEqual(written, quorateNodes());
        lab.run('pve1', 'nft delete table inet cut');
        await until('both nodes and the QDevice', 60_000, isWhole);
      });

      test('the QDevice killed: both nodes go on, and count its vote again when it is back', async () => {
        lab.good('kill', QDEVICE);
        await until('its vote is gone', noticedWithinMs, () => NODES.every((node) => lab.quorate(node, 2)));
        for (const node of NODES) lab.run(node, write(`without-${node}`));
        assert.match(lab.on('pve1', 'pvecm doctor').out, /^Warning: The QDevice \S+ is not voting\.$/m);
        lab.good('start', QDEVICE);
        await until('both nodes and the QDevice', 60_000, isWhole);
      });

      test('a third node joins: the QDevice rests, and three votes are expected', async () => {
        lab.run('spare2', 'pvecm add pve1');
        await until('three votes', 30_000, () => lab.quorate('spare2', 3));
        assert.match(
          lab.run('pve1', 'pvecm qdevice status'),
          /^The QDevice spare1 is inactive: it is not needed while the nodes have an odd number of votes/,
        );
        assert.equal(lab.status('pve1')?.quorum.expectedVotes, 3);
      });

      test('a dead node is removed: the QDevice votes again, also after a change that was rolled back', async () => {
        lab.good('kill', 'pve2');
        await until('two votes', noticedWithinMs, () => lab.quorate('pve1', 2));
        lab.run('pve1', 'pvecm delnode pve2 --off --yes');
        await until('the pair and the QDevice', 30_000, () => lab.quorate('pve1', 3));
        lab.run(
          'pve1',
          "sed '1i # on trial' /etc/pve/corosync.conf > new && pvecm conf apply new --yes --confirm-within 60",
        );
        lab.run('pve1', 'sleep 3 && pvecm conf revert');
        lab.good('kill', 'spare2');
        await goesOn('pve1');
      });

      test('the last node restarts, and a host joins: it goes on with the QDevice', async () => {
        lab.run('pve1', 'pvecm delnode spare2 --off --yes');
        lab.good('kill', 'pve1');
        await lab.together(['start', 'pve1'], ['start', 'pve2']);
        await until('pve2 to know of its removal', 60_000, () => /removed/.test(lab.on('pve2', 'pvecm status').err));
        assert.match(lab.run('pve2', 'pvecm leave --dry-run'), /^QDevice: This host deletes its credentials/m);
        assert.match(lab.run('pve2', 'pvecm add pve1 2>&1'), /spare1 votes for this node/);
        lab.good('kill', 'pve1');
        await goesOn('pve2');
        lab.good('start', 'pve1');
        await until('both nodes and the QDevice', 60_000, isWhole);
      });

      test('"pvecm qdevice remove" leaves no trace of it', async () => {
        lab.run('pve2', 'pvecm qdevice remove');
        assert.doesNotMatch(lab.run('pve2', 'cat /etc/pve/corosync.conf'), /witness|device/);
        assert.equal(lab.run('pve1', 'pvecm qdevice status'), 'The cluster has no QDevice.\n');
      });
    },
  );
}
