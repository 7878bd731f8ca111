/** Collects the metrics of this node. It asks no other node and never touches /etc/pve, and each part has a time limit. */
import { existsSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { BUNDLED } from '../core/conf/engines.ts';
import type { EngineStatus } from '../core/engine/engine.ts';
import type { NodeEngine } from '../node/node-engine.ts';
import type { NodeLayout } from '../os/layout.ts';
import { monotonicMs } from '../os/monotonic.ts';
import { hasPacemakerNote } from '../os/pacemaker-note.ts';
import { agentVersion } from '../os/program.ts';
import { failureOf } from '../os/run-program.ts';
import { underSystemd } from '../os/services.ts';
import { withinOr } from '../os/wait.ts';
import { CONFIGURATION_FILE } from '../core/pacemaker/read-cib.ts';
import { runTool } from '../pacemaker/run-command.ts';
import type { FileSystemStatus } from '../core/pmxcfs/control.ts';
import { askPmxcfs } from './ask-pmxcfs.ts';
import { engineMetrics } from './engine-metrics.ts';
import { pacemakerMetrics } from './pacemaker-metrics.ts';
import { gauge, metricsText, type Metric } from '../core/metrics-text.ts';

/** The parts are asked at the same time, so that all end well within the 10 s that Prometheus waits by default. */
const PART_MS = 3_000;

interface Timed<T> {
  readonly value: T;
  readonly seconds: number;
}

async function timed<T>(work: Promise<T>): Promise<Timed<T>> {
  const beganMs = monotonicMs();
  return { value: await work, seconds: Math.round(monotonicMs() - beganMs) / 1000 };
}

export async function collectMetrics(layout: NodeLayout, engine: NodeEngine): Promise<string> {
  const runsHa =
    engine.choice() === 'corosync' &&
    (hasPacemakerNote(layout) || (underSystemd(layout) && existsSync(CONFIGURATION_FILE)));
  const [ring, tree, reading, pacemaker, disk] = await Promise.all([
    timed(engine.settled(PART_MS)),
    timed(askPmxcfs(layout, (pmxcfs) => pmxcfs.status())),
    askPmxcfs(layout, (pmxcfs) => pmxcfs.linkReading()),
    runsHa ? timed(askPacemaker().catch(() => null)) : null,
    withinOr(diskMetrics(layout), PART_MS, []),
  ]);
  const status = ring.value && present(ring.value, tree.value);
  const parts = [
    ...(status === null ? [] : [{ collector: 'corosync', works: status.state.kind !== 'down', seconds: ring.seconds }]),
    { collector: 'pmxcfs', works: tree.value !== null, seconds: tree.seconds },
    ...(pacemaker === null
      ? []
      : [{ collector: 'pacemaker', works: pacemaker.value !== null, seconds: pacemaker.seconds }]),
  ];
  return metricsText([
    gauge('ringmaster_agent_info', 'The name of this node and the version of its agent; always 1.', [
      [{ node: layout.hostname, version: agentVersion() }, 1],
    ]),
    ...(status === null ? [] : engineMetrics(status, reading)),
    ...treeMetrics(tree.value),
    ...disk,
    ...(pacemaker?.value ?? []),
    gauge(
      'ha_cluster_scrape_success',
      'Whether the collector named by the label could read its data on this node.',
      parts.map(({ collector, works }) => [{ collector }, works]),
    ),
    gauge(
      'ha_cluster_scrape_duration_seconds',
      'How long a component of this node took to respond.',
      parts.map(({ collector, seconds }) => [{ collector }, seconds]),
    ),
  ]);
}

/** The bundled engine runs in pmxcfs: while that is silent, its last words about quorum do not count. */
const present = (status: EngineStatus, tree: FileSystemStatus | null): EngineStatus =>
  status.engine === BUNDLED && tree === null
    ? { ...status, state: { kind: 'down', reason: 'pmxcfs is not responding' } }
    : status;

function treeMetrics(tree: FileSystemStatus | null): Metric[] {
  const isWritable = tree !== null && (tree.accepting ?? tree.writability.kind === 'writable');
  const always = [
    gauge('ringmaster_pmxcfs_up', 'Whether pmxcfs, which serves /etc/pve, is running and responding.', tree !== null),
    gauge('ringmaster_pmxcfs_writable', 'Whether /etc/pve is writable.', isWritable),
  ];
  if (tree === null) return always;
  return [
    ...always,
    gauge('ringmaster_pmxcfs_mounted', 'Whether /etc/pve is mounted.', tree.mount.kind === 'mounted'),
    gauge('ringmaster_pmxcfs_synced', 'Whether this node has the latest state of /etc/pve.', tree.synced),
    gauge('ringmaster_pmxcfs_entries', 'The number of files and directories in /etc/pve.', tree.entries),
    gauge(
      'ringmaster_pmxcfs_max_entries',
      'The maximum number of files and directories in /etc/pve.',
      tree.limits.entries,
    ),
    gauge('ringmaster_pmxcfs_size_bytes', 'The size of all files in /etc/pve.', tree.bytes),
    gauge('ringmaster_pmxcfs_max_size_bytes', 'The maximum total size of /etc/pve.', tree.limits.bytes),
  ];
}

async function diskMetrics({ treeState }: NodeLayout): Promise<Metric[]> {
  const disk = await statfs(treeState).catch(() => null);
  const help = 'The free space on the disk that holds the /etc/pve database.';
  return disk === null ? [] : [gauge('ringmaster_pmxcfs_disk_free_bytes', help, disk.bavail * disk.bsize)];
}

async function askPacemaker(): Promise<Metric[]> {
  const ask = async (program: string, ...args: string[]): Promise<string> => {
    const ran = await runTool(program, args, { timeoutMs: PART_MS });
    if (ran.code !== 0) throw failureOf(program, ran);
    return ran.stdout;
  };
  const [monitor, cib] = await Promise.all([
    ask('crm_mon', '--one-shot', '--inactive', '--output-as=xml'),
    ask('cibadmin', '--query', '--scope', 'constraints'),
  ]);
  return pacemakerMetrics(monitor, cib);
}
