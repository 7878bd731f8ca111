/** Plans, begins, resumes and aborts a rolling update or reboot, for the commands and the app. They only write its record. */
import { randomUUID } from 'node:crypto';
import type { Node } from '../../node/node.ts';
import { readRun, writeRun, type RunRead } from '../../node/rolling-run.ts';
import { makeFoldersAbove, namesIn, toBase64 } from '../../node/tree/tree-files.ts';
import { whyNotWritable } from '../../node/wait-for.ts';
import { until } from '../../os/wait.ts';
import { UNWATCHED } from '../../core/procedure.ts';
import type { Result } from '../../core/result.ts';
import { makePlan } from '../../core/rolling/lead.ts';
import type { RollingPlan, RollingRequest } from '../../core/rolling/plan.ts';
import { taskOfRun } from '../../core/rolling/run-task.ts';
import { aborted, newRun, resumed, type Resumption, type Run } from '../../core/rolling/run.ts';
import { requestSchema, resumptionSchema } from '../../core/rolling/stored.ts';
import { nameAtEnd } from '../../rollout/record-names.ts';
import { isOpen, TASKS } from '../../core/rollout/record.ts';
import { openRolloutText, readRecord } from '../../rollout/store.ts';
import { withClusterLock, type Waiting } from '../../rollout/wait-turn.ts';
import { ClusterPorts } from './cluster-ports.ts';

/** The record is /etc/pve/ringmaster/rolling.json, so `treeChanged` tells of each step. */
export interface RollingApi {
  /** Changes nothing. Rejects while another run is open. */
  planRolling(request: RollingRequest): Promise<RollingPlan>;
  /** Plans anew, and resolves when the run has begun. `run` is null when that plan is not possible. */
  beginRolling(request: RollingRequest, author: string): Promise<{ plan: RollingPlan; run: Run | null }>;
  /** The last run, open or ended. */
  rollingRun(): Promise<Run | null>;
  resumeRolling(asked: Resumption, author: string): Promise<Run>;
  abortRolling(author: string): Promise<Run>;
}

async function lastRun({ tree }: Pick<Node, 'tree'>): Promise<RunRead> {
  const read = await readRun(tree);
  if (read.fault !== null) throw new Error(read.fault);
  return read;
}

/** The tree takes no writes for a moment after a node has joined, and that is just when a person resumes or aborts. */
const SYNC_MS = 10_000;

async function writableRun(self: Node): Promise<RunRead> {
  const isWritable = await until(async () => (await whyNotWritable(self)) === null, SYNC_MS, 200);
  const readOnly = isWritable ? null : await whyNotWritable(self);
  if (readOnly !== null) throw new Error(readOnly);
  return lastRun(self);
}

async function endedRun(self: Node): Promise<RunRead> {
  const read = await writableRun(self);
  if (read.run?.outcome !== null) return read;
  throw new Error(
    `the rolling ${read.run.kind} started by ${read.run.author} is still in progress: see "pvecm rolling status"`,
  );
}

async function planRolling(self: Node, asked: RollingRequest): Promise<RollingPlan> {
  if (self.rootless) throw new Error('nodes in a lab that runs without root privileges cannot be rebooted');
  await endedRun(self);
  const ports = new ClusterPorts(self, { heedsLock: false });
  return makePlan(ports, requestSchema.parse(asked)).finally(() => ports.close());
}

/** `plan` is possible. The run checks each node again before its turn, so the plan may be some minutes old. */
export function beginRolling(
  self: Node,
  { author, plan, ...asked }: RollingRequest & { readonly author: string; readonly plan: RollingPlan },
  waiting: Waiting,
): Promise<Run> {
  const { clock, hostname, log, login, tree } = self;
  const begun = { id: randomUUID(), author, from: login.from, startedOn: hostname, startedMs: clock.now() };
  const run = newRun(begun, asked, plan);
  const begin = async (): Promise<Run> => {
    for (;;) {
      const read = await endedRun(self);
      const { file, rollout } = await readRecord(tree);
      if (isOpen(rollout)) throw new Error(openRolloutText(rollout));
      if (read.run !== null) await fileTask(self, read.run);
      if (await writeRun(tree, read, run, [file])) break;
    }
    log('notice', `${author} started a rolling ${run.kind}`);
    return run;
  };
  // The first look keeps this from waiting for the end of another run, after which the plan would be void.
  return endedRun(self).then(() => withClusterLock(self, { ...waiting, author, what: 'pvecm rolling' }, begin));
}

/** A node that is away learns from this copy how the last run has ended. */
async function fileTask({ tree }: Node, ended: Run): Promise<void> {
  const path = `${TASKS}/${nameAtEnd(ended, await namesIn(tree, TASKS))}`;
  await makeFoldersAbove(tree, path);
  await tree.write(path, toBase64(`${JSON.stringify(taskOfRun(ended))}\n`));
}

async function changeRun(self: Node, did: string, change: (run: Run | null) => Result<Run, string>): Promise<Run> {
  for (;;) {
    const read = await writableRun(self);
    const next = change(read.run);
    if (!next.ok) throw new Error(next.error);
    const isWritten = await writeRun(self.tree, read, next.value).catch(async (error: unknown) => {
      // The ring has changed since the check.
      if ((await whyNotWritable(self)) === null) throw error;
      return false;
    });
    if (!isWritten) continue;
    self.log('notice', `${did} the rolling ${next.value.kind}`);
    return next.value;
  }
}

/** The desktop shows no wait, so it soon gets the refusal, which names the other change. */
const NO_WAIT: Waiting = { say: () => undefined, signal: UNWATCHED.signal, withinMs: 40_000 };

export const rollingCalls = (self: Node): RollingApi => ({
  planRolling: (asked) => planRolling(self, asked),
  beginRolling: async (asked, author) => {
    const plan = await planRolling(self, asked);
    return { plan, run: plan.isPossible ? await beginRolling(self, { ...asked, author, plan }, NO_WAIT) : null };
  },
  rollingRun: async () => (await lastRun(self)).run,
  resumeRolling: (asked, author) =>
    changeRun(self, `${author} resumes`, (run) => resumed(run, resumptionSchema.parse(asked))),
  abortRolling: (author) => changeRun(self, `${author} aborts`, (run) => aborted(run, author)),
});
