/** Maintenance of one node: high availability moves what it runs there to other nodes, and lets it return afterwards. */
import { quote } from '../../../../agent/shell-word.ts';
import { messageOf } from '../../../../agent/result.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { adoptedHa, proxmoxState } from './ha.ts';
import type { ProcedureContext } from '../agent/cluster-operations.ts';
import { words } from '../../../words/index.ts';
import { silentNodes } from './ask-members.ts';
import { survey, type Ground } from './survey.ts';
import { pacemakerBegins, pacemakerEnds, proxmoxBegins, proxmoxEnds } from './standby-progress.ts';
import { untilSeen, type Progress } from './until-seen.ts';

export interface MaintainedNode {
  readonly name: string;
  readonly nodeId: number;
  readonly hostId: string;
}

const WITHIN_MS = 60_000;

/** The last line of a script is one of these words when it has changed nothing. */
const ABSENT = 'absent';
const SILENT = 'silent';
const ALONE = 'alone';
const NOT_OURS = 'not-ours';

/** Resolves when HA shows the result. The wait is an operation, because a migration may take long. */
export async function maintain(
  { fleet, operations }: ProcedureContext,
  clusterId: string,
  node: MaintainedNode,
  begins: boolean,
): Promise<void> {
  const ground = await survey(fleet, clusterId);
  if (ground.manager === 'plain') return;
  const look = await (ground.manager === 'proxmox' ? askProxmox : askPacemaker)(fleet, ground, node, begins);
  if (look === null) return;
  // The request stands even if its result does not come, and the menu must offer to end it.
  if (begins) fleet.maintain(node.hostId, true);
  const { hostId, name } = node;
  const plan = {
    kind: 'keep-running',
    title: begins ? words.beginMaintenance(name) : words.endMaintenance(name),
    result: begins ? words.maintenanceBegun(name) : words.maintenanceEnded(name),
    cancellable: false,
    locks: [],
    clusterId,
  } as const;
  await new Promise<void>((resolve, reject) => {
    operations.start(plan, ({ step }) => {
      const shown = { id: 'seen', title: words.waitForHa, command: null, where: name, hostId } as const;
      const seen = untilSeen(look, ({ why }) => step({ ...shown, state: 'running', output: [why] })).then(
        () => step({ ...shown, state: 'done', output: [] }),
        (error: unknown) => {
          throw begins ? new Error(words.maintenanceStands(messageOf(error), name), { cause: error }) : error;
        },
      );
      seen.then(resolve, reject);
      return seen;
    });
  });
}

/** Looks at how far the request has come. Null when there is nothing to wait for. */
type Look = (() => Promise<Progress>) | null;

async function askProxmox(fleet: Fleet, ground: Ground, node: MaintainedNode, begins: boolean): Promise<Look> {
  const { name } = node;
  const { ha } = await proxmoxState(fleet, ground.view.id, false);
  const hasServices = ha.services.length > 0;
  // The manager ignores the request in both cases, and ha-manager ends with 0: update_crm_commands in Manager.pm.
  if (begins && ha.isDisarmed && hasServices) throw new Error(words.haIsPaused);
  if (begins && ground.view.members.some((one) => one.name === name && one.state === 'absent')) return null;
  if (begins && hasServices && silentNodes(ground.view).has(name)) throw new Error(words.haSilentOn(name));
  const script = `command -v ha-manager >/dev/null || { echo ${ABSENT}; exit 0; }
limited 30 ha-manager crm-command node-maintenance ${begins ? 'enable' : 'disable'} ${quote(name)} 2>&1`;
  // Without services there is nothing to move, and no manager may be awake to read the request.
  if ((await request(ground, node, script)) === null || !hasServices) return null;
  const progress = proxmoxBegins(name);
  return async () => {
    const state = await proxmoxState(fleet, ground.view.id, begins);
    return begins ? progress(state) : proxmoxEnds(state, name);
  };
}

async function askPacemaker(fleet: Fleet, ground: Ground, node: MaintainedNode, begins: boolean): Promise<Look> {
  const state = () => adoptedHa(fleet, ground.view.id, 'pacemaker');
  const before = await state();
  if (begins && before.isPaused && before.resources.length > 0) throw new Error(words.haIsPaused);
  const said = await request(ground, node, `${pacemakerShell(node)}\n${begins ? PACEMAKER_BEGINS : PACEMAKER_ENDS}`);
  const [name] = said ?? [];
  if (name === undefined || said?.at(-1) === NOT_OURS) return null;
  return async () => {
    const now = await state();
    if (now.pacemaker !== 'running') throw new Error(words.noHaRuns);
    return begins ? pacemakerBegins(before, now, name) : pacemakerEnds(now, name);
  };
}

/** Asks one node after the other until HA takes the request, and returns the lines. Null where HA runs on none of them. */
async function request({ nodes }: Ground, node: MaintainedNode, script: string): Promise<string[] | null> {
  // The node itself may be about to end, or not be back yet.
  const others = nodes.filter(({ nodeId }) => nodeId !== node.nodeId);
  const itself = nodes.filter(({ nodeId }) => nodeId === node.nodeId);
  const reasons: string[] = [];
  for (const { name, host } of [...others, ...itself]) {
    const lines = await host.shell(script, WITHIN_MS).then(
      (said) => said.split('\n'),
      (error: unknown) => void reasons.push(messageOf(error)),
    );
    const last = lines?.at(-1);
    if (last === ALONE) throw new Error(words.nowhereToMove(node.name));
    if (last === SILENT) reasons.push(words.pacemakerSilent(name));
    else if (lines !== undefined && last !== ABSENT) return lines;
  }
  if (reasons.length > 0) throw new Error(reasons.join(' '));
  return null;
}

/**
 * The attribute "standby" moves resources away: crm_attribute(8). A second one, which means nothing to Pacemaker, says that
 * "standby" is ours: an administrator's own stays when the maintenance ends.
 */
const pacemakerShell = ({ name, nodeId }: MaintainedNode): string => `
pidof pacemakerd >/dev/null || { echo ${ABSENT}; exit 0; }
limited 8 cibadmin --query --scope crm_config >/dev/null 2>&1 || { echo ${SILENT}; exit 0; }
# Without a name in corosync.conf Pacemaker uses the host's.
node=$(limited 8 crm_node --name-for-id ${nodeId} 2>/dev/null) || node=${quote(name)}
echo "$node"
attribute() { on=$1 name=$2; shift 2; limited 10 crm_attribute --node "$on" --name "$name" "$@"; }
is_on() {
  case $(attribute "$1" "$2" --query --quiet 2>/dev/null) in [Oo][Nn] | [Tt][Rr][Uu][Ee] | [Yy]* | 1) ;; *) return 1 ;; esac
}`;

const PACEMAKER_BEGINS = `
! is_on "$node" standby || exit 0
other=
for one in $(limited 8 crm_node --partition); do [ "$one" = "$node" ] || is_on "$one" standby || other=$one; done
# --list-raw fails where there are no resources.
if [ -z "$other" ] && limited 8 crm_resource --list-raw >/dev/null 2>&1; then
  echo ${ALONE}
  exit 0
fi
attribute "$node" ringmaster-standby --update on 2>&1 && attribute "$node" standby --update on 2>&1`;

const PACEMAKER_ENDS = `
is_on "$node" ringmaster-standby || { echo ${NOT_OURS}; exit 0; }
attribute "$node" standby --delete 2>&1 && attribute "$node" ringmaster-standby --delete 2>&1`;
