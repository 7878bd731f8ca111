import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AddressChangeRequest } from '../../../electron/host/api.ts';
import type { ClusterMember } from '../../../electron/host/api/clusters.ts';
import { listAllMembers, type AddressCluster } from '../../../electron/host/drivers/addresses/address-cluster.ts';
import { changeAddressesWith } from '../../../electron/host/drivers/addresses/change-addresses.ts';
import type { DriverContext } from '../../../electron/host/drivers/driver.ts';
import type { Fleet } from '../../../electron/host/fleet/fleet.ts';
import type { RemoteHost } from '../../../electron/host/fleet/remote-host.ts';
import type { SshConnection } from '../../../electron/host/ssh/connection.ts';
import { snapshotOfType } from '../../e2e/invented-types.ts';
import { addLink, confOf, factsOf, moveNode } from './invented-nodes.ts';

const cluster: AddressCluster = {
  manager: 'proxmox',
  conf: confOf(),
  firstVersion: 8,
  members: [1, 2, 3].map((nodeId) => ({ nodeId, name: `pve${nodeId}`, hostId: String(nodeId) })),
  localConfs: new Map(),
  graceS: 9,
  check: async () => [],
  recordHealth: () => assert.fail('a plan changes nothing'),
};
const feature = changeAddressesWith(async () => cluster);

/** `uses`: what each node answers to the search. `jump`: the jump host of another listed host. */
function contextOf(uses = (): string => '', jump = ''): DriverContext {
  const host = (id: string): RemoteHost => {
    const exec: SshConnection['exec'] = async (script) => {
      const stdout = /^print_uses /m.test(script) ? uses() : factsOf(Number(id)).join('\n');
      return { code: 0, stdout, stderr: '' };
    };
    return { ssh: { exec } } as RemoteHost;
  };
  const other = { id: 'other', host: { name: 'backup', address: '10.7.0.1', jump } } as ReturnType<
    Fleet['hosts']
  >[number];
  const fleet: Partial<Fleet> = { host, hosts: () => [other] };
  return { fleet } as DriverContext;
}

const listSteps = async (request: AddressChangeRequest): Promise<string> =>
  (await feature.planAddressChange(contextOf(), 'lab', request)).steps.map(({ id }) => id).join(' ');

test('the old address goes after the login and the health check, and before the change is kept', async () => {
  assert.equal(
    await listSteps(moveNode()),
    'baseline arm add-address login spare-link old-link new-link switch health remove-address prove keep finish release',
  );
  assert.equal(await listSteps(addLink()), 'baseline arm add-address login new-link health keep finish release');
});

test('a use that blocks, and a host behind the old address, are failed checks', async () => {
  const { checks } = await feature.planAddressChange(
    contextOf(() => 'file 10.0.0.2 /etc/pve/ceph.conf', 'root@10.0.0.2'),
    'lab',
    moveNode(),
  );
  assert.deepEqual(
    checks.map(({ id, state }) => `${id} ${state}`),
    ['ceph fail', 'hosts fail'],
  );
});

test('a login between the nodes needs a confirmation only if it outlasts a login test', async () => {
  const countConfirmations = async (searches: number): Promise<number> => {
    const login = 'socket tcp ESTAB 0 0 10.0.0.2:40000 10.0.0.1:22 users:(("ssh",pid=7,fd=3))';
    const answers = Array.from({ length: searches * cluster.members.length }, () => login);
    return (
      await feature.planAddressChange(
        contextOf(() => answers.pop() ?? ''),
        'lab',
        moveNode(),
      )
    ).confirmations.length;
  };
  assert.deepEqual(await Promise.all([1, 2].map(countConfirmations)), [0, 1]);
});

test('the dialog gets the link and the gateway of each address, and the free interfaces', async () => {
  const [first] = await feature.nodeInterfaces(contextOf(), 'lab');
  assert.deepEqual(
    first?.addresses.map(({ gateway, link }) => [link, gateway]),
    [
      [0, '10.0.0.254'],
      [null, null],
    ],
  );
  assert.deepEqual(first.freeNics, ['eno3']);
});

test('the refusal for a missing node fits its cause', () => {
  const view = snapshotOfType('proxmox').clusters[0] ?? assert.fail();
  const listWith =
    (change: Partial<ClusterMember>, isConnected = true) =>
    () =>
      listAllMembers({ ...view, members: view.members.map((member) => ({ ...member, ...change })) }, () => isConnected);
  assert.throws(listWith({ state: 'absent' }), /offline\. .* every node has tested it/);
  assert.throws(listWith({ hostId: null }), /Add it as a host/);
  assert.throws(listWith({}, false), /Check its connection/);
});
