/** The fixes that `pvecm doctor` advises for guests, their migration and /etc/pve. The first node has Debian 12, and the second 13. */
import assert from 'node:assert/strict';
import { vmScript } from '../../../electron/lab/guests/tiny-guests.ts';
import type { Host } from '../../hosts/lab/host.ts';
import type { Proof } from '../proof.ts';

type GuestProof = Proof<{ readonly nodes: readonly [Host, Host] }>;

const SMALL_FIRMWARE = ['bios: ovmf', 'efidisk0: local:301/vm-301-disk-1.raw,efitype=2m,size=128K'];
const destroy = async (host: Host, vmid: number): Promise<void> =>
  void (await host.attempt(`qm stop ${vmid}; qm destroy ${vmid}`));

export const VMS: readonly GuestProof[] = [
  {
    faults: ['debian-upgrade', 'vm-cannot-migrate'],
    provoke: async ({ nodes: [old] }) => void (await old.run(vmScript('hp1', 300, ['machine: pc-i440fx-2.0']))),
    verify: async ({ nodes: [old] }) =>
      void (await old.run('qm start 300 && qm migrate 300 hp2 --online || { qm stop 300; exit 1; }')),
    restore: ({ nodes }) => destroy(nodes[1], 300),
  },
  {
    faults: ['vm-cannot-start'],
    provoke: async ({ nodes }) =>
      void (await nodes[1].run(
        `${vmScript('hp2', 301, SMALL_FIRMWARE)}truncate -s 128K /var/lib/vz/images/301/vm-301-disk-1.raw`,
      )),
    proves: 'fix',
    async byHand({ nodes }, { remedy }) {
      assert.match(remedy?.text ?? '', /Add an EFI disk with efitype=4m/);
      await nodes[1].run('qm set 301 --efidisk0 local:1,efitype=4m');
    },
    verify: async ({ nodes }) => void (await nodes[1].run('qm start 301')),
    restore: ({ nodes }) => destroy(nodes[1], 301),
  },
  {
    faults: ['unreadable-file'],
    provoke: async ({ nodes: [old] }) =>
      void (await old.run(
        String.raw`cd /etc/pve; printf 'vzdump: nightly\n\tschedule 2020-01-01\n\tall 1\n' > jobs.cfg; sleep 3; echo 'storage nas' >> jobs.cfg`,
      )),
    proves: 'detection',
    async byHand({ nodes: [old] }, { remedy }) {
      assert.match(await old.run(remedy?.command ?? ''), /jobs\.cfg/);
      await old.run(`sed -i '/^storage nas/d' /etc/pve/jobs.cfg`);
    },
    verify: async ({ nodes }) => assert.doesNotMatch(await nodes[1].run('cat /etc/pve/jobs.cfg'), /nas/),
    restore: async ({ nodes: [old] }) => void (await old.run('rm /etc/pve/jobs.cfg')),
  },
];

/** Each of these refuses the same live migration. */
export const MIGRATION: readonly GuestProof[] = [
  {
    faults: ['ssh-no-forwarding'],
    async provoke({ nodes: [old, next] }) {
      await old.run(`${vmScript('hp1', 302, [])}qm start 302`);
      await next.run("echo 'AllowTcpForwarding no' >> /etc/ssh/sshd_config; systemctl reload ssh");
    },
    verify: async ({ nodes: [old] }) => void (await old.run('qm migrate 302 hp2 --online')),
    restore: ({ nodes }) => destroy(nodes[1], 302),
  },
  {
    faults: ['migration-setting'],
    provoke: async ({ nodes: [old] }) => void (await old.run("echo 'migration: fast' > /etc/pve/datacenter.cfg")),
    proves: 'fix',
    async byHand({ nodes: [old] }, { remedy }) {
      const line = /write "(.*?)"/.exec(remedy?.text ?? '')?.[1] ?? assert.fail();
      await old.run(`echo '${line},network=10.10.20.0/24' > /etc/pve/datacenter.cfg`);
    },
    verify: async ({ nodes }) => assert.match(await nodes[1].run('qm status 302'), /running/),
    restore: async ({ nodes: [old] }) => void (await old.run('rm /etc/pve/datacenter.cfg')),
  },
];

export const LOGIN: GuestProof = {
  faults: ['ssh-refused'],
  async provoke({ nodes: [old, next] }) {
    await old.run(vmScript('hp1', 303, []));
    await next.run("sed -i '2,$d' /root/.ssh/authorized_keys");
  },
  verify: async ({ nodes: [old] }) => void (await old.run('qm migrate 303 hp2')),
  restore: ({ nodes }) => destroy(nodes[1], 303),
};
