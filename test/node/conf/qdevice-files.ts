/** Files with a QDevice, generated from a seed. The first node is n1 at 10.77.0.1, and corosync-qnetd listens on its loopback. */
import { removeKey, setValue } from '../../../agent/core/conf/index.ts';
import { numbers } from './conf-accidents.ts';

type Mutation = readonly [key: string, value: string | null, ...more: (string | null)[]];

/** Each sets keys, or removes them for null. A leading dot stands for `quorum.device`. About half of them are harmless. */
const MUTATIONS: readonly Mutation[] = [
  ['.model', null],
  ['.model', 'Net'],
  ['.votes', null],
  ['.votes', '2'],
  ['.votes', '0'],
  ['.votes', '0', '.net.algorithm', 'lms'],
  ['.votes', '01'],
  ['.timeout', '1'],
  ['.timeout', '5000'],
  ['.timeout', '36000001'],
  ['.timeout', '36000002'],
  ['.sync_timeout', '0'],
  ['.sync_timeout', '18000001'],
  ['.sync_timeout', '18000002'],
  ['.sync_timeout', '18000002', '.heuristics.sync_timeout', '15000'],
  ['.net.host', null],
  ['.net.host', ''],
  ['.net.host', 'localhost'],
  ['.net.host', '127.0.0.1:5403'],
  ['.net.host', '"127.0.0.1"'],
  ['.net.host', '::1', '.net.force_ip_version', '4'],
  ['.net.host', '::1', '.net.force_ip_version', '06'],
  ['.net.force_ip_version', '6'],
  ['.net.force_ip_version', 'ipv4'],
  ['.net.port', '+5403'],
  ['.net.port', '65536'],
  ['.net.tls', 'Required'],
  ['.net.tls', 'true'],
  ['.net.tls', '0'],
  ['.net.algorithm', null, '.votes', null],
  ['.net.algorithm', 'LMS'],
  ['.net.algorithm', 'test'],
  ['.net.algorithm', '2nodelms'],
  ['.net.algorithm', 'ffsplit', '.votes', '1', 'nodelist.node.quorum_votes', '2'],
  ['.net.algorithm', 'lms', '.votes', '1', 'nodelist.node.quorum_votes', '2'],
  ['.net.tie_breaker', 'highest'],
  ['.net.tie_breaker', '9'],
  ['.net.tie_breaker', '0'],
  ['.net.tie_breaker', 'n1'],
  ['.net.connect_timeout', '999'],
  ['.net.connect_timeout', '120000'],
  ['.net.keep_active_partition_tie_breaker', 'NO'],
  ['.net.keep_active_partition_tie_breaker', 'false'],
  ['.heuristics.mode', 'on'],
  ['.heuristics.mode', 'Sync', '.heuristics.exec_ok', '/bin/true'],
  ['.heuristics.mode', 'on', '.heuristics.exec_ok', 'true'],
  ['.heuristics.mode', 'on', '.heuristics.exec_ok', '/bin/true', '.heuristics.interval', '1000'],
  ['.heuristics.mode', 'always'],
  ['.heuristics.timeout', '5'],
  ['.heuristics.sync_timeout', '120001'],
  ['.heuristics.interval', '3600000'],
  ['.heuristics.interval', '30s'],
  ['totem.cluster_name', null],
  ['quorum.provider', null],
  ['quorum.two_node', '1'],
  ['quorum.last_man_standing', '1'],
  ['quorum.wait_for_all', '1'],
  ['quorum.expected_votes', '2'],
];

/** The seeds below this number have one mutation each, and cover all of them. Higher seeds add a random second one. */
export const SINGLE_MUTATIONS = MUTATIONS.length;

export function generateQDeviceFile(seed: number): string {
  const pick = numbers(seed);
  const count = 1 + pick(4);
  const nodes = Array.from({ length: count }, (_, index) => index + 1).flatMap((id) => [
    'node {',
    `name: n${id}`,
    `nodeid: ${id}`,
    `ring0_addr: 10.77.0.${id}`,
    '}',
  ]);
  const voting = count === 3 ? ['net {', 'algorithm: lms'] : ['votes: 1', 'net {', 'algorithm: ffsplit'];
  const text = [
    'totem {',
    'version: 2',
    `cluster_name: c${seed}`,
    'config_version: 1',
    'transport: udpu',
    '}',
    'nodelist {',
    ...nodes,
    '}',
    'quorum {',
    'provider: corosync_votequorum',
    'device {',
    'model: net',
    ...voting,
    'host: 127.0.0.1',
    '}',
    '}',
    '}',
    'logging {',
    'to_syslog: no',
    '}',
    'system {',
    'sched_rr: no',
    'move_to_root_cgroup: no',
    '}',
    '',
  ].join('\n');
  const chosen = [seed % MUTATIONS.length, ...(seed < SINGLE_MUTATIONS ? [] : [pick(MUTATIONS.length)])];
  return chosen.reduce((made, index) => mutate(made, MUTATIONS[index] ?? []), text);
}

function mutate(text: string, [key, value = null, ...rest]: readonly (string | null)[]): string {
  if (typeof key !== 'string') return text;
  const full = key.replace(/^\./, 'quorum.device.');
  const path = full.slice(0, full.lastIndexOf('.'));
  const name = full.slice(path.length + 1);
  return mutate(value === null ? removeKey(text, path, name) : setValue(text, path, name, value), rest);
}
