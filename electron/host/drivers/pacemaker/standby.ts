/** Puts a node of Pacemaker into standby. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { withValues } from '../../../../agent/core/shell-word.ts';
import type { HaView } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { StandbyNode } from '../driver.ts';
import { HA_SHELL } from '../../node-scripts/scripts.ts';
import { HA_IN_MAINTENANCE_MODE, HA_QUEUED, NO_HA_RUNS } from '../adopted/maintenance-mode.ts';
import {
  ABSENT,
  ALONE,
  haLeftOn,
  haMigratesAway,
  NOT_OURS,
  requestOnAnyNode,
  SILENT,
  type Look,
} from '../adopted/standby.ts';
import type { Survey } from '../adopted/survey.ts';
import {
  failed,
  IDLE_MS,
  MIGRATION_MS,
  queued,
  SEEN,
  START_STOP_MS,
  working,
  type Progress,
} from '../adopted/until-seen.ts';
import { pacemakerHa } from './ha.ts';

// Tells from the state of Pacemaker how far the standby of a node has come.

/** `before`: the state before the node was put into standby. */
function pacemakerBegins(before: HaView, { nodes, resources }: HaView, node: string): Progress {
  const state = nodes.find(({ name }) => name === node)?.state;
  if (state === 'online') return queued(HA_QUEUED);
  const moved = resources.filter(({ id }) => before.resources.some((one) => one.id === id && one.nodes.includes(node)));
  const left = resources.filter((one) => one.nodes.includes(node));
  const ids = (some: typeof resources): string[] => some.map(({ id }) => id);
  const busy = moved.filter((one) => ['starting', 'stopping', 'moving'].includes(one.state));
  if (busy.length > 0) {
    const withinMs = busy.some((one) => one.state === 'moving') ? MIGRATION_MS : START_STOP_MS;
    return working(haMigratesAway(ids(busy), node), withinMs);
  }
  const stuck = left.filter((one) => !one.isManaged || one.state === 'blocked');
  if (stuck.length > 0)
    return failed(`${node} is still running ${ids(stuck).join(', ')}, which Pacemaker does not manage or cannot stop.`);
  if (left.length > 0) return working(haLeftOn(ids(left), node), START_STOP_MS);
  const lost = moved.filter((one) => one.isWanted && one.state !== 'running');
  return lost.length === 0 ? SEEN : working(`No other node has started ${ids(lost).join(', ')}.`, IDLE_MS);
}

const pacemakerEnds = ({ nodes }: HaView, node: string): Progress =>
  nodes.some(({ name, state }) => name === node && state === 'standby') ? queued(HA_QUEUED) : SEEN;

export async function requestPacemakerStandby(
  fleet: Fleet,
  survey: Survey,
  node: StandbyNode,
  begins: boolean,
): Promise<Look> {
  if (survey.manager === 'plain') return null;
  const state = () => pacemakerHa(fleet, survey.view.id);
  const before = await state();
  if (begins && before.isPaused && before.resources.length > 0) throw new Error(HA_IN_MAINTENANCE_MODE);
  const script = `${pacemakerShell(node)}\n${begins ? PACEMAKER_BEGINS : PACEMAKER_ENDS}`;
  const said = await requestOnAnyNode(survey, node, script);
  const [name] = said ?? [];
  if (name === undefined || said?.at(-1) === NOT_OURS) return null;
  return async () => {
    const now = await state();
    if (now.pacemaker !== 'running') throw new Error(NO_HA_RUNS);
    return begins ? pacemakerBegins(before, now, name) : pacemakerEnds(now, name);
  };
}

const STANDBY_NODE_SCRIPT = readScript('standby-node.sh', import.meta.url);

/**
 * The attribute "standby" moves resources away: crm_attribute(8). A second one, which means nothing to Pacemaker, says that
 * "standby" is ours: an administrator's own stays when ours ends.
 */
const pacemakerShell = ({ name, nodeId }: StandbyNode): string =>
  withValues(`${HA_SHELL}\n${STANDBY_NODE_SCRIPT}`, {
    silent_word: SILENT,
    absent_word: ABSENT,
    node_id: nodeId,
    listed_name: name,
  });

const PACEMAKER_BEGINS = `\n${withValues(readScript('begin-standby.sh', import.meta.url), { alone_word: ALONE })}`;

const PACEMAKER_ENDS = `
is_on "$node" ringmaster-standby || { echo ${NOT_OURS}; exit 0; }
attribute "$node" standby --delete 2>&1 && attribute "$node" ringmaster-standby --delete 2>&1`;
