/** Finds out which votes, links and nodes remain when a node stops. Pure. */
import { listed, listNames } from '../conf/named-node.ts';
import { isOrAre } from '../counted.ts';
import { nameStandby, type NodeFacts } from '../health/cluster/facts.ts';
import { listStoreFaults } from '../health/cluster/store-faults.ts';
import {
  countTolerated,
  forecastMembership,
  forecastRemoval,
  nameNodes,
  type Remainder,
} from '../health/forecast/membership.ts';
import {
  explainStoreFaults,
  adviseOnStoreFaults,
  describeStoreFaults,
  type StoreFault,
} from '../health/node/store-fault.ts';
import type { StopFacts } from './facts.ts';
import { costs, fact, prevents, type StopFinding } from './reasons.ts';

const votesWords = (votes: number, expected: number, needed: number): string =>
  `${votes} of ${expected} ${expected === 1 ? 'vote' : 'votes'}, ${needed} needed`;

const isWorking = ({ state }: NodeFacts): boolean => state !== 'absent';

/** All nodes that stop, and the members that stay. */
function describeStop(facts: StopFacts) {
  const { alongWith = [], nodeId, nodes } = facts;
  const nodeIds = [nodeId, ...alongWith];
  const others = nodes.filter((node) => !nodeIds.includes(node.nodeId));
  const after = forecastMembership(facts, { nodeIds, isShutdown: true });
  return { nodeIds, name: listed(nameNodes(facts, nodeIds)), others, working: others.filter(isWorking), after };
}

/** Sentences, or nothing. */
function describeResets(facts: StopFacts, { possibleResets, resets }: Remainder): string {
  const [certain, possible] = [resets, possibleResets].map((ids) => listed(nameNodes(facts, ids)));
  return [
    resets.length > 0 ? ` The watchdog would reset ${certain}, which stops everything that runs there.` : '',
    possibleResets.length > 0 ? ` It is unknown whether a watchdog would reset ${possible}.` : '',
  ].join('');
}

/** A drained node is usually about to stop too. A standby that was set with the tools of Pacemaker may be permanent. */
export function drainedVotes(facts: StopFacts): StopFinding[] {
  const { after, name, nodeIds, working } = describeStop(facts);
  const losesQuorum = (drained: readonly NodeFacts[]): boolean =>
    drained.length > 0 &&
    !forecastMembership(facts, { nodeIds: [...nodeIds, ...drained.map(({ nodeId }) => nodeId)], isShutdown: true })
      .quorate;
  const drained = working.filter(({ inStandby }) => inStandby === true);
  if (!after.quorate || !losesQuorum(drained)) return [];
  const standby = nameStandby(facts);
  const names = listNames(drained);
  const sentence = `${names} ${isOrAre(drained)} in ${standby}. If ${drained.length === 1 ? 'it stops' : 'they stop'} while ${name} ${isOrAre(nodeIds)} off, the cluster loses quorum.`;
  const summary = `quorum is lost if ${names} ${drained.length === 1 ? 'stops' : 'stop'} too`;
  return losesQuorum(drained.filter(({ hasForeignStandby }) => facts.hasMaintenanceMode === true || !hasForeignStandby))
    ? [prevents('drained', summary, sentence, `End the ${standby} of ${names} first, and work on one node at a time.`)]
    : [costs('drained', summary, sentence, `Keep ${names} running until ${name} ${isOrAre(nodeIds)} back.`)];
}

export function stoppingVotes(facts: StopFacts): StopFinding[] {
  const { hasFiles, quorum, writeFault } = facts;
  const { after, name, nodeIds, working } = describeStop(facts);
  const { expectedVotes, quorum: needed, quorate, totalVotes } = quorum;
  if (!quorate && writeFault !== undefined)
    return [prevents('store-failed', '/etc/pve is read-only', explainStoreFaults(writeFault.faults))];
  if (!quorate) {
    const sentence = `The cluster currently has no quorum (${votesWords(totalVotes, expectedVotes, needed)}). Keep all nodes running until it is restored.`;
    return [prevents('quorum', 'the cluster has no quorum', sentence)];
  }
  if (working.length === 0)
    return [prevents('quorum', 'no other node is available', `Stopping ${name} would stop the whole cluster.`)];
  const votes = votesWords(after.votes, expectedVotes, needed);
  const cut = working.filter((one) => !after.nodeIds.includes(one.nodeId));
  const reach = cut.length === 1 ? 'reaches' : 'reach';
  const parted = cut.length === 0 ? '' : `${listNames(cut)} ${reach} the others only through ${name}. `;
  const faults = listStoreFaults(working);
  if (after.lacksStores === true) return [preventedByStores(name, faults)];
  if (!after.quorate) {
    const halts = hasFiles
      ? '/etc/pve would be read-only, and no guest could start or migrate'
      : facts.ignoresQuorum
        ? 'Pacemaker ignores that, but other services that need quorum would stop'
        : 'services that need quorum would stop';
    const sentence = `${parted}Without ${name} the others have ${votes}: ${halts}.${lackingQDevice(facts, working)}${describeResets(facts, after)}`;
    return [prevents('quorum', 'the other nodes would lose quorum', sentence)];
  }
  const behind = working.filter(({ state, storeFault }) => state === 'behind' && storeFault === undefined);
  const withBehind = { nodeIds: [...nodeIds, ...behind.map(({ nodeId }) => nodeId)] };
  if (behind.length > 0 && !forecastMembership(facts, withBehind).quorate) {
    const sentence = `/etc/pve is not up to date on ${listNames(behind)}. Keep ${name} running until synchronization has finished.`;
    return [prevents('behind', `/etc/pve is not working on ${listNames(behind)}`, sentence)];
  }
  const keeps = fact('quorum', `Without ${name}, the other nodes keep quorum: ${votes}.`);
  const notes = [keeps, ...(faults.length === 0 ? [] : [fact('store-failed', describeStoreFaults(faults))])];
  if (cut.length === 0) return notes;
  return [
    costs('links', `${listNames(cut)} would be cut off`, `${parted.trim()}${describeResets(facts, after)}`),
    ...notes,
  ];
}

const preventedByStores = (name: string, faults: readonly StoreFault[]): StopFinding =>
  prevents(
    'store-failed',
    `${listNames(faults)} cannot store changes to /etc/pve`,
    `Without ${name}, /etc/pve would be read-only. ${describeStoreFaults(faults)}`,
    adviseOnStoreFaults(faults) || null,
  );

/** A sentence on the nodes that the QDevice leaves out while it votes for others; empty when there are none. */
function lackingQDevice(
  { quorum: { witness: qdevice }, qdeviceAway }: StopFacts,
  staying: readonly NodeFacts[],
): string {
  if (qdevice === undefined || qdevice.votes === 0 || qdeviceAway) return '';
  const lacking = staying.filter(({ nodeId }) => qdevice.members.some((one) => one.nodeId === nodeId && !one.votes));
  return lacking.length === 0 ? '' : ` The QDevice is not voting for ${listNames(lacking)}.`;
}

/** Counts the votes as if the node had left the cluster, which then expects fewer. */
export function leavingVotes(facts: StopFacts, { name, nodeId }: NodeFacts): StopFinding[] {
  const { nodes, quorum } = facts;
  const after = forecastRemoval(facts, [nodeId]);
  const votes = votesWords(after.votes, after.quorum.expectedVotes, after.quorum.quorum);
  const sentence = `Without ${name}, the cluster would have ${votes}.`;
  if (quorum.quorate && after.lacksStores === true)
    return [preventedByStores(name, listStoreFaults(nodes.filter((one) => one.nodeId !== nodeId)))];
  // Without quorum this prevents nothing here, because the removal itself then asks the person.
  return after.quorate || !quorum.quorate
    ? [fact('quorum', sentence)]
    : [prevents('quorum', 'the other nodes would lose quorum', sentence)];
}

/** Reports problems of the nodes that stay on. */
export function stateOfOthers(facts: StopFacts): StopFinding[] {
  const { linksDown, nodes, qdeviceAway } = facts;
  const { after, name, nodeIds, others } = describeStop(facts);
  const survives = countTolerated(facts, after);
  const away = others.filter((one) => !isWorking(one));
  const links = linksDown.filter(({ nodes: pair }) => !pair.some((nodeId) => nodeIds.includes(nodeId)));
  return [
    ...(after.quorate && survives === 0
      ? [
          {
            ...fact(
              'nodes',
              `Until ${name} ${isOrAre(nodeIds)} back, the cluster cannot tolerate another node failure.`,
            ),
            impact: 'redundancy' as const,
          },
        ]
      : []),
    ...(away.length > 0 ? [fact('nodes', `${listNames(away)} ${away.length === 1 ? 'is' : 'are'} already down.`)] : []),
    ...(qdeviceAway ? [fact('witness', 'The QDevice is not voting.')] : []),
    ...(links.length > 0 ? [fact('links', linkWords(links, nodes))] : []),
  ];
}

/** Names the first links, and how many more there are. */
function linkWords(links: StopFacts['linksDown'], nodes: readonly NodeFacts[]): string {
  const [first] = links;
  const between = first === undefined ? [] : nodes.filter((one) => first.nodes.includes(one.nodeId));
  const more = links.length === 1 ? 'is' : `and ${links.length - 1} more are`;
  return `Link ${first?.link ?? 0} between ${listNames(between)} ${more} down.`;
}
