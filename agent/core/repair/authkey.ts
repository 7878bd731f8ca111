/** Chooses the key that the cluster keeps, and the nodes that must receive it. */
import { MIN_KEY_LENGTH } from '../conf/encryption.ts';
import { model, parse, protectionOf } from '../conf/index.ts';
import { HIDDEN_KEY } from '../conf/inline-key.ts';
import type { RankedPartition } from '../health/cluster/partitions.ts';
import { valueOf } from '../health/observation/observation.ts';
import { engineAgeOf, clockOf } from '../health/observation/host-state.ts';
import { splitAtHiddenKey } from './conf-files.ts';
import { diskConfOf, isIn, loadedKeysOf } from './host.ts';
import type { RepairHost } from './evidence.ts';
import { correctionOn, type Member } from './roster.ts';
import type { Findings } from './plan-types.ts';

export interface KeyRepair extends Findings {
  /** Null when no key has to be read from a node. */
  readonly source: Member | null;
  /** No node has a usable key, so the source creates one. */
  readonly isNew: boolean;
  readonly receivers: readonly Member[];
}

const COPY_KEY = 'Copy the key to';

export const findKeyFile = (text: string): string => model(parse(text)).totem.keyFile ?? '/etc/corosync/authkey';

/** The file holds the key in totem.key. The plan has a placeholder there, which each node replaces when it writes the file. */
export const hasHiddenKey = (text: string): boolean =>
  text.split('\n').some((line) => line.includes(HIDDEN_KEY) && /^\s*(totem\.)?key\b/.test(line));

/** The running Corosync may still use the previous key. All times are whole seconds, and the age may have been read a moment earlier. */
export function isKeyNewerThanProcess(host: RepairHost): boolean {
  const { key, observation } = host;
  const age = loadedKeysOf(host).size > 0 ? engineAgeOf(observation) : null;
  return (
    key !== null && age !== null && clockOf(observation) > 0 && key.changedAt > clockOf(observation) / 1000 - age + 2
  );
}

/** The digest of totem.key in the file on disk; null when it has none. Only a key file has a size. */
export const inlineKeyOf = (host: RepairHost): string | null =>
  splitAtHiddenKey(diskConfOf(host) ?? '').length > 1 && valueOf(host.observation.keyBytes) === null
    ? valueOf(host.observation.keyDigest)
    : null;

export function planKey(text: string, members: readonly Member[], main: RankedPartition | undefined): KeyRepair {
  const { totem } = model(parse(text));
  if (hasHiddenKey(text)) return planInlineKey(text, members, main);
  if (protectionOf(text) === 'none' || (totem.key !== null && totem.keyFile === null))
    return { source: null, isNew: false, receivers: [] };
  const digestOf = ({ node: { key } }: Member): string | null =>
    key !== null && key.bytes >= MIN_KEY_LENGTH ? key.digest : null;
  const count = (member: Member, among: readonly Member[]): number =>
    among.filter((other) => digestOf(other) === digestOf(member)).length;
  // The key that a quorate partition has loaded must stay, or its nodes would have to restart.
  const proven = members.filter(
    ({ node }) => main?.hasMajority === true && isIn(main, node) && node.key !== null && !isKeyNewerThanProcess(node),
  );
  const isOfFork = ({ node }: Member): number => Number(isIn(main, node) && main?.isFork === true);
  const [best] = members
    .filter((member) => digestOf(member) !== null)
    .sort(
      (a, b) =>
        count(b, proven) - count(a, proven) ||
        count(b, members) - count(a, members) ||
        isOfFork(a) - isOfFork(b) ||
        (a.node.key?.changedAt ?? 0) - (b.node.key?.changedAt ?? 0),
    );
  const source = best ?? members[0] ?? null;
  const wrong = members.filter((member) => best === undefined || digestOf(member) !== digestOf(best));
  const repair = { source, isNew: best === undefined, receivers: wrong.filter((member) => member !== source) };
  const faulty = wrong.filter(({ node }) => node.cleared === undefined);
  return { ...repair, causes: correctionOn('authkey', faulty, repair.isNew ? 'Create a new key for' : COPY_KEY) };
}

function planInlineKey(text: string, members: readonly Member[], main: RankedPartition | undefined): KeyRepair {
  const holders = members.filter(({ node }) => inlineKeyOf(node) !== null);
  const count = ({ node }: Member, among: readonly Member[]): number =>
    among.filter((other) => inlineKeyOf(other.node) === inlineKeyOf(node)).length;
  const proven = holders.filter(({ node }) => main?.hasMajority === true && isIn(main, node));
  const [source] = holders.toSorted(
    (a, b) => count(b, proven) - count(a, proven) || count(b, holders) - count(a, holders),
  );
  if (source === undefined || splitAtHiddenKey(text).length === 1) {
    const blocker = `The value of totem.key could not be read from any node. Delete the line with "${HIDDEN_KEY}" from the proposed file. The repair will then set up an authkey file instead.`;
    return { source: null, isNew: false, receivers: [], blockers: [blocker], needsEdit: true };
  }
  const receivers = holders.filter(({ node }) => inlineKeyOf(node) !== inlineKeyOf(source.node));
  return { source, isNew: false, receivers, causes: correctionOn('authkey', receivers, COPY_KEY) };
}
