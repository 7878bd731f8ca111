/** Shows the steps of an operation: their order, the one that runs, and the pages that help after a failure. Pure. */
import type { Cause, HostView, OperationView } from '../../../electron/host/api.ts';
import type { Address } from '../../shared/routing/address.ts';

type PlacedStep = OperationView['steps'][number];

export interface ShownSteps {
  /** Failed steps, then those with warnings. */
  readonly attention: readonly PlacedStep[];
  readonly done: readonly PlacedStep[];
  readonly running: readonly PlacedStep[];
  readonly waiting: readonly PlacedStep[];
  readonly skipped: readonly PlacedStep[];
}

export const shownState = ({ isIncomplete, state }: Pick<OperationView, 'isIncomplete' | 'state'>) =>
  state === 'done' && isIncomplete === true ? 'incomplete' : state;

export function shownSteps(steps: readonly PlacedStep[]): ShownSteps {
  const hasWarning = ({ checks = [] }: PlacedStep): boolean => checks.some(({ state }) => state !== 'pass');
  const of = (state: PlacedStep['state']): PlacedStep[] => steps.filter((step) => step.state === state);
  return {
    attention: [...of('failed'), ...of('done').filter(hasWarning)],
    done: of('done').filter((step) => !hasWarning(step)),
    running: of('running'),
    waiting: of('waiting'),
    skipped: of('skipped'),
  };
}

type Shown = Pick<OperationView, 'kind' | 'title'> & {
  readonly steps: readonly Pick<OperationView['steps'][number], 'state' | 'title' | 'where'>[];
};

/** Says what a running operation does now. Empty when the step would only repeat the operation's title. */
export function stepLine({ kind, steps, title }: Shown): string {
  const step = steps.findLast(({ state }) => state === 'running');
  if (step === undefined) return 'Starting';
  // eslint-disable-next-line local/no-parsed-sentence -- This only avoids naming the place twice: the line is true either way.
  const line = step.title.endsWith(` on ${step.where}`) ? step.title : `${step.title} on ${step.where}`;
  return kind === 'download-image' || line === title ? '' : line;
}

interface RemedyLink {
  readonly text: string;
  readonly to: Address;
}

type Place = Pick<Address, 'screen' | 'rest'>;

function remedyOf(cause: Cause): { readonly text: string } & Place {
  switch (cause.code) {
    case 'conf':
      return { text: `Show line ${cause.line} of corosync.conf`, screen: 'configuration', rest: String(cause.line) };
    case 'no-quorum':
      return { text: 'Show offline nodes', screen: 'topology', rest: '' };
    case 'network':
      return { text: 'Test the network', screen: 'network', rest: '' };
  }
}

/**
 * The pages that help to fix a failed operation. Known causes first, then the connection or the events of each host on
 * which a step failed.
 */
export function remediesOf(
  { clusterId, hostIds, state, steps }: OperationView,
  hosts: readonly HostView[],
): RemedyLink[] {
  if (state !== 'failed') return [];
  const failed = steps.filter((step) => step.state === 'failed');
  const causes = failed.flatMap(({ cause, checks = [] }) => [cause, ...checks.map((check) => check.cause)]);
  const places = failed.length === 0 ? hostIds : failed.map((step) => step.hostId);
  const ofCauses = causes.flatMap((cause): RemedyLink[] => {
    if (cause === undefined) return [];
    const { text, ...place } = remedyOf(cause);
    return [{ text, to: { ...place, cluster: clusterId, query: {} } }];
  });
  const ofHosts = hosts.flatMap(({ connection, host, id }): RemedyLink[] => {
    if (!places.includes(id)) return [];
    const cluster = clusterId;
    return connection.kind === 'connected'
      ? [
          {
            text: `Show events of ${host.name}`,
            to: { screen: 'timeline', rest: 'activity', cluster, query: { node: host.name } },
          },
        ]
      : [{ text: `Check connection to ${host.name}`, to: { screen: 'hosts', rest: id, cluster, query: {} } }];
  });
  const all = [...ofCauses, ...ofHosts];
  return all.filter(({ text }, index) => all.findIndex((one) => one.text === text) === index);
}
