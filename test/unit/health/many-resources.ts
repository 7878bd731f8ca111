/** The answers of a Pacemaker with any number of resources. Written by hand after test/fixtures/pacemaker/states. */
import { NAMES } from '../adopted/recorded-cluster.ts';

export interface InventedResource {
  readonly id: string;
  /** It is stopped without one. */
  readonly node?: string;
  readonly isDisabled?: boolean;
  readonly isUnmanaged?: boolean;
  /** It starts after these. */
  readonly after?: readonly string[];
  /** It runs on the node of these. */
  readonly beside?: readonly string[];
  readonly bannedFrom?: readonly string[];
  /** Its start has failed on these nodes. */
  readonly failedOn?: readonly string[];
}

const formatEach = <Item>(items: readonly Item[] | undefined, format: (item: Item, index: number) => string): string =>
  (items ?? []).map(format).join('\n');

function formatCib(resources: readonly InventedResource[]): string {
  const constraints = formatEach(resources, ({ after, bannedFrom, beside, id }) =>
    [
      formatEach(after, (other) => `<rsc_order id="${id}-after-${other}" first="${other}" then="${id}"/>`),
      formatEach(
        beside,
        (other) => `<rsc_colocation id="${id}-with-${other}" rsc="${id}" with-rsc="${other}" score="INFINITY"/>`,
      ),
      formatEach(
        bannedFrom,
        (node) => `<rsc_location id="cli-ban-${id}-on-${node}" rsc="${id}" node="${node}" score="-INFINITY"/>`,
      ),
    ].join(''),
  );
  return `<cib epoch="1" num_updates="1" admin_epoch="0"><configuration><crm_config/><resources>
<primitive id="power" class="stonith" type="fence_ipmilan"/>
${formatEach(resources, ({ id }) => `<primitive id="${id}" class="ocf" provider="pacemaker" type="Dummy"/>`)}
</resources><constraints>${constraints}</constraints></configuration><status><node_state id="1"/></status></cib>`;
}

function formatResource(
  { id, isDisabled = false, isUnmanaged = false, node }: InventedResource,
  agent: string,
): string {
  const state =
    node === undefined ? 'role="Stopped" active="false">' : `role="Started" active="true"><node name="${node}"/>`;
  return `<resource id="${id}" resource_agent="${agent}" managed="${!isUnmanaged}" ${isDisabled ? 'target_role="Stopped" ' : ''}${state}</resource>`;
}

function formatMonitor(
  resources: readonly InventedResource[],
  names: readonly string[],
  unclean: readonly string[],
): string {
  const failedOn = (node: string) => resources.filter((resource) => resource.failedOn?.includes(node));
  const formatHistory = (node: string): string =>
    formatEach(
      failedOn(node),
      ({ id }) => `<resource_history id="${id}" migration-threshold="1000000" fail-count="1000000"/>`,
    );
  const formatFailures = (node: string): string =>
    formatEach(failedOn(node), ({ id }) => `<failure op_key="${id}_start_0" node="${node}" exitstatus="error"/>`);
  const formatBans = ({ bannedFrom, id }: InventedResource): string =>
    formatEach(bannedFrom, (node) => `<ban id="cli-ban-${id}-on-${node}" resource="${id}" node="${node}"/>`);
  return `<pacemaker-result><summary><current_dc present="true" name="db1" with_quorum="true"/></summary>
<nodes>${formatEach(names, (name, index) => `<node name="${name}" id="${index + 1}" online="${!unclean.includes(name)}" unclean="${unclean.includes(name)}" type="member"/>`)}</nodes>
<resources>${formatResource({ id: 'power', node: 'db1' }, 'stonith:fence_ipmilan')}
${formatEach(resources, (resource) => formatResource(resource, 'ocf:pacemaker:Dummy'))}</resources>
<node_history>${formatEach(names, (node) => `<node name="${node}">${formatHistory(node)}</node>`)}</node_history>
<failures>${formatEach(names, formatFailures)}</failures><bans>${formatEach(resources, formatBans)}</bans></pacemaker-result>`;
}

/** The scheduler starts nothing now, and would move the resources of a failed node to the next one. */
function formatForecast(resources: readonly InventedResource[], names: readonly string[]): string {
  const formatLoss = (lost: string, index: number): string => {
    const moved = resources.filter(({ node }) => node === lost);
    return `= loss ${lost}\n${formatEach(moved, ({ id }) => `  * Start ${id} ( ${names[(index + 1) % names.length]} )`)}`;
  };
  return ` epoch="1" num_updates="1" admin_epoch="0"\n= next\n${formatEach(names, formatLoss)}\n`;
}

export const inventAnswers = (
  resources: readonly InventedResource[],
  names: readonly string[] = NAMES,
  unclean: readonly string[] = [],
): Record<string, string> => ({
  cib: formatCib(resources),
  monitor: formatMonitor(resources, names, unclean),
  scheduler: formatForecast(resources, names),
});

/** Each resource starts after the one before it, and on its node. `first` applies to the first of each chain. */
export const inventChains = (
  count: number,
  length: number,
  first: Partial<InventedResource> = {},
): InventedResource[] =>
  Array.from({ length: count }, (_, index) => {
    const before = [`r${index - 1}`];
    return { id: `r${index}`, ...(index % length === 0 ? first : { after: before, beside: before }) };
  });
