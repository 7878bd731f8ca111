/** Answers the third check for a resource that Pacemaker shows as running. Pure. */
import type { PacemakerCluster } from '../cluster/pacemaker.ts';
import { whyUnmonitored } from '../pacemaker/monitoring.ts';
import type { Workload } from '../pacemaker/workloads.ts';
import { answerFor, type CheckResult } from './answers.ts';
import { listSome } from './pacemaker-words.ts';

/** A clone passes if one of its serving instances is monitored. */
export function answerServing(cluster: PacemakerCluster, workload: Workload): CheckResult[] {
  const { id, instances, needsPromotion, nodes, promotedOn } = workload;
  // The CIB has the operations of a bundle under the resource inside it.
  const resource = workload.bundle === undefined ? workload : { ...workload, id: instances[0] ?? id };
  const monitored = nodes.filter((node) => whyUnmonitored(cluster, resource, node) === null);
  const serving = needsPromotion ? promotedOn : nodes;
  const message = serving.some((node) => monitored.includes(node))
    ? null
    : whyUnmonitored(cluster, resource, serving[0] ?? '');
  return message === null
    ? answerFor('workloads', 'yes', [id], `It is running on ${listSome(monitored)}.`)
    : [{ check: 'workloads', answer: 'unknown', subjects: [id], message, isUnmonitored: true }];
}
