/** Every call of the page. The compiler refuses a call of api.ts that no feature has. */
import { buildCalls } from './build.ts';
import type { Calls } from './call.ts';
import { captureCalls } from './captures.ts';
import { commandCalls } from './commands.ts';
import { confCalls } from './conf.ts';
import { consoleCalls } from './consoles.ts';
import { drillCalls } from './drill.ts';
import { fencingCalls } from './fencing.ts';
import { fileCalls } from './files.ts';
import { firewallCalls } from './firewall.ts';
import { guestCalls } from './guests.ts';
import { haCalls } from './ha.ts';
import { hostCalls } from './hosts.ts';
import { checkupCalls, incidentCalls } from './incidents.ts';
import { demoCalls, labCalls } from './lab.ts';
import { membershipCalls, standbyCalls } from './membership.ts';
import { monitoringKeyCalls } from './monitoring-keys.ts';
import { bridgeCalls, networkCalls } from './network.ts';
import { offNodeCalls } from './off-nodes.ts';
import { repairCalls } from './repair.ts';
import { rollingCalls } from './rolling.ts';
import { shutdownCalls } from './shutdown.ts';
import { operationCalls, stateCalls } from './state.ts';
import { storageCalls } from './storage.ts';
import { topologyCalls } from './topology.ts';
import { updateCalls } from './updates.ts';

export const calls: Calls = {
  ...stateCalls,
  ...hostCalls,
  ...buildCalls,
  ...membershipCalls,
  ...bridgeCalls,
  ...confCalls,
  ...repairCalls,
  ...checkupCalls,
  ...standbyCalls,
  ...offNodeCalls,
  ...fileCalls,
  ...firewallCalls,
  ...guestCalls,
  ...storageCalls,
  ...haCalls,
  ...fencingCalls,
  ...drillCalls,
  ...incidentCalls,
  ...captureCalls,
  ...monitoringKeyCalls,
  ...commandCalls,
  ...networkCalls,
  ...topologyCalls,
  ...updateCalls,
  ...rollingCalls,
  ...shutdownCalls,
  ...consoleCalls,
  ...operationCalls,
  ...labCalls,
  ...demoCalls,
};
