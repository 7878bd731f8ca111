/** Reports the requirements of HA that only our agent can test, such as the storages of the guests. Pure. */
import type { ClusterFacts } from '../cluster/facts.ts';
import { finding, type Finding } from '../finding.ts';

/** checks/pacemaker.ts answers these. */
const OBSERVED = ['nodes', 'fencing'];

/** The fields of pacemaker/ha-state.ts that matter here. */
interface Setup {
  readonly checks: readonly { readonly id: string; readonly state: string; readonly detail: string }[];
  readonly isQuorate: boolean;
  readonly resources: readonly unknown[];
}

export function listSetupGaps({ checks, isQuorate, resources }: Setup, { nodes }: ClusterFacts): Finding[] {
  // These checks ask every node, so they would only repeat that one is absent.
  if (resources.length === 0 || !isQuorate || nodes.some(({ state }) => state === 'absent')) return [];
  return checks
    .filter(({ id, state }) => state !== 'pass' && !OBSERVED.includes(id))
    .map(({ detail }) => finding('ha-lacks', 'warning', 'The HA setup is incomplete.', { detail }));
}
