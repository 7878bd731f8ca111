/**
 * Tests four nodes with rules that let less than a majority go on, on either engine: exactly the nodes that report "Quorate:
 * Yes" accept writes, and no write is lost.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';

const NODES = ['pve1', 'pve2', 'pve3', 'pve4'] as const;
const RULES = ['auto_tie_breaker: 1', 'last_man_standing: 1', 'last_man_standing_window: 3000'];
/** A ring proves a new corosync.conf within this time. A node that is cut off before rolls back to the old one. */
const PROVEN_MS = 8_000;

for (const { engine, lastOnes } of [
  // Corosync would let the last node go on too, but the other half could do the same: the tree needs half of all votes.
  { engine: 'totem', lastOnes: { pve1: true } },
  { engine: 'corosync', lastOnes: { pve1: false } },
] as const)
  describe(
    `four nodes with auto_tie_breaker and last_man_standing on the engine ${engine}`,
    { skip: engine === 'corosync' ? whyNoCorosyncLab : whyNoLab },
    () => {
      const lab = new LabNodes();
      const written: string[] = [];

      /** Waits until each of these nodes reports this in every place, and tries to write. */
      async function expectQuorate(expected: Readonly<Record<string, boolean>>): Promise<void> {
        for (const [node, isQuorate] of Object.entries(expected)) {
          const says = (): boolean => lab.status(node)?.quorum.quorate === isQuorate;
          await until(`${node} is ${isQuorate ? '' : 'not '}quorate`, 30_000, says);
          const name = `${node}-${written.length}`;
          const { code } = lab.on(node, `echo x | dd of=/etc/pve/${name} conv=fsync status=none`);
          assert.equal(code === 0, isQuorate, `a write on ${node}`);
          if (isQuorate) written.push(name);
          assert.match(lab.run(node, 'cat /etc/pve/.members'), new RegExp(`"quorate": ${isQuorate ? 1 : 0} `));
          const text = lab.run(node, 'pvecm status');
          assert.match(text, isQuorate ? /^Quorate: +Yes$/m : /^Quorate: +No$[^]*read-only on this node\. \w/m);
        }
      }
      const isWhole = (): boolean => NODES.every((node) => lab.quorate(node, 4));

      before(async () => {
        await lab.formed({ nodes: 4, engine });
        const lines = ['provider: corosync_votequorum', ...RULES].join('\\n  ');
        lab.run('pve1', `sed 's/provider: corosync_votequorum/${lines}/' /etc/pve/corosync.conf > /root/new.conf`);
        lab.run('pve1', 'pvecm conf apply --yes /root/new.conf');
        await sleep(PROVEN_MS);
      });
      after(() => lab.remove());

      test('two cut off: the half with the lowest id writes, the other one does not', async () => {
        lab.good('cut', 'pve3', 'pve4');
        await expectQuorate({ pve3: false, pve4: false, pve1: true, pve2: true });
        lab.good('heal');
        await until('all nodes together', 60_000, isWhole);
      });

      test('lost one after the other', async () => {
        for (const gone of ['pve4', 'pve3']) {
          lab.good('kill', gone);
          await until(
            `votes without ${gone}`,
            30_000,
            () => lab.status('pve1')?.quorum.expectedVotes === (gone === 'pve4' ? 3 : 2),
          );
          await expectQuorate({ pve1: true });
        }
        lab.good('kill', 'pve2');
        await until('one vote', 30_000, () => lab.status('pve1')?.quorum.totalVotes === 1);
        await expectQuorate(lastOnes);
        if (lastOnes.pve1) return;
        // Run the command that the refusal names.
        assert.match(lab.run('pve1', 'pvecm status'), /missing nodes are off: pvecm expected 1$/m);
        lab.run('pve1', 'pvecm expected 1');
        await expectQuorate({ pve1: true });
      });

      test('when all are back, every write that was confirmed is on each of them', async () => {
        await lab.together(...['pve2', 'pve3', 'pve4'].map((node) => ['start', node]));
        await until('all nodes together', 90_000, isWhole);
        for (const node of NODES) lab.run(node, `sync /etc/pve/.version; cd /etc/pve && ls ${written.join(' ')}`);
      });
    },
  );
