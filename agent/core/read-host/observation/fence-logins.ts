/**
 * Tests whether a node can log in to the fence devices. Pacemaker monitors a device from one node only, and that node cannot fence
 * itself. The test is the monitor action of the device, so it switches nothing. Pure.
 */
import { readScript } from '../../../os/read-script.ts';
import { valueOf, type Observation } from '../../health/observation/observation.ts';
import type { FenceLogins } from '../../health/observation/pacemaker-facts.ts';
import { withId } from '../../health/pacemaker/lookup.ts';
import { withValues } from '../../shell-word.ts';

export const FENCE_LOGINS = 'fence-logins';

/** A management controller allows only a few sessions, so not every node of a large cluster logs in. */
const MAX_PEERS = 2;
/** A device may lock an account after repeated failures. */
const REPEAT_MS = 3_600_000;
const REPEAT_LATE_MS = 300_000;
const PAUSE_MS = 20_000;

/** The devices that this node tests. Without `isComplete`, only those whose monitor proves nothing about its own node. */
export function listDevicesToTest(observation: Observation, isComplete: boolean): string[] {
  const status = valueOf(observation.pacemaker);
  const cib = valueOf(observation.cib);
  const self = status?.nodes.find(({ nodeId }) => nodeId === valueOf(observation.engine)?.localNode)?.name;
  // A real fencing must not wait for a test.
  if (!status || self === undefined || status.nodes.some(({ state }) => state === 'unclean')) return [];
  if (cib?.options?.isFencingEnabled !== true) return [];
  const earlier = valueOf(observation.fenceLogins)?.devices ?? {};
  const online = status.nodes.flatMap(({ name, nodeId, state }) =>
    nodeId === null || state === 'offline' ? [] : name,
  );
  return (cib.fenceDevices ?? []).flatMap(({ id, targets }) => {
    const { agent = '', isWanted = false, nodes = [] } = withId(status.resources, [id])[0] ?? {};
    if (!isWanted || nodes.length === 0 || agent.endsWith('fence_watchdog')) return [];
    if ((earlier[id] ?? 'works') !== 'works') return id;
    const isTarget = (node: string): boolean => targets.some((target) => target.toLowerCase() === node.toLowerCase());
    const isUnproven = nodes.length === 1 && (targets.length === 0 || nodes.some(isTarget));
    const peers = online.filter((node) => !nodes.includes(node) && !(targets.length === 1 && isTarget(node)));
    return (isComplete || isUnproven) && [...nodes.slice(0, 1), ...peers.slice(0, MAX_PEERS)].includes(self) ? id : [];
  });
}

/** `hasNewConfiguration`: the CIB has been edited since the last test, which may have corrected the device. */
export function isFenceTestDue(observation: Observation, hasNewConfiguration: boolean, ageMs: number): boolean {
  const wanted = listDevicesToTest(observation, false);
  const results = wanted.map((id) => valueOf(observation.fenceLogins)?.devices[id]);
  if (wanted.length === 0 || ageMs < PAUSE_MS) return false;
  if (results.includes(undefined) || (hasNewConfiguration && results.some((state) => state !== 'works'))) return true;
  return ageMs >= (results.includes('late') || results.includes('unused') ? REPEAT_LATE_MS : REPEAT_MS);
}

const FENCE_LOGINS_SCRIPT = readScript('fence-logins.sh', import.meta.url);

/** A failure counts only after a second attempt, and only while the fencer of this node knows the device. */
export const fenceLoginsShell = (devices: readonly string[]): string => withValues(FENCE_LOGINS_SCRIPT, {}, devices);

export function readFenceLogins(text: string): FenceLogins {
  const node = /^node (\S+)$/m.exec(text)?.[1];
  if (node === undefined) throw new Error('Pacemaker has not named the node');
  const results = [...text.matchAll(/^(works|fails|late|unused) (\S+)$/gm)].map(
    ([, state, id = '']) => [id, state as FenceLogins['devices'][string]] as const,
  );
  return { node, devices: Object.fromEntries(results.toSorted(([a], [b]) => a.localeCompare(b))) };
}
