/**
 * Asks Ceph whether a node's daemons may stop, and whether they are back. It changes nothing. Ceph's warnings do not count, because a
 * clock skew, an old crash or our own flag is one too.
 */
import { listed } from '../conf/named-node.ts';
import { isOrAre } from '../counted.ts';
import {
  ASK_GROUPS,
  ASK_HEALTH,
  ASK_MAPS,
  askOtherMaps,
  disturbingFlags,
  idsOf,
  ownDaemons,
  readErrors,
  readGroups,
  readOsdMap,
  tracesIn,
  upInMaps,
  upInOtherMaps,
} from './maps.ts';
import { call, callEach, orUnknown, runCeph, type CephAnswer, type RootShell } from './script.ts';

export interface StoppingDaemons {
  /** The node's daemons that are up: `osd.0`, `mon.pve1`. */
  readonly running: readonly string[];
  /** A sentence when placement groups are not clean, though Ceph allows the stop. */
  readonly degraded: string | null;
  readonly uncleanGroups: number;
  /** Empty for a node without OSDs. */
  readonly flags: ReturnType<typeof disturbingFlags>;
  readonly errors: ReturnType<typeof readErrors>;
}

/** Ceph refuses with this error number. It has no ok-to-stop for a manager, which no client needs. */
const EBUSY = 16;
const KINDS = ['osd', 'mon', 'mds'];

export const cephMayStop = (shell: RootShell): Promise<CephAnswer<StoppingDaemons>> =>
  orUnknown<StoppingDaemons>(async () => {
    const maps = await runCeph(shell, ASK_MAPS);
    const own = tracesIn(maps).size === 0 ? [] : ownDaemons(maps);
    if (own.length === 0) return { kind: 'none' };
    const kinds = KINDS.filter((kind) => idsOf(own, kind).length > 0);
    // The statistics come first, so that Ceph judges by ones that are at least as new.
    const output = await runCeph(shell, [
      ASK_GROUPS,
      ...kinds.map((kind) => call(`${kind} ok-to-stop`, [kind, 'ok-to-stop', ...idsOf(own, kind)])),
      ...askOtherMaps(own),
      ASK_HEALTH,
    ]);
    for (const kind of kinds) {
      const refusal = output.refusal(`${kind} ok-to-stop`, EBUSY);
      const names = listed(idsOf(own, kind).map((id) => `${kind}.${id}`));
      if (refusal !== null) return { kind: 'no', reason: `Ceph refuses to stop ${names}: ${refusal}.` };
      output.text(`${kind} ok-to-stop`);
    }
    const { outdated, unclean, uncleanGroups } = readGroups(output, readOsdMap(maps));
    if (outdated !== null) return { kind: 'unknown', reason: outdated };
    const up = [...upInMaps(maps), ...upInOtherMaps(output, own)];
    return {
      kind: 'yes',
      running: own.filter((name) => up.includes(name)),
      degraded: unclean,
      uncleanGroups,
      flags: kinds.includes('osd') ? disturbingFlags(readOsdMap(maps)) : [],
      errors: readErrors(output),
    };
  });

/**
 * `running`: the daemons that ran before the node stopped. Without it, all of the node's daemons must be up, except OSDs that are out.
 */
export const cephIsBack = (shell: RootShell, running?: readonly string[]): Promise<CephAnswer> =>
  orUnknown<unknown>(async () => {
    const before = await runCeph(shell, ASK_MAPS);
    const own = tracesIn(before).size === 0 ? [] : ownDaemons(before);
    if (own.length === 0 && (running ?? []).length === 0) return { kind: 'none' };
    const notBack = (names: readonly string[]): CephAnswer => ({
      kind: 'no',
      reason: `Ceph's ${listed(names)} ${isOrAre(names)} not running again yet.`,
    });
    if (own.length === 0) return notBack(running ?? []);
    const out = readOsdMap(before).osds.flatMap((one) => (one.in === 0 ? `osd.${one.osd}` : []));
    const expected = running ?? own.filter((name) => !out.includes(name));
    const inMaps = expected.filter((name) => /^(?:osd|mon)\./.test(name));
    const upBefore = upInMaps(before);
    const down = inMaps.filter((name) => !upBefore.includes(name));
    if (down.length > 0) return notBack(down);
    // After a quick reset the maps still show the former processes as up. So the daemons must answer, and the maps are read after that.
    const output = await runCeph(shell, [callEach('tell', inMaps), ...ASK_MAPS, ...askOtherMaps(expected), ASK_GROUPS]);
    const answering = output.text('tell').split('\n');
    const up = [...upInMaps(output).filter((name) => answering.includes(name)), ...upInOtherMaps(output, expected)];
    const missing = expected.filter((name) => !up.includes(name));
    if (missing.length > 0) return notBack(missing);
    const { outdated, unclean, uncleanGroups } = readGroups(output, readOsdMap(output));
    if (unclean !== null) return { kind: 'no', reason: unclean, uncleanGroups };
    return outdated === null ? { kind: 'yes' } : { kind: 'unknown', reason: outdated };
  });

/**
 * For a node that cannot be asked itself. `others`: the shells of the other nodes. Resolves to false when no other node has Ceph, or when
 * they have all OSDs and monitors that are up.
 */
export async function mayRunCeph(others: readonly RootShell[]): Promise<boolean> {
  const asked = await Promise.all(others.map((shell) => runCeph(shell, ASK_MAPS).catch(() => null)));
  const withCeph = asked.flatMap((output) => (output !== null && tracesIn(output).size > 0 ? output : []));
  try {
    const having = withCeph.filter((output) => ownDaemons(output).length > 0);
    const theirs = new Set(having.flatMap(ownDaemons));
    return having.flatMap(upInMaps).some((name) => !theirs.has(name));
  } catch {
    return true;
  }
}
