/** Asks the nodes for the facts that a join or a removal needs besides the survey. Changes nothing. */
import { readSbd, SBD_SHELL, type Sbd } from '../../../../../agent/pacemaker/fencing/sbd.ts';
import type { ClusterTool } from '../../../api.ts';
import { HEALTH_SHELL, STACK_SHELL } from '../../../node-scripts/scripts.ts';
import { readServices } from '../../adopted/trial/health.ts';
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

export async function askStack(host: TrialHost): Promise<StackFacts> {
  const output = await host.shell(
    `${STACK_SHELL}${HEALTH_SHELL}\nprint_services\n${SBD_SHELL}\n${HAS_PACEMAKER_KEY}\n! has_process pacemaker-remoted || echo remote`,
    60_000,
  );
  const services = readServices(output);
  return {
    host,
    enabled: STACK_UNITS.filter((unit) => services.some(({ enabled, name }) => name === unit && enabled === true)),
    sbd: readSbd(output),
    sbdDelayS: (await host.sbdStartDelayMs()) / 1000,
    hasPacemakerKey: output.split('\n').includes('pacemaker-key'),
    runsPacemakerRemote: output.split('\n').includes('remote'),
  };
}

/** The services that most members start at boot. */
export const findBootUnits = (members: readonly Pick<StackFacts, 'enabled'>[]): string[] =>
  STACK_UNITS.filter((unit) => 2 * members.filter(({ enabled }) => enabled.includes(unit)).length > members.length);
