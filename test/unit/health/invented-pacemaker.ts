/** Invents the output of crm_mon and the CIB for the three nodes of the cluster "payroll". */
import { NAMES } from '../adopted/recorded-cluster.ts';

export interface Invented {
  readonly id: string;
  readonly agent: string;
  /** db1 by default; null while it is stopped. */
  readonly node?: string | null;
  readonly parameters?: Readonly<Record<string, string>>;
  readonly failedStarts?: readonly string[];
}

const formatPairs = (pairs: Readonly<Record<string, string>> = {}): string =>
  Object.entries(pairs)
    .map(([name, value]) => `<nvpair name="${name}" value="${value}"/>`)
    .join('');

export function formatCib(resources: readonly Invented[], properties: Readonly<Record<string, string>> = {}): string {
  const primitives = resources.map(({ agent, id, parameters }) => {
    const [standard, ...rest] = agent.split(':');
    const provider = rest.length > 1 ? ` provider="${rest[0]}"` : '';
    return `<primitive id="${id}" class="${standard}"${provider} type="${rest.at(-1)}"><instance_attributes>${formatPairs(parameters)}</instance_attributes><operations><op name="monitor" interval="10s"/></operations></primitive>`;
  });
  return `<cib><configuration><crm_config><cluster_property_set>${formatPairs(properties)}</cluster_property_set></crm_config><resources>${primitives.join('')}</resources></configuration><status/></cib>`;
}

export function formatMonitor(resources: readonly Invented[]): string {
  const nodes = NAMES.map((name, index) => `<node name="${name}" id="${index + 1}" online="true" type="member"/>`);
  const states = resources.map(
    ({ agent, id, node = 'db1' }) =>
      `<resource id="${id}" resource_agent="${agent}" active="${node !== null}" managed="true">${node === null ? '' : `<node name="${node}"/>`}</resource>`,
  );
  const failures = resources.flatMap(({ failedStarts = [], id }) =>
    failedStarts.map((node) => `<failure op_key="${id}_start_0" node="${node}" exitstatus="error"/>`),
  );
  return `<pacemaker-result><summary><current_dc present="true" name="db1" with_quorum="true"/></summary><nodes>${nodes.join('')}</nodes><resources>${states.join('')}</resources><failures>${failures.join('')}</failures></pacemaker-result>`;
}
