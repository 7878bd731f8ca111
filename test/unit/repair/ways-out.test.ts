import assert from 'node:assert/strict';
import { test } from 'node:test';
import { finding } from '../../../agent/core/health/finding.ts';
import { withAssessedCauses } from '../../../agent/core/repair/assessed-causes.ts';
import { SimulatedCluster } from './simulated-cluster.ts';
import type { HostChange, HostState } from './simulated-host.ts';

function commandsFor(kind: 'proxmox' | 'pacemaker', id: string, change: HostChange): string[] {
  const cluster = new SimulatedCluster(kind, 3);
  const evidence = cluster.evidence(change);
  const found = finding(id, 'error', 'vm:100 has a fault.', { nodes: ['n2'] });
  const { causes } = withAssessedCauses(cluster.plan({}, evidence), [found], evidence);
  return causes.flatMap(({ commands = [] }) => commands.map(({ command, where }) => `${where}: ${command}`));
}

test('a finding without steps gets the commands of its type of cluster', () => {
  const haManager = { disarm: null, services: [{ sid: 'vm:100', node: 'n1', state: 'error', isRunning: false }] };
  assert.match(
    commandsFor('proxmox', 'ha-failed', () => ({ haManager })).join(),
    /^n1: ha-manager set vm:100 --state disabled.*--state started$/,
  );
  assert.match(commandsFor('pacemaker', 'ha-failed', () => ({})).join(), /n1: crm_resource --cleanup$/);
  assert.deepEqual(
    commandsFor('proxmox', 'ha-stopped', () => ({})),
    ['n2: systemctl restart pve-ha-lrm'],
  );
  assert.deepEqual(
    commandsFor('proxmox', 'no-fencing', () => ({ haManager: { ...haManager, disarm: 'disarmed' } })),
    ['n1: ha-manager crm-command arm-ha'],
  );
});

test('HA services that an administrator may have stopped on purpose get commands, and no steps', () => {
  const change = ({ hostname, services }: HostState): Partial<HostState> => ({
    services: { ...services, 'ha-lrm': { isRunning: hostname !== 'n2', boot: 'enabled' } },
  });
  assert.deepEqual(commandsFor('proxmox', 'ha-stopped', change), ['n2: systemctl start pve-ha-lrm']);
});
