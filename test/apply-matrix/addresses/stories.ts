/** Changes a subnet on which something else depends. Each story follows the plan's advice, and leaves nothing of its own behind. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { until } from '../../../agent/os/wait.ts';
import type { AddressChangeRequest, AddressProcedure } from '../../../electron/host/api.ts';
import { must } from '../../../electron/lab/run.ts';
import { waitFor } from '../../broken-states/fault.ts';
import { endsWithUs } from '../../hosts/lab/ends-with-us.ts';
import { PRIVATE_NETWORKS } from '../../hosts/lab/rack.ts';
import type { AddressTarget } from './address-target.ts';
import { parseCase } from './cases.ts';
import type { AddressMatrix } from './run-case.ts';

type Story = (matrix: AddressMatrix, target: AddressTarget) => Promise<void>;

const describeRefusals = ({ checks }: AddressProcedure): string =>
  checks.flatMap(({ detail, state }) => (state === 'fail' ? detail : [])).join('\n');

/** Returns the ids of the confirmations, after checking that the plan is accepted and asks for just these. */
function confirmOnly(plan: AddressProcedure, ...expected: RegExp[]): string[] {
  assert.equal(describeRefusals(plan), '');
  assert.equal(plan.confirmations.length, expected.length, JSON.stringify(plan.confirmations));
  expected.forEach((pattern, index) => assert.match(plan.confirmations[index]?.text ?? '', pattern));
  return plan.confirmations.map(({ id }) => id);
}

const networkOf = (address: string): string => address.replace(/\.\d+(\/\d+)?$/, '');

/** Containers cannot mount NFS, so the NAS only accepts connections. No node has one open. */
const SERVE_NAS =
  "require('node:net').createServer((socket) => socket.on('error', () => {}).end()).listen(2049, console.log)";

const STORAGES =
  'nfs: nas\n\tserver NAS\n\texport /guests\n\tcontent images\n\ndir: shared\n\tpath /var/tmp\n\tshared 1\n\tcontent iso\n';

const leaveNas: Story = async (matrix, { hosts, lab }) => {
  const first = hosts[0] ?? assert.fail();
  const request = await matrix.makeSubnetRequest();
  assert.ok(request.kind === 'change');
  const [from, to] = [request.nodes[0]?.from, request.nodes[0]?.to].map((address) => networkOf(address ?? ''));
  const nas = `${from}.250`;
  const addToSwitch = (address: string): Promise<string> => {
    const [program, ...args] = lab.onSwitches(['ip', 'address', 'add', `${address}/24`, 'dev', 'switch']);
    return must(program, args);
  };
  await addToSwitch(nas);
  const [program, ...args] = endsWithUs(lab.onSwitches([process.execPath, '-e', SERVE_NAS]));
  const server = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const setMigration = (cidr: string) =>
    first.runOnConsole(`echo 'migration: secure,network=${cidr}' > /etc/pve/datacenter.cfg`);
  const waitForFinding = async (isExpected: boolean): Promise<void> => {
    const matches = async (): Promise<boolean> =>
      (await matrix.readCluster()).findings.some(({ id }) => id === 'migration-setting') === isExpected;
    assert.ok(await until(matches, 90_000, 1000), `the finding about the migration network is not ${isExpected}`);
  };
  try {
    await once(server.stdout, 'data');
    await first.runOnConsole(`cat /etc/pve/storage.cfg > /root/storage.cfg 2>/dev/null
{ cat /root/storage.cfg; echo; echo '${STORAGES.replace('NAS', nas)}'; } > /root/both.cfg && cat /root/both.cfg > /etc/pve/storage.cfg`);
    await setMigration(`${from}.0/24`);
    const advised = /needs network=(\S+)\. /.exec(describeRefusals(await matrix.plan(request)))?.[1];
    await setMigration(advised ?? assert.fail('the plan accepts the loss of the migration network'));

    const confirmed = confirmOnly(await matrix.plan(request), new RegExp(`the storage nas \\(${nas}\\)$`));
    assert.match((await matrix.change(request, [])).error ?? '', /^Confirm this first/);
    const lost = await matrix.run(parseCase('subnet'), { request, confirmed, losesOutcome: true });
    assert.match(
      lost.view.error ?? '',
      /the storage nas, \S+:2049, is unreachable from hp1, hp2 and hp3.* rolled back on all nodes/,
    );
    assert.deepEqual(
      lost.view.steps.find(({ id }) => id === 'baseline')?.output.filter((line) => /storage shared|2049/.test(line)),
      [],
    );
    await waitForFinding(true);

    // The NAS is also the router of the new subnet from now on.
    await addToSwitch(`${to}.250`);
    const kept = await matrix.run(parseCase('subnet'), { request: { ...request, gateway: `${to}.250` }, confirmed });
    assert.match(kept.view.result, /route to the old subnet: the storage nas/);
    for (const host of hosts) await host.runOnConsole(`timeout 5 bash -c ': > /dev/tcp/${nas}/2049'`);
    await waitForFinding(false);
  } finally {
    server.kill();
    await first.attemptOnConsole('rm /etc/pve/datacenter.cfg; cat /root/storage.cfg > /etc/pve/storage.cfg');
  }
};

const leaveFloatingAddress: Story = async (matrix, { hosts }) => {
  const first = hosts[0] ?? assert.fail();
  const from = PRIVATE_NETWORKS.net10;
  const to = '10.10.30';
  const listAddresses = async (): Promise<string[]> =>
    Promise.all(
      hosts.map(async (host) =>
        (await host.runOnConsole("ip -o -4 address show net10 | awk '{ print $4 }' | sort | xargs")).trim(),
      ),
    );
  const set = (...settings: string[]): string =>
    settings.map((setting) => `crm_resource -r vip ${setting}`).join(' && ');
  const setRole = (role: string) =>
    first.runOnConsole(`${set(`--meta -p target-role -v ${role}`)} && crm_resource --wait`);
  const findHolder = async (address: string) => {
    // A reload of systemd-networkd removes the address, and Pacemaker notices that only at its next monitor.
    await until(async () => (await listAddresses()).join().includes(`${address}/`), 30_000, 1000);
    await first.runOnConsole('crm_resource --wait');
    return (
      hosts[(await listAddresses()).findIndex((own) => own.includes(`${address}/`))] ??
      assert.fail(`no node has ${address}`)
    );
  };
  const present = (await listAddresses()).map((cidr) => cidr.replace(/\/.*/, ''));
  const request: AddressChangeRequest = {
    kind: 'change',
    nodes: present.map((address, index) => ({ nodeId: index + 1, from: address, to: address.replace(from, to) })),
    gateway: null,
  };
  await first.runOnConsole(`pcs resource create vip ocf:heartbeat:IPaddr2 ip=${from}.50 && crm_resource --wait`);
  const advice = /vip could no longer start \S+ on hp1, hp2 and hp3, unless it has (nic=\w+) and (cidr_netmask=\d+)/;
  const [, ...parameters] =
    advice.exec(describeRefusals(await matrix.plan(request))) ?? assert.fail('the plan is accepted');

  await setRole('Stopped');
  const taking = { ...request, nodes: [{ nodeId: 2, from: present[1] ?? '', to: `${from}.50` }] };
  await assert.rejects(matrix.plan(taking), /belongs to the resource vip/);
  // Somebody enables the resource after the plan was made.
  const whileDisabled = confirmOnly(await matrix.plan(request), /stay disabled .*the resource vip/);
  const lost = await matrix.change(request, whileDisabled, () =>
    first.runOnConsole(set('--meta -p target-role -v Started')),
  );
  assert.match(
    lost.error ?? '',
    /the resource vip has no network for \S+ on hp1, hp2 and hp3.* rolled back on all nodes/,
  );
  await findHolder(`${from}.50`);
  assert.deepEqual(
    (await listAddresses()).map((own) => own.replace(`${from}.50/24`, '').trim()),
    present.map((own) => `${own}/24`),
  );

  await first.runOnConsole(`pcs resource update vip ${parameters.join(' ')} && crm_resource --wait`);
  const kept = await matrix.change(
    request,
    confirmOnly(await matrix.plan(request), /old subnet: the resource vip/, /interrupted .*the resource vip/),
  );
  assert.equal(kept.error, null);
  assert.match(kept.result, /Move these to the new subnet: the resource vip/);
  const holder = await findHolder(`${from}.50`);
  await first.runOnConsole(`crm_standby -N ${holder.name} -v on`);
  assert.notEqual(await findHolder(`${from}.50`), holder);
  await first.runOnConsole(`crm_standby -N ${holder.name} -D && ${set(`-p ip -v ${to}.50`)}`);
  await findHolder(`${to}.50`);
  await setRole('Stopped');
  await first.runOnConsole(`crm_resource --delete -r vip -t primitive && ${waitFor('crm_resource --wait', 30)}`);
  assert.deepEqual(
    await listAddresses(),
    present.map((own) => `${own.replace(from, to)}/24`),
  );
};

/** `nas` needs /etc/pve, and `floating-address` a cluster of pcs. */
export const STORIES: Readonly<Record<string, Story>> = { nas: leaveNas, 'floating-address': leaveFloatingAddress };
