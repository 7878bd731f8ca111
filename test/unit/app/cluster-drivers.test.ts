/** Tests that a driver does what it says it can do, and that the app knows which calls an agent answers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BackendApi, ClusterState, ClusterType } from '../../../electron/host/api.ts';
import type { CallContext } from '../../../electron/host/calls/call.ts';
import { unguardedApi } from '../../../electron/host/calls/guarded-api.ts';
import { OpenCaptures } from '../../../electron/host/captures/open-captures.ts';
import { capabilitiesOf } from '../../../electron/host/drivers/capabilities.ts';
import type { Features } from '../../../electron/host/drivers/driver.ts';
import { driverOf } from '../../../electron/host/drivers/pick-driver.ts';

/** A build is a call on hosts, and neither a drill nor a rolling update is a call of a driver. Our agent has other calls for fencing. */
const CALLS: Record<
  Exclude<keyof Features, 'creation' | 'drill' | 'fencing' | 'rolling'> | 'qdeviceRemoval',
  readonly (keyof BackendApi)[]
> = {
  join: ['preflightJoin', 'join'],
  removal: ['planRemoval', 'removeNodes'],
  separation: ['planSeparation', 'separateNode'],
  rename: ['planRename', 'renameNode'],
  leftovers: ['cleanUp'],
  qdevice: ['planQDevice', 'addQDevice'],
  qdeviceRemoval: ['planQDeviceRemoval', 'removeQDevice'],
  dissolution: ['dissolve', 'dependents'],
  liveChange: ['planLiveChange', 'changeLive'],
  addressChange: ['nodeInterfaces', 'planAddressChange', 'changeAddresses'],
  engine: ['planMove', 'moveEngine', 'restartEngine'],
  agentUpgrade: ['planAgentUpgrade', 'upgradeAgents'],
  shutdown: ['planShutdown', 'shutDownCluster'],
  firewall: ['firewall', 'applyFirewall', 'confirmFirewall', 'rollBackFirewall', 'reaches'],
  bridges: ['planBridge', 'createBridge'],
  guests: ['guestDetails', 'guestBackups', 'changeGuests'],
  guestConsoles: ['openGuestConsole', 'openGuestScreen'],
  guestEditing: ['guestMaterial'],
  backupJobs: ['backupJobs', 'changeBackupJob'],
  storage: ['storages', 'storageContent'],
  storageEditing: ['proveShared', 'changeStorage'],
  haControl: ['clearHaError', 'pauseHa'],
  haSetup: ['planHa', 'fenceParameters', 'addToHa', 'removeFromHa', 'setHaRule'],
};

type Kind = Pick<ClusterState, 'adopted' | 'simulated'>;
const adopted = (found: Partial<NonNullable<Kind['adopted']>>): Kind => ({ adopted: found as Kind['adopted'] });

const KINDS: Record<ClusterType, Kind> = {
  agent: { adopted: null },
  demo: { adopted: null, simulated: true },
  proxmox: adopted({ manager: 'proxmox' }),
  pcs: adopted({ manager: 'pacemaker', tool: 'pcs' }),
  crm: adopted({ manager: 'pacemaker', tool: 'crm' }),
  pacemaker: adopted({ manager: 'pacemaker' }),
  corosync: adopted({ manager: 'plain' }),
};

/** The calls on a cluster "prod" that has no hosts: a call that tries to reach one fails with a TypeError. */
function apiOf(kind: Kind): BackendApi {
  type Fleet = CallContext['fleet'];
  const cluster = { ...kind, id: 'prod', name: 'prod' } as ReturnType<Fleet['cluster']>;
  const fleet: Partial<Fleet> = { cluster: () => cluster, clusters: () => [cluster], hosts: () => [] };
  return unguardedApi({ fleet, captures: new OpenCaptures('', () => undefined) } as CallContext);
}

for (const [type, kind] of Object.entries(KINDS)) {
  test(`${type}: a call is rejected with the reason and the command exactly when its procedure is unavailable`, async () => {
    assert.equal(driverOf(kind).type, type);
    const { procedures } = capabilitiesOf(driverOf(kind));
    const api = apiOf(kind);
    for (const [id, names] of Object.entries(CALLS)) {
      const { unavailable } = procedures[id as keyof typeof CALLS];
      for (const name of names) {
        const call = api[name] as (...args: unknown[]) => Promise<unknown>;
        const failure = await call('prod', [], {}).then(() => '', String);
        assert.equal(/^Error: Cannot .* on prod\. /.test(failure), unavailable !== undefined, `${name}: ${failure}`);
        for (const part of [unavailable?.reason, unavailable?.command])
          assert.ok(failure.includes(part ?? ''), `${name}: ${failure}`);
      }
    }
  });
}

test('an error names the procedure that was asked for, and the tool of that cluster', async () => {
  await assert.rejects(apiOf(KINDS.crm).removeQDevice('prod'), /QDevice on prod\..*crm cluster remove --qdevice/);
  await assert.rejects(apiOf(KINDS.proxmox).removeFromHa('prod', ['vm:100']), /HA resources .*“ha-manager”/);
  await assert.rejects(apiOf(KINDS.pcs).dissolve('prod'), /dissolve the cluster .*“pcs cluster destroy --all”/);
});

test('a cluster without leftovers or guests answers with empty lists', async () => {
  const api = apiOf(KINDS.pcs);
  assert.deepEqual(await api.leftovers('prod'), []);
  const { guests, missing } = await api.guests('prod');
  assert.deepEqual(guests, []);
  assert.match(missing.join(), /guests only on Proxmox VE/);
});
