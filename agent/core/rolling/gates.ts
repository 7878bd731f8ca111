/** The conditions that one look at the cluster shows; may-stop/gates/ has those that need a question. Each returns whole sentences on what is missing, or null when it is open. Pure. */
import { isCausedBy } from '../health/faults/catalogue.ts';
import { findingText } from '../health/finding.ts';
import { explainStoreFaults } from '../health/node/store-fault.ts';
import { mayStop } from '../may-stop/may-stop.ts';
import { nodeIn, type Replies, type SeenCluster } from './facts.ts';
import { haStateOf } from './placement.ts';
import type { StopFinding } from '../may-stop/reasons.ts';

/** A fault stops a run only when it is new. `key` stays the same while the fault lasts, whatever its text measures. */
export interface Fault {
  readonly key: string;
  readonly text: string;
}

/** The links, storages, QDevice and resources of HA that do not work. */
export function faultsIn({ cluster, ha, nodes }: SeenCluster): Fault[] {
  const nameOf = (id: number): string => cluster.nodes.find(({ nodeId }) => nodeId === id)?.name ?? `node ${id}`;
  const links = cluster.linksDown.map(({ link, nodes: [one, other] }) => ({
    key: `link ${link} ${one} ${other}`,
    text: `Link ${link} between ${nameOf(one)} and ${nameOf(other)} is down.`,
  }));
  const storages = [...nodes].flatMap(([name, own]) =>
    (own.ok ? own.value.storagesDown : []).map((id) => ({
      key: `storage ${id} ${name}`,
      text: `The storage ${id} is not available on ${name}.`,
    })),
  );
  const resources = (ha?.ok === true ? ha.value.resources : [])
    .filter(({ state }) => state === 'failed' || state === 'blocked')
    .map(({ id }) => ({ key: `resource ${id}`, text: `The HA resource ${id} has failed.` }));
  const qdevice = cluster.qdeviceAway ? [{ key: 'witness', text: 'The QDevice is not voting.' }] : [];
  return [...links, ...storages, ...resources, ...qdevice];
}

/** A past fencing is no fault of the present state, and the run itself notices a node that fails. */
export const faultsOfCheckup = ({ findings }: Replies['checkup']): Fault[] =>
  findings
    .filter((found) => found.severity !== 'info' && found.id !== 'node-fenced' && !isCausedBy(found, 'update'))
    .flatMap(({ id, message, nodes, severity }) =>
      (nodes.length === 0 ? [''] : nodes).map((node) => ({ key: `${severity} ${id} ${node}`.trim(), text: message })),
    );

/** The node is in the ring, answers, has ended its boot, and HA counts on it. */
export function whyAbsent(seen: SeenCluster, name: string): string | null {
  const { state = 'absent', storeFault } = seen.cluster.nodes.find((one) => one.name === name) ?? {};
  if (state === 'absent') return `${name} is offline.`;
  const own = nodeIn(seen, name);
  if (!own.ok) return own.error;
  if (own.value.isRebooting) return `${name} was told to reboot but has not shut down yet.`;
  if (storeFault !== undefined) return explainStoreFaults([storeFault]);
  if (state === 'behind') return `/etc/pve is not up to date on ${name}.`;
  if (own.value.isStarting) return `${name} has not started its guests yet.`;
  if (seen.ha?.ok === false) return seen.ha.error;
  const inHa = haStateOf(seen, name) ?? 'online';
  return inHa === 'online' || inHa === 'standby' ? null : `HA lists ${name} as ${inHa}.`;
}

/** Sentences on all that keeps any node from stopping. */
export function clusterObstacles(seen: SeenCluster): string[] {
  const { cluster, ha } = seen;
  const isPaused = ha?.ok === true && ha.value.isPaused;
  const pause = cluster.hasMaintenanceMode
    ? 'HA is disarmed, so it would neither migrate nor shut down its guests. Arm HA first.'
    : 'HA is in maintenance mode, so it would not move any resources.';
  return [
    ...cluster.underWay,
    ...new Set(cluster.nodes.flatMap(({ name }) => whyAbsent(seen, name) ?? [])),
    ...(isPaused ? [pause] : []),
  ];
}

/** A warning counts against a stop, because it means a node that is cut off, or a Ceph that is not clean. */
export const isAgainst = ({ id, severity }: StopFinding): boolean => severity !== 'info' || id === 'unknown';

/** The answer of may-stop for the empty node: votes, links and the QDevice. */
export function stopFindings({ cluster }: SeenCluster, name: string) {
  const nodeId = cluster.nodes.find((one) => one.name === name)?.nodeId ?? 0;
  const empty = { guests: [], rooms: [], pacemaker: null };
  const { findings } = mayStop({ ...cluster, ...empty, underWay: [], nodeId, kind: 'off' });
  return {
    against: findings.filter((one) => isAgainst(one) && one.id !== 'drained'),
    // Only the person knows whether a drained node is about to stop, or stays on as a spare.
    objections: findings.flatMap((one): Fault | [] =>
      one.id === 'drained' ? { key: one.id, text: findingText(one) } : [],
    ),
    notes: findings.filter((one) => !isAgainst(one) && one.id !== 'quorum'),
  };
}

export function whyHaIsBusy({ ha }: SeenCluster): string | null {
  const resources = ha?.ok === true ? ha.value.resources : [];
  const changing = resources.find(({ state }) => /^(starting|stopping|moving)$/.test(state));
  return changing === undefined ? null : `HA is ${changing.state} ${changing.id}.`;
}
