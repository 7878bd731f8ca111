/** Puts the progress of a cluster shutdown into words. Pure. */
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { hasOrHave } from '../../../../agent/core/counted.ts';
import type { ShutdownView } from '../../api.ts';
import type { ShutdownRecord } from './records.ts';
import { listAwaited, type JobReport, type Sightings } from './reports.ts';
import { describeWait, toDetail } from './start-waits.ts';

type Words = Pick<ShutdownView, 'answers' | 'detail' | 'instructions' | 'needsAttention' | 'phase' | 'title'>;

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
    const text = `The nodes keep waiting, because ${listed(resources)} ${hasOrHave(resources)} not stopped. If a stop has failed, fix the cause and clear the failure.`;
    return { ...stopping, ...toDetail({ text, commands: ['crm_resource --cleanup'] }), answers: [CANCEL] };
  }
  const tasks = listAwaited(reports, 'tasks').map((task) => task.replace(':', ' '));
  if (tasks.length > 0) {
    const detail = `The nodes wait for ${tasks.length === 1 ? 'a task' : 'tasks'} to end: ${listed(tasks)}.`;
    return { ...stopping, needsAttention: false, detail, answers: [CANCEL] };
  }
  const isLate = reports.some(({ phase }) => phase === 'powering-off');
  const detail = isLate ? 'The nodes are powering off.' : 'The nodes continue if you close the app.';
  // A terminal has the steps of the nodes instead.
  return { ...stopping, needsAttention: false, detail, instructions: [], answers: isLate ? [] : [CANCEL] };
}

function describeOff({ cluster, nodes, seen, start }: ShutdownRecord): Words {
  const calm = { needsAttention: false, answers: [DISMISS] };
  if (start === undefined) {
    const detail = 'No node responds. Check that each one is off before you cut the power.';
    const title = `${cluster} is shut down${seen === 'off' ? '' : ', or finishing without this app'}.`;
    return { ...calm, phase: 'off', title, detail };
  }
  const detail =
    start.sent.length === 0
      ? 'This computer is in no subnet of the nodes, so it cannot wake them. Power them on by hand or through their BMC.'
      : `Wake-on-LAN packets went to ${start.sent.length === nodes.length ? 'all nodes' : listed(start.sent)}. If a node stays off, power it on by hand or through its BMC.`;
  return { ...calm, phase: 'off', title: `Waiting for the nodes of ${cluster} to boot.`, detail };
}

export function describeProgress(record: ShutdownRecord, seen: Sightings): Words {
  const { cluster, end } = record;
  const { lingering, reports: byNode } = seen;
  if (end !== undefined) {
    const title = end.phase === 'started' ? `${cluster} has started.` : `The shutdown of ${cluster} was undone.`;
    const outcome = end.failures.length > 0 ? end.failures : ['Everything that was running has been started again.'];
    const detail = toDetail(...new Set([...outcome, ...(end.notes ?? [])]));
    return { phase: end.phase, title, ...detail, needsAttention: end.failures.length > 0, answers: [] };
  }
  const halted = [...byNode].flatMap(([name, { phase }]) => (phase === 'halted' ? name : []));
  if (halted.length > 0) {
    const title = `The shutdown job of ${cluster} is not running on ${listed(halted)}.`;
    const text = 'Guests and HA may stay off until it continues. Run there';
    const detail = toDetail({ text, commands: ['systemctl start ringmaster-job'] });
    return { phase: 'halted', title, ...detail, needsAttention: true, answers: [DISMISS] };
  }
  const reports = [...byNode.values()];
  const has = (phase: string): boolean => reports.some((report) => report.phase === phase);
  const isStarting = has('starting') || has('done');
  if (isStarting || has('undoing') || (has('undone') && !has('stopping'))) {
    const phase = isStarting ? 'starting' : 'undoing';
    const title = isStarting ? `${cluster} is starting.` : `The shutdown of ${cluster} is being undone.`;
    return { phase, title, needsAttention: false, ...describeWait(record, seen) };
  }
  if (reports.length > 0) return describeStop(cluster, reports);
  if (lingering.length === 0) return describeOff(record);
  const detail = `No node is reporting, but ${listed(lingering)} may still be on. Do not cut the power yet.`;
  return {
    phase: 'stopping',
    title: `${cluster} is shutting down.`,
    detail,
    needsAttention: false,
    answers: [DISMISS],
  };
}
