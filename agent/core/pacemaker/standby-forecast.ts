/** Asks Pacemaker what it would do when the standby of a node begins, and when it ends. It works on a copy, and changes nothing. */
import { err, ok, type Result } from '../result.ts';
import type { HaEffect, StandbyForecast } from '../rolling/ha-forecast.ts';
import { effectsIn, resourcesIn } from './transition.ts';
import { allIn, readXml, valueOf } from './xml.ts';

/** A set of its own, with the highest score, overrules the node's other attributes. Deleting it leaves an administrator's standby. */
const SET = 'ringmaster-forecast';

/**
 * The script for root's shell on any node. Pacemaker knows a node by its id in Corosync. `earlier`: the nodes whose turns come first,
 * because resources that stick to their new node meet the later turn there. It prints nothing where no Pacemaker runs.
 */
export const standbyForecastScript = (nodeId: number, earlier: readonly number[]): string =>
  `PATH=$PATH:/usr/sbin:/sbin
command -v crm_simulate >/dev/null || exit 0
# The copy has the passwords of fence devices, so it gets a folder that only its owner can read.
(
  folder=$(mktemp -d -p /run 2>/dev/null || mktemp -d) || exit
  trap 'rm -rf "$folder"' EXIT
  timeout -k 1 15 cibadmin --query > "$folder/cib" || exit
  export CIB_file="$folder/cib"
  simulate() {
    timeout -k 1 30 crm_simulate --xml-file "$CIB_file" --simulate --save-output "$folder/next" --output-as=xml &&
      mv "$folder/next" "$CIB_file" && printf '\\f'
  }
  turn() {
    cibadmin --modify --allow-create --scope nodes --xml-text "<node id='$1'><instance_attributes id='${SET}' score='INFINITY'>
      <nvpair id='${SET}-standby' name='standby' value='on'/></instance_attributes></node>" >/dev/null && simulate &&
      cibadmin --delete --xml-text "<instance_attributes id='${SET}'/>" >/dev/null && simulate
  }
  for id in ${earlier.join(' ')}; do turn $id >/dev/null || exit; done
  turn ${nodeId}
) 2>/dev/null || echo failed`;

/** `names`: our name of each node by its id, because Pacemaker takes the host's where corosync.conf has none. Pure. */
export function readStandbyForecast(
  printed: string,
  nodeId: number,
  names: ReadonlyMap<number, string>,
): Result<StandbyForecast, string> {
  if (printed.trim() === '') return err('Pacemaker is not installed.');
  try {
    const [first = '', second = ''] = printed.split('\f');
    const begin = readXml(first, 'the output of crm_simulate');
    const end = readXml(second, 'the output of crm_simulate');
    const nodes = allIn(begin, 'node').filter((node) => node.hasAttribute('standby'));
    const own = nodes.find((node) => valueOf(node, 'id') === String(nodeId));
    if (own === undefined || valueOf(own, 'standby') !== 'true')
      throw new Error('the simulation did not put the node into standby');
    const inTurn = valueOf(own, 'name');
    const ids = new Map(nodes.map((node) => [valueOf(node, 'name'), Number(valueOf(node, 'id'))]));
    const ours = (name: string): string => names.get(ids.get(name) ?? 0) ?? name;
    const last = resourcesIn(end, 'revised_cluster_status');
    const isLasting = ({ kind, resource }: HaEffect): boolean =>
      (kind === 'stops' && last.get(resource)?.nodes.length === 0) ||
      (kind === 'demotes' && last.get(resource)?.promotedOn.length === 0);
    const effects = [...effectsIn(begin, 'begin', inTurn), ...effectsIn(end, 'end', inTurn)].map((effect) => ({
      ...effect,
      node: ours(effect.node),
      ...(effect.to !== undefined && { to: ours(effect.to) }),
      ...(isLasting(effect) && { isLasting: true }),
    }));
    return ok({ choices: [], effects });
  } catch {
    return err('Pacemaker could not predict its actions: "crm_simulate" returned no result.');
  }
}
