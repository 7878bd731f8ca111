/** The fixes for a node that Pacemaker cannot fence. Pure. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { quote } from '../../shell-word.ts';
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { shortName } from '../observation/configured-cluster.ts';
import { packageOf } from '../observation/host-state.ts';
import { clusterStep, deleteConstraint } from './pacemaker-fixes.ts';

export const SHOW_HISTORY = "stonith_admin --history '*' --verbose";

/** pcs asks for a confirmation of its own. Version 0.12 has renamed the option that gives it. */
function confirmOff(cluster: PacemakerCluster, node: string): FixStep {
  const runner = cluster.status.nodes.find(({ name }) => cluster.nameOf(name) === cluster.runner);
  const observation = cluster.observationOf(runner?.name ?? '');
  const version = (observation && packageOf(observation, 'pcs')) ?? '';
  const option = /^0\.(1[2-9]|[2-9]\d)\b/.test(version) ? '--yes' : '--force';
  return clusterStep(
    cluster,
    `Tell Pacemaker that ${node} is off`,
    `pcs stonith confirm ${quote(node)} ${option}`,
    `stonith_admin --confirm ${quote(node)}`,
  );
}

const CORRUPTS = 'Confirming a node that still runs can corrupt shared data.';

/** Replaces the confirmation by a warning. Each sentence in `signs` says how a node is known to be running. */
export function refuseConfirmation({ steps = [], text }: Remedy, signs: readonly string[]): Remedy {
  const commands = listed(steps.map(({ command }) => `"${command}"`));
  return {
    text: `${signs.join(' ')} ${text}`,
    doNot: `Do not run ${commands} until no sign of life is left. ${CORRUPTS}`,
    command: SHOW_HISTORY,
  };
}

/** Advises to power off the nodes and confirm that. `first` begins that sentence. Repair also looks for signs of life: repair/signs-of-life.ts. */
export function confirmFencing(cluster: PacemakerCluster, nodes: readonly string[], first: string): Remedy {
  const names = listed(nodes);
  const signs = nodes.flatMap((node) => cluster.findSignOfLife(node) ?? []);
  // A confirmation does not cancel the action that the DC is waiting for.
  const wait = nodes.some((node) => cluster.status.beingFenced?.includes(node))
    ? ' Pacemaker recovers the resources only after its running attempt has ended or timed out.'
    : '';
  const text = `${first} power off ${names} by hand, and then confirm that to Pacemaker.${wait}`;
  const remedy = {
    text,
    doNot: `Do not confirm before you have checked the power. ${CORRUPTS}`,
    command: SHOW_HISTORY,
    steps: nodes.map((node) => confirmOff(cluster, node)),
    confirmation: `${names} ${isOrAre(nodes)} powered off. This was checked at the machine or its management controller.`,
  };
  return signs.length > 0 ? refuseConfirmation(remedy, signs) : remedy;
}

/** The parameter of a device that names its nodes. */
interface HostList {
  readonly device: string;
  readonly parameter: 'pcmk_host_list' | 'pcmk_host_map';
  /** Each entry is a node name such as `n1`, or a name with its plug such as `n1:2`. */
  readonly entries: string[];
}

const hostOf = (entry: string): string => entry.replace(/[:=].*/, '');

function readHostLists({ cib, status }: PacemakerCluster): HostList[] {
  return (cib?.options.fencing?.devices ?? []).flatMap(({ id, options }) => {
    const parameter = 'pcmk_host_map' in options ? 'pcmk_host_map' : 'pcmk_host_list';
    const value = options[parameter] ?? '';
    const isDisabled = status.resources.some((resource) => resource.id === id && !resource.isWanted);
    // A backslash escapes a separator in the name of a plug.
    if (isDisabled || value.includes('\\')) return [];
    const entries = value.split(parameter === 'pcmk_host_map' ? /[\s;]+/ : /[\s,;]+/).filter((entry) => entry !== '');
    return entries.length === 0 ? [] : { device: id, parameter, entries };
  });
}

/**
 * Corrects the entries that must mean the node. Otherwise it adds the node to the only device that fences several nodes by name. A
 * device for one node, or one with plugs, would switch off the wrong machine.
 */
function listNode(cluster: PacemakerCluster, lists: readonly HostList[], node: string, isOnlyOne: boolean): HostList[] {
  const known = cluster.status.nodes.map(({ name }) => name.toLowerCase());
  const isStale = (entry: string): boolean => !known.includes(hostOf(entry).toLowerCase());
  const aliases = cluster.listAliases(node).map((alias) => shortName(alias).toLowerCase());
  const stale = new Set(lists.flatMap(({ entries }) => entries.filter(isStale).map(hostOf)));
  const meant = [...stale].filter((name) => aliases.includes(shortName(name).toLowerCase()));
  const wrong = meant.length > 0 ? meant : isOnlyOne && stale.size === 1 ? [...stale] : [];
  const corrected = lists.filter(({ entries }) => {
    const index = entries.findIndex((entry) => wrong.includes(hostOf(entry)));
    if (index >= 0) entries[index] = entries[index]?.replace(/^[^:=]*/, () => node) ?? node;
    return index >= 0;
  });
  if (corrected.length > 0) return corrected;
  const shared = lists.filter(({ entries, parameter }) => parameter === 'pcmk_host_list' && entries.length > 1);
  if (shared.length !== 1) return [];
  shared[0]?.entries.push(node);
  return shared;
}

/** Returns the steps that enable the disabled or banned devices which list one of these nodes. */
function enableDevices(cluster: PacemakerCluster, ids: readonly string[], nodes: readonly string[]): FixStep[] {
  const { bans = [], isOptIn, resources } = cluster.status;
  const { constraints, options } = cluster.cib ?? {};
  return ids.flatMap((id) => {
    const word = quote(id);
    if (resources.some((resource) => resource.id === id && !resource.isWanted)) {
      const plain = `crm_resource --resource ${word} --meta --set-parameter target-role --parameter-value Started`;
      return clusterStep(cluster, `Enable ${id}`, `pcs stonith enable ${word}`, plain);
    }
    const clear = `crm_resource --clear --resource ${word}`;
    const own = bans.filter((ban) => ban.resource === id);
    if (own.some((ban) => ban.id.startsWith('cli-')))
      return clusterStep(cluster, `Remove the bans of ${id}`, clear, clear);
    if (isOptIn === true && own.length === 0 && constraints !== undefined) {
      const rule = `<rule id="allow-${id}-rule" score="0"><expression id="allow-${id}-kind" attribute="#kind" operation="eq" value="cluster"/></rule>`;
      const allow = `cibadmin --create --scope constraints --xml-text ${quote(`<rsc_location id="allow-${id}" rsc="${id}">${rule}</rsc_location>`)}`;
      return clusterStep(cluster, `Allow ${id} on all nodes`, allow, allow);
    }
    // A device for one node is often banned from that node on purpose.
    const needless = own.filter((ban) => nodes.length > 1 || !nodes.includes(ban.node));
    const permanent = needless.flatMap((ban) => options?.exclusions?.[ban.id]?.constraint ?? []);
    return [...new Set(permanent)].map((constraint) => deleteConstraint(cluster, constraint));
  });
}

export interface Uncovered {
  readonly name: string;
  /** The devices that list the node, but that the fencer does not use. */
  readonly unusable: readonly string[];
}

/** Returns null unless the steps give each of these nodes a fence device. */
export function coverNodes(cluster: PacemakerCluster, nodes: readonly Uncovered[]): Remedy | null {
  const lists = readHostLists(cluster);
  const unlisted = nodes.filter(({ unusable }) => unusable.length === 0);
  const changed = unlisted.map(({ name }) => listNode(cluster, lists, name, unlisted.length === 1));
  const unusable = [...new Set(nodes.flatMap((node) => node.unusable))];
  const isEnabled = (node: Uncovered): boolean =>
    unlisted.includes(node) || enableDevices(cluster, node.unusable, [node.name]).length > 0;
  if (nodes.length === 0 || changed.some(({ length }) => length === 0) || !nodes.every(isEnabled)) return null;
  const updated = [...new Set(changed.flat())];
  const updates = updated.map(({ device, entries, parameter }) => {
    const value = quote(entries.join(parameter === 'pcmk_host_map' ? ';' : ' '));
    return clusterStep(
      cluster,
      `Correct the host list of ${device}`,
      `pcs stonith update ${quote(device)} ${parameter}=${value}`,
      `crm_resource --resource ${quote(device)} --set-parameter ${parameter} --parameter-value ${value}`,
    );
  });
  const names = listed(nodes.map(({ name }) => name));
  const devices = listed([...updated.map(({ device }) => device), ...unusable]);
  return {
    text: `An enabled fence device must list each node under its name in Pacemaker. Afterwards, test the fencing of ${names} in a maintenance window.`,
    command: `stonith_admin --list ${quote(nodes[0]?.name ?? '')}`,
    steps: [
      ...updates,
      ...unusable.flatMap((id) =>
        enableDevices(
          cluster,
          [id],
          nodes.flatMap((node) => (node.unusable.includes(id) ? node.name : [])),
        ),
      ),
    ],
    confirmation: `${devices} can switch off ${names}, and Pacemaker may do so.`,
  };
}
