/** Reads high availability (HA), and clears its errors, through the tools of Pacemaker. */
import { readConfiguration } from '../../../../agent/pacemaker/configuration.ts';
import { clearedWords, hasError, isCleared, readMonitor } from '../../../../agent/pacemaker/monitor.ts';
import { quote } from '../../../../agent/shell-word.ts';
import { sanitized } from '../../agent/received.ts';
import type { HaView } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { askMembers, runOn, type Member } from '../../inspect/ask-members.ts';
import type { Answers } from '../driver.ts';
import { membersOf } from '../adopted/members.ts';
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

/** Null where Pacemaker does not run. */
export const askPacemakerHa = (fleet: Fleet, clusterId: string): Promise<HaAnswer | null> =>
  askPacemakerHaOn(membersOf(fleet, clusterId, true));

const askPacemakerHaOn = (members: readonly Member[]): Promise<HaAnswer | null> =>
  askMembers(members, ASK_PACEMAKER, (printed, member): HaAnswer | null => {
    const [configuration = '', monitor = ''] = printed.split('\f');
    if (configuration.trim() === '') return null;
    const seen = sanitized(readMonitor(monitor, readConfiguration(configuration)));
    return { member, view: { ...NO_HA, pacemaker: 'running', ...seen } };
  });

export const pacemakerHa = async (fleet: Fleet, clusterId: string): Promise<HaView> =>
  (await askPacemakerHa(fleet, clusterId))?.view ?? NO_HA;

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
