/** Decides whether Pacemaker can fence a node. Pure. */
import { isFencingEnabled } from '../../conf/watchdogs/fencing-properties.ts';
import { listLevels } from '../../health/pacemaker/fencing-levels.ts';
import { fenceDevices, readConfiguration, watchdogWaitOf } from '../configuration.ts';
import { readConstraints } from '../constraints.ts';
import { allIn, readXml, valueOf } from '../xml.ts';

export interface FenceTarget {
  readonly name: string;
  /** The output of "stonith_admin --list NAME" on the members. */
  readonly fencerOutput: string;
  /** sbd on the node; null where it does not run. */
  readonly sbd: { readonly hasDisk: boolean } | null;
}

export type Fenceability =
  | { readonly kind: 'disabled' }
  | { readonly kind: 'fenceable'; readonly devices: readonly string[] }
  /** `staticDevices`: those whose pcmk_host_list or pcmk_host_map lacks the node, and that may be able to fence it. */
  | { readonly kind: 'no-device'; readonly staticDevices: readonly string[] }
  /** The node has fencing levels, and each of them has a device that cannot fence it. */
  | { readonly kind: 'no-level' };

const SBD_AGENTS = ['fence_sbd', 'external/sbd'];
const WATCHDOG = 'watchdog';

export function judgeFenceability(cib: string, { fencerOutput, name, sbd }: FenceTarget): Fenceability {
  const configuration = readConfiguration(cib);
  if (!isFencingEnabled(configuration)) return { kind: 'disabled' };
  const words = fencerOutput.split('\n').map((line) => line.trim());
  const all = fenceDevices(configuration);
  const isStopped = (id: string): boolean =>
    configuration.primitives.some(
      (device) => device.id === id && /^stopped$/i.test(device.meta.get('target-role') ?? ''),
    );
  const capable = all.filter(({ agent, id, targets }) => {
    if (agent === 'fence_watchdog') return false;
    if (!SBD_AGENTS.includes(agent)) return words.includes(id);
    // A node gets its slot on the disk when sbd starts there, and the fencer caches the list of slots for a minute.
    return sbd?.hasDisk === true && !isStopped(id) && (targets.length === 0 || targets.includes(name));
  });
  const watchdogTargets = all.find(({ agent }) => agent === 'fence_watchdog')?.targets ?? [];
  const hasWatchdog =
    sbd !== null &&
    watchdogWaitOf(configuration) !== 0 &&
    (watchdogTargets.length === 0 || watchdogTargets.includes(name));
  const devices = [...capable.map(({ id }) => id), ...(hasWatchdog ? [WATCHDOG] : [])];
  const root = readXml(cib, 'The CIB');
  if (devices.length === 0) {
    const nodes = allIn(root, 'node').map((node) => valueOf(node, 'uname'));
    // The device of one other node is that node's management controller, and would switch off the wrong machine.
    const mayFit = ([first, ...more]: readonly string[]): boolean =>
      first !== undefined && (more.length > 0 || !nodes.includes(first));
    const staticDevices = all.flatMap(({ id, targets }) => (mayFit(targets) && !targets.includes(name) ? id : []));
    return { kind: 'no-device', staticDevices };
  }
  const levels = listLevels(readConstraints(root).fencingLevels, name);
  return levels.length === 0 || levels.some((level) => level.every((id) => devices.includes(id)))
    ? { kind: 'fenceable', devices }
    : { kind: 'no-level' };
}
