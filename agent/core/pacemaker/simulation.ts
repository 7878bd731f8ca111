/** The one script that asks crm_simulate(8) about a change that has not happened. It works on a copy of the CIB, and changes nothing. Pure. */
import { readScript } from '../../os/read-script.ts';
import { defineFunctions, withValues } from '../shell-word.ts';
import type { PacemakerStatus } from '../health/observation/observation.ts';
import type { Transition } from '../health/observation/pacemaker-facts.ts';
import { CRM_MON, PRINT_SUMMARY, readTransition, withCibCopy } from './scheduler.ts';
import { readPacemakerStatus } from './status.ts';

/**
 * `report` prints the status of the copy, `plan` prints the next transition, and `advance` also carries it out.
 * Pacemaker may have other names
 * for the nodes than corosync.conf, so the other functions take their ids.
 * The attribute set of `standby` has the highest score, so it overrules the others. Deleting it leaves an administrator's standby.
 */
const STEPS =
  defineFunctions({ print_summary: PRINT_SUMMARY, print_status: CRM_MON }) +
  readScript('simulation-steps.sh', import.meta.url);

const COPY_S = 15;

const REQUIRE_PACEMAKER_SCRIPT = readScript('require-pacemaker.sh', import.meta.url);

/** The script for root's shell on any node, with or without our agent. It prints nothing where no Pacemaker runs. */
export function simulationScript(steps: readonly string[]): string {
  const chain = `${STEPS}\n${steps.join(' &&\n')} && echo finished`;
  return withValues(`${REQUIRE_PACEMAKER_SCRIPT}\n${withCibCopy(chain, COPY_S)} 2>/dev/null || echo failed`, {
    copy_s: COPY_S,
  });
}

/** Reads the output of each step that prints, by its position. Throws unless all steps have succeeded. */
export function readSimulation(printed: string) {
  const parts = printed.split('\f');
  if (parts.at(-1)?.trim() !== 'finished')
    throw new Error('Pacemaker could not predict its actions: "crm_simulate" returned no result.');
  return {
    statusAt: (index: number): PacemakerStatus => readPacemakerStatus(parts[index] ?? ''),
    transitionAt: (index: number): Transition => readTransition(parts[index] ?? ''),
  };
}
