/** The Proxmox VE demo uses the driver of Proxmox VE, without the features that its model lacks. */
import { NOT_SIMULATED } from '../../../demo/proxmox/scripts.ts';
import type { ClusterDriver, DriverContext, Method, Starts } from '../driver.ts';
import { startGuestOperation } from '../guest-operation.ts';
import { proxmoxDriver as real } from './driver.ts';
import { proxmoxState } from './ha.ts';
import { recoverGuests } from './recover-guests.ts';
import { demoOf, simulatedChanges } from './simulated-changes.ts';

const changeGuests: Starts<'changeGuests'> = async (context, clusterId, request) => {
  if ('node' in request) throw new Error(NOT_SIMULATED);
  const { guests } = await proxmoxState(context.fleet, clusterId, true);
  return startGuestOperation(context, clusterId, request, {
    guests,
    cancellable: false,
    prepare: ({ node, vmid }, own) => ({
      hostId: node,
      run: () =>
        demoOf(context.fleet).simulate((cluster) => {
          const guest = cluster.guests.find((candidate) => candidate.vmid === vmid);
          const target = own.kind === 'move' ? own.target : node;
          const lacking = [node, target].find((name) => !cluster.isQuorate(cluster.server(name)));
          if (guest === undefined || lacking !== undefined) throw new Error(`${lacking ?? node} has no quorum.`);
          if (own.kind === 'move') guest.node = target;
          else if (own.kind === 'start') Object.assign(guest, { isStopped: false, isRunning: true });
          else if (own.kind === 'shut-down' || own.kind === 'stop')
            Object.assign(guest, { isStopped: true, isRunning: false });
          else if (own.kind !== 'reboot') throw new Error(NOT_SIMULATED);
        }),
    }),
  });
};

/** The applies of the demo must not enter the history of a real cluster with its name. */
const withOwnHistory =
  <Args extends readonly unknown[], Value>(method: Method<Args, Value>): Method<Args, Value> =>
  (context: DriverContext, clusterId, ...args) =>
    method({ ...context, history: context.fleet.demos.historyOf(clusterId) ?? context.history }, clusterId, ...args);

export const simulatedProxmoxDriver: ClusterDriver = {
  type: 'demo',
  traits: { ...real.traits, realMachines: false, lacksSupportBundle: true, shareFiles: false },
  lacksNetworkTest: true,

  openConf: withOwnHistory(real.openConf),
  planConf: withOwnHistory(real.planConf),
  planApplyCommands: withOwnHistory(real.planApplyCommands),
  applyConf: withOwnHistory(real.applyConf),
  confirmConf: withOwnHistory(real.confirmConf),
  rollBackConf: withOwnHistory(real.rollBackConf),
  applyHealth: withOwnHistory(real.applyHealth),
  confHistory: withOwnHistory(real.confHistory),

  expectVotes: real.expectVotes,
  forecastFailure: real.forecastFailure,
  askBeforeStop: real.askBeforeStop,
  haState: real.haState,
  standby: real.standby,
  recoverGuests,

  drill: true,
  ...simulatedChanges,
  ...(real.shutdown && { shutdown: real.shutdown }),
  ...(real.haControl && { haControl: real.haControl }),
  ...(real.guests && { guests: { ...real.guests, changeGuests } }),
};
