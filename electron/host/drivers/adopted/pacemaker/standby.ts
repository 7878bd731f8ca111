/** Puts a node of Pacemaker into standby. */
import { quote } from '../../../../../agent/shell-word.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import type { StandbyNode } from '../../driver.ts';
import { ASK_PACEMAKER_SHELL } from '../fencing-shell.ts';
import { HA_IN_MAINTENANCE_MODE, NO_HA_RUNS } from '../maintenance-mode.ts';
import { ABSENT, ALONE, NOT_OURS, requestOnAnyNode, SILENT, type Look } from '../standby.ts';
import type { Survey } from '../survey.ts';
import { pacemakerHa } from './ha.ts';
import { pacemakerBegins, pacemakerEnds } from './standby-progress.ts';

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
  const said = await requestOnAnyNode(
    survey,
    node,
    `${pacemakerShell(node)}\n${begins ? PACEMAKER_BEGINS : PACEMAKER_ENDS}`,
  );
  const [name] = said ?? [];
  if (name === undefined || said?.at(-1) === NOT_OURS) return null;
  return async () => {
    const now = await state();
    if (now.pacemaker !== 'running') throw new Error(NO_HA_RUNS);
    return begins ? pacemakerBegins(before, now, name) : pacemakerEnds(now, name);
  };
}

/**
 * The attribute "standby" moves resources away: crm_attribute(8). A second one, which means nothing to Pacemaker, says that
 * "standby" is ours: an administrator's own stays when ours ends.
 */
const pacemakerShell = ({ name, nodeId }: StandbyNode): string => `${ASK_PACEMAKER_SHELL}
silent() { echo ${SILENT}; exit 0; }
pidof pacemakerd >/dev/null || { echo ${ABSENT}; exit 0; }
limited 8 cibadmin --query --scope crm_config >/dev/null 2>&1 || silent
# Without a name in corosync.conf Pacemaker uses the host's.
node=$(ask_pacemaker crm_node --name-for-id ${nodeId}) || silent
[ -n "$node" ] || node=${quote(name)}
echo "$node"
attribute() { on=$1 name=$2; shift 2; limited 10 crm_attribute --node "$on" --name "$name" "$@"; }
is_on() {
  value=$(ask_pacemaker crm_attribute --node "$1" --name "$2" --query --quiet) || silent
  case $value in [Oo][Nn] | [Tt][Rr][Uu][Ee] | [Yy]* | 1) ;; *) return 1 ;; esac
}`;

const PACEMAKER_BEGINS = `
! is_on "$node" standby || exit 0
other=
partition=$(ask_pacemaker crm_node --partition) || silent
for one in $partition; do [ "$one" = "$node" ] || is_on "$one" standby || other=$one; done
if [ -z "$other" ]; then
  resources=$(pacemaker_resources) || silent
  [ -z "$resources" ] || { echo ${ALONE}; exit 0; }
fi
attribute "$node" ringmaster-standby --update on 2>&1 && attribute "$node" standby --update on 2>&1`;

const PACEMAKER_ENDS = `
is_on "$node" ringmaster-standby || { echo ${NOT_OURS}; exit 0; }
attribute "$node" standby --delete 2>&1 && attribute "$node" ringmaster-standby --delete 2>&1`;
