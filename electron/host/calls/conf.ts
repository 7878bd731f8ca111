/** Answers the page's calls about corosync.conf, the engine and the votes of a cluster, with our agent or without it. */
import * as adopted from '../drivers/adopted/driver.ts';
import type { BackendApi } from '../api.ts';
import { author } from '../author.ts';
import { words } from '../../words/index.ts';
import * as procedures from '../drivers/agent/cluster-operations.ts';
import { changeLive, planLiveChange } from '../drivers/agent/live-change.ts';
import { openConf } from '../drivers/agent/open-conf.ts';

type ConfCalls = Pick<
  BackendApi,
  | 'applyConf'
  | 'bringBack'
  | 'changeLive'
  | 'confHistory'
  | 'confirmConf'
  | 'emergencyConf'
  | 'expectVotes'
  | 'moveEngine'
  | 'openConf'
  | 'planConf'
  | 'planLiveChange'
  | 'planMove'
  | 'restartEngine'
  | 'revertConf'
>;

export function confCalls(context: adopted.AdoptedWorkshop): ConfCalls {
  const { fleet, history } = context;
  return {
    openConf: async (clusterId) =>
      fleet.isAdopted(clusterId) ? adopted.open(context, clusterId) : openConf(fleet, clusterId),
    planConf: async (clusterId, text, baseDigest) => {
      if (fleet.isAdopted(clusterId)) return adopted.plan(context, clusterId, { text, baseDigest });
      const plan = await procedures.memberOf(fleet, clusterId).planConf({ text, baseDigest, editedMs: null });
      return { ...plan, ha: null };
    },
    applyConf: async (clusterId, order) => {
      const operation = fleet.isAdopted(clusterId)
        ? adopted.apply(context, clusterId, order)
        : procedures.applyConf(context, clusterId, order);
      return { operation };
    },
    confirmConf: async (clusterId) =>
      fleet.isAdopted(clusterId)
        ? adopted.confirm(context, clusterId)
        : procedures.memberOf(fleet, clusterId).confirmConf(author()),
    revertConf: async (clusterId) =>
      fleet.isAdopted(clusterId)
        ? adopted.revert(context, clusterId)
        : procedures.memberOf(fleet, clusterId).revertConf(author()),
    emergencyConf: async (clusterId, text) => {
      if (fleet.isAdopted(clusterId)) throw new Error(words.emergencyByHand);
      return { operation: procedures.emergency(context, clusterId, text) };
    },
    confHistory: async (clusterId) => {
      const { name } = fleet.cluster(clusterId);
      return fleet.isAdopted(clusterId) ? history.of(name) : procedures.memberOf(fleet, clusterId).confHistory();
    },
    planLiveChange: async (clusterId, order) => planLiveChange(context, clusterId, order),
    changeLive: async (clusterId, order) => ({ operation: changeLive(context, clusterId, order) }),
    planMove: async (clusterId, to) => procedures.planMove(context, clusterId, to),
    moveEngine: async (clusterId, to) => ({ operation: procedures.moveEngine(context, clusterId, to) }),
    restartEngine: async (clusterId, nodeId) => ({
      operation: procedures.restartEngine(context, clusterId, nodeId),
    }),
    bringBack: async (clusterId, nodeId) => ({ operation: adopted.bringBack(context, clusterId, nodeId) }),
    expectVotes: async (hostId, votes) => {
      const clusterId = fleet.hosts().find(({ id }) => id === hostId)?.clusterId ?? null;
      if (clusterId !== null && fleet.isAdopted(clusterId)) {
        await adopted.expectVotes(context, clusterId, hostId, votes);
      } else await procedures.agentOn(fleet, hostId).expectVotes(votes, author());
    },
  };
}
