/** Holds all that HA would do during the standby of a node, and turns it into sentences and questions of the plan. Pure. */
import { formatTargets } from '../health/forecast/effects.ts';

export interface HaEffect {
  readonly resource: string;
  /** The standby begins or ends. */
  readonly when: 'begin' | 'end';
  /**
   * `migrates` is live, and `moves` is a stop and a start. `stops`: no copy is left. `switches`: another copy is promoted. `demotes`:
   * none is. `stays`: HA leaves it on the node in standby. `retries`: it may move to a node whose failures a reboot has cleared.
   */
  readonly kind:
    | 'migrates'
    | 'moves'
    | 'restarts'
    | 'retries'
    | 'stops'
    | 'starts'
    | 'copy-stops'
    | 'replica-restarts'
    | 'switches'
    | 'demotes'
    | 'promotes'
    | 'stays'
    | 'fences';
  readonly node: string;
  readonly to?: string;
  /** It is a virtual machine, so a stop and a start are a reboot. */
  readonly isMachine?: boolean;
  /** The end of the standby does not undo it. */
  readonly isLasting?: boolean;
  /** Why the start that belongs to it would fail, as a sentence. */
  readonly obstacle?: string;
  /** Why that start may fail, as sentences. `isAtRisk`: a node that HA may choose is known to lack something. */
  readonly doubt?: { readonly reason: string; readonly isAtRisk: boolean };
  /** All nodes among which HA chooses, including `to`. */
  readonly candidates?: readonly string[];
}

/** HA moves these resources as one, to any of these nodes. Without nodes it moves them nowhere. */
export interface HaChoice {
  readonly resources: readonly string[];
  readonly nodes: readonly string[];
}

/** HA of Proxmox VE tells its choices. Pacemaker tells its actions. */
export interface StandbyForecast {
  readonly choices: readonly HaChoice[];
  readonly effects: readonly HaEffect[];
}

/** Undefined when HA has told nothing of this resource, so that it may choose any node. */
export function choiceFor({ choices, effects }: StandbyForecast, id: string): HaChoice | undefined {
  const effect = effects.find(({ resource, when }) => resource === id && when === 'begin');
  const simulated = effect && { resources: [id], nodes: effect.to === undefined ? [] : [effect.to] };
  return choices.find(({ resources }) => resources.includes(id)) ?? simulated;
}

/** `inTurn`: the node in standby. */
export function effectWords(effect: HaEffect, inTurn: string): string {
  const { candidates, doubt, isLasting, isMachine, kind, node, obstacle, resource, when } = effect;
  const to = candidates === undefined ? effect.to : formatTargets(candidates);
  const clauses: Readonly<Record<HaEffect['kind'], string>> = {
    migrates: `migrates ${resource} live from ${node} to ${to}`,
    moves:
      isMachine === true
        ? `shuts ${resource} down on ${node}, and boots it on ${to}`
        : `stops ${resource} on ${node}, and starts it on ${to}`,
    restarts: `restarts ${resource} on ${node}`,
    retries: `may stop ${resource} on ${node} and try it on ${to} again, because a reboot clears its failures there`,
    stops: node === inTurn ? `stops ${resource} because no other node can run it` : `stops ${resource} on ${node}`,
    starts: `starts ${resource} on ${node}`,
    'copy-stops': `stops the instance of ${resource} on ${node}`,
    'replica-restarts': `restarts the instance of ${resource} on ${node}`,
    switches: `demotes ${resource} on ${node}, and promotes it ${to === node ? 'again' : `on ${to}`}`,
    demotes: `demotes ${resource} on ${node}, and promotes no other instance`,
    promotes: `promotes ${resource} on ${node}`,
    stays: `does not manage ${resource} or cannot stop it, and leaves it on ${node}`,
    fences: `fences ${node}`,
  };
  // A resource agent sets new promotion scores while the node is away, and the simulation has the present ones.
  if (when === 'end' && kind === 'switches' && to !== node)
    return `When the node leaves standby, HA may demote ${resource} on ${node} and promote it on ${to}, if its agent prefers that node again.`;
  const lasts = isLasting === true && when === 'begin' ? ' Taking the node out of standby does not undo this.' : '';
  const risk = obstacle === undefined ? doubt && ` That may fail. ${doubt.reason}` : ` That would fail: ${obstacle}`;
  return `${when === 'end' ? 'When the node leaves standby, ' : ''}HA ${clauses[kind]}.${lasts}${risk ?? ''}`;
}

/** An effect is harmless only when this list says so. A service that fails over, and is back at once, counts as harmless. */
export function isHarmless({ doubt, isMachine, kind, node, obstacle, to }: HaEffect, inTurn: string): boolean {
  const isOfTurn = node === inTurn || to === inTurn;
  const harmless: Partial<Record<HaEffect['kind'], boolean>> = {
    migrates: true,
    starts: true,
    promotes: true,
    'replica-restarts': true,
    'copy-stops': isOfTurn,
    switches: isOfTurn,
    moves: isMachine !== true,
  };
  return harmless[kind] === true && obstacle === undefined && doubt?.isAtRisk !== true;
}

/** A run takes back all that it stops, and reboots only an empty node. So nobody can agree to these. */
export const isBeyondChoice = ({ isLasting, kind, obstacle }: HaEffect): boolean =>
  kind === 'stays' || isLasting === true || obstacle !== undefined;
