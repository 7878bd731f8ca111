/** Tests a cluster that is halfway from Debian 12 to 13, with the real QEMU and libvirt of both. hp1 has 12, and hp2 has 13. */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { GUEST_PACKAGES } from '../../../agent/guests/needs/programs.ts';
import { until } from '../../../agent/os/wait.ts';
import { BY_TURNS, LEFT_OUT } from '../../../build/test-run/environment.ts';
import { diskOf, readPulse, vmScript } from '../../../electron/lab/guests/tiny-guests.ts';
import { LOGIN, MIGRATION, VMS } from '../../fixes/proofs/agent-guests.ts';
import { askDoctor, provePrinted } from '../../fixes/prove-printed.ts';
import { installAgentOn } from '../app-on-host.ts';
import { HostLab, whyNoHosts } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';

const skip = whyNoHosts() || (process.env[BY_TURNS] !== undefined && `${LEFT_OUT}a landing builds only one Debian`);

/** A host is itself a container, so libvirt cannot use its cgroups. Both get one id, as boards with the same SMBIOS UUID do. */
const PREPARE = `echo 'cgroup_controllers = []' >> /etc/libvirt/qemu.conf
echo 'host_uuid = "03000200-0400-0500-0006-000700080009"' >> /etc/libvirt/libvirtd.conf
systemctl restart libvirtd
mkdir -p /var/lib/vz/template/iso && truncate -s 1M /var/lib/vz/template/iso/empty.iso`;

describe('a cluster with Debian 12 and 13', { skip }, () => {
  let lab: HostLab;
  let old: Host;
  let next: Host;
  const machineOf = async (host: Host, vmid: number): Promise<string | undefined> =>
    /machine='([^']+)'/.exec(await host.run(`virsh dumpxml vm-${vmid}`))?.[1];
  const said = (host: Host, line: string): Promise<string> => host.run(`(${line}) 2>&1`);
  /** The guest goes on writing, and has booted so many times. */
  const beats = async (host: Host, vmid: number, boots: number): Promise<void> => {
    const pulse = async () =>
      readPulse(await host.run(`dd if=${diskOf(vmid)} bs=512 skip=1 count=1 status=none | head -c 27`));
    const first = JSON.stringify(await pulse());
    assert.ok(await until(async () => JSON.stringify(await pulse()) !== first, 60_000, 300), 'the guest stands still');
    assert.equal((await pulse())?.boots, boots);
  };

  before(async () => {
    lab = await HostLab.up([12, 13], [...GUEST_PACKAGES.vm, 'ovmf']);
    const [first, second] = lab.hosts;
    assert.ok(first && second);
    [old, next] = [first, second];
    await installAgentOn(lab);
    await Promise.all(lab.hosts.map((host) => host.run(PREPARE)));
    await old.run('pvecm create lab');
    await lab.allowLogin(next, old);
    await next.run(`pvecm add ${old.address}`);
  });
  after(() => lab?.down());

  test('a new machine gets a processor on which RHEL 9 boots, also when it is emulated', async () => {
    assert.doesNotMatch(await said(next, 'qm create 200 --memory 16 --start'), /cpu/);
    assert.match(await next.run('qm config 200'), /^cpu: x86-64-v2-AES$/m);
    assert.match(await next.run('pgrep -a qemu-system'), / -cpu qemu64,\S*sse4\.2=on\S*aes=on/);
    await next.run('qm stop 200');
  });

  test('a machine that has started on 13 migrates to 12 and back, although both have the same id', async () => {
    // A migration does not copy the disc, so its image arrives inactive, as every shared disk does.
    await next.run(`${vmScript('hp2', 100, ['net0: virtio', 'ide2: local:iso/empty.iso,media=cdrom'])}qm start 100`);
    assert.equal(await machineOf(next, 100), 'pc-i440fx-7.2');
    await beats(next, 100, 1);
    await next.run('qm migrate 100 hp1 --online');
    await beats(old, 100, 1);
    await old.run('qm migrate 100 hp2 --online');
    await beats(next, 100, 1);
    assert.doesNotMatch(await next.run('qm config 100'), /^(?:cpu|machine):/m);
  });

  test('a machine that has arrived paused is not lost in the next migration', async () => {
    await next.run('qm suspend 100 && qm migrate 100 hp1 --online');
    await assert.rejects(old.run('qm migrate 100 hp2 --online'), /run "qm resume 100" first/);
    await old.run('qm resume 100 && qm suspend 100 && qm migrate 100 hp2 --online');
    await next.run('qm migrate 100 hp1 --online');
    await old.run('qm resume 100');
    await beats(old, 100, 1);
    await old.run('qm stop 100');
  });

  test('a type or a processor that only 13 has is named, and the migration is refused before it begins', async () => {
    assert.match(await said(next, 'qm set 200 --cpu EPYC-Rome-v2'), /on hp1 do not support the CPU model EPYC-Rome-v2/);
    await assert.rejects(
      old.run('qm set 100 --cpu EPYC-Rome-v2'),
      /do not support the CPU model EPYC-Rome-v2.*EPYC-Rome,/,
    );
    const started = await said(next, 'qm set 200 --delete cpu --machine pc-i440fx-10.0 >/dev/null 2>&1; qm start 200');
    assert.match(started, /QEMU on hp1 does not support pc-i440fx-10.0, so the guest cannot migrate there/);
    await assert.rejects(
      next.run('qm migrate 200 hp1 --online'),
      /does not support pc-i440fx-10.0.*The guest remains on hp2/,
    );
    await next.run('qm stop 200');
  });

  test('the fixes of the health check work', async () => {
    await assert.rejects(
      next.run('qm set 200 --bios ovmf --efidisk0 local:1,efitype=2m'),
      /the ovmf package on hp2 has no firmware for efitype=2m/,
    );
    for (const proofs of [VMS, MIGRATION, [LOGIN]])
      await provePrinted({ nodes: [old, next] as const }, askDoctor, proofs);
  });

  test('without the last node of 12 a machine gets the newest type, and Windows keeps its first', async () => {
    await next.run(`${vmScript('hp2', 101, ['ostype: win11', 'machine: q35'])}qm start 101`);
    assert.match(await next.run('qm config 101'), /^machine: pc-q35-7.2$/m);
    assert.doesNotMatch(await next.run('qm pending 101'), /^new /m);
    await next.run('qm stop 101 && qm set 101 --machine q35 && qm set 200 --delete machine');
    await old.cutPower();
    const isAlone = async (): Promise<boolean> => /Quorate: +No/.test((await next.attempt('pvecm status')).stdout);
    assert.ok(await until(isAlone, 60_000, 300));
    await next.run('pvecm expected 1');
    assert.ok(await until(async () => (await next.attempt('touch /etc/pve/alone')).code === 0, 60_000, 300));
    await next.run('qm start 200');
    assert.equal(await machineOf(next, 200), 'pc-i440fx-7.2', 'a node that is away still counts');
    await next.run('qm stop 200 && pvecm delnode hp1 --yes && qm start 200 && qm start 101');
    assert.deepEqual([await machineOf(next, 200), await machineOf(next, 101)], ['pc-i440fx-10.0', 'pc-q35-7.2']);
  });
});
