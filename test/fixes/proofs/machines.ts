/** The fixes of disks, names, time zones and packages that a health check advises. */
import assert from 'node:assert/strict';
import type { SbdCluster } from '../../hosts/repair/sbd-cluster.ts';
import { installPackages } from '../corosync-rig.ts';
import type { Proof } from '../proof.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';

type MachineProof = Proof<SbdCluster>;

/** A health check examines this folder, and nothing on these hosts uses it. */
const FOLDER = '/var/log/ringmaster';
const MOUNT = `mkdir -p ${FOLDER} && mount -t tmpfs -o size=20m small ${FOLDER}`;
const UNMOUNT = `umount ${FOLDER}; rmdir ${FOLDER}`;
const WRITE = `head -c 2M /dev/zero > ${FOLDER}/probe; code=$?; rm -f ${FOLDER}/probe; exit $code`;

const filledDisk = (fault: FaultId, index: 0 | 1, size: string): MachineProof => ({
  faults: [fault],
  provoke: async ({ nodes }) =>
    void (await nodes[index].run(
      `${MOUNT} && mkdir ${FOLDER}/dumps && head -c ${size} /dev/zero > ${FOLDER}/dumps/core`,
    )),
  proves: 'detection',
  async byHand({ nodes }, { remedy }) {
    assert.match(await nodes[index].run(remedy?.command ?? ''), /^20M\t\S+\/dumps$/m);
    await nodes[index].run(`rm -r ${FOLDER}/dumps`);
  },
  verify: async ({ nodes }) => void (await nodes[index].run(WRITE)),
  restore: async ({ nodes }) => void (await nodes[index].run(UNMOUNT)),
});

export const MACHINES: readonly MachineProof[] = [
  filledDisk('disk-low', 0, '19900K'),
  filledDisk('disk-full', 1, '20M'),
  {
    faults: ['disk-read-only'],
    provoke: async ({ nodes }) => void (await nodes[2].run(`${MOUNT} && mount -o remount,ro ${FOLDER}`)),
    verify: async ({ nodes }) => void (await nodes[2].run(WRITE)),
    restore: async ({ nodes }) => void (await nodes[2].run(UNMOUNT)),
  },
  {
    faults: ['time-zones'],
    provoke: async ({ nodes }) => void (await nodes[1].run('ln -sf /usr/share/zoneinfo/Asia/Tokyo /etc/localtime')),
    verify: async (rig) => assert.equal(new Set(await rig.onAll('date +%z')).size, 1),
  },
  {
    faults: ['node-name-unresolvable', 'node-name-loopback'],
    provoke: async ({ nodes }) => void (await nodes[1].run(`sed -i -e '/hp[12]$/d' -e '1a 127.0.1.1 hp2' /etc/hosts`)),
    async verify({ nodes }) {
      for (const { address, name } of nodes)
        assert.equal(await nodes[1].run(`getent ahosts ${name} | cut -d' ' -f1 | sort -u`), `${address}\n`);
    },
  },
];

/** The mirror has one version of each package, so dpkg is told that an older one is installed. */
const outdated = (faults: readonly FaultId[], name: string, version: string): MachineProof => ({
  faults,
  provoke: async ({ nodes }) =>
    void (await nodes[2].run(
      `sed -i '/^Package: ${name}$/,/^$/s/^Version: .*/Version: ${version}/' /var/lib/dpkg/status`,
    )),
  verify: async (rig) => assert.equal(new Set(await rig.onAll(`dpkg-query --show ${name}`)).size, 1),
});

/** The real package is the fix for a file in which `script` has lowered the version. */
const upgraded = (fault: FaultId, name: string, script: string, readVersion: string): MachineProof => ({
  faults: [fault],
  async provoke({ nodes: [, other, last] }) {
    if ((await last.attempt(readVersion)).code !== 0) await installPackages({ last }, [other, last], name);
    await last.run(script);
  },
  proves: 'detection',
  byHand: ({ nodes: [, , last] }) => installPackages({ last }, [last], name),
  verify: async ({ nodes: [, other, last] }) => assert.equal(await last.run(readVersion), await other.run(readVersion)),
});

export const SYSTEMS = [
  upgraded(
    'mixed-distribution',
    'base-files',
    `sed -i 's/^PRETTY_NAME=.*/PRETTY_NAME="Debian GNU\\/Linux 11 (bullseye)"/' /usr/lib/os-release`,
    'cat /etc/os-release',
  ),
  upgraded(
    'mixed-qemu',
    'qemu-system-x86',
    String.raw`sed -i 's/\(QEMU emulator version \)[1-9]/\10/' /usr/bin/qemu-system-x86_64`,
    'qemu-system-x86_64 --version',
  ),
];

export const PACKAGES = [
  outdated(['unsupported-version', 'mixed-sbd'], 'sbd', '1.3.1-1'),
  outdated(['mixed-knet'], 'libknet1t64', '1.29-1'),
];
