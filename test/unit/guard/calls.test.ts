/** Holds every call of the back end against the guard. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { whyRefused } from '../../../agent/core/guard/guard.ts';
import type { BackendApi, Snapshot } from '../../../electron/host/api.ts';
import { calls } from '../../../electron/host/calls/all-calls.ts';
import { permittedApi } from '../../../electron/host/calls/guarded-api.ts';
import { snapshotOfType } from '../../e2e/invented-types.ts';

type Call = keyof BackendApi;

/** These calls change no node. A new call belongs here only if that is true of it too; otherwise it needs an action. */
const CHANGE_NO_NODE = `
  acknowledge addHost addOtherNodes approveKey askBeforeStop backupJobs cancel captureScript changeHost checkAgain checkUp
  closeCapture closeConsole closeScreen commandLog confHistory configuredHosts dependents dismissDamage drillReport drills endUpload
  eventLog exportCommandLog fenceParameters fileHistory fileVersion firewall forecastFailure forgetSecrets giveSecret guestBackups
  guestDetails guestMaterial guests haState hostGuests incidents labCut labCutLink labHeal labKill labReplaceKey labStart leaveDemo leftovers
  linesAround linkHistory linkPairs listMonitoringKeys listPage logLines machines markCluster markOff monitoringKeyScript
  fencingNeeds hostFenceAgents hostFenceParameters planFencing
  nodeInterfaces nodeSoftware offerOtherNodes openCapture
  openConf openConsole openGuestConsole openGuestScreen planAddressChange planApplyCommands planAgentUpgrade planBridge planConf planBuild describeHosts planDrill planHa
  planLiveChange planMove planQDevice planQDeviceRemoval planRemoval planRename planRepair planRolling planSeparation planShutdown planWake
  preflightJoin publicKeys reaches readConsole readFile readScreen reconnect removeHost replaceKey reportPiece resizeConsole saveCapture
  sendUpload setAsideChanges setAsideFile shutdowns startDemo stayInTray stopDrill storageContent storages supportReport tasks testNetwork
  updateOutput watch writeConsole writeScreen`
  .trim()
  .split(/\s+/);

const NAMES = Object.keys(calls) as Call[];
const anyApi = new Proxy({}, { get: () => async () => 'called' }) as BackendApi;
const guard = (state: Snapshot): BackendApi => permittedApi(anyApi, (attempt) => whyRefused(state, attempt));

test('every call is an action, or is known to change no node', () => {
  assert.deepEqual(NAMES.filter((name) => calls[name].permission === 'always').toSorted(), CHANGE_NO_NODE.toSorted());
});

test('read-only mode refuses every other call, with a code', async () => {
  const marks = { prod: { colour: null, readOnly: true } };
  const agent = guard({ ...snapshotOfType('agent'), marks });
  const proxmox = guard({ ...snapshotOfType('proxmox'), marks });
  const outcomes = await Promise.all(
    NAMES.map(async (name) => {
      const call = (name === 'cleanUp' || name === 'separateNode' ? proxmox : agent)[name] as (
        ...args: unknown[]
      ) => Promise<unknown>;
      const request = name === 'join' ? [] : { kind: 'readdress' };
      return [name, await call('prod', request, request).catch((error: { code: string }) => error.code)];
    }),
  );
  assert.deepEqual(
    outcomes,
    NAMES.map((name) => [name, CHANGE_NO_NODE.includes(name) ? 'called' : 'read-only-mode']),
  );
});

test('the arguments of a call choose its action, its node and its hosts', async () => {
  const noQuorum = guard(snapshotOfType('agent', { off: [2, 3] }));
  await assert.rejects(noQuorum.changeGuests('prod', { kind: 'start', vmids: [100] }), { code: 'no-quorum' });
  assert.equal(await noQuorum.changeGuests('prod', { kind: 'stop', vmids: [100] }), 'called');

  const degraded = guard({
    ...snapshotOfType('agent', { off: [3] }),
    marks: { 'free-1': { colour: null, readOnly: true } },
  });
  await assert.rejects(degraded.renameNode('prod', 3, 'new'), { code: 'node-offline' });
  assert.equal(await degraded.renameNode('prod', 2, 'new'), 'called');
  await assert.rejects(degraded.join('prod', ['free-1']), { code: 'read-only-mode' });
});
