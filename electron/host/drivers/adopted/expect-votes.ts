/** Sets votequorum's `expected`, on one node and with it in its part of the cluster. */
import type { ClusterDriver } from '../driver.ts';
import { surveyCluster } from './survey.ts';
import { until } from './wait.ts';

/** `command` takes the votes as its last argument. */
export const expectVotesThrough =
  (command: string): ClusterDriver['expectVotes'] =>
  async ({ fleet }, clusterId, hostId, votes) => {
    const node = (await surveyCluster(fleet, clusterId)).nodes.find(({ link }) => link.id === hostId);
    if (node === undefined) throw new Error('This node is unreachable.');
    await node.host.shell(`limited 10 ${command} ${votes} 2>&1`, 20_000);
    await until(5_000, async () => {
      const expected = (await node.link.inspect())?.quorum?.votes?.expected;
      if (expected === undefined) return `${node.name} does not answer`;
      return expected === votes
        ? null
        : `Corosync on ${node.name} expects ${expected} ${expected === 1 ? 'vote' : 'votes'}.`;
    });
  };
