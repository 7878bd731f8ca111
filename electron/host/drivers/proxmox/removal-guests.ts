/** Plans what becomes of the guests of dead nodes that are removed. HA recovers its own first, and a finding then offers the others. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { isOrAre } from '../../../../agent/core/counted.ts';
import { findManager, haOf, staysDisarmed } from '../../../../agent/core/health/cluster/proxmox-ha.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import type { Confirmation } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { HostStep } from '../adopted/membership/procedure.ts';
import { inspectNodes, surveyCluster, type Survey, type SurveyedNode } from '../adopted/survey.ts';
import { SEEN, untilSeen } from '../adopted/until-seen.ts';
import { recoveryProgress, unfreezeStep } from './recover-guests.ts';

interface Leaving {
  readonly nodeId: number;
  readonly name: string;
}

interface GuestPlan {
  readonly warnings: readonly string[];
  readonly confirmations: readonly Confirmation[];
  /** They need quorum, and must run before HA is disarmed. */
  readonly steps: readonly HostStep[];
}

/** `ofHa`: the guests that HA recovers. It leaves a guest alone that is disabled, ignored or in the error state. Pure. */
export function sortGuests(member: Pick<SurveyedNode, 'name' | 'observation'>, name: string) {
  const { manager = null, requested } = haOf(member) ?? {};
  const owners = valueOf(member.observation.guestOwners) ?? {};
  const recovered = (manager?.services ?? []).filter(
    ({ node, sid, state }) =>
      node === name && state !== 'error' && ['started', 'stopped'].includes(requested?.[sid] ?? ''),
  );
  const ofHa = recovered.map(({ sid }) => sid);
  return {
    ofHa,
    frozen: recovered.flatMap(({ sid, state }) => (state === 'freeze' ? sid : [])),
    others: Object.keys(owners).filter((id) => owners[id] === name && !ofHa.includes(id)),
  };
}

/** A guest that HA cannot start is no reason to keep a dead node. A node that has returned meanwhile is one. */
function waitStep(fleet: Fleet, survey: Survey, { name, nodeId }: Leaving, guests: readonly string[]): HostStep {
  const links = survey.nodes.map(({ link }) => link);
  let failure: string | null = null;
  return {
    id: `recovery-${name}`,
    title: `Wait until HA has fenced ${name} and recovered ${listed(guests)}`,
    where: survey.nodes[0]?.name ?? '',
    command: 'ha-manager status',
    async run({ signal }) {
      const hasReturned = (): boolean =>
        fleet.cluster(survey.view.id).members.some((node) => node.nodeId === nodeId && node.state === 'member');
      failure = await untilSeen(async () => {
        if (signal?.aborted === true || hasReturned()) return SEEN;
        const manager = findManager(await inspectNodes(links));
        if (manager === null) throw new Error('No quorate node has reported the state of HA.');
        return recoveryProgress(manager, guests, name);
      }).then(() => null, fullSentence);
      const now = await surveyCluster(fleet, survey.view.id);
      if (now.nodes.some((node) => node.nodeId === nodeId) || hasReturned())
        throw new Error(`${name} has started again, so no node was removed.`);
    },
    outcome: () => failure && `HA has not recovered all guests of ${name}. ${failure}`,
  };
}

/** Throws while HA is disarmed and has guests there. It would keep them frozen on a node that no longer exists. */
export function planGuests(fleet: Fleet, survey: Survey, leaving: readonly Leaving[]): GuestPlan {
  const [member] = survey.nodes;
  const parts = leaving.flatMap((node): GuestPlan | [] => {
    if (member === undefined) return [];
    const { name } = node;
    const { frozen, ofHa, others } = sortGuests(member, name);
    if (ofHa.length > 0 && staysDisarmed(survey.nodes))
      throw new Error(
        `HA is disarmed, so it cannot recover ${listed(ofHa)} from ${name}. Arm it on the High availability page first.`,
      );
    const when = <T>(guests: readonly string[], item: T): T[] => (guests.length === 0 ? [] : [item]);
    const them = others.length === 1 ? 'it' : 'them';
    return {
      warnings: [
        ...when(
          ofHa,
          `${listed(ofHa)} ${isOrAre(ofHa)} still on ${name}. The removal waits for the recovery by HA, which can take three minutes.`,
        ),
        ...when(
          others,
          `HA does not recover ${listed(others)} from ${name}. After the removal, the Health panel offers to recover ${them} on another node.`,
        ),
      ],
      confirmations: when(frozen, {
        id: `powered-off:${name}`,
        text: `${name} is powered off. It has closed its watchdog, so ${listed(frozen)} would otherwise run twice`,
      }),
      steps: [...when(frozen, unfreezeStep(member.host, name)), ...when(ofHa, waitStep(fleet, survey, node, ofHa))],
    };
  });
  return {
    warnings: parts.flatMap(({ warnings }) => warnings),
    confirmations: parts.flatMap(({ confirmations }) => confirmations),
    steps: parts.flatMap(({ steps }) => steps),
  };
}
