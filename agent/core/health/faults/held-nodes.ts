/** Nodes that a repair keeps out of the cluster, because their side of a split brain was discarded. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { askForNetwork } from '../finding.ts';
import { HOLD_FILE } from '../observation/hold.ts';
import { valueOf } from '../observation/observation.ts';
import { onNodes, type Fault } from './fault.ts';

export const NODE_HELD: Fault = {
  id: 'node-held',
  check: 'quorum',
  needs: [],
  severity: 'error',
  impact: 'redundancy',
  fix: 'repair',
  isSafeInContest: true,
  explains: [
    'stranded',
    'stopped',
    'node-failed',
    'node-absent',
    'pacemaker-stopped',
    'ha-stopped',
    'lrm-dead',
    'read-only',
  ],
  explanation:
    'The side of a split brain that was not kept is held out of the cluster. Corosync does not start on these nodes, not even at boot.',
  fixSummary:
    'Fix the network, and let *Repair* bring the nodes back. See [Recover from split brain](guides/split-brain.md).',
  find(_hosts, facts) {
    const held = listLiveNodes(facts).flatMap(({ name, observation }) => {
      const hold = valueOf(observation.hold);
      return hold === null ? [] : { name, kept: listed(hold.keptNodes) };
    });
    const { contest } = facts.cluster;
    const mayReconnect = contest === undefined || contest.waiting !== undefined;
    return [...Map.groupBy(held, ({ kept }) => kept)].flatMap(([kept, nodes]) =>
      onNodes(nodes, (names) => ({
        message: `${names} ${isOrAre(nodes.map(({ name }) => name))} held out of the cluster after a split brain.`,
        ...(kept !== '' && { detail: `The data of ${kept} was kept.` }),
        summary: 'Held after a split brain',
        evidence: nodes.map(({ name }) => ({ node: name, text: `${HOLD_FILE} exists.` })),
        remedy: mayReconnect
          ? askForNetwork(
              'Make sure that the network between the sides works. The repair then lets the held nodes rejoin one at a time.',
            )
          : 'The repair looks for the network fault, and lets the held nodes rejoin one at a time.',
      })),
    );
  },
};
