/** The network test of `pvecm conf apply`. The app runs its own over SSH. */
import type { ApplyPlan } from '../../core/changes/edit-conf/plan.ts';
import { dialectOfEngine } from '../../core/conf/engines.ts';
import { dependsOnChangedPaths, withLinkVerdict } from '../../core/probe/changed-paths.ts';
import type { Node } from '../../node/node.ts';
import { checkPlannedLinks } from '../../probe/test-cluster.ts';
import { allFacts } from '../../rollout/store.ts';
import { changeableConf } from './apply.ts';

/** Tests only a change on which quorum depends. The health check of the trial finds any other link that does not work. */
export async function testPlannedLinks(node: Node, plan: ApplyPlan): Promise<ApplyPlan> {
  const { status, present } = await changeableConf(node);
  const reader = { dialect: dialectOfEngine(status.engine), hasTree: true };
  const change = { running: present, conf: plan.text, ring: status, reader };
  if (!dependsOnChangedPaths(change)) return plan;
  if ((await allFacts(node.tree)).values().some(({ firewall }) => firewall?.isOn === true))
    return withLinkVerdict(plan, {
      warnings: ['The new links were not tested, because the firewall allows them only once corosync.conf lists them.'],
    });
  return withLinkVerdict(plan, await checkPlannedLinks(node, change, new AbortController().signal));
}
