/** Invented facts of a Proxmox VE cluster with three nodes. */
import { ok } from '../../../agent/core/result.ts';
import type { ShutdownFacts, ShutdownNode } from '../../../electron/host/drivers/shutdown/plan.ts';
import type { ShutdownRecord } from '../../../electron/host/drivers/shutdown/records.ts';
import { readReport, type Sightings } from '../../../electron/host/drivers/shutdown/reports.ts';
import type { NamedRules } from '../../../electron/host/drivers/shutdown/start-needs.ts';

export const nodeOf = (nodeId: number, more: Partial<ShutdownNode> = {}): ShutdownNode => ({
  name: `pve${nodeId}`,
  nodeId,
  hostId: `host${nodeId}`,
  guests: [],
  pacemaker: null,
  locks: [],
  disabledUnits: [],
  fences: false,
  ceph: null,
  nics: [],
  ...more,
});

const guestOf = (vmid: number, order: number | null) => ({
  vmid,
  startup: { order, up: 0, down: 0 },
});

export const rulesOf = (count: number, more: Partial<NamedRules> = {}): NamedRules => ({
  voters: Array.from({ length: count }, (_, index) => ({ name: `pve${index + 1}`, nodeId: index + 1, votes: 1 })),
  deciding: 'corosync',
  flags: [],
  expectedVotes: count,
  qdevice: null,
  ...more,
});

export const recordOf = (count: number, more: Partial<ShutdownRecord> = {}): ShutdownRecord => ({
  id: 'a1',
  cluster: 'prod',
  directory: '/var/lib/ringmaster-backups/shutdown',
  sinceMs: 0,
  nodes: rulesOf(count).voters.map(({ name, nodeId }) => ({
    name,
    nodeId,
    hostId: `host${nodeId}`,
    host: { name: '', address: name, port: 22, user: 'root', identityFile: null },
    nics: [],
  })),
  ...more,
});

/** What pve1, pve2 and so on have printed. */
export const reportsOf = (...printed: string[]) =>
  new Map(printed.map((text, index) => [`pve${index + 1}`, readReport(text)]));

export const seenOf = (printed: string[], more: Partial<Sightings> = {}): Sightings => ({
  reports: reportsOf(...printed),
  absent: new Map(),
  lingering: [],
  ...more,
});

export const factsOf = (more: Partial<ShutdownFacts> = {}): ShutdownFacts => ({
  cluster: 'prod',
  kind: 'proxmox',
  nodes: [nodeOf(1, { guests: [guestOf(100, 10)] }), nodeOf(2, { guests: [guestOf(101, 2)] }), nodeOf(3)],
  offline: [],
  obstacles: [],
  disarming: ok('proxmox'),
  running: [100, 101, 102].map((vmid) => ({ kind: 'vm', name: null, vmid })),
  rules: rulesOf(3),
  ...more,
});
