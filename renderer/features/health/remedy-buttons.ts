/** Lists the buttons of a finding as data. RemedyButtons.vue draws them, and test/administrator presses them. Pure. */
import { findingKey, type Action, type Finding, type ManualTask } from '../../../agent/core/health/finding.ts';
import { listAcknowledgements, type Acknowledgement } from '../../../agent/core/health/past-events.ts';
import { listNames } from '../../../agent/core/health/presenter/names.ts';
import type { Offer } from '../../../agent/core/repair/offer.ts';
import type { ClusterView } from '../../../electron/host/api.ts';
import { canRepair, findRepair, type PageState } from '../../shared/stores/repair-buttons.ts';
import { newLink } from '../addresses/choices.ts';
import type { Attempt } from '../../../agent/core/guard/guard.ts';

export type Effect =
  | Exclude<Action, { kind: 'rejoin-node' }>
  | { readonly kind: 'repair'; readonly offer: Offer }
  | { readonly kind: 'rejoin'; readonly request: Offer['request'] }
  | { readonly kind: 'acknowledge'; readonly events: readonly Acknowledgement[] }
  /** The machines of a lab or of the demo have no power button and no cables, so the page does the manual task. */
  | { readonly kind: 'lab-start'; readonly machine: string }
  | { readonly kind: 'lab-heal' };

export interface RemedyButton {
  readonly text: string;
  /** It changes the cluster, so it is missing for a capture. */
  readonly changes: boolean;
  readonly does: Effect;
}

/** The question for the guard before this button is pressed. Null if it changes no node, or opens the review of a repair. */
export function findAttempt({ id, members }: ClusterView, effect: Effect): Attempt | null {
  if (effect.kind === 'install-agent')
    return { action: effect.kind, id: members.find(({ nodeId }) => nodeId === effect.nodeId)?.hostId ?? id };
  if (effect.kind === 'separate-node') return { action: effect.kind, id, nodeId: effect.nodeId };
  if (effect.kind === 'remove-nodes') return { action: 'remove-node', id };
  if (effect.kind === 'set-up-fencing') return { action: effect.kind, id };
  if (effect.kind === 'add-link') return { action: 'change-links', id };
  return effect.kind === 'add-qdevice' || effect.kind === 'recover-guests' ? { action: effect.kind, id } : null;
}

function offerAction(action: Extract<Effect, Action>, { hosts }: PageState, cluster: ClusterView): RemedyButton | [] {
  const { capabilities, members } = cluster;
  const change = (text: string, isPossible = true): RemedyButton | [] =>
    isPossible ? { text, changes: true, does: action } : [];
  const editConf = { text: 'Edit corosync.conf', changes: false, does: { kind: 'edit-conf' } } as const;
  switch (action.kind) {
    case 'install-agent': {
      const hostId = members.find(({ nodeId }) => nodeId === action.nodeId)?.hostId;
      return change(
        'Install the agent',
        hosts.some(({ id }) => id === hostId),
      );
    }
    case 'recover-guests':
      return change('Recover guests…');
    case 'separate-node':
      return change(`Separate ${action.name}…`, capabilities.procedures.separation.unavailable === undefined);
    case 'remove-nodes':
      return change(
        `Remove ${listNames(action.nodes.map(({ name }) => name))}…`,
        capabilities.procedures.removal.unavailable === undefined,
      );
    case 'add-link':
      if (newLink(cluster) === null) return [];
      return capabilities.changeLive ? change('Add a link…') : editConf;
    case 'add-qdevice':
      return change(
        cluster.quorum.witness === undefined ? 'Add a QDevice…' : 'Reconnect the QDevice…',
        capabilities.changeQDevice,
      );
    case 'set-up-fencing':
      return change('Set up fencing…', capabilities.procedures.fencing.unavailable === undefined);
    case 'review-set-aside':
      return { text: 'Review files…', changes: false, does: action };
    case 'edit-conf':
      return editConf;
    case 'open-timeline':
      return { text: 'Open Timeline', changes: false, does: action };
  }
}

function offerTask(task: ManualTask, { lab }: PageState, { members }: ClusterView): RemedyButton[] {
  const machines = members.flatMap(({ hostId, name }) =>
    (lab?.nodes ?? []).flatMap((machine) => (machine.hostId === hostId ? { machine, name } : [])),
  );
  if (task.kind === 'power-off') return [];
  if (task.kind === 'power-on')
    return machines
      .filter(({ machine, name }) => machine.state === 'stopped' && task.nodes.includes(name))
      .map(({ machine, name }) => ({
        text: `Power on ${name}`,
        changes: false,
        does: { kind: 'lab-start', machine: machine.name },
      }));
  const isCut = machines.some(({ machine: { cut, cutLinks = [] } }) => cut || cutLinks.length > 0);
  return isCut ? [{ text: 'Restore the network', changes: false, does: { kind: 'lab-heal' } }] : [];
}

export function listRemedyButtons(state: PageState, cluster: ClusterView, found: Finding): RemedyButton[] {
  const { action, task } = found.remedy ?? {};
  const { isLive } = cluster.capabilities;
  const offer = findRepair(state, cluster, found);
  const events = listAcknowledgements(found);
  const buttons: RemedyButton[] = [];
  if (offer !== null) buttons.push({ text: offer.text, changes: false, does: { kind: 'repair', offer } });
  if (task !== undefined) buttons.push(...offerTask(task, state, cluster));
  if (action !== undefined && action.kind !== 'rejoin-node')
    buttons.push(...[offerAction(action, state, cluster)].flat());
  // A deletion is usually intended, so the planner undoes it only on request.
  const canRejoin = action?.kind === 'rejoin-node' || (action?.kind === 'separate-node' && action.canRejoin);
  if (canRejoin && canRepair(state, cluster)) {
    const request = { fixes: { [findingKey(found)]: true } };
    buttons.push({ text: `Add ${action.name} again…`, changes: false, does: { kind: 'rejoin', request } });
  }
  if (events.length > 0 && isLive)
    buttons.push({ text: 'Acknowledge', changes: false, does: { kind: 'acknowledge', events } });
  return buttons.filter(({ changes }) => isLive || !changes);
}
