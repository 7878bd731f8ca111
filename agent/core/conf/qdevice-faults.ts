/**
 * Finds the settings with which corosync-qdevice exits or never connects, from the sources of version 3.0.3. Corosync starts with
 * such a file and still expects the votes of the QDevice.
 */
import { familyOf, isIpv6, readIpv4 } from './address.ts';
import type { KeyFact } from './key-facts.ts';
import { keysOf } from './keys.ts';
import { wholeNumber, type CorosyncConf } from './model.ts';

export type QDeviceFault =
  | { readonly kind: 'value'; readonly fact: KeyFact }
  | {
      readonly kind:
        | 'model'
        | 'provider'
        | 'nodelist'
        | 'cluster-name'
        | 'host-missing'
        | 'host-invalid'
        | 'ip-version'
        | 'tie-breaker'
        | 'timeout'
        | 'sync_timeout'
        | 'ffsplit-votes'
        | 'ffsplit-node-votes'
        | 'two-nodes-only';
    };

/** The keys that Corosync stores without a check, and that only corosync-qdevice reads. */
export const QDEVICE_KEYS: readonly KeyFact[] = [
  ...keysOf('quorum.device').filter(({ name }) => name === 'model'),
  ...keysOf('quorum.device.net'),
  ...keysOf('quorum.device.heuristics'),
];

/** utils_parse_bool_str (qdevices/utils.c). */
export const normalizeSwitch = (value: string): string =>
  value
    .toLowerCase()
    .replace(/^(yes|1)$/, 'on')
    .replace(/^(no|0)$/, 'off');

export function acceptsValue({ name, type }: KeyFact, value: string): boolean {
  const number = wholeNumber(value);
  if (type.kind === 'number') return number !== null && number >= type.min && number <= type.max;
  if (type.kind !== 'choice') return true;
  if (name === 'force_ip_version') return type.values.includes(String(number));
  return type.values.includes(type.values.includes('off') ? normalizeSwitch(value) : value);
}

export const isHost = (value: string): boolean =>
  isIpv6(value) || readIpv4(value) !== null || (/^\w([\w.-]*[\w.])?$/.test(value) && !/^[\d.]+$/.test(value));

/** In milliseconds. timer_list_add (qdevices/timer-list.c) fails for 0 and for a longer interval. */
export const LONGEST_TIMER = 18_000_000;

/** The names of the heuristics commands, such as `exec_ping`. */
export const listHeuristics = ({ deviceKeys }: CorosyncConf): string[] =>
  [...deviceKeys.keys()].flatMap((key) => /^quorum\.device\.heuristics\.(exec_[^.]+)$/.exec(key)?.[1] ?? []);

/** Empty for a file without QDevice settings. */
export function findQDeviceFaults(conf: CorosyncConf): QDeviceFault[] {
  const { deviceKeys, nodelist, quorum, totem } = conf;
  if (deviceKeys.size === 0) return [];
  const read = (key: string): string | null => deviceKeys.get(`quorum.device.${key}`) ?? null;
  if ((read('model') ?? '') === '') return [{ kind: 'model' }];
  const invalid = QDEVICE_KEYS.filter((fact) => {
    const value = deviceKeys.get(`${fact.section}.${fact.name}`);
    return value !== undefined && !acceptsValue(fact, value);
  });
  const host = read('net.host') ?? '';
  const algorithm = read('net.algorithm') ?? 'ffsplit';
  const forced = wholeNumber(read('net.force_ip_version'));
  const tieBreaker = read('net.tie_breaker') ?? 'lowest';
  const tieNode = wholeNumber(tieBreaker) ?? 0;
  const timeout = wholeNumber(read('timeout'));
  // The client crashes when it cannot start the timer for its first heuristics result, even without heuristics.
  const syncTimeout = read('heuristics.sync_timeout') === null ? wholeNumber(read('sync_timeout')) : null;
  const checks = [
    ['provider', quorum.provider === null],
    [
      'nodelist',
      nodelist.length === 0 ||
        nodelist.some(({ addresses, name, nodeId }) => name !== null && nodeId === null && addresses[0]?.link !== 0),
    ],
    ['cluster-name', totem.clusterName === null],
    ['host-missing', host === ''],
    ['host-invalid', host !== '' && !isHost(host)],
    ['ip-version', isHost(host) && (forced === 4 || forced === 6) && (familyOf(host) ?? forced) !== forced],
    ['tie-breaker', !['lowest', 'highest'].includes(tieBreaker) && (tieNode < 1 || tieNode >= 2 ** 32)],
    // The vote is cast every half timeout.
    ['timeout', timeout !== null && (timeout < 2 || timeout > LONGEST_TIMER * 2 + 1)],
    ['sync_timeout', syncTimeout !== null && (syncTimeout < 2 || syncTimeout > LONGEST_TIMER + 1)],
    ['ffsplit-votes', algorithm === 'ffsplit' && wholeNumber(read('votes')) !== 1],
    ['ffsplit-node-votes', algorithm === 'ffsplit' && nodelist.some(({ votes }) => votes !== 1)],
    ['two-nodes-only', algorithm === '2nodelms' && nodelist.length > 0 && nodelist.length !== 2],
  ] as const;
  return [
    ...invalid.map((fact) => ({ kind: 'value', fact }) as const),
    ...checks.flatMap(([kind, applies]) => (applies ? { kind } : [])),
  ];
}
