/**
 * Keeps the findings of the last check-up in /etc/pve. A check-up takes seconds, so `pvecm status` and `pvecm may-stop` read them
 * there, on every node and also without quorum.
 */
import * as z from 'zod/mini';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { EXPIRED_MS } from '../../core/health/checks/evidence-age.ts';
import { FATES, FIXES, SEVERITIES, type Finding } from '../../core/health/finding.ts';
import { readStoredFinding, toStoredFinding } from '../../core/health/older-findings.ts';
import type { Node } from '../../node/node.ts';
import { lastTask, taskFolder } from '../../os/task-files.ts';
import { makeFolder, readOrNull, toBase64 } from '../../node/tree/tree-files.ts';
import { nodeLayout } from '../../os/layout.ts';
import { withinOr } from '../../os/wait.ts';
import { FOLDER } from '../../core/tree/file-calls.ts';

const FILE = `${FOLDER}/checkup.json`;
/** Neither command waits longer for a pmxcfs that hangs. */
const ANSWER_MS = 1_000;
const DAY_MS = 86_400_000;

/** Raised when an older agent would misread the file. */
export const CHECKUP_FORMAT = 1;

const text = z.exactOptional(z.string());
const names = z.array(z.string());

const stored = z.object({
  format: z.literal(CHECKUP_FORMAT),
  atMs: z.number(),
  /** The `ringOf` the cluster at that time. */
  ring: z.string(),
  /** All six checks had an answer, and none failed. Only `pvecm doctor` of releases after 0.4.0 writes it. */
  hasPassed: z.exactOptional(z.boolean()),
  findings: z.array(
    z.object({
      id: z.string(),
      severity: z.enum(SEVERITIES),
      message: z.string(),
      nodes: names,
      remedy: z.nullable(z.object({ text: z.string() })),
      // Releases up to 0.4.0 neither write nor read the other fields.
      lead: text,
      detail: text,
      cause: text,
      fault: text,
      fix: z.exactOptional(z.enum(FIXES)),
      resets: z.exactOptional(names),
      workloads: z.exactOptional(
        z.array(z.object({ id: z.string(), fate: z.enum(FATES), nodes: z.exactOptional(names) })),
      ),
      quote: z.exactOptional(z.object({ node: z.string(), tool: z.string(), text: z.string() })),
      advice: z.exactOptional(z.object({ text: z.string(), doNot: text, byHand: text })),
    }),
  ),
});

export interface LastCheckup {
  /** Milliseconds since 1970. */
  readonly atMs: number;
  /** The cluster has changed since, or a day has passed. */
  readonly isOld: boolean;
  /** All six checks passed then, and that is recent enough to count as evidence. */
  readonly isEvidence?: true;
  /** The errors and warnings that no live report has. */
  readonly findings: readonly Finding[];
}

const ringOf = ({ configVersion, members }: EngineStatus): string =>
  [configVersion, ...members.filter(({ state }) => state === 'member').map(({ nodeId }) => nodeId)].join(' ');

/** Resolves to false when /etc/pve has not taken them. The former check-up then stays, with its date. */
export async function keepCheckup(
  { clock, engine, tree }: Node,
  findings: readonly Finding[],
  hasPassed = false,
): Promise<boolean> {
  const status = engine.status();
  if (status === null) return false;
  const write = async (): Promise<boolean> => {
    const faults = findings.filter(({ severity }) => severity !== 'info').map(toStoredFinding);
    const kept = stored.parse({
      format: CHECKUP_FORMAT,
      atMs: clock.now(),
      ring: ringOf(status),
      findings: faults,
      ...(hasPassed && { hasPassed }),
    });
    await makeFolder(tree, FOLDER);
    await tree.write(FILE, toBase64(`${JSON.stringify(kept)}\n`));
    return true;
  };
  return withinOr(
    write().catch(() => false),
    ANSWER_MS,
    false,
  );
}

/** Null when there is none, and when it cannot be read. */
export async function lastCheckup({ clock, tree }: Node, status: EngineStatus): Promise<LastCheckup | null> {
  const read = async (): Promise<LastCheckup> => {
    const { atMs, findings, hasPassed, ring } = stored.parse(JSON.parse((await readOrNull(tree, FILE)) ?? ''));
    // A change of HA, the firewall or a storage shows only in the log of tasks.
    const task = lastTask(taskFolder(nodeLayout()));
    // eslint-disable-next-line no-restricted-syntax -- Another node may have stored this time, and a jump only changes a hint.
    const ageMs = clock.now() - atMs;
    const isOld = ring !== ringOf(status) || (task?.endedMs ?? task?.startedMs ?? 0) > atMs || ageMs > DAY_MS;
    return {
      atMs,
      isOld,
      ...(hasPassed === true && !isOld && Math.abs(ageMs) < EXPIRED_MS && { isEvidence: true }),
      findings: findings.map(readStoredFinding),
    };
  };
  return withinOr(
    read().catch(() => null),
    ANSWER_MS,
    null,
  );
}
