/** The trial's tests of storages and networks, on a node whose answers are invented. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { recordOutcomes } from '../../../electron/host/drivers/addresses/address-outcomes.ts';
import type { SshConnection } from '../../../electron/host/ssh/connection.ts';
import { cibLine, factsOf, inventCluster, moveSubnet, mustPlan, primitive, textLine } from './invented-nodes.ts';

const NAS = textLine(
  'storage.cfg',
  'nfs: nas\n\tserver 10.0.0.20\n\texport /a\n\nnfs: off\n\tdisable\n\tserver 10.0.0.21\n',
);
const MOVED = factsOf(2).map((line) => line.replace('inet 10.0.0.2/24', 'inet 10.9.0.2/16'));

interface Scene {
  /** The probes that fail before the change, and during it. */
  readonly failsBefore?: RegExp;
  readonly fails?: RegExp;
  /** The node's configuration during the trial. */
  readonly now?: readonly string[];
}

/** Resolves to the log, and to the reason for the rollback or `kept`. */
async function runTrial(facts: readonly string[], { fails, failsBefore, now = facts }: Scene = {}): Promise<string> {
  const cluster = inventCluster(facts);
  const lines: string[] = [];
  let failing = failsBefore;
  const exec: SshConnection['exec'] = async (script) => {
    const probes = [...script.matchAll(/^start_probe (\d+) (.*)/gm)];
    const working = probes.flatMap(([, number, call = '']) => (failing?.test(call) ? [] : `works ${number}`));
    return { code: 0, stdout: (probes.length > 0 ? working : [...MOVED, ...now]).join('\n'), stderr: '' };
  };
  const members = [{ nodeId: 2, name: 'pve2', hostId: '2', ssh: { exec } as SshConnection }];
  const { moves } = mustPlan(cluster, moveSubnet());
  const testOutcomes = await recordOutcomes({ ...cluster, moves }, members, (line) => lines.push(line), {
    reachMs: 0,
    recoverMs: 0,
  });
  failing = fails;
  lines.push(
    await testOutcomes(members).then(
      () => 'kept',
      (error: Error) => error.message,
    ),
  );
  return lines.join('\n');
}

test('a storage, mount, session or fence device that is lost ends the trial', async () => {
  const fence = cibLine(primitive('power', 'stonith:fence_ipmilan', { ip: '10.0.0.92' }));
  const cases = [
    [NAS, /is_port_open 10.0.0.20 2049/, /server of the storage nas, 10.0.0.20:2049, is unreachable from pve2/],
    [NAS, /is_storage_active nas/, /the storage nas is not active on pve2/],
    ['mount mounts nfs4 nas:/a /srv ,addr=10.0.0.20', /is_mount_responding \/srv/, /the mount \/srv is not responding/],
    ['socket tcp ESTAB 0 0 10.0.0.2:40000 10.0.0.21:3260', /is_port_open 10.0.0.21 3260/, /the iSCSI session/],
    [fence, /is_fence_device_working power/, /the fence device power is not responding/],
  ] as const;
  for (const [facts, fails, reason] of cases) {
    assert.equal(await runTrial([facts]), 'kept');
    assert.match(await runTrial([facts], { fails }), reason);
  }
  assert.equal(await runTrial([NAS], { fails: /off|10.0.0.21/ }), 'kept');
});

test('what fails before the change is named, and does not end the trial', async () => {
  const scene = { failsBefore: /is_storage_active/, fails: /is_storage_active/ };
  assert.match(await runTrial([NAS], scene), /fails already: the storage nas is not active on pve2\.\nkept$/);
});

test('the floating addresses and the migration network are tested as they are configured during the trial', async () => {
  const vip = (ip: string): string => cibLine(primitive('vip', 'ocf:IPaddr2', { ip }));
  const running = 'address 5: vmbr0 inet 10.0.0.50/24 scope global vmbr0';
  const migration = (cidr: string): string => textLine('datacenter.cfg', `migration: network=${cidr}`);
  assert.match(await runTrial([], { now: [vip('10.0.0.50'), running] }), /vip has no network for 10.0.0.50 on pve2/);
  assert.match(
    await runTrial([], { now: [migration('10.0.0.0/24')] }),
    /migration network 10.0.0.0\/24 has no address on pve2/,
  );
  assert.match(await runTrial([], { now: ['unsearched the CIB'] }), /the CIB cannot be read on pve2/);
  assert.equal(await runTrial([vip('10.0.1.50'), migration('10.9.0.0/16')]), 'kept');
});
