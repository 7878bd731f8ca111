/** The parts of the first check for a partial capture, which may know only one side of a split and only some links. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import type { Facts } from '../cluster/facts.ts';
import { listLiveNodes } from '../cluster/live-nodes.ts';
import { reportFault } from '../faults/fault.ts';
import { linkSubject, LINK_FAULTS } from '../faults/links.ts';
import type { Finding } from '../finding.ts';
import { valueOf } from '../observation/observation.ts';
import { NODE_ABSENT, showVotes } from './absent-nodes.ts';
import { answerFor, type Probe } from './answers.ts';
import { FIND_VOTES } from './trouble-topics.ts';

/** The state of each link that corosync-cfgtool has reported. */
const listPaths = (facts: Facts) =>
  listLiveNodes(facts).flatMap(({ name, nodeId, observation, state }) =>
    (valueOf(observation.partial)?.links ?? []).flatMap(({ link, peers }) =>
      peers.flatMap(({ connected, nodeId: id }) => {
        const peer = facts.nodes.find((node) => node.nodeId === id && id !== nodeId);
        const areMembers = state === 'member' && peer?.state === 'member';
        return peer === undefined ? [] : { name, link, connected, peer: peer.name, areMembers };
      }),
    ),
  );

/** faults/links.ts knows only the links between members. Here a disconnected link may be all that is known of a node. */
function findDisconnections(facts: Facts): { found: Finding; ends: string[] }[] {
  const down = listPaths(facts).filter(({ areMembers, connected }) => !connected && !areMembers);
  const [fault] = LINK_FAULTS.filter(({ id }) => id === 'link-down');
  return [...Map.groupBy(down, ({ link, name }) => `${link} ${name}`).values()].flatMap((paths) => {
    if (paths[0] === undefined || fault === undefined) return [];
    const { link, name } = paths[0];
    const peers = paths.map(({ peer }) => peer);
    const found = reportFault(fault, {
      message: `${listed(peers)} ${isOrAre(peers)} not connected to ${name} on link ${link}.`,
      nodes: [name],
      links: [link],
      subjects: [linkSubject(link)],
      evidence: peers.map((peer) => ({ node: name, text: `corosync-cfgtool shows ${peer} as disconnected.` })),
      remedy: `Check that Corosync runs on ${listed(peers)}, and check the network of link ${link}.`,
      fix: 'remedy',
    });
    return { found, ends: [name, ...peers] };
  });
}

/** Status output lists only the members, so without corosync.conf the votes are the only sign of an absent node. */
function findMissingVotes(facts: Facts): Finding[] {
  const { cluster } = facts;
  const { lacksVotes, nodes, quorum, qdeviceAway } = cluster;
  const absent = nodes.reduce((sum, { state, votes }) => sum + (state === 'absent' ? votes : 0), 0);
  // A node counts the votes of the QDevice only while it gets them itself.
  const lacksDevice = qdeviceAway || quorum.witness?.members.some(({ votes }) => !votes) === true;
  const missing = quorum.expectedVotes - quorum.totalVotes - absent - (lacksDevice ? (quorum.witness?.votes ?? 0) : 0);
  const told = listLiveNodes(facts).flatMap(({ observation }) => valueOf(observation.partial)?.offline ?? []);
  const offline = [...new Set(told)];
  if (offline.length > 0 && (lacksVotes || missing + absent > 0)) {
    const message = `${listed(offline)} ${isOrAre(offline)} offline.`;
    const remedy = 'Add corosync.conf, which tells the addresses of each node.';
    return [reportFault(NODE_ABSENT, { message, nodes: offline, evidence: showVotes(cluster), remedy })];
  }
  if (missing <= 0 || !quorum.quorate || lacksVotes) return [];
  return [
    reportFault(NODE_ABSENT, {
      message: `${missing} of ${quorum.expectedVotes} expected votes ${missing === 1 ? 'is' : 'are'} missing, and the files do not say whose.`,
      evidence: showVotes(cluster),
      remedy: FIND_VOTES,
    }),
  ];
}

/** `ofNodes`: the results for the nodes. The disconnected links of an absent node become its effects. */
export function probePartial(facts: Facts, links: readonly number[], ofNodes: ReturnType<Probe>): ReturnType<Probe> {
  const paths = listPaths(facts);
  const { up = [], unknown = [] } = Object.groupBy(links, (link) =>
    paths.some((path) => path.link === link && path.connected) ? 'up' : 'unknown',
  );
  const hasAllLinks = listLiveNodes(facts).some(({ observation }) => valueOf(observation.partial)?.hasAllLinks);
  const byCause = Map.groupBy(findDisconnections(facts), ({ ends }) =>
    ofNodes.find((result) => 'severity' in result && result.nodes.some((name) => ends.includes(name))),
  );
  const below = (cause: ReturnType<Probe>[number] | undefined): Finding[] =>
    byCause.get(cause)?.map(({ found }) => found) ?? [];
  return [
    ...ofNodes.map((result) => (byCause.has(result) ? { ...result, effects: below(result) } : result)),
    ...findMissingVotes(facts),
    ...below(undefined),
    ...answerFor('quorum', 'yes', up.map(linkSubject)),
    ...answerFor('quorum', 'unknown', unknown.map(linkSubject), 'The files do not show that this link works.'),
    ...answerFor('quorum', 'unknown', hasAllLinks ? [] : ['links'], 'The files may not show all links.'),
  ];
}
