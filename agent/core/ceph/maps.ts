/**
 * Reads Ceph's maps, and finds the node's own daemons in them. The fields are those of OSDMap::dump in src/osd/OSDMap.cc,
 * Monitor::_quorum_status, MgrMap::dump, FSMap::dump and pg_stat_t::dump.
 */
import * as z from 'zod/mini';
import { listed } from '../conf/named-node.ts';
import { counted } from '../counted.ts';
import { call, NoAnswer, type Output } from './script.ts';

const named = z.object({ name: z.string() });
const flagsByName = z.record(z.string(), z.array(z.string()));

const osdMap = z.object({
  flags: z.string(),
  pools: z.array(z.object({ pg_num: z.number() })),
  osds: z.array(
    z.object({
      osd: z.number(),
      uuid: z.string(),
      up: z.number(),
      in: z.number(),
      /** The epoch of the map in which it came up last. */
      up_from: z.number(),
      state: z.array(z.string()),
    }),
  ),
  crush_node_flags: flagsByName,
  device_class_flags: flagsByName,
});
export type OsdMap = z.infer<typeof osdMap>;

const quorumStatus = z.object({ quorum_names: z.array(z.string()), monmap: z.object({ mons: z.array(named) }) });
const mgrMap = z.object({ active_name: z.string(), standbys: z.array(named) });
const mdsInfo = z.object({ name: z.string(), state: z.string() });
const fsMap = z.object({
  standbys: z.array(mdsInfo),
  filesystems: z.array(z.object({ mdsmap: z.object({ info: z.record(z.string(), mdsInfo) }) })),
});

export const ASK_OSDS = call('osd dump', ['osd', 'dump']);
export const ASK_MAPS = [call('quorum_status', ['quorum_status']), ASK_OSDS];
export const readOsdMap = (output: Output): OsdMap => output.json('osd dump', osdMap);

/** The traces of daemons on the node, by names such as `osd.0` and `mon.pve1`. */
export function tracesIn(output: Output): ReadonlyMap<string, readonly string[]> {
  const traces = new Map<string, string[]>();
  for (const [, name = '', sign = ''] of output.text('daemons').matchAll(/^(osd\.\d+|m(?:on|gr|ds)\.\S+) (\S*)$/gm))
    traces.getOrInsert(name, []).push(sign);
  return traces;
}

export const idsOf = (daemons: readonly string[], kind: string): string[] =>
  daemons.flatMap((name) => (name.startsWith(`${kind}.`) ? name.slice(kind.length + 1) : []));

/**
 * Finds the node's daemons without its name, which Ceph may know differently. The folder of a destroyed OSD often stays, while another
 * host gets its number, so the UUID decides. Throws `NoAnswer` when a daemon runs that this Ceph does not know.
 */
export function ownDaemons(output: Output): string[] {
  const monitors = output.json('quorum_status', quorumStatus).monmap.mons.map(({ name }) => `mon.${name}`);
  const uuids = new Map(readOsdMap(output).osds.map(({ osd, uuid }) => [`osd.${osd}`, uuid]));
  const isKnown = (name: string, signs: readonly string[]): boolean => {
    if (!name.startsWith('osd.')) return !name.startsWith('mon.') || monitors.includes(name);
    const uuid = uuids.get(name);
    const isBare = signs.includes('socket') && signs.every((sign) => sign === 'socket' || sign === 'folder');
    return uuid !== undefined && (isBare || signs.includes(uuid));
  };
  const traces = [...tracesIn(output)];
  const strangers = traces.filter(([name, signs]) => signs.includes('socket') && !isKnown(name, signs));
  if (strangers.length > 0)
    throw new NoAnswer(
      `The node runs ${listed(strangers.map(([name]) => name))}, which is not part of the Ceph cluster configured in the node's ceph.conf.`,
    );
  return traces.flatMap(([name, signs]) => (isKnown(name, signs) ? name : []));
}

const ASK_MANAGERS = call('mgr dump', ['mgr', 'dump']);
const ASK_METADATA = call('fs dump', ['fs', 'dump']);
export const ASK_OTHER_MAPS = [ASK_MANAGERS, ASK_METADATA];

/** Managers and metadata servers have maps of their own. This asks only for those of the given daemons. */
export const askOtherMaps = (daemons: readonly string[]): string[] => [
  ...(idsOf(daemons, 'mgr').length > 0 ? [ASK_MANAGERS] : []),
  ...(idsOf(daemons, 'mds').length > 0 ? [ASK_METADATA] : []),
];

/** The OSDs that are up, and the monitors in the quorum. */
export const upInMaps = (output: Output): string[] => [
  ...output.json('quorum_status', quorumStatus).quorum_names.map((name) => `mon.${name}`),
  ...readOsdMap(output).osds.flatMap(({ osd, up }) => (up === 1 ? `osd.${osd}` : [])),
];

/** A metadata server in any other state still takes over its rank, or gives it up. */
const SETTLED_MDS = ['up:active', 'up:standby', 'up:standby-replay'];

function managersIn(output: Output): string[] {
  const { active_name: active, standbys } = output.json('mgr dump', mgrMap);
  return [active, ...standbys.map(({ name }) => name)].flatMap((name) => (name === '' ? [] : `mgr.${name}`));
}

function metadataServersIn(output: Output, counts: (state: string) => boolean): string[] {
  const { filesystems, standbys } = output.json('fs dump', fsMap);
  const all = [...standbys, ...filesystems.flatMap(({ mdsmap }) => Object.values(mdsmap.info))];
  return all.flatMap(({ name, state }) => (counts(state) ? `mds.${name}` : []));
}

/** `output`: the answers to `askOtherMaps(daemons)`. */
export const upInOtherMaps = (output: Output, daemons: readonly string[]): string[] => [
  ...(idsOf(daemons, 'mgr').length > 0 ? managersIn(output) : []),
  ...(idsOf(daemons, 'mds').length > 0 ? metadataServersIn(output, (state) => SETTLED_MDS.includes(state)) : []),
];

/** A metadata server that takes over a rank counts too. */
export const upInAllMaps = (output: Output): string[] => [
  ...upInMaps(output),
  ...managersIn(output),
  ...metadataServersIn(output, (state) => state.startsWith('up:')),
];

/** These are always set, or do not touch a restart (BENIGN_OSDMAP_FLAGS in PVE/Ceph/Services.pm of pve-manager). */
const HARMLESS_FLAGS =
  /^(noout|noscrub|nodeep-scrub|nosnaptrim|noautoscale|notieragent|sortbitwise|recovery_deletes|purged_snapdirs|pglog_hardlimit|)$/;

/** `on` is the OSD, host or class of devices that has the flag; null for the whole cluster. */
export function disturbingFlags(map: OsdMap): { readonly flag: string; readonly on: string | null }[] {
  const groups = Object.entries({ ...map.crush_node_flags, ...map.device_class_flags });
  return [
    ...map.flags.split(',').map((flag) => ({ flag, on: null })),
    ...groups.flatMap(([on, flags]) => flags.map((flag) => ({ flag, on }))),
    ...map.osds.flatMap(({ osd, state }) =>
      state.flatMap((flag) => (flag.startsWith('no') ? { flag, on: `osd.${osd}` } : [])),
    ),
  ].filter(({ flag }) => !HARMLESS_FLAGS.test(flag));
}

export const ASK_HEALTH = call('health', ['health']);

/** health_check_t::dump in src/mon/health_check.h. */
const health = z.object({
  checks: z.record(
    z.string(),
    z.object({ severity: z.string(), summary: z.object({ message: z.string() }), muted: z.optional(z.boolean()) }),
  ),
});

/** An update raises the AUTH_INSECURE errors itself, and they end only after all monitors have restarted (the same file of pve-manager). */
export const readErrors = (output: Output): { readonly code: string; readonly message: string }[] =>
  Object.entries(output.json('health', health).checks).flatMap(([code, { muted, severity, summary }]) =>
    severity === 'HEALTH_ERR' && muted !== true && !code.startsWith('AUTH_INSECURE_') ? { code, ...summary } : [],
  );

/** Each placement group has three kilobytes of statistics, so only four fields leave the node. */
export const ASK_GROUPS = call(
  'pg ls',
  ['pg', 'ls'],
  String.raw`"(pg_ready|pgid|state|reported_epoch)":[^,}]*|"acting":\[[^]]*]`,
);

/** These states come on top of active+clean in a healthy cluster (doc/rados/operations/pg-states.rst). A scrub may show `repair`. */
const HARMLESS = ['active', 'clean', 'remapped', 'scrubbing', 'deep', 'repair', 'snaptrim', 'snaptrim_wait'];
/** CRUSH_ITEM_NONE stands for a missing shard of an erasure-coded group. */
const NO_OSD = 0x7fffffff;

export interface Groups {
  /** A sentence on those that are not active+clean; null when all are. */
  readonly unclean: string | null;
  /** Their number, which falls while Ceph recovers. */
  readonly uncleanGroups: number;
  /** A sentence when the statistics are older than the last start or stop of an OSD; otherwise null. */
  readonly outdated: string | null;
}

/** The OSDs report to the manager only every few seconds, so a group looks clean for a while after one of them has stopped or started. */
export function readGroups(output: Output, { osds, pools }: OsdMap): Groups {
  const [head = '', ...rows] = output.text('pg ls').split(/^"pgid":/m);
  const upFrom = new Map(osds.flatMap(({ osd, up, up_from: epoch }) => (up === 1 ? [[osd, epoch]] : [])));
  const groups = rows.map((row) => {
    const [state, epoch, acting] = [/^"state":"(.*)"/m, /^"reported_epoch":"?(\d+)/m, /^"acting":\[(.*)\]/m].map(
      (field) => field.exec(row)?.[1],
    );
    if (state === undefined || epoch === undefined || acting === undefined)
      throw new NoAnswer('The output of "ceph pg ls" has an unknown format.');
    const members = (acting.match(/\d+/g) ?? []).map(Number).filter((osd) => osd !== NO_OSD);
    return { state, isFresh: members.every((osd) => (upFrom.get(osd) ?? Infinity) <= Number(epoch)) };
  });
  const bad = groups.filter(({ state }) => {
    const words = state.split('+');
    return !words.includes('active') || !words.includes('clean') || words.some((word) => !HARMLESS.includes(word));
  });
  const states = [...Map.groupBy(bad, ({ state }) => state)].map(([state, { length }]) => `${length} ${state}`);
  const expected = pools.reduce((sum, { pg_num: count }) => sum + count, 0);
  const isFresh = head.includes('"pg_ready":true') && groups.length >= expected && groups.every((one) => one.isFresh);
  return {
    unclean:
      bad.length === 0
        ? null
        : `${bad.length} of ${counted(groups.length, 'placement group')} ${bad.length === 1 ? 'is' : 'are'} not clean: ${states.slice(0, 4).join(', ')}${states.length > 4 ? ', …' : '.'}`,
    uncleanGroups: bad.length,
    outdated: isFresh ? null : 'The Ceph manager does not have current statistics for all placement groups yet.',
  };
}
