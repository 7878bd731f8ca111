/** Asks the nodes for the facts that a join or a removal needs besides the survey. Changes nothing. */
import { listGaps } from '../../../../../agent/core/health/observation/host-state.ts';
import { valueOf } from '../../../../../agent/core/health/observation/observation.ts';
import type { Sbd } from '../../../../../agent/core/pacemaker/fencing/sbd.ts';
import type { ClusterTool } from '../../../api.ts';
import type { HostReading } from '../../../read-host/host-reading.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { HAS_PACEMAKER_KEY, STACK_UNITS } from './host-steps.ts';

export type PacemakerTool = Exclude<ClusterTool, 'pvecm'>;

interface StackFacts {
  readonly host: TrialHost;
  /** The cluster services that start at boot. */
  readonly enabled: readonly string[];
  readonly sbd: Sbd | null;
  readonly sbdDelayS: number;
  readonly hasPacemakerKey: boolean;
  readonly runsPacemakerRemote: boolean;
}

/** `facts`: null on a host without Corosync. */
export async function askStack({
  facts,
  host,
}: {
  readonly host: TrialHost;
  readonly facts: HostReading | null;
}): Promise<StackFacts> {
  const [gap] = facts === null ? [] : listGaps(facts.observation, ['units', 'sbd']);
  if (gap !== undefined) throw new Error(`${host.name} has not reported ${gap}`);
  const output = await host.shell(`${HAS_PACEMAKER_KEY}\n! pidof pacemaker-remoted >/dev/null || echo remote`, 60_000);
  const units = facts === null ? null : valueOf(facts.observation.units);
  return {
    host,
    enabled: STACK_UNITS.filter((unit) => units?.[unit]?.boot === 'enabled'),
    sbd: valueOf(facts?.observation.sbd),
    sbdDelayS: (await host.sbdStartDelayMs()) / 1000,
    hasPacemakerKey: output.split('\n').includes('pacemaker-key'),
    runsPacemakerRemote: output.split('\n').includes('remote'),
  };
}

/** The services that most members start at boot. */
export const findBootUnits = (members: readonly Pick<StackFacts, 'enabled'>[]): string[] =>
  STACK_UNITS.filter((unit) => 2 * members.filter(({ enabled }) => enabled.includes(unit)).length > members.length);
