/** Reads high availability (HA), and clears its errors, through the tools of Pacemaker. */
import { readConfiguration } from '../../../../agent/core/pacemaker/configuration.ts';
import { clearedWords, hasError, isCleared, readMonitor } from '../../../../agent/core/pacemaker/monitor.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { sanitized } from '../../agent/received.ts';
import type { HaView } from '../../api.ts';
import { askMembers, runOn, type Member } from '../../read-host/ask-members.ts';
import type { Answers } from '../driver.ts';
import { membersOf, type ObservedFleet } from '../adopted/members.ts';
import { NO_HA_RUNS, type HaAnswer } from '../adopted/maintenance-mode.ts';
import { IDLE_MS, SEEN, untilSeen, working } from '../adopted/until-seen.ts';

export const NO_HA: HaView = {
  by: 'pacemaker',
  canChange: false,
  pacemaker: 'absent',
  reason: null,
  isPaused: false,
  isQuorate: false,
  nodes: [],
  resources: [],
  rules: [],
  checks: [],
  fencing: { kind: 'none', devices: [], resets: [] },
};

/** Older versions of crm_mon know only the option --as-xml. */
const ASK_PACEMAKER = `pidof pacemakerd >/dev/null || exit 0
limited 20 cibadmin --query || exit 1
printf '\\f'
limited 20 crm_mon --one-shot --output-as=xml 2>/dev/null || limited 20 crm_mon --as-xml`;

/** The newest answer of each cluster, with the observation of the member that gave it. */
const lastAnswers = new WeakMap<ObservedFleet, Map<string, { readonly signs: string; readonly answer: HaAnswer }>>();

/** The watcher reads the CIB and crm_mon again at every sign of a change, and at least every two minutes. */
function signsOf(fleet: ObservedFleet, clusterId: string, { name }: Member): string {
  const observation = fleet.adoptedMembers(clusterId).find(({ entry }) => entry.name === name)?.adopted?.observation;
  return observation?.pacemaker.state === 'known'
    ? `${name} ${observation.pacemaker.atMs} ${observation.cib.atMs}`
    : '';
}

/** Null where Pacemaker does not run. */
export async function askPacemakerHa(fleet: ObservedFleet, clusterId: string): Promise<HaAnswer | null> {
  const members = membersOf(fleet, clusterId, true);
  const signs = new Map(members.map((member) => [member, signsOf(fleet, clusterId, member)]));
  const answers = lastAnswers.getOrInsert(fleet, new Map<string, { signs: string; answer: HaAnswer }>());
  answers.delete(clusterId);
  return askMembers(members, ASK_PACEMAKER, (printed, member): HaAnswer | null => {
    const [configuration = '', monitor = ''] = printed.split('\f');
    if (configuration.trim() === '') return null;
    const seen = sanitized(readMonitor(monitor, readConfiguration(configuration)));
    const answer = { member, view: { ...NO_HA, pacemaker: 'running', ...seen } } as const;
    answers.set(clusterId, { signs: signs.get(member) ?? '', answer });
    return answer;
  });
}

export const pacemakerHa = async (fleet: ObservedFleet, clusterId: string): Promise<HaView> =>
  (await askPacemakerHa(fleet, clusterId))?.view ?? NO_HA;

/** An open page asks every few seconds, so it gets the last answer until the observation shows a change. */
export async function readHaPage(fleet: ObservedFleet, clusterId: string): Promise<HaView> {
  const [first] = membersOf(fleet, clusterId, true);
  const last = lastAnswers.get(fleet)?.get(clusterId);
  const isCurrent =
    first !== undefined && last !== undefined && last.signs !== '' && last.signs === signsOf(fleet, clusterId, first);
  return isCurrent ? last.answer.view : pacemakerHa(fleet, clusterId);
}

export const clearHaError: Answers<'clearHaError'> = async ({ fleet }, clusterId, name) => {
  const look = async () => {
    const answer = await askPacemakerHa(fleet, clusterId);
    if (answer === null) throw new Error(NO_HA_RUNS);
    const resource = answer.view.resources.find((one) => one.id === name || one.name === name);
    if (resource === undefined) throw new Error(`Pacemaker no longer manages ${name}.`);
    return { ...answer, resource };
  };
  let last = await look();
  const { member, resource: before } = last;
  if (!hasError(before)) return `${before.name} has no error.`;
  await runOn(member, `limited 70 crm_resource --refresh --resource ${quote(before.id)} 2>&1`, 80_000);
  await untilSeen(async () => {
    last = await look();
    return isCleared(before, last.resource) ? SEEN : working('Pacemaker still lists the failure.', IDLE_MS);
  });
  return clearedWords({ ...last.resource, name: before.id }, last.view.isPaused);
};
