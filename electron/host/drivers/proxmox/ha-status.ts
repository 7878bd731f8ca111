/** Reads GET /cluster/ha/status/current of Proxmox VE, as src/PVE/API2/HA/Status.pm of pve-ha-manager writes it. Pure. */
import * as z from 'zod';
import { sanitized } from '../../agent/received.ts';
import type { HaNode } from '../../api.ts';

/** Perl writes a boolean as a number or as a string. */
export const flag = z.union([z.number(), z.boolean(), z.string()]).transform((value) => Number(value) === 1);

const entry = z.looseObject({
  type: z.string(),
  node: z.string().nullish(),
  status: z.string().default(''),
  quorate: flag.optional(),
  sid: z.string().optional(),
  state: z.string().optional(),
  crm_state: z.string().nullish(),
  request_state: z.string().optional(),
  group: z.string().optional(),
  failback: flag.optional(),
});

export interface Service {
  /** vm:100 or ct:101 */
  readonly sid: string;
  readonly vmid: number | null;
  readonly node: string | null;
  /** The state in the manager; null before the manager has seen the service. */
  readonly state: string | null;
  /** The state as `ha-manager status` prints it. It stays "starting" until the node has reported a good start. */
  readonly verbose: string;
  readonly wanted: string;
  /** HA leaves it alone, and `qm` and `pct` act on it themselves. */
  readonly isIgnored: boolean;
  readonly group: string | null;
  readonly failback: boolean;
}

export interface HaStatus {
  readonly isQuorate: boolean;
  readonly isDisarmed: boolean;
  readonly nodes: readonly HaNode[];
  readonly services: readonly Service[];
}

/** `silent`: the nodes that do not answer. Throws when `printed` is no list. */
export function readHaStatus(printed: string, silent: ReadonlySet<string>): HaStatus {
  const all = z.array(entry).parse(sanitized(JSON.parse(printed)));
  return {
    isQuorate: all.some(({ quorate, type }) => type === 'quorum' && quorate === true),
    isDisarmed: all.some(({ status, type }) => type === 'fencing' && status.startsWith('disarm')),
    nodes: all.flatMap(({ node, status, type }) =>
      type === 'lrm' && node ? [{ name: node, state: nodeState(status, silent.has(node)) }] : [],
    ),
    services: all.filter(({ type }) => type === 'service').flatMap(serviceOf),
  };
}

function serviceOf(one: z.infer<typeof entry>): Service[] {
  const { sid, request_state: wanted = 'started' } = one;
  if (sid === undefined) return [];
  const [, vmid] = /^(?:vm|ct):(\d+)$/.exec(sid) ?? [];
  const verbose = one.state ?? one.crm_state ?? 'queued';
  return [
    {
      sid,
      vmid: vmid === undefined ? null : Number(vmid),
      node: one.node ?? null,
      state: one.crm_state ?? null,
      verbose,
      wanted,
      // "ignore" is the word while all of HA is disarmed in that mode.
      isIgnored: wanted === 'ignored' || verbose === 'ignore',
      group: one.group ?? null,
      failback: one.failback ?? true,
    },
  ];
}

const NODE_STATES: readonly (readonly [RegExp, HaNode['state']])[] = [
  [/\((?:active|idle|wait_for_agent_lock|detected time drift)/, 'online'],
  [/\(maintenance/, 'standby'],
  [/\(disarm mode/, 'maintenance'],
  [/\(restart mode/, 'pending'],
  [/\(lost_agent_lock/, 'unclean'],
];

/** "pve1 (disarm mode, watchdog released, DATE)". The modes "disarm" and "maintenance" stay in the line of a dead node. */
const nodeState = (status: string, isSilent: boolean): HaNode['state'] =>
  isSilent ? 'offline' : (NODE_STATES.find(([pattern]) => pattern.test(status))?.[1] ?? 'offline');

export const isMigrating = ({ state }: Service): boolean =>
  state === 'migrate' || state === 'relocate' || state === 'request_start_balance';

/** Returns the service through which HA controls this guest; undefined when HA does not. */
export const serviceOfGuest = ({ services }: HaStatus, vmid: number): Service | undefined =>
  services.find((one) => one.vmid === vmid && !one.isIgnored);
