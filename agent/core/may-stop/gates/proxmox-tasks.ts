/** Reads the living tasks and the replication jobs of a node of Proxmox VE. */
import * as z from 'zod/mini';
import { readScript } from '../../../os/read-script.ts';
import type { AskedNode } from './gate.ts';

const SCRIPT = readScript('proxmox-tasks.sh', import.meta.url);

const number = z.optional(z.coerce.number());
/** By guest and by `local/TARGET`. Perl writes a number as a string once it has used it as one. */
const replicationState = z.record(
  z.string(),
  z.record(z.string(), z.object({ pid: number, ptime: number, fail_count: number, error: z.optional(z.string()) })),
);

export interface Replication {
  /** Null for a job that is disabled or removed. */
  readonly id: string | null;
  readonly vmid: number;
  readonly from: string;
  readonly to: string;
  /** The processor time of its process so far; null when it does not run. */
  readonly ticks: number | null;
  /** The reason why its last run has failed; null when that has succeeded. */
  readonly error: string | null;
}

interface Tasks {
  /** `vmid` is null for a task of several guests, or of none. */
  readonly tasks: readonly { readonly type: string; readonly vmid: number | null; readonly ticks: number }[];
  /** Only the source of a replication knows its state. */
  readonly replications: readonly Replication[];
  /** The nodes to which any guest is replicated. */
  readonly targets: readonly string[];
}

function readState(text: string): z.infer<typeof replicationState> {
  try {
    return replicationState.parse(JSON.parse(text || '{}'));
  } catch {
    throw new Error('pve-replication-state.json cannot be read');
  }
}

export async function tasksOn({ name: from, shell }: AskedNode): Promise<Tasks> {
  const [tasks = '', state = '', processes = '', conf] = (await shell(SCRIPT)).split('\f');
  if (conf === undefined) throw new Error('its response was incomplete');
  // check_process_running in PVE/ProcFSTools.pm compares the start time. That is field 22 of proc_pid_stat(5), and 14 to 17 are times of work.
  const living = new Map(
    [...processes.matchAll(/^(\d+) \(.*\) [^Z] (?:\S+ ){10}((?:\S+ ){4})(?:\S+ ){4}(\d+) /gm)].map(
      ([, pid, times = '', at]) => [`${pid} ${at}`, times.split(' ').reduce((sum, one) => sum + Number(one), 0)],
    ),
  );
  const jobs = conf.split(/^local:\s*/m).map((section) => ({
    id: /^\d+-\d+/.exec(section)?.[0] ?? '',
    target: /^\s+target\s+(\S+)/m.exec(section)?.[1] ?? '',
    isOn: !/^\s+disable(\s+1)?\s*$/m.test(section),
  }));
  return {
    tasks: [...tasks.matchAll(/^UPID:[^:]*:(\w+):(\w+):\w+:([^:]*):(\d*)/gm)].flatMap(
      ([, pid = '', at = '', type = '', vmid]) => {
        const ticks = living.get(`${Number.parseInt(pid, 16)} ${Number.parseInt(at, 16)}`);
        return ticks === undefined ? [] : [{ type, vmid: Number(vmid) || null, ticks }];
      },
    ),
    replications: Object.entries(readState(state)).flatMap(([vmid, byTarget]) =>
      Object.entries(byTarget).map(([target, { error = 'no reason', fail_count: failures = 0, pid, ptime }]) => {
        const to = target.replace(/^local\//, '');
        const job = jobs.find((one) => one.isOn && one.id.startsWith(`${vmid}-`) && one.target === to);
        const ticks = living.get(`${pid} ${ptime}`) ?? null;
        return { id: job?.id ?? null, vmid: Number(vmid), from, to, ticks, error: failures > 0 ? error : null };
      }),
    ),
    targets: jobs.map(({ target }) => target),
  };
}
