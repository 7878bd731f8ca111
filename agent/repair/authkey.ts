/** Finds nodes whose authkey is missing, too short or different, and the node to copy it from. */
import { model, parse, protectionOf } from '../conf/index.ts';
import { listed } from '../conf/named-node.ts';
import { namesOf, type Member, type Partition } from './members.ts';
import type { Findings } from './plan-types.ts';

/** KNET_MIN_KEY_LEN. */
const MIN_KEY_BYTES = 128;

export interface KeyRepair extends Findings {
  /** Null when the cluster uses no key file. */
  readonly source: Member | null;
  /** No node has a usable key, so the source creates one. */
  readonly isNew: boolean;
  readonly receivers: readonly Member[];
}

export const findKeyFile = (text: string): string => model(parse(text)).totem.keyFile ?? '/etc/corosync/authkey';

export function planKey(text: string, members: readonly Member[], main: Partition | undefined): KeyRepair {
  const { totem } = model(parse(text));
  if (protectionOf(text) === 'none' || (totem.key !== null && totem.keyFile === null))
    return { source: null, isNew: false, receivers: [] };
  const digestOf = ({ node: { key } }: Member): string | null =>
    key !== null && key.bytes >= MIN_KEY_BYTES ? key.digest : null;
  const count = (member: Member, among: readonly Member[]): number =>
    among.filter((other) => digestOf(other) === digestOf(member)).length;
  // The key that a quorate partition has loaded must stay, or its nodes would have to restart.
  const proven = members.filter(
    ({ node }) => main?.hasMajority === true && main.nodes.includes(node) && node.key?.isNewerThanProcess === false,
  );
  const [best] = members
    .filter((member) => digestOf(member) !== null)
    .sort(
      (a, b) =>
        count(b, proven) - count(a, proven) ||
        count(b, members) - count(a, members) ||
        (a.node.key?.changedAt ?? 0) - (b.node.key?.changedAt ?? 0),
    );
  const source = best ?? members[0] ?? null;
  const wrong = members.filter((member) => best === undefined || digestOf(member) !== digestOf(best));
  const repair = { source, isNew: best === undefined, receivers: wrong.filter((member) => member !== source) };
  if (wrong.length === 0) return repair;
  const file = findKeyFile(text);
  const details = wrong.map(({ name, node: { key } }) => {
    if (key === null) return `${file} does not exist on ${name}.`;
    if (key.bytes < MIN_KEY_BYTES) return `${file} on ${name} has ${key.bytes} bytes, and needs ${MIN_KEY_BYTES}.`;
    return `${file} on ${name} differs from that on ${source?.name}.`;
  });
  const nodes = namesOf(wrong);
  const title = `The authkey is missing or different on ${listed(nodes)}`;
  return { ...repair, causes: [{ kind: 'authkey', nodes, title, details, advice: null }] };
}
