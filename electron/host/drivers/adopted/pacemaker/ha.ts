/** Reads high availability (HA) through the tools of Pacemaker. */
import { readConfiguration } from '../../../../../agent/pacemaker/configuration.ts';
import { readMonitor } from '../../../../../agent/pacemaker/monitor.ts';
import { sanitized } from '../../../agent/received.ts';
import type { HaView } from '../../../api.ts';
import type { Fleet } from '../../../fleet/fleet.ts';
import { askMembers } from '../../../inspect/ask-members.ts';
import { membersOf } from '../members.ts';
import type { HaAnswer } from '../maintenance-mode.ts';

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
  askMembers(membersOf(fleet, clusterId), ASK_PACEMAKER, (printed, member): HaAnswer | null => {
    const [configuration = '', monitor = ''] = printed.split('\f');
    if (configuration.trim() === '') return null;
    const seen = sanitized(readMonitor(monitor, readConfiguration(configuration)));
    return { member, view: { ...NO_HA, pacemaker: 'running', ...seen } };
  });

export const pacemakerHa = async (fleet: Fleet, clusterId: string): Promise<HaView> =>
  (await askPacemakerHa(fleet, clusterId))?.view ?? NO_HA;
