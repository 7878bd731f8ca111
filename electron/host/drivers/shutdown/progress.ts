/** Reads the reports of the jobs of a cluster shutdown (node-scripts/shutdown.sh), and puts them into words. Pure. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { hasOrHave } from '../../../../agent/core/counted.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { ShutdownView } from '../../api.ts';
import { listFailures } from '../adopted/membership/node-job.ts';
import { WAIT_MINUTES } from './plan.ts';
import type { ShutdownRecord } from './records.ts';

export interface JobReport {
  /** The first word of the job's state or outcome, or else `not-started` or `halted`. */
  readonly phase: string;
  /** The kind of thing that the job waits for, and their names. */
  readonly waitsFor: string | null;
  readonly names: readonly string[];
  /** The whole log once the job has ended, and before that its last line. */
  readonly lines: readonly string[];
}

/** By the name of the node. One that does not respond has none. */
export type JobReports = ReadonlyMap<string, JobReport>;

/** After a boot, the state is that of the shutdown until the job runs again. */
export const formatReportScript = (
  directory: string,
): string => `if ! cd ${quote(directory)} 2>/dev/null || [ ! -e log ]; then echo not-started; exit; fi
alive=$(systemctl list-jobs --no-legend ringmaster-job.service | grep start; systemctl is-active ringmaster-job.service | grep ^activ)
if cat outcome 2>/dev/null; then cat log; exit; fi
has_rebooted() { ! grep -qxFf boot /proc/sys/kernel/random/boot_id; }
if [ ! -s state ]; then echo preparing
elif has_rebooted && [ -n "$alive" ] && ! grep -q ^starting state; then printf 'starting boot\\nBooting\\n'; exit
elif [ -n "$alive" ] || { grep -qx powering-off state && ! has_rebooted; } || [ "$(systemctl is-system-running)" = stopping ]; then cat state
else echo halted; fi
tail -n 1 log`;

export function readReport(printed: string): JobReport {
  const [first = '', ...lines] = printed.trimEnd().split('\n');
  const [phase = '', waitsFor = null, ...names] = first.split(' ');
  return { phase, waitsFor, names, lines };
}

const ENDS = ['done', 'undone', 'not-started'];
/** The app starts all jobs within this time. */
const BEGIN_MS = 60_000;

/** Undefined until every node that responds has ended its job. A node that is late finishes by itself. */
export function findEnd({ nodes, sinceMs }: ShutdownRecord, reports: JobReports, nowMs: number): ShutdownRecord['end'] {
  const phases = [...reports.values()].map(({ phase }) => phase);
  if (phases.some((phase) => !ENDS.includes(phase))) return undefined;
  if (phases.every((phase) => phase === 'not-started'))
    return phases.length === nodes.length && nowMs - sinceMs > BEGIN_MS
      ? { phase: 'undone', failures: ['The job has not started on any node.'] }
      : undefined;
  const failures = nodes.flatMap(({ name }) => {
    const lines = reports.get(name)?.lines;
    if (lines === undefined)
      return `${name} has not reported. If it is off, it starts its remaining guests when it rejoins.`;
    return listFailures(lines).map((failure) => `${name}: ${fullSentence(failure)}`);
  });
  return { phase: phases.includes('done') ? 'started' : 'undone', failures };
}

export const listAwaited = (reports: Iterable<JobReport>, ...kinds: string[]): string[] => [
  ...new Set([...reports].flatMap(({ names, waitsFor }) => (kinds.includes(waitsFor ?? '') ? names : []))),
];

type Words = Pick<ShutdownView, 'answers' | 'detail' | 'needsAttention' | 'phase' | 'title'>;

const DISMISS = { kind: 'dismiss', text: 'Dismiss' } as const;
const CANCEL = { kind: 'cancel', text: 'Cancel the shutdown' } as const;

function describeStop(cluster: string, reports: readonly JobReport[]): Words {
  const stopping = { phase: 'stopping', title: `${cluster} is shutting down.`, needsAttention: true } as const;
  const guests = listAwaited(reports, 'guests');
  const resources = listAwaited(reports, 'resources');
  if (guests.length > 0) {
    const named = `${guests.length === 1 ? 'guest' : 'guests'} ${listed(guests)}`;
    const detail = `The nodes keep waiting, because ${named} ${hasOrHave(guests)} not shut down. A power-off loses unsaved data.`;
    return { ...stopping, detail, answers: [{ kind: 'force', text: `Power off ${named}` }, CANCEL] };
  }
  if (resources.length > 0) {
    const detail = `The nodes keep waiting, because ${listed(resources)} ${hasOrHave(resources)} not stopped. If a stop has failed, fix the cause and run "crm_resource --cleanup".`;
    return { ...stopping, detail, answers: [CANCEL] };
  }
  const isLate = reports.some(({ phase }) => phase === 'powering-off');
  const detail = isLate ? 'The nodes are powering off.' : 'The nodes continue if you close the app.';
  return { ...stopping, needsAttention: false, detail, answers: isLate ? [] : [CANCEL] };
}

function describeWait({ isGivenUp }: ShutdownRecord, reports: readonly JobReport[]): Pick<Words, 'answers' | 'detail'> {
  const nodes = listAwaited(reports, 'nodes', 'quorum');
  const storages = listAwaited(reports, 'storage');
  const waitsFor = (kind: string): boolean => reports.some((report) => report.waitsFor === kind);
  const limit = `for up to ${WAIT_MINUTES} minutes`;
  if (nodes.length > 0 && waitsFor('nodes'))
    return {
      detail: `The nodes wait for ${listed(nodes)}, ${limit}. After that, HA fences a missing node and recovers what it ran.`,
      answers: [{ kind: 'skip-nodes', text: `Start without ${listed(nodes)}` }],
    };
  if (waitsFor('quorum'))
    return {
      detail: `Nothing starts until the cluster has quorum. Power on ${nodes.length > 0 ? listed(nodes) : 'the QDevice and the switches'}.`,
      answers: isGivenUp ? [] : [{ kind: 'skip-nodes', text: 'Stop waiting and troubleshoot' }],
    };
  if (storages.length > 0)
    return {
      detail: `The guests wait for the storage ${listed(storages)}, ${limit}.`,
      answers: [{ kind: 'skip-storage', text: `Start without ${listed(storages)}` }],
    };
  if (waitsFor('boot')) return { detail: 'The nodes are booting.', answers: [] };
  return { detail: waitsFor('ha') ? 'HA is resuming.' : 'The nodes start what was running.', answers: [] };
}

function describeOff({ cluster, nodes, start }: ShutdownRecord): Words {
  const calm = { needsAttention: false, answers: [DISMISS] };
  if (start === undefined) {
    const detail = 'No node responds. Check that each one is off before you cut the power.';
    return { ...calm, phase: 'off', title: `${cluster} is shut down, or finishing without this app.`, detail };
  }
  const detail =
    start.sent.length === 0
      ? 'This computer is in no subnet of the nodes, so it cannot wake them. Power them on by hand or through their BMC.'
      : `Wake-on-LAN packets went to ${start.sent.length === nodes.length ? 'all nodes' : listed(start.sent)}. If a node stays off, power it on by hand or through its BMC.`;
  return { ...calm, phase: 'off', title: `Waiting for the nodes of ${cluster} to boot.`, detail };
}

export function describeProgress(record: ShutdownRecord, byNode: JobReports): Words {
  const { cluster, end } = record;
  if (end !== undefined) {
    const title = end.phase === 'started' ? `${cluster} has started.` : `The shutdown of ${cluster} was undone.`;
    const detail = end.failures.join(' ') || 'Everything that was running has been started again.';
    return { phase: end.phase, title, detail, needsAttention: end.failures.length > 0, answers: [DISMISS] };
  }
  const halted = [...byNode].flatMap(([name, { phase }]) => (phase === 'halted' ? name : []));
  if (halted.length > 0) {
    const title = `The shutdown job of ${cluster} is not running on ${listed(halted)}.`;
    const detail = 'Guests and HA may stay off until it continues. Run there: systemctl start ringmaster-job';
    return { phase: 'halted', title, detail, needsAttention: true, answers: [DISMISS] };
  }
  const reports = [...byNode.values()];
  const has = (phase: string): boolean => reports.some((report) => report.phase === phase);
  const isStarting = has('starting') || has('done');
  if (isStarting || has('undoing') || (has('undone') && !has('stopping'))) {
    const phase = isStarting ? 'starting' : 'undoing';
    const title = isStarting ? `${cluster} is starting.` : `The shutdown of ${cluster} is being undone.`;
    return { phase, title, needsAttention: false, ...describeWait(record, reports) };
  }
  return reports.length > 0 ? describeStop(cluster, reports) : describeOff(record);
}
