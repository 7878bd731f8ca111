/** Starts the backups of /etc/pve/jobs.cfg when they are due. Each runs in a process of its own, which outlives this one. */
import * as z from 'zod/mini';
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { commandOf, dueJobs, readJobs, unreadJobs, type JobMemory } from '../../core/guests/conf/backup-jobs.ts';
import { readSections } from '../../core/guests/conf/sections.ts';
import { storageNotes } from '../../core/guests/conf/storage-conf.ts';
import { storagesOf } from '../guest-files.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import { ownCommand } from '../../os/program.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import { isOfConf, isOpen } from '../../core/rollout/record.ts';
import { lastRollout } from '../../rollout/store.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';

/** Raised when an older agent would misread the file. */
const FORMAT = 1;
const memory = z.object({
  format: z.literal(FORMAT),
  jobs: z.record(z.string(), z.object({ schedule: z.string(), sinceMs: z.number() })),
});

/** `home`: the agent's folder, which survives a restart. */
export function backupSchedule(ports: GuestPorts, home: string): () => Promise<void> {
  let isFirst = true;
  let said = '';
  return async () => {
    const { clock, log, node, tasks, tree } = ports;
    const rollout = await lastRollout(tree);
    // A job that is due runs afterwards, when jobs.cfg, the guests' folder and the host have the same name again.
    if (isOpen(rollout) && isOfConf(rollout) && rollout.change.rename !== undefined) return;
    const text = (await readOrNull(tree, 'jobs.cfg')) ?? '';
    const before = readJobMemory(home);
    const found = dueJobs({ jobs: readJobs(text), node, nowMs: clock.now(), memory: before, isFirst });
    isFirst = false;
    if (JSON.stringify(found.memory) !== JSON.stringify(before))
      replaceFile(memoryFile(home), `${JSON.stringify({ format: FORMAT, jobs: found.memory })}\n`);
    const { unread } = readSections(text);
    const all = [
      ...(unread === null ? [] : [unreadJobs(unread)]),
      ...found.faults,
      ...storageNotes(await storagesOf(tree)),
    ];
    const faults = [...new Set(all)].join('; ');
    if (faults !== '' && faults !== said) log('warning', faults);
    said = faults;
    for (const job of found.due) {
      if (job.fault !== null) {
        const task = { kind: 'back-up-guest', title: `Run the backup job ${job.id}` };
        await tasks
          .record(task, UNWATCHED, () => Promise.reject(new Error(`jobs.cfg: ${job.fault}`)))
          .catch(() => undefined);
        continue;
      }
      log('notice', `starting the backup job "${job.id}"`);
      const [program = '', ...args] = ownCommand('vzdump', ...commandOf(job));
      const child = spawn(program, args, { detached: true, stdio: 'ignore' });
      child.once('error', (error) => log('error', `the backup job "${job.id}" did not start: ${error.message}`));
      child.once('exit', (code) => {
        if (code !== 0) log('error', `the backup job "${job.id}" had failures: run "pvecm log failed" for details`);
      });
      child.unref();
    }
  };
}

const memoryFile = (home: string): string => join(home, 'backup-jobs.json');

/** Reads when each job was first seen. */
export function readJobMemory(home: string): Readonly<Record<string, JobMemory>> {
  try {
    return memory.parse(JSON.parse(readFileOrNull(memoryFile(home))?.toString('utf8') ?? '')).jobs;
  } catch {
    return {};
  }
}
