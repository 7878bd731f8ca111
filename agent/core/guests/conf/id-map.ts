/** Maps the users and groups of a container to those of the node (lxc.idmap in lxc.container.conf(5)). Pure. */
import { err, ok, type Result } from '../../result.ts';
import type { GuestConf } from './guest-conf.ts';
import { quoted, withoutComment } from './lines.ts';
import { isOn } from './properties.ts';

export interface IdRange {
  /** Users, or groups. */
  readonly kind: 'u' | 'g';
  /** The first id in the container, and on the node. */
  readonly inside: number;
  readonly outside: number;
  readonly count: number;
}

/** Empty for a privileged container, whose root is that of the node. */
export type IdMap = readonly IdRange[];

/** Proxmox VE's map: root in the container is user 100000 on the node. */
export const USUAL_MAP: IdMap = (['u', 'g'] as const).map((kind) => ({
  kind,
  inside: 0,
  outside: 100_000,
  count: 65_536,
}));

/** The file's own map replaces the usual one. */
export function idMapOf({ options, raw }: Pick<GuestConf, 'options' | 'raw'>): Result<IdMap, string> {
  const own: IdRange[] = [];
  for (const [key, value] of raw) {
    if (key !== 'lxc.idmap') continue;
    const [, kind, inside, outside, count] = /^([ug])\s+(\d+)\s+(\d+)\s+(\d+)$/.exec(withoutComment(value)) ?? [];
    if (kind !== 'u' && kind !== 'g') return err(`lxc.idmap: ${quoted(value)} is not of the form u 0 100000 65536`);
    own.push({ kind, inside: Number(inside), outside: Number(outside), count: Number(count) });
  }
  if (own.length === 0) return ok(isOn(options.get('unprivileged')) ? USUAL_MAP : []);
  const hasRoot = (wanted: IdRange['kind']): boolean => own.some(({ inside, kind }) => kind === wanted && inside === 0);
  return hasRoot('u') && hasRoot('g') ? ok(own) : err('lxc.idmap: the map needs a line for user 0 and one for group 0');
}

/** The id on the node of the container's root, or of its group. */
export const rootIn = (map: IdMap, wanted: IdRange['kind']): number =>
  map.find(({ inside, kind }) => kind === wanted && inside === 0)?.outside ?? 0;

/** Like `idMapOf`, for a file that was checked. Throws a sentence. */
export function ownersOf(conf: GuestConf): IdMap {
  const map = idMapOf(conf);
  if (!map.ok) throw new Error(map.error);
  return map.value;
}
