/** Asks Proxmox VE for its guests, its HA and HA's rules in one command. Pure: makes the script and reads its answer. */
import { readScript } from '../../../../agent/os/read-script.ts';
import { defineFunctions } from '../../../../agent/core/shell-word.ts';
import { readManager } from '../../../../agent/core/tool-output/proxmox-ha.ts';
import { LIST_GUESTS, readResources } from './guests.ts';
import type { GuestView } from '../../api.ts';
import { readHaRules, type RuledHa } from './ha-rules.ts';
import { readHaStatus } from './ha-status.ts';

export interface ProxmoxState {
  /** By the clock of the node that answered, in seconds since 1970. */
  readonly time: number;
  readonly guests: readonly GuestView[];
  readonly ha: RuledHa;
  /** The nodes whose maintenance the manager has accepted. */
  readonly maintained: readonly string[];
}

const GUEST_STATE_SCRIPT = readScript('guest-state.sh', import.meta.url);

/** Each call of pvesh takes a second of a processor, so the rules are read only when they are needed. Proxmox VE 8 has none. */
export const stateScript = (withRules: boolean): string =>
  defineFunctions({ list_guests: LIST_GUESTS }) + `${GUEST_STATE_SCRIPT}\n${withRules ? RULES_SCRIPT : ''}`;

const RULES_SCRIPT = `ha_file groups.cfg
printf '\\f'
[ ! -s /etc/pve/ha/rules.cfg ] || limited 20 pvesh get /cluster/ha/rules --output-format json`;

/** `silent`: the nodes that do not answer. Throws when `printed` is not the answer. */
export function readState(printed: string, silent: ReadonlySet<string>): ProxmoxState {
  const [time = '', guests = '', current = '[]', manager = '', groups = '', rules = ''] = printed.split('\f');
  const status = readHaStatus(current, silent);
  const maintained = readManager(manager)?.maintained;
  if (maintained === undefined) throw new Error('/etc/pve/ha/manager_status cannot be read');
  return {
    time: Number(time),
    guests: readResources(guests, silent),
    ha: { ...status, rules: readHaRules(rules, groups, status.services) },
    maintained,
  };
}
