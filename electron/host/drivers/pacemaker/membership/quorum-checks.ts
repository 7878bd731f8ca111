/** Checks what a join or a removal does to quorum. Pure. */
import { SEE_HEALTH } from '../../../../../agent/core/conf/repair-advice.ts';
import { model, parse, quorumWithout } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { fencingKind, readConfiguration } from '../../../../../agent/core/pacemaker/configuration.ts';
import type { Check } from '../../../api.ts';
import { absentOf, type Survey } from '../../adopted/survey.ts';

interface NamedNode {
  readonly nodeId: number;
  readonly name: string;
}

const READER = { dialect: 'corosync3', hasTree: false } as const;
const QUORUM = { id: 'quorum', title: 'The cluster keeps quorum' };

/** The members count the new nodes before these start. Empty when they have quorum without them. */
export function checkJoinQuorum(
  survey: Pick<Survey, 'status'>,
  joining: readonly NamedNode[],
  after: string,
  runsPacemaker: boolean,
): Check[] {
  const missing = [...absentOf(survey), ...joining].map(({ nodeId }) => nodeId);
  const { needed, quorate, votes } = quorumWithout(after, missing, READER);
  if (quorate || !survey.status.quorum.quorate) return [];
  const pause = `The cluster will lose quorum for a few seconds, until ${listed(joining.map(({ name }) => name))} ${joining.length === 1 ? 'has' : 'have'} started: quorum requires ${needed} votes, and the current members have ${votes}.`;
  if (!runsPacemaker) return [{ ...QUORUM, state: 'warn', detail: pause }];
  const advice =
    joining.length > 1
      ? 'Join the hosts one at a time.'
      : `The offline nodes must return or be removed first. ${SEE_HEALTH}`;
  return [{ ...QUORUM, state: 'fail', detail: `${pause} Pacemaker would stop all resources. ${advice}` }];
}

/** `cib`: null without Pacemaker. Empty unless the change turns two_node on. */
export function checkTwoNode(before: string, after: string, cib: string | null): Check[] {
  if (model(parse(before)).quorum.twoNode || !model(parse(after)).quorum.twoNode) return [];
  const check = { id: 'two-node', title: 'A two-node cluster remains quorate when one node fails' };
  const detail =
    'two_node: 1 will be set in corosync.conf: either node keeps quorum alone. After a full shutdown, both nodes must start before there is quorum.';
  return cib !== null && fencingKind(readConfiguration(cib)) !== 'none'
    ? [{ ...check, state: 'pass', detail }]
    : [
        {
          ...check,
          state: 'warn',
          detail: `${detail} Without fencing, a network failure between them causes split brain. Configure fencing, or add a QDevice.`,
        },
      ];
}

/** The nodes stop while the old file still counts. Pacemaker stops all resources when that costs quorum, however briefly. */
export function checkRemovalQuorum(
  survey: Pick<Survey, 'running' | 'status'>,
  leaving: readonly NamedNode[],
  after: string,
  runsPacemaker: boolean,
): Check {
  const names = listed(leaving.map(({ name }) => name));
  const offline = absentOf(survey).map(({ nodeId }) => nodeId);
  const isLeaving = (id: number): boolean => leaving.some(({ nodeId }) => nodeId === id);
  const final = quorumWithout(after, offline, READER);
  const { members, quorum } = survey.status;
  const stopping = members.filter(({ nodeId, state }) => state === 'member' && isLeaving(nodeId));
  const remaining = quorum.totalVotes - stopping.reduce((sum, { votes }) => sum + votes, 0);
  const keepsByTie =
    quorum.flags.includes('AutoTieBreaker') &&
    quorumWithout(survey.running, [...offline, ...stopping.map(({ nodeId }) => nodeId)], READER).quorate;
  const pauses = stopping.length > 0 && remaining < quorum.quorum && !keepsByTie;
  if (!final.quorate || (pauses && runsPacemaker)) {
    const needed = final.quorate ? quorum.quorum : final.needed;
    const advice =
      leaving.length > 1 && final.quorate
        ? 'Remove the nodes one at a time.'
        : `More nodes must be online first. ${SEE_HEALTH}`;
    return {
      ...QUORUM,
      state: 'fail',
      detail: `Without ${names} the cluster would lose quorum: ${needed} votes are needed. ${advice}`,
    };
  }
  return pauses
    ? {
        ...QUORUM,
        state: 'warn',
        detail: `Stopping ${names} causes a loss of quorum until the other nodes have loaded the new file.`,
      }
    : { ...QUORUM, state: 'pass', detail: `Votes afterwards: ${final.votes} present, ${final.needed} needed.` };
}
