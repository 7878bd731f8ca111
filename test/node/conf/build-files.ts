/** Files that combine the settings on which the builds of Corosync 3 differ, generated from a seed. */
import { numbers } from './conf-accidents.ts';

/** Lines that only some parsers accept, by the section that they go into. */
const ODDITIES: readonly (readonly [section: string, lines: string])[] = [
  ['totem', ':nameless'],
  ['totem', ': named by its colon'],
  ['totem', 'rrp_problem_count_timeout: soon'],
  ['totem', 'ip_dscp: af41'],
  ['totem', 'ip_dscp: fast'],
  ['totem', 'crypto_cipher: none'],
  ['totem', 'crypto_hash: none'],
  ['totem', 'secauth: off'],
  ['totem', 'cluster_name: città'],
  ['totem', 'interface {\nlinknumber: 0\nknet_transport: sctp\n}'],
  ['totem', 'interface {\nlinknumber: 0\nextra {\nmcastport: high\n}\n}'],
  ['totem', 'interface {\nmember {\nmore {\nmemberaddr: 10.83.0.9\n}\n}\n}'],
  ['node', 'extra {\nrack: 4\n}'],
  ['node', 'extra {\nnodeid: first\n}'],
  ['logging', 'logger_subsys {\nsubsys: QUORUM\nextra {\ndebug: on\n}\n}'],
  ['logging', 'logger_subsys {\nextra {\nsubsys: QUORUM\n}\n}'],
  ['', 'uidgid {\nuid: root\n}'],
  ['', 'uidgid {\nadmins {\ngid: root\n}\n}'],
  ['', 'uidgid {\nempty {\n}\n}'],
  ['', 'totem.transport: udpu'],
  ['', 'totem.secauth: off'],
  ['', 'totem.crypto_cipher: none'],
];

const SETTINGS = {
  transport: [null, null, 'knet', 'knet', 'udpu', 'udp'],
  secauth: [null, null, null, 'on', 'on', 'off', 'yes'],
  crypto_cipher: [null, null, null, 'aes256', 'aes128', 'none'],
  crypto_hash: [null, null, null, 'sha256', 'sha1', 'none'],
};

/** Its first node is called `hostname`. */
export function buildFile(seed: number, hostname: string, keyFile = '/etc/corosync/authkey'): string {
  const pick = numbers(seed);
  const settings = Object.entries(SETTINGS).flatMap(([name, values]) => {
    const value = values[pick(values.length)];
    return value ? `${name}: ${value}` : [];
  });
  const oddity = ODDITIES[pick(ODDITIES.length * 1.5)];
  const oddIn = (section: string): string[] => (oddity?.[0] === section ? [oddity[1]] : []);
  return [
    ['totem {', 'version: 2', 'cluster_name: diff', `keyfile: ${keyFile}`, oddIn('totem'), settings, '}'],
    ['nodelist {', 'node {', `name: ${hostname}`, 'nodeid: 1', 'ring0_addr: 10.83.0.1', '}'],
    ['node {', 'name: other', 'nodeid: 2', 'ring0_addr: 10.83.0.2', oddIn('node'), '}', '}'],
    ['quorum {', 'provider: corosync_votequorum', '}'],
    ['logging {', 'to_syslog: no', oddIn('logging'), '}', oddIn(''), ''],
  ]
    .flat(2)
    .join('\n');
}
