/** Reads from the CIB which nodes need a fence device, and which devices stay as they are. Pure. */
import { intervalSecondsOf } from '../../../../../agent/core/conf/watchdogs/pacemaker-values.ts';
import { readDelays } from '../../../../../agent/core/health/observation/fencing.ts';
import { listLevels } from '../../../../../agent/core/health/pacemaker/fencing-levels.ts';
import {
  configurationIn,
  isDevice,
  type Configuration,
  type Primitive,
} from '../../../../../agent/core/pacemaker/configuration.ts';
import { readConstraints } from '../../../../../agent/core/pacemaker/constraints.ts';
import { isPowerSwitch } from '../../../../../agent/core/pacemaker/fencing/fence-agents.ts';
import { devicesOf, ownDeviceOf } from '../../../../../agent/core/pacemaker/fencing/node-devices.ts';
import { deviceId } from '../../../../../agent/core/pacemaker/written.ts';
import { allIn, readXml, valueOf } from '../../../../../agent/core/pacemaker/xml.ts';

export interface NodeFencing {
  readonly nodeId: number;
  /** Its name in Pacemaker. */
  readonly name: string;
  /** The enabled power switches that name the node, and that another tool has created. Without one, the app writes a device. */
  readonly kept: readonly Primitive[];
  /** The ids of the other enabled devices that Pacemaker may use for the node. */
  readonly others: readonly string[];
  /** Why the app cannot write the device of this node. */
  readonly obstacle: string | null;
}

export interface PresentFencing {
  readonly configuration: Configuration;
  readonly nodes: readonly NodeFencing[];
}

const isEnabled = ({ meta }: Primitive): boolean => meta.get('target-role')?.toLowerCase() !== 'stopped';

/** `members` has the names from corosync.conf, which Pacemaker may not use. */
export function readPresentFencing(
  text: string,
  members: readonly Pick<NodeFencing, 'name' | 'nodeId'>[],
): PresentFencing {
  const cib = readXml(text, "Pacemaker's configuration");
  const configuration = configurationIn(cib);
  const { fencingLevels } = readConstraints(cib);
  const sets = allIn(cib, 'instance_attributes').map((set) => valueOf(set, 'id'));
  const unames = new Map(allIn(cib, 'node').map((node) => [valueOf(node, 'id'), valueOf(node, 'uname')]));
  const nodes = members.map((member): NodeFencing => {
    const name = unames.get(`${member.nodeId}`) || member.name;
    const id = deviceId(name);
    // An administrator may choose the same id. The options of that device have other ids, so the app cannot update them.
    const isOwn = ownDeviceOf(configuration, name) !== null && sets.includes(`${id}-options`);
    const foreign = devicesOf(configuration, name).filter((device) => !isOwn || device.id !== id);
    const usable = configuration.primitives.filter((one) => isEnabled(one) && foreign.some(({ id }) => id === one.id));
    const kept = usable.filter((one) =>
      foreign.some(({ agent, id, targets }) => !isOwn && id === one.id && targets.length > 0 && isPowerSwitch(agent)),
    );
    const levels = listLevels(fencingLevels, name);
    const namesake = configuration.primitives.find((one) => one.id === id);
    const obstacles = [
      namesake !== undefined && !isEnabled(namesake) && `${id} is disabled. Enable or delete it first.`,
      namesake !== undefined && !isOwn && `Another resource has the name ${id}. Rename or delete it first.`,
      levels.length > 0 &&
        !levels.flat().includes(id) &&
        `${name} has fencing levels, so Pacemaker would not use a new device for it. Delete the levels first.`,
    ];
    return {
      nodeId: member.nodeId,
      name,
      kept,
      others: usable.flatMap((one) => (kept.includes(one) ? [] : one.id)),
      obstacle: (kept.length === 0 && obstacles.find((obstacle) => obstacle !== false)) || null,
    };
  });
  return { configuration, nodes };
}

export const listTargets = ({ nodes }: PresentFencing): string[] =>
  nodes.flatMap(({ kept, name }) => (kept.length === 0 ? name : []));

/** Long enough for a node to take over as the DC, and for a management controller to cut the power. */
const PAIR_DELAY_S = 15;

export interface PairDelay {
  readonly devices: readonly string[];
  readonly option: 'pcmk_delay_base' | 'pcmk_delay_max';
  readonly seconds: number;
  /** The attribute set of a device that the app writes. Without its name, crm_resource would add a second one. */
  readonly set?: string;
  /** The node that survives a split. Null with a random delay. */
  readonly favored: string | null;
}

/**
 * The delay that keeps two nodes from fencing each other at once. Null for other sizes, and where the cluster has a delay. It favors
 * the node `preferred`. A device for both nodes gets a random delay, because Pacemaker before 2.1.2 has none for one node.
 */
export function planPairDelay({ configuration, nodes }: PresentFencing, preferred: string): PairDelay | null {
  const isDelayed =
    Boolean(intervalSecondsOf(configuration.properties.get('priority-fencing-delay'))) ||
    configuration.primitives.some(
      (one) =>
        isDevice(one) && isEnabled(one) && readDelays({ options: Object.fromEntries(one.options) }).mostDelayS > 0,
    );
  const favored = nodes.find(({ name }) => name === preferred);
  const other = nodes.find((node) => node !== favored);
  if (nodes.length !== 2 || isDelayed || favored === undefined || other === undefined) return null;
  const devices = favored.kept.length === 0 ? [deviceId(favored.name)] : favored.kept.map(({ id }) => id);
  const set = favored.kept.length === 0 && { set: `${deviceId(favored.name)}-options` };
  return favored.kept.some((device) => other.kept.includes(device))
    ? { devices, option: 'pcmk_delay_max', seconds: 2 * PAIR_DELAY_S, favored: null }
    : { devices, option: 'pcmk_delay_base', seconds: PAIR_DELAY_S, favored: favored.name, ...set };
}
