/** Says which file each node has after a trial, by the node's own report. Pure. */
import { versionOf } from '../../../../../agent/core/conf/read-model.ts';
import { setConfigVersion } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { hasOrHave, isOrAre } from '../../../../../agent/core/counted.ts';
import { isQuorateHost, runsCorosync } from '../../../../../agent/core/health/observation/host-state.ts';
import { clusterTextOf, type HostReading } from '../../../read-host/host-reading.ts';

export interface SeenNode {
  readonly name: string;
  /** Null: it could not be asked. */
  readonly facts: HostReading | null;
}

export interface TrialTexts {
  readonly before: string;
  readonly after: string;
}

/** pmxcfs takes a file under a new number only: the same settings are the same file. */
export const sameSettings = (one: string, other: string): boolean =>
  setConfigVersion(one, 0).trim() === setConfigVersion(other, 0).trim();

/**
 * Somebody else has written this file during the trial or after it, so no rollback is left to wait for. `former`: the texts from before
 * the trial. An edit may raise only the version, and a rollback never restores the new settings.
 */
export const isEditedSince = (text: string, former: readonly string[], after: string): boolean =>
  !former.some((old) => sameSettings(text, old)) &&
  (!sameSettings(text, after) || (versionOf(text) ?? 0) > (versionOf(after) ?? 0));

const has = (facts: HostReading | null, text: string): boolean => {
  const own = facts === null ? null : clusterTextOf(facts);
  return own !== null && sameSettings(own, text);
};

/** The order of the surveyed nodes varies between runs, so messages list them by name. */
export const sortedNodeNames = (nodes: readonly { readonly name: string }[]): string[] =>
  nodes.map(({ name }) => name).sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));

/** Tells whether every node was seen with the old file and with quorum. */
export const isRolledBack = (nodes: readonly SeenNode[], { before }: TrialTexts): boolean =>
  nodes.every(({ facts }) => facts !== null && has(facts, before) && isQuorateHost(facts.observation));

/** Sentences, one for each thing that is to be said. */
export function fileState(nodes: readonly SeenNode[], { before, after }: TrialTexts): string {
  const of = (which: (facts: HostReading | null) => boolean): string[] =>
    sortedNodeNames(nodes.filter(({ facts }) => which(facts)));
  const back = of((facts) => has(facts, before));
  const ahead = of((facts) => !has(facts, before) && has(facts, after));
  const other = of((facts) => facts !== null && !has(facts, before) && !has(facts, after));
  const silent = of((facts) => facts === null);
  const down = of((facts) => facts !== null && !runsCorosync(facts.observation));
  const apart = of((facts) => facts !== null && runsCorosync(facts.observation) && !isQuorateHost(facts.observation));
  return [
    back.length > 0 ? `${listed(back)} ${hasOrHave(back)} the old file again.` : null,
    ahead.length > 0 ? `${listed(ahead)} still ${hasOrHave(ahead)} the new file.` : null,
    other.length > 0 ? `${listed(other)} ${hasOrHave(other)} another file.` : null,
    silent.length > 0 ? `${listed(silent)} ${isOrAre(silent)} unreachable.` : null,
    down.length > 0 ? `Corosync is not running on ${listed(down)}.` : null,
    apart.length > 0 ? `${listed(apart)} ${isOrAre(apart)} without quorum.` : null,
  ]
    .filter((sentence) => sentence !== null)
    .join(' ');
}
