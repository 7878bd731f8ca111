/** Rules for the state of HA, which `pvecm ha status` and the HA page show. One node tells it for the whole cluster. */
import { listed } from '../../conf/named-node.ts';
import type { ClusterFacts } from '../cluster/facts.ts';
import { finding, type Finding } from '../finding.ts';

/** The fields of pacemaker/ha-state.ts that the rules read. The app describes HA of Proxmox VE with the same ones. */
export interface HaFacts {
  readonly by?: 'pacemaker' | 'proxmox';
  readonly isPaused: boolean;
  readonly isQuorate: boolean;
  readonly nodes: readonly { readonly name: string; readonly state: string }[];
  readonly resources: readonly {
    readonly name: string;
    readonly state: string;
    readonly doubt?: string;
    readonly id: string;
    readonly isWanted: boolean;
    readonly isManaged: boolean;
  }[];
  readonly checks: readonly { readonly id: string; readonly state: string; readonly detail: string }[];
}

const MAX_NAMES = 4;

/** The name of any other resource is that of its agent. */
const nameOf = ({ id, name }: HaFacts['resources'][number]): string => (/^(?:vm|ct|service):/.test(name) ? name : id);

/** `known`: the other findings of the check-up, which are not repeated. */
export function haFindings(ha: HaFacts, cluster: ClusterFacts, known: readonly Finding[]): Finding[] {
  if (ha.resources.length === 0 || !ha.isQuorate) return [];
  const fencing = known.filter(({ id }) => id === 'no-fencing');
  const explained = [...fencing, ...known.filter(({ id }) => id === 'pacemaker-stopped')];
  const found = [...stoppedNodes(ha, cluster, explained), ...failedResources(ha), ...stoppedResources(ha)];
  // A trial pauses HA for its duration. The rules for fencing name a disarmed HA of Proxmox VE.
  if (ha.isPaused && ha.by !== 'proxmox' && cluster.underWay.length === 0) {
    const remedy = 'When maintenance is finished, turn off maintenance mode.';
    found.push(
      finding('ha-paused', 'warning', 'HA is in maintenance mode: it does not recover failed resources.', {
        summary: 'Maintenance mode',
        remedy,
      }),
    );
  }
  // These checks ask every node, so they would only repeat that one is absent.
  if (cluster.nodes.some(({ state }) => state === 'away')) return found;
  const lacking = ha.checks.filter(
    ({ id, state }) => state !== 'pass' && !(fencing.length > 0 && (id === 'nodes' || id === 'fencing')),
  );
  return [
    ...found,
    ...lacking.map(({ detail }) => finding('ha-lacks', 'warning', `The HA setup is incomplete. ${detail}`)),
  ];
}

function stoppedNodes({ by, nodes }: HaFacts, cluster: ClusterFacts, explained: readonly Finding[]): Finding[] {
  const inRing = (wanted: string): string[] =>
    nodes
      .filter(({ name, state }) => state === wanted && !explained.some(({ nodes: named }) => named.includes(name)))
      .filter(({ name }) => cluster.nodes.some((one) => one.name === name && one.state !== 'away' && !one.inStandby))
      .map(({ name }) => name);
  const found = (names: readonly string[], severity: Finding['severity'], cause: string, unit: string): Finding[] => {
    if (names.length === 0) return [];
    const message = `${unit} ${cause} on ${listed(names)}, so HA cannot start or recover resources there.`;
    const remedy = {
      text: 'Find out why the service stopped, and start it.',
      command: `systemctl status ${unit.toLowerCase()}`,
    };
    const evidence = names.map((node) => ({
      node,
      text: 'The node is a cluster member, but HA does not list it as online.',
    }));
    return [finding('ha-stopped', severity, message, { nodes: names, evidence, remedy })];
  };
  if (by !== 'proxmox')
    return [
      ...found(inRing('offline'), 'warning', 'is not running', 'Pacemaker'),
      ...found(inRing('pending'), 'warning', 'has not joined the cluster', 'Pacemaker'),
    ];
  // A stopped pve-ha-lrm is in "restart mode" until its status is 30 s old (src/PVE/API2/HA/Status.pm).
  return [
    ...found(inRing('offline'), 'error', 'is not responding', 'pve-ha-lrm'),
    ...found(inRing('pending'), 'warning', 'is stopped or restarting', 'pve-ha-lrm'),
  ];
}

/** A warning, because a constraint may keep a resource stopped on purpose. HA of Proxmox VE queues such a guest or gives it up. */
function stoppedResources({ by, isPaused, resources }: HaFacts): Finding[] {
  if (by === 'proxmox' || isPaused) return [];
  const names = resources
    .filter(
      ({ doubt, isManaged, isWanted, state }) => isWanted && isManaged && (state === 'stopped' || doubt === 'unknown'),
    )
    .map(nameOf);
  if (names.length === 0) return [];
  const which = names.length > MAX_NAMES ? `${names.length} resources` : listed(names);
  const remedy = {
    text: 'Check for nodes in the pending state and for constraints that block the resources.',
    command: 'crm_mon --one-shot --inactive',
  };
  const message = `${which} should be running, but Pacemaker does not report ${names.length === 1 ? 'it' : 'them'} on any online node.`;
  const summary = `${which} ${names.length === 1 ? 'is' : 'are'} not running`;
  return [finding('ha-not-running', 'warning', message, { summary, remedy })];
}

function failedResources({ by, resources }: HaFacts): Finding[] {
  const names = resources
    .filter(({ doubt, state }) => doubt === undefined && (state === 'failed' || state === 'blocked'))
    .map(nameOf);
  if (names.length === 0) return [];
  const which = names.length > MAX_NAMES ? `${names.length} resources` : listed(names);
  const command = by === 'proxmox' ? 'ha-manager status' : 'crm_mon --one-shot --inactive';
  const remedy = { text: 'Check the HA status for the cause.', command };
  return [finding('ha-failed', 'error', `${which} ${names.length === 1 ? 'has' : 'have'} failed in HA.`, { remedy })];
}
