/** Asks crm_simulate(8) what Pacemaker would do if nodes failed. It works on a copy of the CIB, and changes nothing. Pure. */
import { type Effect, type FailureForecast, type NodeLoss } from '../may-stop/failure-forecast.ts';
import { quote } from '../shell-word.ts';
import { resourcesIn, type SimulatedResource } from './transition.ts';
import { allIn, readXml, valueOf } from './xml.ts';

/**
 * The script for root's shell on a node. It prints nothing where no Pacemaker runs. As in simulate.ts, one call injects the failures
 * and a second one simulates, and a form feed parts their answers.
 */
export const failureScript = ({ isQuorate, lost }: NodeLoss): string =>
  `PATH=$PATH:/usr/sbin:/sbin
command -v crm_simulate >/dev/null || exit 0
timeout -k 1 5 cibadmin --query --scope crm_config >/dev/null 2>&1 || exit 0
name_of() { timeout -k 1 5 crm_node --name-for-id "$1" 2>/dev/null || printf %s "$2"; }
# The copy has the passwords of fence devices, so it gets a folder that only its owner can read.
(
  folder=$(mktemp -d -p /run 2>/dev/null || mktemp -d) || exit
  trap 'rm -rf "$folder"' EXIT
  # crm_simulate 2.1 ignores its option --quorum unless a node changes too.
  timeout -k 1 15 cibadmin --query | sed 's/ have-quorum="[^"]*"/ have-quorum="${Number(isQuorate)}"/' > "$folder/now"
  timeout -k 1 15 crm_simulate --xml-file "$folder/now" --save-input "$folder/then" --output-as=xml \\
    ${lost.map(({ name, nodeId }) => `--node-fail "$(name_of ${nodeId} ${quote(name)})"`).join(' ')} || exit
  printf '\\f'
  timeout -k 1 15 crm_simulate --xml-file "$folder/then" --simulate --output-as=xml
) 2>/dev/null || echo failed`;

/** `started`: the nodes on which the transition starts the resource. */
function compare(
  name: string,
  before: SimulatedResource,
  after: Pick<SimulatedResource, 'nodes' | 'promotedOn'>,
  started: readonly string[],
): Effect[] {
  const gained = after.nodes.filter((node) => !before.nodes.includes(node));
  const promoted = after.promotedOn.filter((node) => !before.promotedOn.includes(node));
  const again = started.filter((node) => before.nodes.includes(node));
  if (after.nodes.length === 0) return [{ name, fate: 'stops', to: [] }];
  if (promoted.length > 0) return [{ name, fate: 'promoted', to: promoted }];
  if (before.promotedOn.length > 0 && after.promotedOn.length === 0) return [{ name, fate: 'demoted', to: [] }];
  if (gained.length > 0) return [{ name, fate: 'moves', to: gained }];
  return again.length > 0 ? [{ name, fate: 'restarts', to: again }] : [];
}

/** Null where no Pacemaker runs. Throws when crm_simulate has given no result. */
export function readFailureForecast(printed: string): FailureForecast | null {
  if (printed.trim() === '') return null;
  const [first = '', second] = printed.split('\f');
  if (second === undefined || !second.includes('revised_cluster_status'))
    throw new Error('"crm_simulate" returned no result');
  const present = readXml(first, 'the output of crm_simulate');
  const simulated = readXml(second, 'the output of crm_simulate');
  const lost = allIn(present, 'modify_node').map((change) => valueOf(change, 'node'));
  // A node that is not fenced keeps its resources in the status, although they are gone.
  const surviving = (nodes: readonly string[] = []): string[] => nodes.filter((node) => !lost.includes(node));
  const revised = resourcesIn(simulated, 'revised_cluster_status');
  const starts = allIn(simulated, 'rsc_action').filter((action) => valueOf(action, 'op') === 'start');
  const effects = [...resourcesIn(present, 'cluster_status')]
    .filter(([, { agent, nodes }]) => nodes.length > 0 && !agent.startsWith('stonith:'))
    .flatMap(([name, before]) => {
      const after = {
        nodes: surviving(revised.get(name)?.nodes),
        promotedOn: surviving(revised.get(name)?.promotedOn),
      };
      const own = starts.filter((action) => valueOf(action, 'resource').replace(/:\d+$/, '') === name);
      return compare(
        name,
        before,
        after,
        own.map((action) => valueOf(action, 'node')),
      );
    });
  const fenced = [...new Set(allIn(simulated, 'fencing_action').map((action) => valueOf(action, 'target')))];
  const assumption = fenced.length === 0 ? '' : ` It assumes that the fencing of ${fenced.join(', ')} succeeds.`;
  return { effects, basis: `Predicted by crm_simulate.${assumption}` };
}
