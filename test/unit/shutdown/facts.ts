/** Invented facts of a Proxmox VE cluster with three nodes. */
import { ok } from '../../../agent/core/result.ts';
import type { ShutdownFacts, ShutdownNode } from '../../../electron/host/drivers/shutdown/plan.ts';

export const nodeOf = (nodeId: number, more: Partial<ShutdownNode> = {}): ShutdownNode => ({
  name: `pve${nodeId}`,
  nodeId,
  hostId: `host${nodeId}`,
  guests: [],
  pacemaker: null,
  runsQDevice: false,
  ceph: null,
  nics: [],
  ...more,
});

export const guestOf = (vmid: number, order: number | null, lock: string | null = null) => ({
  vmid,
  lock,
  startup: { order, up: 0, down: 0 },
});

export const factsOf = (more: Partial<ShutdownFacts> = {}): ShutdownFacts => ({
  cluster: 'prod',
  kind: 'proxmox',
  nodes: [nodeOf(1, { guests: [guestOf(100, 10)] }), nodeOf(2, { guests: [guestOf(101, 2)] }), nodeOf(3)],
  offline: [],
  obstacles: [],
  disarming: ok('proxmox'),
  running: [100, 101, 102].map((vmid) => ({ kind: 'vm', name: null, vmid })),
  hasQDevice: false,
  ...more,
});
