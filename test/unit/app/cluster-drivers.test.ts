/** Tests that a driver does what it says it can do, and that the app knows which calls an agent answers. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { callsOf } from '../../../electron/host/agent/agent-calls.ts';
import type { AdoptedManager, Capabilities, ClusterState } from '../../../electron/host/api.ts';
import type { ClusterDriver, DriverContext } from '../../../electron/host/drivers/driver.ts';
import { driverOf } from '../../../electron/host/drivers/pick-driver.ts';

const METHODS: readonly (readonly [keyof Capabilities, readonly Exclude<keyof ClusterDriver, 'capabilities'>[]])[] = [
  ['changeLive', ['planLiveChange', 'changeLive']],
  ['changeEngine', ['planMove', 'moveEngine', 'restartEngine']],
  ['changeWitness', ['planWitness', 'addWitness', 'removeWitness']],
  ['dissolve', ['dissolve', 'dependents']],
  ['upgradeAgents', ['upgradeAgents']],
  ['firewall', ['firewall', 'applyFirewall', 'confirmFirewall', 'rollBackFirewall', 'reaches']],
  ['editGuests', ['planBridge', 'createBridge', 'guestMaterial', 'backupJobs', 'changeBackupJob']],
  ['listGuests', ['guestDetails', 'guestBackups', 'changeGuests', 'openGuestConsole', 'openGuestScreen']],
  ['listStorages', ['storages', 'storageContent']],
  ['editStorages', ['proveShared', 'changeStorage']],
];

/** These need `realMachines` too. */
const OF_REAL_MACHINES = ['planBridge', 'createBridge', 'openGuestConsole', 'openGuestScreen'];

/** A context that tells the name of the cluster, and notes when a driver wants more of it. */
function watchedContext(): { readonly context: DriverContext; readonly wanted: Set<string | symbol> } {
  const wanted = new Set<string | symbol>();
  const only = <Whole extends object>(known: Partial<Whole>): Whole =>
    new Proxy(known as Whole, {
      get: (target, name) => (name in target ? Reflect.get(target, name) : void wanted.add(name)),
    });
  type Fleet = DriverContext['fleet'];
  const cluster = () => only<ReturnType<Fleet['cluster']>>({ name: 'prod' });
  return { context: only<DriverContext>({ fleet: only<Fleet>({ cluster }) }), wanted };
}

for (const manager of [null, 'demo', 'proxmox', 'pacemaker', 'plain'] satisfies (AdoptedManager | 'demo' | null)[]) {
  test(`the driver for ${manager ?? 'our agent'} refuses what its capabilities rule out, and tries the rest`, async () => {
    const driver = driverOf(
      manager === 'demo'
        ? { adopted: null, simulated: true }
        : { adopted: manager === null ? null : ({ manager } as ClusterState['adopted']) },
    );
    for (const [capability, methods] of METHODS) {
      for (const name of methods) {
        const { context, wanted } = watchedContext();
        const method = driver[name] as (context: DriverContext, ...args: unknown[]) => unknown;
        const failure = await Promise.resolve()
          .then(() => method(context, 'prod', {}, {}))
          .then(() => '', String);
        const isRefused = wanted.size === 0 && /^Error: .*prod.*\.$/.test(failure);
        const lacksMachines = OF_REAL_MACHINES.includes(name) && !driver.capabilities.realMachines;
        assert.equal(isRefused, !driver.capabilities[capability] || lacksMachines, `${name}: ${failure}`);
      }
    }
  });
}

test('an agent answers the calls in its greeting, or else those of its release', () => {
  assert.deepEqual(callsOf({ calls: ['hello', 'tasks'] }, { guestsWaiting: null }), ['hello', 'tasks']);
  const first = callsOf({}, {});
  const second = callsOf({}, { guestsWaiting: null });
  assert.ok(first.includes('list') && second.includes('list'));
  for (const later of ['listPage', 'guests', 'firewall', 'haState', 'tasks'])
    assert.deepEqual([first.includes(later), second.includes(later)], [false, true], later);
});
