/** Puts the forecast of a drill beside its measurement, for the page, the report and the command. Pure. */
import { formatSpan, TITLES, type Span } from '../conf/watchdogs/failure-timeline.ts';
import { formatTargets } from '../health/forecast/effects.ts';
import { victimOf, type Drill, type DrillOutcome, type DrillStepId } from './drill.ts';

export const STEP_TITLES: Readonly<Record<DrillStepId, string>> = { ...TITLES, back: 'Node back' };

export const OUTCOME_WORDS: Readonly<Record<DrillOutcome['kind'], string>> = {
  passed: 'Passed',
  failed: 'Failed',
  stopped: 'Stopped',
};

export const formatSeconds = (seconds: number): string => `${seconds.toFixed(1)} s`;

export interface DrillRow {
  readonly id: string;
  readonly title: string;
  /** Null where the forecast has no time. */
  readonly span: Span | null;
  /** In words. Empty where there is none. */
  readonly forecast: string;
  readonly measured: string;
  /** Null until it has happened. */
  readonly atS: number | null;
}

export function listRows({ measured, plan, request }: Pick<Drill, 'measured' | 'plan' | 'request'>): DrillRow[] {
  const ofStep = (id: DrillStepId, title = STEP_TITLES[id]): DrillRow => {
    const span = plan.forecast.steps.find((step) => step.id === id) ?? null;
    const atS = measured.steps.find((step) => step.id === id)?.atS ?? null;
    return {
      id,
      title,
      span,
      forecast: span ? formatSpan(span) : '',
      measured: atS === null ? '' : formatSeconds(atS),
      atS,
    };
  };
  if (victimOf(request.fault) === null)
    return [ofStep('detection'), ...(request.fault.kind === 'link' ? [ofStep('back', 'Link back')] : [])];
  const workloads = plan.forecast.interrupted.map(({ isPromotion, name, to }): DrillRow => {
    const found = measured.recovered.find((workload) => workload.name === name);
    return {
      id: `workload ${name}`,
      title: `${name} ${isPromotion ? 'promoted' : 'running'}`,
      span: null,
      forecast: `on ${formatTargets(to)}`,
      measured: found ? `${formatSeconds(found.atS)} on ${found.node}` : '',
      atS: found?.atS ?? null,
    };
  });
  return [...plan.forecast.steps.map(({ id }) => ofStep(id)), ...workloads, ofStep('back')];
}

/** The outage as clients have seen it. Null if no service was watched. */
export function describeOutages({ endedMs, outages, request: { watch }, wasUnattended }: Drill): string | null {
  if (watch === null) return null;
  const service = `${watch.address} port ${watch.port}`;
  const totalS = outages.reduce((sum, { fromMs, toMs }) => sum + ((toMs ?? endedMs ?? fromMs) - fromMs) / 1000, 0);
  const gap = wasUnattended ? ' The app was closed for a part of the drill, which is not counted.' : '';
  if (outages.length === 0) return `${service} accepted every connection.${gap}`;
  if (outages.at(-1)?.toMs !== null) return `${service} was unreachable for ${formatSeconds(totalS)}.${gap}`;
  return endedMs === null
    ? `${service} is unreachable.`
    : `${service} was still unreachable at the end, after ${formatSeconds(totalS)}.${gap}`;
}
