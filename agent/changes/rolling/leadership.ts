/**
 * Gives a run that is under way one leader. The pmxcfs of every node watches a lease in the tree, and the one that holds it starts the
 * leading process. Two leaders would do no harm, because each step is a conditional write of the record.
 */
import type { EngineStatus } from '../../core/engine/engine.ts';
import type { Node, TreeAccess } from '../../node/node.ts';
import { readRun, writeRun } from '../../node/rolling-run.ts';
import { readOrNull, toBase64 } from '../../node/tree/tree-files.ts';
import { startBound } from '../../os/bound-program.ts';
import { ownCommand } from '../../os/program.ts';
import type { regularly } from '../../os/regularly.ts';
import { DISK_JOB_MS, failureOf, outputOf } from '../../os/run-program.ts';
import { fullSentence } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { RUN_FILE } from '../../core/rolling/run-task.ts';
import { isUnderWay } from '../../core/rolling/run.ts';
import { errnoOf, FOLDER } from '../../core/tree/file-calls.ts';

/** Its line has the id of the run, the name of the leading node, and then the process and the time of the last renewal. */
const LEASE_FILE = `${FOLDER}/rolling-leader`;
export const RENEW_MS = 5_000;
/** A leader whose node is in the ring has failed when its lease stays the same for this long, by the clock of the watching node. */
const EXPIRES_MS = 30_000;
const LOOK_MS = 2_000;
/** After so many failures of the leading process in a row, the run says why it does not advance. */
const MAX_FAILURES = 3;

interface Lease {
  readonly text: string | null;
  /** Null when no node has led this run yet. */
  readonly leader: string | null;
}

export async function readLease(tree: Pick<TreeAccess, 'read'>, run: string): Promise<Lease> {
  const text = await readOrNull(tree, LEASE_FILE);
  const [id, leader = null] = (text ?? '').split(' ');
  return { text, leader: id === run ? leader : null };
}

/** False when the lease has changed since it was read. `mark` must differ from the last one. */
export const writeLease = (
  tree: TreeAccess,
  { text }: Lease,
  run: string,
  node: string,
  mark: string,
): Promise<boolean> =>
  tree.changeIf([{ path: LEASE_FILE, contents: text === null ? null : toBase64(text) }], {
    path: LEASE_FILE,
    contents: toBase64(`${run} ${node} ${mark}\n`),
  });

export interface WatchPorts {
  readonly name: string;
  readonly tree: TreeAccess;
  readonly regularly: typeof regularly;
  readonly log: Node['log'];
  status(): Pick<EngineStatus, 'members'>;
  monotonic(): number;
}

async function runLeader(signal: AbortSignal): Promise<void> {
  const [program = '', ...args] = ownCommand('rolling-leader');
  const ran = await outputOf(startBound(program, args, { signal, cwd: '/', input: '', timeoutMs: DISK_JOB_MS }));
  if (ran.code !== 0) throw failureOf('its process', { code: ran.code, stderr: ran.code === null ? '' : ran.stderr });
}

/** Runs inside pmxcfs. It reads nothing while no run is under way. */
export function watchRun(ports: WatchPorts, lead = runLeader): { treeChanged(path: string): void; close(): void } {
  const { log, monotonic, name, status, tree } = ports;
  const closed = new AbortController();
  let mayBeUnderWay = true;
  let isBusy = false;
  let said = '';
  let failures = 0;
  let seen = { text: null as string | null, sinceMs: monotonic() };

  async function look(): Promise<void> {
    if ((await tree.status())?.writability.kind !== 'writable') return;
    mayBeUnderWay = false;
    const { run } = await readRun(tree);
    if (!isUnderWay(run)) return void (seen = { text: null, sinceMs: 0 });
    mayBeUnderWay = true;
    const lease = await readLease(tree, run.id);
    if (lease.text !== seen.text) seen = { text: lease.text, sinceMs: monotonic() };
    const isInRing = status().members.some((one) => one.name === lease.leader && one.state === 'member');
    // Only the process renews the lease, so a node on which that cannot start loses it.
    if (lease.leader !== name) {
      if (isInRing && monotonic() - seen.sinceMs < EXPIRES_MS) return;
      if (!(await writeLease(tree, lease, run.id, name, 'starts'))) return;
      log('info', `this node is coordinating the rolling ${run.kind}`);
    }
    try {
      await lead(closed.signal);
      failures = 0;
    } catch (error) {
      if (!closed.signal.aborted && ++failures >= MAX_FAILURES) await noteFailure(error);
      throw error;
    }
  }

  /** The run does not pause, so that another node can still take over. The next step of any leader replaces the sentence. */
  async function noteFailure(error: unknown): Promise<void> {
    const read = await readRun(tree);
    const waitsFor = `The coordinator keeps failing on ${name}: ${fullSentence(error)} See "journalctl -b" there.`;
    if (!isUnderWay(read.run) || read.run.waitsFor === waitsFor) return;
    await writeRun(tree, read, { ...read.run, revision: read.run.revision + 1, waitsFor });
  }

  const end = ports.regularly(LOOK_MS, () => {
    if (!mayBeUnderWay || isBusy) return;
    isBusy = true;
    look()
      .catch((error: unknown) => {
        mayBeUnderWay = true;
        // An errno means that the ring changes, and the next look tries again.
        if (closed.signal.aborted || errnoOf(error) !== null || messageOf(error) === said) return;
        said = messageOf(error);
        log('warning', `the coordinator of the rolling update or reboot is restarting: ${said}`);
      })
      .finally(() => (isBusy = false));
  });
  return {
    treeChanged: (path) => void (mayBeUnderWay ||= path === '' || path === RUN_FILE),
    close: () => {
      end();
      closed.abort();
    },
  };
}
