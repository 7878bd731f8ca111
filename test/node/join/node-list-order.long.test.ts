/** The node list of corosync.conf when several members change it at the same moment. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { modelOf } from '../../../agent/core/conf/read-model.ts';
import type { JoinTicket } from '../../../agent/rpc/api.ts';
import { IN_THE_MOUNT, LabNodes, until, whyNoLab, type Outcome } from '../lab-nodes.ts';

const ROUNDS = 8;
const MEMBERS = ['pve1', 'pve2', 'pve3'];

describe('the node list', { skip: whyNoLab }, () => {
  const nodes = new LabNodes();
  const nodelist = (on = 'pve1') => modelOf(nodes.run(on, 'cat /etc/pve/corosync.conf')).nodelist;
  const ticketOf = ({ code, out, err }: Outcome): JoinTicket => {
    assert.equal(code, 0, err);
    return JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as JoinTicket;
  };

  before(() => nodes.formed({ free: 2 }));
  after(() => nodes.remove());

  test('has each node that two members add at once, one after the other, while a third member replaces the file', async () => {
    for (let round = 1; round <= ROUNDS; round += 1) {
      const names = [`a${round}`, `b${round}`];
      const adding = names.map((name, at) =>
        nodes.begin(MEMBERS[at] ?? '', `pvecm addnode ${name} --ring0_addr 10.250.${round}.${at + 1} --json`),
      );
      const edit = `s/config_version: \\(.*\\)/echo "  config_version: $((\\1 + 1))"/e; $a # round ${round}`;
      const moving = nodes.begin(
        'pve3',
        `${IN_THE_MOUNT} && sleep 0.${round} && sed '${edit}' corosync.conf > /tmp/mine && cp /tmp/mine mine && mv mine corosync.conf`,
      );
      // The second one gets its ticket when the first one has joined, or will not come.
      const tickets = adding.map(async ({ ended }, at) => {
        const { nodeId } = ticketOf(await ended);
        const name = names[at] ?? '';
        const text = nodes.run(MEMBERS[at] ?? '', 'cat /etc/pve/corosync.conf');
        assert.equal(modelOf(text).nodelist.find((node) => node.name === name)?.nodeId, nodeId, text);
        const { code, err } = await nodes.begin(MEMBERS[at] ?? '', `pvecm undoadd ${nodeId}`).ended;
        assert.equal(code, 0, err);
      });
      await Promise.all(tickets);
      const moved = await moving.ended;
      if (moved.code !== 0)
        assert.match(
          nodes.run('pve3', 'cat /var/log/ringmaster/events.jsonl'),
          /rejected: it.*config_version/,
          moved.err,
        );
      await until('the node list of before', 5_000, () => nodelist().length === MEMBERS.length);
    }
  });

  test('has both hosts that join at the same moment through two members', async () => {
    const addresses = nodelist().map((node) => node.addresses[0]?.address ?? '');
    const joining = ['spare1', 'spare2'].map((host, at) => nodes.begin(host, `pvecm add ${addresses[at] ?? ''}`));
    for (const { ended } of joining) {
      const { code, out, err } = await ended;
      assert.equal(code, 0, `${out}${err}`);
    }
    const all = [...MEMBERS, 'spare1', 'spare2'];
    for (const name of all) await until(`five votes on ${name}`, 30_000, () => nodes.quorate(name, 5));
    assert.deepEqual(new Set(nodelist('spare2').map(({ nodeId }) => nodeId)), new Set([1, 2, 3, 4, 5]));
  });
});
