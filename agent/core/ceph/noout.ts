/**
 * Sets and unsets the flag `noout`, which keeps Ceph from copying the data of stopped OSDs elsewhere, and finds flags that were left
 * behind. The owner of a flag is noted in Ceph's config-key store before the flag is set, and is removed after it. So any node can take
 * the flag back after a crash, and an administrator's flag is never taken for ours.
 */
import * as z from 'zod/mini';
import type { LeftFlag } from '../health/observation/on-demand.ts';
import { ASK_MAPS, ASK_OSDS, idsOf, ownDaemons, readOsdMap, tracesIn, type OsdMap } from './maps.ts';
import { call, cephScript, NoAnswer, orUnknown, Output, runCeph, type CephAnswer, type RootShell } from './script.ts';

/** The key ends with the flag's target: a bucket of the CRUSH map, or an OSD. */
const KEY = 'ringmaster/noout/';
const ASK_OWNERS = call('config-key dump', ['config-key', 'dump', KEY]);
const ASK_TREE = call('osd tree', ['osd', 'tree']);
const ASK_TIME = `printf '\\ftime 0\\n'; date +%s`;

const owner = z.object({
  run: z.string(),
  node: z.string(),
  /** The check-up passes over the flag until then. Seconds since 1970. */
  untilS: z.number(),
});
type Owner = z.infer<typeof owner>;

/** OSDs have numbers from 0, and buckets negative ones. */
const crushTree = z.object({
  nodes: z.array(
    z.object({
      id: z.number(),
      name: z.string(),
      type: z.string(),
      device_class: z.optional(z.string()),
      children: z.optional(z.array(z.number())),
    }),
  ),
});
type CrushItem = z.infer<typeof crushTree>['nodes'][number];

function readOwners(output: Output): ReadonlyMap<string, Owner> {
  const stored = Object.entries(output.json('config-key dump', z.record(z.string(), z.string())));
  return new Map(
    stored.flatMap(([key, text]) => {
      try {
        return key.startsWith(KEY) ? [[key.slice(KEY.length), owner.parse(JSON.parse(text))] as const] : [];
      } catch {
        return [];
      }
    }),
  );
}

/** The buckets and OSDs that have the flag themselves. */
const flagged = ({ crush_node_flags: buckets, osds }: OsdMap): string[] => [
  ...Object.entries(buckets).flatMap(([name, flags]) => (flags.includes('noout') ? name : [])),
  ...osds.flatMap(({ osd, state }) => (state.includes('noout') ? `osd.${osd}` : [])),
];

const osdsBelow = (tree: readonly CrushItem[], id: number): number[] =>
  id >= 0 ? [id] : (tree.find((one) => one.id === id)?.children ?? []).flatMap((child) => osdsBelow(tree, child));

/**
 * A host may have another name in the CRUSH map, or a bucket for each kind of disk. An OSD gets the flag itself where it has no host, or
 * shares it with OSDs of other nodes.
 */
function targetsOf(tree: readonly CrushItem[], osds: readonly number[]): string[] {
  const hosts = tree.filter(
    ({ id, type }) => type === 'host' && osdsBelow(tree, id).every((osd) => osds.includes(osd)),
  );
  return [
    ...new Set(osds.map((osd) => hosts.find(({ id }) => osdsBelow(tree, id).includes(osd))?.name ?? `osd.${osd}`)),
  ];
}

/**
 * Sets the flag for the OSDs of the shell's node. `run` identifies the caller's work, and the check-up passes over the flag for `forS`
 * seconds. A further call renews that time.
 */
export const setNoout = (
  shell: RootShell,
  { forS, node, run }: { readonly run: string; readonly node: string; readonly forS: number },
): Promise<CephAnswer> =>
  orUnknown<unknown>(async () => {
    const maps = await runCeph(shell, [...ASK_MAPS, ASK_TREE, ASK_OWNERS, ASK_TIME]);
    const own = tracesIn(maps).size === 0 ? [] : ownDaemons(maps);
    if (own.length === 0) return { kind: 'none' };
    const present = flagged(readOsdMap(maps));
    const owners = readOwners(maps);
    const targets = targetsOf(maps.json('osd tree', crushTree).nodes, idsOf(own, 'osd').map(Number)).filter(
      (target) => !present.includes(target) || owners.get(target)?.run === run,
    );
    if (targets.length === 0) return { kind: 'yes' };
    const note = JSON.stringify({ run, node, untilS: Number(maps.text('time')) + forS } satisfies Owner);
    const output = await runCeph(shell, [
      ...targets.map((target) => call('config-key set', ['config-key', 'set', `${KEY}${target}`, note])),
      call('osd set-group', ['osd', 'set-group', 'noout', ...targets]),
      ASK_OSDS,
    ]);
    // Ceph ends with 0 when it knows only some of the names.
    const after = flagged(readOsdMap(output));
    const lacking = targets.filter((target) => !after.includes(target));
    if (lacking.length > 0) throw new NoAnswer(`Ceph has not set noout on ${lacking.join(', ')}.`);
    return { kind: 'yes' };
  });

/** Unsets the flags that this run has set for `node`, or for all nodes. The shell may be that of any node with daemons of Ceph. */
export const takeBackNoout = (
  shell: RootShell,
  { node, run }: { readonly run: string; readonly node?: string },
): Promise<CephAnswer> =>
  orUnknown<unknown>(async () => {
    const maps = await runCeph(shell, [ASK_OSDS, ASK_OWNERS]);
    if (tracesIn(maps).size === 0) return { kind: 'none' };
    const ours = [...readOwners(maps)].flatMap(([target, by]) =>
      by.run === run && by.node === (node ?? by.node) ? target : [],
    );
    if (ours.length === 0) return { kind: 'yes' };
    const set = flagged(readOsdMap(maps)).filter((target) => ours.includes(target));
    const output = await runCeph(shell, [
      ...(set.length === 0 ? [] : [call('osd unset-group', ['osd', 'unset-group', 'noout', ...set])]),
      ...ours.map((target) => call('config-key rm', ['config-key', 'rm', `${KEY}${target}`])),
    ]);
    output.text('config-key rm');
    return { kind: 'yes' };
  });

/** The question of a check-up. It makes a single call while no flag is set. */
export const leftFlagsScript = (seconds: number): string =>
  cephScript([ASK_OSDS, 'case $said in *noout*) ;; *) exit 0 ;; esac', ASK_TREE, ASK_OWNERS, ASK_TIME], seconds);

/** The flags whose OSDs are all up, apart from those that are out anyway. Throws an Error with a sentence when Ceph has not answered. */
export function readLeftFlags(printed: string): LeftFlag[] {
  const output = new Output(printed);
  if (tracesIn(output).size === 0) return [];
  const map = readOsdMap(output);
  if (!output.has('osd tree')) return [];
  const { nodes: tree } = output.json('osd tree', crushTree);
  const owners = readOwners(output);
  const nowS = Number(output.text('time'));
  const classes = Object.entries(map.device_class_flags).flatMap(([name, flags]) =>
    flags.includes('noout') ? name : [],
  );
  const isCovered = (target: string | null, osd: number): boolean =>
    target === null ||
    target === `osd.${osd}` ||
    tree.some(({ device_class: kind, id, name }) =>
      id < 0 ? name === target && osdsBelow(tree, id).includes(osd) : id === osd && kind === target,
    );
  return [...(map.flags.split(',').includes('noout') ? [null] : []), ...flagged(map), ...classes].flatMap((target) => {
    const osds = map.osds.filter(({ osd }) => isCovered(target, osd));
    const by = target === null ? undefined : owners.get(target);
    const isNeeded = !osds.some(({ up }) => up === 1) || osds.some((one) => one.up === 0 && one.in === 1);
    return isNeeded || (by?.untilS ?? 0) > nowS ? [] : { target, setFor: by?.node ?? null };
  });
}
