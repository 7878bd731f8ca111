/** A part of the third check: no workload runs twice. */
import { listed } from '../../conf/named-node.ts';
import { isOrAre } from '../../counted.ts';
import { reportFault } from '../faults/fault.ts';
import { findDoubleStarts, listPlacements, listAgentGuests } from '../cluster/workloads.ts';
import { stopSecondGuests } from '../faults/second-guests.ts';
import { stopCopiesOutside } from '../faults/split-copies.ts';
import { RUNNING_TWICE } from './ha-faults.ts';
import { stopSecondCopies } from './pacemaker-fixes.ts';
import { answerFor, type Probe } from './answers.ts';

/** Reports all double starts in one finding, so that the headline names each of them. */
const reportDoubleStarts: Probe = (facts) =>
  [...Map.groupBy(findDoubleStarts(facts), ({ isPromotion }) => isPromotion)].map(([isPromotion, all]) => {
    const describe = (some: typeof all): string => {
      const ids = some.map(({ id }) => id);
      return `${listed(ids)} ${isOrAre(ids)} ${isPromotion ? 'promoted' : 'running'}`;
    };
    const nodes = [...new Set(all.flatMap((start) => start.nodes))].sort();
    const places = [...Map.groupBy(all, (start) => listed(start.nodes))];
    const where = places.map(([names, some]) => `${describe(some)} on ${names}.`).join(' ');
    return reportFault(RUNNING_TWICE, {
      message: places.length === 1 ? `${describe(all)} twice: on ${listed(nodes)}.` : `${describe(all)} twice.`,
      ...(places.length > 1 && { detail: where }),
      workloads: all.map((start) => ({
        id: start.id,
        fate: isPromotion ? 'promoted-twice' : 'twice',
        nodes: start.nodes,
      })),
      subjects: all.map(({ id }) => id),
      evidence: nodes.map((node) => ({
        node,
        text: `${describe(all.filter((start) => start.nodes.includes(node)))} here.`,
      })),
      remedy:
        stopSecondGuests(facts, all) ??
        stopSecondCopies(facts, all) ??
        stopCopiesOutside(facts, all) ??
        'Decide which copy to keep, and stop the other one or power off its node at once.',
    });
  });

export const probeDoubleStarts: Probe = (facts) => {
  // The probe of Pacemaker answers for the HA guests.
  const managed = new Set((listPlacements(facts) ?? []).map(({ id }) => id));
  const guests = listAgentGuests(facts).filter((id) => !managed.has(id));
  return [...reportDoubleStarts(facts), ...answerFor('workloads', 'yes', guests)];
};
