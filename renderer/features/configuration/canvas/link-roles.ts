/** The links of a draft that would carry the cluster's traffic. Pure. */
import { parse, type Dialect } from '../../../../agent/core/conf/index.ts';
import { readLinkPolicy } from '../../../../agent/core/conf/link-policy.ts';
import { predictRoles, type LinkRole } from '../../diagram/link-roles.ts';
import type { BrokenPair } from '../../../shared/words/member-links.ts';
import type { DraftRing } from './draft-ring.ts';

/** `down`: the keys of the nodes and links that are down. */
export const findLinkRoles = (
  ring: DraftRing,
  dialect: Dialect,
  down: readonly string[],
  broken: readonly BrokenPair[],
): LinkRole[] =>
  predictRoles(
    readLinkPolicy(parse(ring.text), dialect),
    ring.links.map(({ key, link, mark }) => ({ link, isUsable: mark !== 'removed' && !down.includes(key) })),
    ring.nodes.flatMap(({ key, mark }, place) => (mark === 'removed' || down.includes(key) ? [] : place)),
    broken,
  );
