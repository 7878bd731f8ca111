/** A sound cluster of three nodes of each type, for the tests and the benchmark of the `ringmaster` command. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { User } from '../../run-ringmaster.ts';
import { COROSYNC_PACKAGES, installOnHosts } from '../agent-target.ts';
import { HostLab } from '../lab/host-lab.ts';
import type { Host } from '../lab/host.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';

export interface CommandCluster {
  readonly lab: HostLab;
  readonly nodes: readonly [Host, Host, Host];
  /** The nodes have each other's host keys. */
  readonly knowsKeys: boolean;
  /** What an administrator types to see the state of a node. */
  readonly statusCommand: string;
  down(): Promise<void>;
}

async function openAgent(): Promise<CommandCluster> {
  const lab = await HostLab.up(3, COROSYNC_PACKAGES);
  try {
    const [hp1, hp2, hp3] = lab.hosts;
    assert.ok(hp1 && hp2 && hp3);
    await installOnHosts(lab, lab.hosts, true);
    await hp1.run(`pvecm create lab --engine corosync --link0 ${hp1.address}`);
    for (const host of [hp2, hp3]) {
      await lab.allowLogin(host, hp1);
      await host.run(`pvecm add ${hp1.address} --link0 ${host.address}`);
    }
    return { lab, nodes: [hp1, hp2, hp3], knowsKeys: true, statusCommand: 'pvecm status', down: () => lab.down() };
  } catch (error) {
    await lab.down();
    throw error;
  }
}

async function openPcs(): Promise<CommandCluster> {
  const cluster = await PcsCluster.up();
  const { lab, nodes } = cluster;
  await Promise.all(nodes.map((host) => host.attempt(setEnabled('corosync pacemaker', true))));
  return { lab, nodes, knowsKeys: false, statusCommand: 'pcs status --full', down: () => cluster.down() };
}

async function openProxmox(): Promise<CommandCluster> {
  const cluster = await PveCluster.up({ hasShortHaRounds: true });
  const { lab, nodes } = cluster;
  return { lab, nodes, knowsKeys: true, statusCommand: 'pvecm status; ha-manager status', down: () => cluster.down() };
}

export const CLUSTERS = { agent: openAgent, pcs: openPcs, proxmox: openProxmox };

/** A user whose SSH key the hosts accept, and who knows the host keys of `known`. */
export function createUser({ identityFile, knownHostsFile }: HostLab, known: readonly Host[]): User {
  const user = new User();
  const isKnown = (line: string): boolean => known.some(({ address }) => line.split(/[ ,]/).includes(address));
  user.write('.ssh/known_hosts', `${readFileSync(knownHostsFile, 'utf8').split('\n').filter(isKnown).join('\n')}\n`);
  user.write('.ssh/config', `IdentityFile ${identityFile}\nUser root\n`);
  return user;
}
