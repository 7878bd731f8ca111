/** The journals of the nodes in a broken state, and the files that store them. */
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import { until } from '../../../agent/os/wait.ts';
import type { Host } from '../../hosts/lab/host.ts';
import type { TargetType } from '../cluster.ts';
import { describeState, type BrokenState } from '../states.ts';

/** After the last step of a fault, the daemons have logged their reactions within this time. */
export const SETTLE_MS = 5000;

export interface Period {
  /** The journals begin at the cluster's last start, but not before this time. */
  readonly fromMs: number;
  /** The time of the first step of the faults. */
  readonly brokenMs: number;
}

/** The output of `journalctl -o short-iso-precise`, by the name of the node. */
export type Texts = Readonly<Record<string, string>>;

export interface Journals {
  readonly type: TargetType;
  readonly id: string;
  readonly description: string;
  readonly origin: string;
  readonly brokenMs: number;
  readonly broken: Texts;
  /** The same journals, continued until the test has undone the faults. */
  readonly healed?: Texts;
}

interface Source {
  readonly type: TargetType;
  readonly origin: string;
  readonly nodes: readonly Host[];
}

/** The lines of the test's own logins. */
const LOGINS = String.raw`^\S+ \S+ (sshd|sshd-session|systemd-logind)\[|[Ss]ession-\w+\.scope`;
const CLUSTER_START = /systemd\[1\]: Start(?:ing|ed) (?:corosync|ringmaster-pmxcfs)\.service/;

/** A reset kills the cluster's daemons and starts them again. The lines before that start belong to the previous state. */
function dropReset(text: string, brokenMs: number): string {
  const lines = text.split('\n');
  const first = lines.findIndex((line) => CLUSTER_START.test(line) && Date.parse(line.slice(0, 32)) < brokenMs);
  return lines.slice(Math.max(first, 0)).join('\n');
}

/** A fenced node may still be booting, so a failed read is repeated. */
async function readJournal(host: Host, { brokenMs, fromMs }: Period): Promise<string> {
  const command = `journalctl --no-pager --utc --output=short-iso-precise --since=@${fromMs / 1000}`;
  let output = '';
  const isRead = async (): Promise<boolean> => {
    const { code, stdout } = await host.attemptOnConsole(
      `${command} | grep -avE '${LOGINS}'; test \${PIPESTATUS[0]} = 0`,
    );
    output = stdout;
    return code === 0;
  };
  await until(isRead, 10_000, 1000);
  return dropReset(output, brokenMs);
}

export async function readJournals(
  { nodes, origin, type }: Source,
  state: BrokenState,
  period: Period,
): Promise<Journals> {
  const texts = await Promise.all(nodes.map(async (host) => [host.name, await readJournal(host, period)] as const));
  const { brokenMs } = period;
  return { type, id: state.id, description: describeState(state), origin, brokenMs, broken: Object.fromEntries(texts) };
}

const pathOf = (directory: string, type: TargetType): string => join(directory, `journals-${type}.json.br`);

export const loadJournals = (directory: string, type: TargetType): Journals[] =>
  JSON.parse(brotliDecompressSync(readFileSync(pathOf(directory, type))).toString()) as Journals[];

/** Adds the journals to the file of their type, in place of an earlier recording of the same state. */
export function saveJournals(directory: string, journals: Journals): void {
  const path = pathOf(directory, journals.type);
  const others = existsSync(path) ? loadJournals(directory, journals.type).filter(({ id }) => id !== journals.id) : [];
  const params = { [constants.BROTLI_PARAM_QUALITY]: 6, [constants.BROTLI_PARAM_LGWIN]: 24 };
  mkdirSync(directory, { recursive: true });
  writeFileSync(`${path}.new`, brotliCompressSync(JSON.stringify([...others, journals]), { params }));
  renameSync(`${path}.new`, path);
}
