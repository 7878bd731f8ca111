/**
 * Tests a corosync.conf that a person moves into /etc/pve, in a cluster in which only one node has the present agent.
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { raiseConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import { versionOf } from '../../../agent/core/conf/read-model.ts';
import { until, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';

const NODES = ['pve1', 'pve2', 'pve3'] as const;
/** Nodes of the first release install such a file after 15 s without an objection. */
const LONGER_THAN_THEIRS_MS = 20_000;

describe(
  'a file that is moved into /etc/pve beside the agent of the first release',
  { skip: whyNoLab || whyNoRelease },
  () => {
    const lab = new ReleasedLab();
    const fileOn = (name: string): string => lab.run(name, 'cat /etc/corosync/corosync.conf');
    const tree = (): string => lab.run('pve2', 'cat /etc/pve/corosync.conf');
    const next = (text: string): string => raiseConfigVersion(text, versionOf(tree()) ?? 0).text;
    const move = (name: string, text: string): string =>
      lab.run(
        name,
        `echo ${Buffer.from(text).toString('base64')} | base64 -d > /etc/pve/new && mv /etc/pve/new /etc/pve/corosync.conf`,
      );
    const isTaken = (text: string): Promise<boolean> =>
      until(`version ${versionOf(text)} on all`, 40_000, () =>
        NODES.every((name) => fileOn(name) === text && lab.status(name)?.configVersion === versionOf(text)),
      );

    before(async () => {
      await lab.up('totem', { nodes: 3, free: 0 });
      await lab.upgrade('pve2');
      await until('three votes', 60_000, () => lab.quorate('pve1', 3));
    });
    after(() => lab.remove());

    for (const [name, token] of [
      ['pve1', '1800'],
      ['pve2', '1900'],
    ] as const) {
      test(`is taken by all when it is moved on ${name}`, async () => {
        const text = next(setValue(tree(), 'totem', 'token', token));
        move(name, text);
        await isTaken(text);
        await until('the end of its rollout', 20_000, () =>
          /"open":\s*null/.test(lab.run('pve2', 'pvecm conf history --json')),
        );
      });
    }

    test('is installed on no node while the upgraded one cannot use it, also when it is written again', async () => {
      const old = tree();
      const addresses = [...old.matchAll(/ring0_addr: (\S+)/g)].map(([, address]) => address ?? assert.fail());
      const hosts = addresses.map((address, index) => `${address} net${index + 1}`).join('\\n');
      for (const name of ['pve1', 'pve3']) lab.run(name, `printf '${hosts}\\n' >> /etc/hosts`);
      const named = next(
        addresses.reduce(
          (text, address, index) => text.replace(`ring0_addr: ${address}`, `ring0_addr: net${index + 1}`),
          old,
        ),
      );
      for (const time of ['first', 'second']) {
        move('pve1', named);
        await until(`the old file in the tree for the ${time} time`, 40_000, () => tree() === old);
        for (const end = Date.now() + LONGER_THAN_THEIRS_MS; Date.now() < end;) {
          for (const name of NODES) assert.equal(fileOn(name), old, name);
          await sleep(500);
        }
      }
      lab.run('pve2', `printf '${hosts}\\n' >> /etc/hosts`);
      move('pve3', named);
      await isTaken(named);
      assert.equal(lab.quorate('pve1', 3), true);
    });
  },
);
