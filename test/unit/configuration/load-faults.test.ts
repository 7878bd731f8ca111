/** Faults that a running Corosync does not notice until it reads its file again. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { heldAgainstMachines, type ApplyPlan } from '../../../agent/core/changes/edit-conf/plan.ts';
import { methodOf, type Method } from '../../../agent/core/conf/effects.ts';
import { newConf, plannedChanges, setValue, type Machine } from '../../../agent/core/conf/index.ts';
import { hasSafeRollback } from '../../../agent/core/health/baseline/preflight.ts';

const IDS = [1, 2, 3];
const confWith = (addressOf: (id: number) => string): string =>
  newConf({
    clusterName: 'web',
    transport: 'knet',
    secauth: 'on',
    nodes: IDS.map((id) => ({
      name: `n${id}`,
      nodeId: id,
      votes: 1,
      addresses: [{ link: 0, address: addressOf(id) }],
    })),
  });
const byName = confWith((id) => `n${id}`);
const byAddress = confWith((id) => `10.0.0.${id}`);

/** `wrong`: the address that n3 has in /etc/hosts of n1. */
const machinesWith = (wrong: string): Machine[] =>
  IDS.map((id) => ({
    nodeId: id,
    name: `n${id}`,
    isCurrent: true,
    addresses: [{ address: `10.0.0.${id}`, prefix: 24 }],
    resolved: IDS.map((peer) => ({ name: `n${peer}`, addresses: [id === 1 && peer === 3 ? wrong : `10.0.0.${peer}`] })),
  }));

const check = (text: string, method: Method, wrong: string) =>
  heldAgainstMachines<Pick<ApplyPlan, 'isRollbackUnsafe' | 'method' | 'text' | 'warnings'>>(
    { text, method, warnings: [] },
    { running: byName, dialect: 'corosync3', machines: machinesWith(wrong) },
  );

test('a name that has come to resolve differently refuses a restart, and only warns of a reload', () => {
  const restart = check(byName, 'whole-restart', '10.0.0.33');
  assert.match(restart.ok ? '' : restart.error, /n3 resolves to 10\.0\.0\.3 on n3, but to 10\.0\.0\.33 on n1/);
  assert.equal(check(byName, 'reload', '10.0.0.33').ok, true);
});

test('a name that has come to resolve to loopback refuses a reload too', () => {
  assert.equal(check(byName, 'reload', '127.0.1.1').ok, false);
});

test('an edit that replaces such a name is allowed, and has no safe rollback', () => {
  const plans = ['10.0.0.33', '10.0.0.3'].map((address) => check(byAddress, 'whole-restart', address));
  assert.deepEqual(
    plans.map((plan) => plan.ok && { isSafe: hasSafeRollback(plan.value) }),
    [{ isSafe: false }, { isSafe: true }],
  );
});

test('QDevice settings beside a rolling restart make all nodes restart together', () => {
  const before = setValue(
    setValue(byAddress, 'quorum.device', 'model', 'net'),
    'quorum.device.net',
    'host',
    '10.0.0.9',
  );
  const withTieBreaker = (text: string): string => setValue(text, 'quorum.device.net', 'tie_breaker', 'highest');
  const rolling = setValue(before, 'quorum', 'wait_for_all', '1');
  assert.deepEqual(
    [withTieBreaker(before), rolling, withTieBreaker(rolling)].map((after) => methodOf(plannedChanges(before, after))),
    ['reload', 'rolling-restart', 'whole-restart'],
  );
});
