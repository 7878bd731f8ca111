/** Reads and changes the backup jobs in /etc/pve/jobs.cfg. */
import { createHash } from 'node:crypto';
import { editJob, shownJobs } from '../../../../agent/core/guests/conf/edit-jobs.ts';
import type { AgentClient } from '../../agent/client.ts';
import { sanitized } from '../../agent/received.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { NO_NODE_REACHABLE, type Answers } from '../driver.ts';
import { hostsOf } from './guest-details.ts';

const JOBS = 'jobs.cfg';

/** Prefers a node that can write, because the files of the others may be old. */
function agentOf(fleet: Fleet, id: string): AgentClient {
  const hosts = hostsOf(fleet, id).filter(({ client }) => client !== null);
  const writer = hosts.find(({ report }) => report?.fileSystem?.writability.kind === 'writable');
  const agent = (writer ?? hosts[0])?.client ?? null;
  if (agent === null) throw new Error(NO_NODE_REACHABLE);
  return agent;
}

async function fileOf(agent: AgentClient, name: string): Promise<Buffer | null> {
  const isThere = (await agent.list('')).some((entry) => entry.name === name);
  return isThere ? Buffer.from(await agent.read(name), 'base64') : null;
}

export const backupJobs: Answers<'backupJobs'> = async ({ fleet }, id) =>
  sanitized(shownJobs((await fileOf(agentOf(fleet, id), JOBS))?.toString('utf8') ?? ''));

export const changeBackupJob: Answers<'changeBackupJob'> = async ({ fleet }, id, change) => {
  const agent = agentOf(fleet, id);
  const storages = (await fileOf(agent, 'storage.cfg'))?.toString('utf8') ?? '';
  // Somebody may change another job at this moment.
  for (let file = await fileOf(agent, JOBS); ;) {
    const next = editJob(file ?? Buffer.alloc(0), change, storages);
    if (!next.ok) throw new Error(next.error);
    const seen = file === null ? null : createHash('sha256').update(file).digest('hex');
    const outcome = await agent.writeFile(JOBS, next.value.toString('base64'), seen);
    if (outcome.kind === 'done') return;
    if (outcome.kind === 'refused')
      throw new Error(
        `The cluster could not write ${JOBS} (${outcome.errno}). It needs quorum, and free space in /etc/pve.`,
      );
    file = outcome.contents === null ? null : Buffer.from(outcome.contents, 'base64');
  }
};
