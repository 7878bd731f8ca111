/** No replication of Proxmox VE runs from the node or to it, and the last run of each has succeeded. */
import { messageOf } from '../../result.ts';
import { quoteAll } from '../../shell-word.ts';
import { withoutFullStop } from '../../typography.ts';
import { costs, fact, prevents } from '../reasons.ts';
import type { Gate, GateFinding } from './gate.ts';
import { tasksOn, type Replication } from './proxmox-tasks.ts';

interface Around {
  readonly jobs: readonly Replication[];
  /** A sentence for each other node that did not tell its jobs. */
  readonly doubts: readonly string[];
}

/** Proxmox VE tries a failed job again only after 5 to 30 minutes (job_status in PVE/ReplicationState.pm). */
export const repeatCommand = (job: string): string[] => ['pvesr', 'schedule-now', job];

function judgeJob({ error, from, id, ticks, to }: Replication, guest: string): GateFinding[] {
  if (ticks !== null) {
    const finding = prevents(
      'replication',
      'a replication job is running',
      `${from} is replicating ${guest} to ${to}. Wait for it to finish.`,
    );
    return [{ ...finding, ends: 'itself', progress: ticks, isQuiet: true }];
  }
  if (id === null || error === null) return [];
  const toolError = error;
  const reason = toolError
    .replace(/\s+/g, ' ')
    .replace(/[. ]+$/, '')
    .slice(-300);
  const message = `The replica of ${guest} on ${to} is out of date, because the job ${id} has failed: ${reason}.`;
  const command = repeatCommand(id);
  const remedy = { text: `Repeat the replication on ${from}.`, commands: [quoteAll(command)] };
  const finding = costs('replica', 'a replica is out of date', message, remedy);
  return [{ ...finding, key: `replica:${id}`, mend: { node: from, command } }];
}

export const replication: Gate<Around> = {
  before: 'stop',
  guardsCopies: true,
  unknown: (name) => `The replication state on ${name} is unknown`,

  ask: async ({ isProxmox, node, others }) => {
    if (!isProxmox) return { jobs: [], doubts: [] };
    const { replications, targets } = await tasksOn(node);
    const doubts: string[] = [];
    const incoming = (targets.includes(node.name) ? others : []).map(async (source) => {
      try {
        return (await tasksOn(source)).replications.filter(({ to }) => to === node.name);
      } catch (error) {
        doubts.push(
          `The state of the replication jobs on ${source.name} is unknown: ${withoutFullStop(messageOf(error))}.`,
        );
        return [];
      }
    });
    return { jobs: [...replications, ...(await Promise.all(incoming)).flat()], doubts: doubts.sort() };
  },

  judge: ({ doubts, jobs }, { guestOf }) => [
    ...jobs.flatMap((job) => judgeJob(job, guestOf(job.vmid))),
    ...doubts.map((doubt) => fact('unknown', doubt)),
  ],
};
