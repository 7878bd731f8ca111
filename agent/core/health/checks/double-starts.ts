/** A part of the third check: no workload runs twice. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { reportFault } from '../faults/fault.ts';
import { isAgentCluster } from '../cluster/hosts.ts';
import type { Facts } from '../cluster/facts.ts';
import { findDoubleStarts } from '../cluster/workloads.ts';
import { RUNNING_TWICE } from './ha-faults.ts';
import type { Probe } from './check.ts';

/** During a backup or migration our agent handles a guest outside of Pacemaker, whose status then proves nothing. */
const listDoubleStarts = (facts: Facts) =>
  isAgentCluster(facts) && facts.partitions.length < 2 ? [] : findDoubleStarts(facts);

export const probeDoubleStarts: Probe = (facts) =>
  [
    ...Map.groupBy(listDoubleStarts(facts), ({ isPromotion, nodes }) => `${isPromotion} ${nodes.join()}`).values(),
  ].flatMap((same) => {
    const [first] = same;
    if (first === undefined) return [];
    const ids = same.map(({ id }) => id);
    const state = `${listed(ids)} ${isOrAre(ids)} ${first.isPromotion ? 'promoted' : 'running'}`;
    return reportFault(RUNNING_TWICE, {
      message: `${state} twice: on ${listed(first.nodes)}.`,
      subjects: ids,
      evidence: first.nodes.map((node) => ({ node, text: `${state} here.` })),
      remedy:
        'Two copies can corrupt shared data. Decide which copy to keep, and stop the other one or power off its node.',
    });
  });
