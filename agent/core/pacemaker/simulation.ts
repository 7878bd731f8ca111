/** The one script that asks crm_simulate(8) about a change that has not happened. It works on a copy of the CIB, and changes nothing. Pure. */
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
const STEPS = String.raw`simulate() { timeout -k 1 30 crm_simulate --xml-file "$CIB_file" "$@"; }
report() { status=$(${CRM_MON}) && printf '%s\n\f' "$status"; }
plan() { printed=$(simulate --show-scores "$@") && ${PRINT_SUMMARY} && printf '\f'; }
advance() { plan --simulate --save-output "$CIB_file.next" && mv "$CIB_file.next" "$CIB_file"; }
names() { printf '%s\n' "$status" | sed -nE "s/.*<node name=\"([^\"]*)\" id=\"($1)\" online=.*/\1/p"; }
standby() {
  cibadmin --modify --allow-create --scope nodes --xml-text "<node id='$1'><instance_attributes id='forecast-$1' score='INFINITY'>
    <nvpair id='forecast-$1-standby' name='standby' value='on'/></instance_attributes></node>" >/dev/null
}
end_standby() { cibadmin --delete --xml-text "<instance_attributes id='forecast-$1'/>" >/dev/null; }`;

const COPY_S = 15;

/** The script for root's shell on any node, with or without our agent. It prints nothing where no Pacemaker runs. */
export const simulationScript = (steps: readonly string[]): string => `PATH=$PATH:/usr/sbin:/sbin
command -v crm_simulate >/dev/null || exit 0
if ! timeout -k 1 ${COPY_S} cibadmin --query --scope crm_config >/dev/null 2>&1; then
  ! systemctl is-active --quiet pacemaker 2>/dev/null || echo silent
  exit 0
fi
${withCibCopy(`${STEPS}\n${steps.join(' &&\n')} && echo finished`, COPY_S)} 2>/dev/null || echo failed`;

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
