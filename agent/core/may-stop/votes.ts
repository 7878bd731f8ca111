/** Finds out which votes, links and nodes remain when a node stops. Pure. */
import { listNames } from '../conf/named-node.ts';
import type { NodeFacts } from '../health/cluster/facts.ts';
import { countTolerated, partWithout } from '../health/cluster/node-loss.ts';
import { listStoreFaults } from '../health/cluster/store-faults.ts';
import {
  explainStoreFaults,
  adviseOnStoreFaults,
  describeStoreFaults,
  type StoreFault,
} from '../health/node/store-fault.ts';
import { majorityOf } from '../quorum/majority.ts';
import type { StopFacts } from './facts.ts';
import { costs, fact, prevents, type StopFinding } from './reasons.ts';

const votesWords = (votes: number, expected: number, needed: number): string =>
  `${votes} of ${expected} ${expected === 1 ? 'vote' : 'votes'}, ${needed} needed`;

const isWorking = ({ state }: NodeFacts): boolean => state !== 'absent';

export function stoppingVotes(facts: StopFacts, { name, nodeId }: NodeFacts): StopFinding[] {
  const { hasFiles, nodes, quorum, writeFault } = facts;
  const working = nodes.filter((one) => one.nodeId !== nodeId && isWorking(one));
  const { expectedVotes, quorum: needed, quorate, totalVotes } = quorum;
  if (!quorate && writeFault !== undefined)
    return [prevents('store-failed', '/etc/pve is read-only', explainStoreFaults(writeFault.faults))];
  if (!quorate) {
    const sentence = `The cluster currently has no quorum (${votesWords(totalVotes, expectedVotes, needed)}). Keep all nodes running until it is restored.`;
    return [prevents('quorum', 'the cluster has no quorum', sentence)];
  }
  if (working.length === 0)
    return [prevents('quorum', 'no other node is available', `Stopping ${name} would stop the whole cluster.`)];
  const after = partWithout(facts, [nodeId], true);
  const votes = votesWords(after.votes, expectedVotes, needed);
  const cut = working.filter((one) => !after.nodeIds.includes(one.nodeId));
  const reach = cut.length === 1 ? 'reaches' : 'reach';
  const parted = cut.length === 0 ? '' : `${listNames(cut)} ${reach} the others only through ${name}. `;
  const faults = listStoreFaults(working);
  if (after.lacksStores === true) return [preventedByStores(name, faults)];
  if (!after.quorate) {
    const halts = hasFiles
      ? '/etc/pve would be read-only, and no guest could start or migrate'
      : 'services that need quorum would stop';
    const sentence = `${parted}Without ${name} the others have ${votes}: ${halts}.${lackingQDevice(facts, working)}`;
    return [prevents('quorum', 'the other nodes would lose quorum', sentence)];
  }
  const behind = working.filter(({ state, storeFault }) => state === 'behind' && storeFault === undefined);
  if (behind.length > 0 && !partWithout(facts, [nodeId, ...behind.map((one) => one.nodeId)]).quorate) {
    const sentence = `/etc/pve is not up to date on ${listNames(behind)}. Keep ${name} running until synchronization has finished.`;
    return [prevents('behind', `/etc/pve is not working on ${listNames(behind)}`, sentence)];
  }
  const keeps = fact('quorum', `Without ${name}, the other nodes keep quorum: ${votes}.`);
  const notes = [keeps, ...(faults.length === 0 ? [] : [fact('store-failed', describeStoreFaults(faults))])];
  if (cut.length === 0) return notes;
  return [costs('links', `${listNames(cut)} would be cut off`, parted.trim()), ...notes];
}

const preventedByStores = (name: string, faults: readonly StoreFault[]): StopFinding =>
  prevents(
    'store-failed',
    `${listNames(faults)} cannot store changes to /etc/pve`,
    `Without ${name}, /etc/pve would be read-only. ${describeStoreFaults(faults)}`,
    adviseOnStoreFaults(faults) || null,
  );

/** A sentence on the nodes that the QDevice leaves out while it votes for others; empty when there are none. */
function lackingQDevice({ quorum: { witness }, witnessAway }: StopFacts, staying: readonly NodeFacts[]): string {
  if (witness === undefined || witness.votes === 0 || witnessAway) return '';
  const lacking = staying.filter(({ nodeId }) => witness.members.some((one) => one.nodeId === nodeId && !one.votes));
  return lacking.length === 0 ? '' : ` The QDevice is not voting for ${listNames(lacking)}.`;
}

/** Counts the votes as if the node had left the cluster, which then expects fewer. */
export function leavingVotes({ nodes, quorum }: StopFacts, { name, nodeId }: NodeFacts): StopFinding[] {
  const others = nodes.filter((one) => one.nodeId !== nodeId);
  const sum = (some: readonly NodeFacts[]): number => some.reduce((total, { votes }) => total + votes, 0);
  const present = sum(others.filter(isWorking));
  const expected = sum(others);
  const needed = majorityOf(expected);
  const sentence = `Without ${name}, the cluster would have ${votesWords(present, expected, needed)}.`;
  const faults = listStoreFaults(others);
  const storing = sum(others.filter((one) => isWorking(one) && one.storeFault === undefined));
  if (quorum.quorate && present >= needed && storing < needed) return [preventedByStores(name, faults)];
  // Without quorum this prevents nothing here, because the removal itself then asks the person.
  return present >= needed || !quorum.quorate
    ? [fact('quorum', sentence)]
    : [prevents('quorum', 'the other nodes would lose quorum', sentence)];
}

/** Reports problems of the nodes that stay on. */
export function stateOfOthers(facts: StopFacts, { name, nodeId }: NodeFacts): StopFinding[] {
  const { linksDown, nodes, witnessAway } = facts;
  const others = nodes.filter((one) => one.nodeId !== nodeId);
  const after = partWithout(facts, [nodeId], true);
  const survives = countTolerated(facts, after);
  const away = others.filter((one) => !isWorking(one));
  const links = linksDown.filter(({ nodes: pair }) => !pair.includes(nodeId));
  return [
    ...(after.quorate && survives === 0
      ? [
          {
            ...fact('nodes', `Until ${name} is back, the cluster cannot tolerate another node failure.`),
            impact: 'redundancy' as const,
          },
        ]
      : []),
    ...(away.length > 0 ? [fact('nodes', `${listNames(away)} ${away.length === 1 ? 'is' : 'are'} already down.`)] : []),
    ...(witnessAway ? [fact('witness', 'The QDevice is not voting.')] : []),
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
