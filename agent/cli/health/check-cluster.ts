/** The health check as a command makes it. */
import { haState } from '../../changes/ha/state.ts';
import { checkUp, listNews, withFindings, type Checkup } from '../../core/health/full-check/checkup.ts';
import { listSetupGaps } from '../../core/health/full-check/ha-setup.ts';
import { assessReports } from '../../core/health/cluster/assess.ts';
import type { ClusterFacts } from '../../core/health/cluster/facts.ts';
import { withEntry } from '../../core/health/faults/catalogue.ts';
import { loginsRefused } from '../../core/health/faults/ssh.ts';
import type { Finding } from '../../core/health/finding.ts';
import { keepCheckup } from '../../inspect/full-check/last-checkup.ts';
import type { Node } from '../../node/node.ts';
import { within } from '../../os/wait.ts';
import { err, messageOf, ok, type Result } from '../../core/result.ts';
import type { NodeState } from '../pvecm-context.ts';
import { observeNodes } from './observe-nodes.ts';

const HA_MS = 30_000;

export async function checkCluster(node: Node, state: NodeState): Promise<Checkup> {
  const { asked, examined, hosts, local, own, refusing } = await observeNodes(node, state, true);
  // This command logs in as the nodes do, so a refusal here is one for all of them.
  const refused = asked.flatMap(({ name }) => (refusing.has(name) ? withEntry(loginsRefused(name)) : []));
  const checkup = withFindings(checkUp({ hosts }, asked), refused);
  const reported = assessReports([own, ...examined.flatMap(({ report }) => (report === own ? [] : (report ?? [])))]);
  const hasHa = local?.observation.pacemaker.state === 'known' && local.observation.treeHang?.state !== 'known';
  const ha = hasHa ? await examineHa(node, reported.facts.cluster) : ok([]);
  await keepCheckup(node, [...listNews(checkup, reported.allFindings), ...(ha.ok ? ha.value : [])]);
  if (ha.ok) return withFindings(checkup, ha.value);
  const unchecked = { check: 'the HA state', node: node.hostname, reason: ha.error };
  return { ...checkup, unchecked: [...checkup.unchecked, unchecked] };
}

async function examineHa(node: Node, cluster: ClusterFacts): Promise<Result<Finding[], string>> {
  try {
    const ha = await within(haState(node), HA_MS, `no response within ${HA_MS / 1000} s`);
    return ok(listSetupGaps(ha, cluster));
  } catch (error) {
    return err(messageOf(error));
  }
}
