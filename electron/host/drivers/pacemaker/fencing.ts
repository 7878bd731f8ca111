/** Asks whether Pacemaker would fence a node that loses its quorum, or stop its resources. */
import { counted } from '../../../../agent/counted.ts';
import { HA_SHELL } from '../../node-scripts/scripts.ts';
import { ASK_FENCING_MS, type Fencing } from '../adopted/active-ha.ts';
import type { SurveyedNode } from '../adopted/survey.ts';

export async function askPacemakerFencing(node: SurveyedNode): Promise<Fencing | null> {
  const said = await node.host.shell(
    `${HA_SHELL}
silent() { echo 'Pacemaker is not responding'; exit 1; }
limited 8 cibadmin --query --scope crm_config >/dev/null 2>&1 || silent
property() { value=$(ask_pacemaker crm_attribute --type crm_config --name "$1" --query --quiet) || silent; echo "$1=$value"; }
resources=$(pacemaker_resources) || silent
echo "resources=$(printf %s "$resources" | grep -c .)"
property maintenance-mode
property stonith-enabled
property fencing-enabled`,
    ASK_FENCING_MS,
  );
  return fencingOfPacemaker(said);
}

const pacemakerFencesNodes = (resources: number): string =>
  `Pacemaker is running ${resources === 1 ? 'a resource' : `${resources} resources`}, and it fences (resets) nodes that drop out of the cluster.`;

const pacemakerStops = (resources: number): string =>
  resources === 1
    ? 'Pacemaker is running a resource and will stop it if quorum is lost.'
    : `Pacemaker is running ${counted(resources, 'resource')} and will stop them if quorum is lost.`;

/** Lines `resources=3`, `maintenance-mode=`, `stonith-enabled=false`; a property that is not set is empty. */
export function fencingOfPacemaker(answer: string): Fencing | null {
  const value = (name: string): string => new RegExp(`^${name}=(\\S*)$`, 'm').exec(answer)?.[1] ?? '';
  const count = Number(value('resources'));
  const before = value('maintenance-mode');
  if (!(count > 0) || isTrue(before)) return null;
  // Since Pacemaker 3.0.2 the option is called fencing-enabled (Pacemaker Explained, cluster options). A word that is no boolean
  // counts as the default, true (cluster_options in lib/common/options.c).
  const said = value('fencing-enabled') || value('stonith-enabled');
  const fences = !isFalse(said);
  return {
    sentence: fences ? pacemakerFencesNodes(count) : pacemakerStops(count),
    advice: null,
    canDisarm: true,
    disarm: { by: 'pacemaker', before: /^[A-Za-z0-9]*$/.test(before) ? before : '' },
  };
}

/** crm_str_to_boolean (lib/common/strings.c of Pacemaker). */
const isTrue = (value: string): boolean => /^(true|on|yes|y|1)$/i.test(value);

const isFalse = (value: string): boolean => /^(false|off|no|n|0)$/i.test(value);
