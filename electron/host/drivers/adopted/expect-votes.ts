/** Sets votequorum's `expected`, on one node and with it in its part of the cluster. */
import { words } from '../../../words/index.ts';
import type { ClusterDriver } from '../driver.ts';
import { surveyCluster } from './survey.ts';
import { until } from './wait.ts';

/** `command` takes the votes as its last argument. */
export const expectVotesThrough =
  (command: string): ClusterDriver['expectVotes'] =>
  async ({ fleet }, clusterId, hostId, votes) => {
    const node = (await surveyCluster(fleet, clusterId)).nodes.find(({ link }) => link.id === hostId);
    if (node === undefined) throw new Error(words.nodeUnreachable);
    await node.host.shell(`limited 10 ${command} ${votes} 2>&1`, 20_000);
    await until(5_000, async () => {
      const expected = (await node.link.inspect())?.quorum?.votes?.expected;
      if (expected === undefined) return words.silentNode(node.name);
      return expected === votes ? null : words.stillExpects(node.name, expected);
    });
  };
