/** Collects the facts for `pvecm may-stop` on a node. Changes nothing. */
import type { EngineStatus, MemberStatus } from '../engine/engine.ts';
import { guestFiles, storagesOf } from '../guests/guest-files.ts';
import { ownStorages } from '../guests/own-storages.ts';
import { settingsOf } from '../guests/report-guests.ts';
import { toldBy } from '../guests/told-guests.ts';
import { forecastScript, readForecast } from '../may-stop/forecast.ts';
import type { StopFacts, StopGuest, StopNode } from '../may-stop/facts.ts';
import { withKeptGuests } from '../may-stop/kept-guests.ts';
import { freeMemory } from '../may-stop/measured.ts';
import { runProgram } from '../node/run-program.ts';
import { messageOf } from '../result.ts';
import { decidingOn } from '../quorum/failures.ts';
import { isOpen } from '../rollout/record.ts';
import { lastRollout, openRolloutText } from '../rollout/store.ts';
import type { TreeAccess } from '../this-node/node.ts';
import { readOrNull } from '../this-node/tree/tree-files.ts';
import type { NodeState } from './pvecm-context.ts';

const nameOf = ({ name, nodeId }: MemberStatus): string => name ?? `node ${nodeId}`;

/** Rejects while this node's /etc/pve does not answer, because it has the guests and the open changes. */
export async function stopFacts(
  tree: TreeAccess,
  { status, tree: fileSystem }: NodeState,
  wanted: MemberStatus,
): Promise<StopFacts> {
  const [rrd, guests, rollout, pacemaker] = await Promise.all([
    readOrNull(tree, '.rrd'),
    guestsOn(tree, nameOf(wanted)),
    lastRollout(tree),
    askPacemaker(wanted),
  ]);
  const free = freeMemory(rrd ?? '');
  const { detours = [], engine, quorum } = status;
  const { predecessors = [], witness } = quorum;
  const names = status.members.map(nameOf);
  // A node that writes no measurements has no working /etc/pve. This can be judged only when the nodes measure under the names
  // in corosync.conf.
  const isJudged = [...free.keys()].every((name) => names.includes(name));
  const stateOf = (one: MemberStatus): StopNode['state'] => {
    if (one.state === 'absent') return 'away';
    const measures = !isJudged || free.has(nameOf(one));
    const serves = one.local ? fileSystem?.synced === true : measures && predecessors.length === 0;
    return serves ? 'works' : 'behind';
  };
  const nodes = status.members.map((one) => ({
    nodeId: one.nodeId,
    name: nameOf(one),
    votes: one.votes,
    state: stateOf(one),
  }));
  return {
    kind: 'off',
    nodeId: wanted.nodeId,
    nodes,
    quorum,
    hasFiles: true,
    deciding: decidingOn(engine, true),
    apart: detours.map(({ from, to }) => [from, to] as const),
    linksDown: brokenLinks(status),
    witnessAway: witness !== undefined && witness.votes > 0 && !witness.members.some(({ votes }) => votes),
    underWay: isOpen(rollout) ? [openRolloutText(rollout)] : [],
    rooms: nodes
      .filter(({ nodeId, state }) => nodeId !== wanted.nodeId && state === 'works')
      .map(({ name }) => ({ node: name, free: free.get(name) ?? null })),
    ...withKeptGuests({ guests, pacemaker }),
  };
}

/** The broken links, as this node sees them. */
function brokenLinks({ links, localNode, members }: EngineStatus): StopFacts['linksDown'] {
  const isMember = (id: number): boolean => members.some(({ nodeId, state }) => nodeId === id && state === 'member');
  return links
    .filter(({ peer, state }) => state === 'down' && isMember(peer))
    .map(({ link, peer }) => ({ nodes: [localNode, peer], link }));
}

async function guestsOn(tree: TreeAccess, node: string): Promise<StopGuest[]> {
  const [files, told, storages] = await Promise.all([guestFiles(tree, node), toldBy(tree, node), storagesOf(tree)]);
  return files.flatMap((file): StopGuest[] => {
    const { isTemplate, memory, name } = settingsOf(file);
    const { conf, kind, vmid } = file;
    const runs = told.guests[vmid]?.state === 'running';
    return isTemplate ? [] : [{ vmid, name, kind, runs, memory, ownStorages: ownStorages(conf, kind, storages) }];
  });
}

const askPacemaker = ({ name, nodeId }: MemberStatus): Promise<StopFacts['pacemaker']> =>
  runProgram('sh', ['-c', forecastScript({ name: name ?? '', nodeId })]).then(readForecast, messageOf);
