/** Proofs for nodes with different software. The last node is the odd one, and gets Debian's real packages as the fix. */
import assert from 'node:assert/strict';
import {
  expectHealthy,
  installPackages,
  runOn,
  startStack,
  stopStack,
  type CorosyncProof,
  type CorosyncRig,
} from '../corosync-rig.ts';

async function expectSameVersions(rig: CorosyncRig): Promise<void> {
  const versions = await runOn(rig.nodes, 'corosync -v && pacemakerd --version && dpkg-query -W corosync pacemaker');
  assert.equal(new Set(versions).size, 1, versions.join());
  await expectHealthy(rig);
}

async function install(rig: CorosyncRig, packages: string): Promise<void> {
  await rig.last.runOnConsole(`${stopStack(rig)} || systemctl stop corosync`);
  await installPackages(rig, [rig.last], packages);
  await rig.last.runOnConsole(startStack(rig));
}

/** A release of Debian has one version of each, so the older ones are the same programs with lower numbers. */
export const UNFINISHED_UPGRADE: CorosyncProof = {
  faults: ['mixed-corosync', 'mixed-pacemaker'],
  async provoke({ last }) {
    await last.runOnConsole(String.raw`set -e
sed -i 's/3\.1\.[1-9]/3.1.0/g' /usr/sbin/corosync
sed -i '/^Package: pacemaker$/,/^$/s/^Version: .*/&~1/' /var/lib/dpkg/status`);
  },
  proves: 'detection',
  byHand: (rig) => install(rig, 'corosync pacemaker'),
  verify: expectSameVersions,
};

export const WITHOUT_PACEMAKER: CorosyncProof = {
  faults: ['mixed-managers'],
  async provoke({ last }) {
    await last.runOnConsole('systemctl stop pacemaker && dpkg --remove --force-depends pacemaker');
  },
  proves: 'detection',
  byHand: (rig) => install(rig, 'pacemaker'),
  verify: expectSameVersions,
};
