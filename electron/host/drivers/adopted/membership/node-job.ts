/** Starts a script on a node that does not depend on the app (node-scripts/job.sh), and follows it across a lost SSH connection. */
import { randomBytes } from 'node:crypto';
import { quote } from '../../../../../agent/core/shell-word.ts';
import { fullSentence, type Say } from '../../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../../agent/core/result.ts';
import { until } from '../../../../../agent/os/wait.ts';
import type { Check } from '../../../api.ts';
import { runReading } from '../../../command-scope.ts';
import { notConnected, type RemoteHost } from '../../../fleet/remote-host.ts';
import { JOB_UNIT } from '../../../node-scripts/scripts.ts';
import { formatSums, TrialHost } from '../trial/trial-host.ts';
import { BACKUP_DIRECTORY } from './backup.ts';
import { OutcomeUnknown } from './procedure.ts';

const ASK_MS = 30_000;
const SCRIPT_MS = 600_000;
const POLL_MS = 500;
/** A login fails while pve-cluster is stopped, and the app then waits for minutes or for a password. fail2ban allows five failures. */
const LOGIN_DELAYS_MS = [5000, 20_000, 60_000];
/** pcs prints this after the error itself. */
const PCS_SUMMARY = /^Error: Errors have occurred/;
const UNIT = 'ringmaster-job.service';
const UNIT_FILE = `/etc/systemd/system/${UNIT}`;

/** The connection may be a new one each time. */
export function connectTo(link: RemoteHost): TrialHost {
  if (link.ssh === null) throw new Error(notConnected(link.entry.name));
  return new TrialHost(link.entry.name, 0, link.ssh);
}

export function newScriptDirectory(label: string): string {
  const stamp = new Date()
    .toISOString()
    .replaceAll(/[-:]|\..*/g, '')
    .replace('T', '-');
  return `${BACKUP_DIRECTORY}/${stamp}-${label}-${randomBytes(3).toString('hex')}`;
}

/** Returns a function that is to be called at each poll. It repeats a refused login a few times. */
export function retryRefusedLogins(link: RemoteHost): () => void {
  const loginDelays = [...LOGIN_DELAYS_MS];
  let lastLoginMs = Date.now();
  return () => {
    const { kind } = link.connection;
    if (kind !== 'login-refused' && kind !== 'needs-credentials') lastLoginMs = Date.now();
    else if (Date.now() - lastLoginMs >= (loginDelays[0] ?? Infinity)) {
      loginDelays.shift();
      lastLoginMs = Date.now();
      link.reconnect();
    }
  };
}

/**
 * Logs the file "log" in this directory until "outcome" appears. The outcome is `running` after a timeout or when the app closes, and
 * `not-started` without a log.
 */
export async function followScript(
  link: RemoteHost,
  directory: string,
  log: Say,
): Promise<{ readonly outcome: string; readonly lines: readonly string[] }> {
  const ask = `[ -e ${quote(directory)}/log ] || { echo not-started; exit 0; }
cat ${quote(directory)}/outcome 2>/dev/null || echo running
cat ${quote(directory)}/log`;
  let outcome = 'running';
  let lines: string[] = [];
  const retryRefusedLogin = retryRefusedLogins(link);
  const hasEnded = async (): Promise<boolean> => {
    if (link.isStopped) return true;
    retryRefusedLogin();
    const output = await runReading(async () => connectTo(link).shell(ask, ASK_MS)).catch(() => null);
    if (output === null) return false;
    const [first = '', ...rest] = output.split('\n');
    for (const line of rest.slice(lines.length)) log(line);
    [outcome, lines] = [first, rest];
    return outcome !== 'running';
  };
  await until(hasEnded, SCRIPT_MS, POLL_MS);
  return { outcome, lines };
}

export async function checkNoJob(host: TrialHost): Promise<Check[]> {
  const script = `[ -d /run/systemd/system ] || echo none; sed -n 's/^RequiresMountsFor=//p' ${UNIT_FILE} 2>/dev/null; exit 0`;
  const found = await host.shell(script, ASK_MS);
  if (found === '') return [];
  const detail =
    found === 'none'
      ? `${host.name} does not run systemd, which completes this change after an interruption.`
      : `An earlier join, rename or cluster shutdown has not finished on ${host.name}. Read ${found}/log there. If it has stopped, fix the cause and run: systemctl start ${UNIT}`;
  return [{ id: 'job', title: 'The host can complete the change by itself', state: 'fail', detail }];
}

export interface NodeJob {
  readonly directory: string;
  /** By their names. `job.sh` is the script. */
  readonly files: Readonly<Record<string, string>>;
  /** The text of its unit, if that is not the usual one. */
  readonly unit?: string;
}

export async function uploadJob(link: RemoteHost, { directory, files, unit = JOB_UNIT }: NodeJob): Promise<void> {
  const all = { ...files, unit: unit.replaceAll('@DIRECTORY@', directory) };
  const input = Object.entries({ ...all, sums: formatSums(all) })
    .map(([name, text]) => `${name} ${Buffer.from(text).toString('base64')}\n`)
    .join('');
  const script = `umask 077
mkdir -p ${quote(directory)} && cd ${quote(directory)} || exit
while read -r name data; do echo "$data" | base64 -d > "$name" || exit; done
sha256sum --check --strict --quiet sums && durable ./* . ..`;
  await connectTo(link).shell(script, ASK_MS, input);
}

/** Ends a half-undone job with this mark, once the app has undone the rest. Leaves any other job alone. */
export const endHalfUndoneJob = (link: RemoteHost, { directory }: NodeJob, mark: string): Promise<string> =>
  connectTo(link).shell(
    `grep -qsx half-undone ${quote(directory)}/outcome || exit 0\n: > ${quote(directory)}/mark.${mark} && systemctl start ${UNIT}`,
    4 * ASK_MS,
  );

/** The lines of a job's log that report a failed step, each with the line before it unless that is the step's title. */
export const listFailures = (lines: readonly string[]): string[] =>
  lines.flatMap((line, index) => {
    const title = /^Failed: (.*)/.exec(line)?.[1];
    const reason = lines.slice(0, index).findLast((earlier) => earlier.trim() !== '' && !PCS_SUMMARY.test(earlier));
    if (title === undefined || lines.includes(title, index)) return [];
    return reason === undefined || reason === title ? `"${title}" failed.` : `"${title}" failed: ${reason}`;
  });

/** Starts a job that was uploaded, and does not wait for it. */
export async function startJob(link: RemoteHost, directory: string): Promise<void> {
  const start = `[ ! -e ${UNIT_FILE} ] || { echo 'Another job has not finished.'; exit 1; }
: > ${quote(directory)}/log && cp ${quote(directory)}/unit ${UNIT_FILE} && chmod 644 ${UNIT_FILE} &&
  systemctl --quiet enable ${UNIT} && durable ${UNIT_FILE} /etc/systemd/system /etc/systemd/system/*.wants &&
  systemctl start --no-block ${UNIT} && exit
systemctl --quiet disable ${UNIT}; rm -f ${UNIT_FILE} ${quote(directory)}/log; exit 1`;
  await connectTo(link).shell(start, 4 * ASK_MS);
}

/**
 * Runs a job that was uploaded. Resolves to the failures of steps that the job could do without. `undone`: a sentence about the node
 * after the job has undone its steps.
 */
export async function runJob(link: RemoteHost, { directory }: NodeJob, log: Say, undone: string): Promise<string[]> {
  const { name } = link.entry;
  // The job may have started although the answer was lost, so only the node can tell.
  const startError = await startJob(link, directory).then(() => '', messageOf);
  const { lines, outcome } = await followScript(link, directory, log);
  const failures = listFailures(lines).map(fullSentence);
  if (outcome === 'done') return failures;
  if (outcome === 'not-started') throw new Error(`The job could not be started on ${name}. ${startError}`);
  const cause = failures.length === 0 ? `The change was interrupted on ${name}.` : failures.join(' ');
  // The undo steps of the procedure do the rest.
  if (outcome === 'undone' || outcome === 'half-undone') throw new Error(`${cause} ${undone}`);
  if (outcome === 'stuck') {
    const remains = await runReading(async () =>
      connectTo(link).shell(`cat ${quote(directory)}/remains 2>/dev/null; exit 0`, ASK_MS),
    ).catch(() => '');
    const nextStep = `Read ${directory}/log on ${name}, fix the cause, and run there: systemctl start ${UNIT}`;
    throw new OutcomeUnknown([cause, ...remains.split('\n').filter(Boolean), nextStep].join(' '));
  }
  throw new OutcomeUnknown(
    `${name} has not reported the result. It completes or undoes the change by itself, also after a reboot. If it is off, power it on. Its log is ${directory}/log.`,
  );
}
