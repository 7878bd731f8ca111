/** Files in the styles of Proxmox VE, pcs, SUSE and our agent, with the mistakes that have a quick fix. Generated from a seed. */
import type { DiagnoseOptions } from '../../../agent/core/conf/diagnose.ts';
import { removeKey, setValue } from '../../../agent/core/conf/index.ts';
import { numbers, type Pick } from '../../node/conf/conf-accidents.ts';

export interface Sample {
  readonly text: string;
  readonly options: DiagnoseOptions & {
    readonly dialect: 'corosync3' | 'corosync2' | 'bundled';
    readonly hasTree: boolean;
  };
}

export const STYLES = ['proxmox', 'pcs', 'suse', 'rings', 'bundled'] as const;
type Style = (typeof STYLES)[number];

const section = (name: string, ...lines: (string | string[])[]): string[] => [
  `${name} {`,
  ...lines.flat().map((line) => `  ${line}`),
  '}',
];
const range = (count: number): number[] => Array.from({ length: count }, (_, index) => index);
const choose = <Item>(pick: Pick, first: Item, ...others: Item[]): Item =>
  [first, ...others][pick(others.length + 1)] ?? first;

function writeTotem(style: Style, links: number, pick: Pick): string[] {
  const knet = range(links).flatMap((link) => section('interface', `linknumber: ${link}`));
  const rings = range(links).flatMap((ring) =>
    section('interface', `ringnumber: ${ring}`, `bindnetaddr: 10.0.${ring}.0`, 'mcastport: 5405', 'ttl: 1'),
  );
  const oldCrypto = choose(pick, [], ['secauth: on'], ['secauth: off'], ['crypto_cipher: aes256', 'crypto_hash: sha1']);
  return {
    proxmox: ['config_version: 4', ...knet, 'ip_version: ipv4-6', 'link_mode: passive', 'secauth: on'],
    pcs: ['transport: knet', 'crypto_cipher: aes256', 'crypto_hash: sha256', 'cluster_uuid: 0123456789abcdef'],
    suse: [...oldCrypto, 'clear_node_high_bit: yes', 'token: 30000', 'consensus: 36000', 'transport: udpu', ...rings],
    rings: [
      ...oldCrypto,
      `rrp_mode: ${choose(pick, 'active', 'passive')}`,
      ...choose(pick, ['transport: udpu'], rings),
    ],
    bundled: ['config_version: 4', 'secauth: on', ...(links === 2 ? ['transport: udpu', 'rrp_mode: passive'] : knet)],
  }[style];
}

/** A working file as that program writes it. */
export function writeGoodFile(style: Style, pick: Pick): Sample {
  const count = 2 + pick(4);
  const links = style === 'suse' ? 1 : style === 'rings' ? 2 : 1 + pick(3);
  const isOld = style === 'suse' || style === 'rings';
  const hasIds = style !== 'suse' || pick(2) === 0;
  const usesNames = isOld && pick(2) === 0;
  const nodes = range(count).flatMap((index) =>
    section(
      'node',
      isOld ? [] : `name: n${index + 1}`,
      hasIds ? `nodeid: ${index + 1}` : [],
      style === 'proxmox' ? 'quorum_votes: 1' : [],
      range(links).map(
        (link) => `ring${link}_addr: ${usesNames ? `n${index + 1}-${link}` : `10.0.${link}.${index + 1}`}`,
      ),
    ),
  );
  const isEven = count % 2 === 0;
  const net = section('net', `algorithm: ${isEven ? 'ffsplit' : 'lms'}`, 'host: 10.9.9.9', 'tls: on');
  const hasDevice = pick(3) === 0 && (isEven || style !== 'bundled');
  const quorum = hasDevice
    ? section('device', 'model: net', net, isEven ? 'votes: 1' : [])
    : [...(style === 'suse' ? [`expected_votes: ${count}`] : []), ...(count === 2 ? ['two_node: 1'] : [])];
  const sections = [
    section('logging', 'debug: off', 'to_syslog: yes'),
    section('nodelist', nodes),
    section('quorum', 'provider: corosync_votequorum', quorum),
    section('totem', 'cluster_name: demo', writeTotem(style, links, pick), 'version: 2'),
  ];
  const dialect = isOld ? 'corosync2' : style === 'bundled' ? style : 'corosync3';
  return {
    text: `${(style === 'proxmox' ? sections : sections.reverse()).flat().join('\n')}\n`,
    options: { dialect, hasTree: style === 'bundled', proxmox: style === 'proxmox' },
  };
}

type Mistake = (text: string) => string;

/** `path.name=value` sets a key, and `path.name` removes it. Commas separate several of them. */
export const changing =
  (settings: string): Mistake =>
  (text) =>
    settings.split(', ').reduce((made, setting) => {
      const [, path = '', name = '', value] = /^([^=]*)\.([^.=]+)(?:=(.*))?$/.exec(setting) ?? [];
      return value === undefined ? removeKey(made, path, name) : setValue(made, path, name, value);
    }, text);

const SETTINGS = `
totem.version; totem.version=3; totem.config_version; totem.config_version=0; totem.config_version=+5; totem.config_version=6a
totem.cluster_name; totem.cluster_name="demo"; totem.cluster_name=demo # main; totem.tokn=1; totem.token=5s; totem.join=5
totem.consensus=3100; totem.secauth=yes; totem.secauth=of; totem.crypto_cipher=non; totem.crypto_hash=none; totem.crypto_hash=SHA256
totem.transport=udpu; totem.transport=udp; totem.transport=knet; totem.rrp_mode; totem.rrp_mode=none; totem.rrp_mode=passive
totem.transport=udpu, totem.rrp_mode=passive, nodelist.node.ring1_addr
totem.netmtu=5; totem.knet_mtu=9000; totem.ip_dscp=EF; totem.clear_node_high_bit=on; totem.link_mode=pasive; totem.interface=x
totem.interface.ttl=4; totem.interface.knet_link_priority=5, totem.transport=udpu; totem.interface.knet_transport=sctp
totem.interface.ringnumber=1; totem.interface.linknumber; totem.interface.linknumber=5, totem.interface.mcastport=5410
totem.interface.broadcast=yes, totem.transport=udp; logging.debug=yes; nodelist.node.quorum_votes=0; nodelist.node.quorum_votes=3
nodelist.node.name; nodelist.node.nodeid; quorum.provider; quorum.provider=corosync_voteqourum; quorum.two_node=1; quorum.two_node=yes
quorum.expected_votes=2; quorum.expected_votes=7; quorum.expected_votes=30; quorum.last_man_standing=1; quorum.auto_tie_breaker=1
quorum.auto_tie_breaker=1, quorum.last_man_standing=1; quorum.device.votes; quorum.device.votes=9; quorum.device.timeout=10; quorum.device.net.tls=false`
  .trim()
  .split(/; |\n/);

const MISTAKES: readonly Mistake[] = [
  ...SETTINGS.map(changing),
  ...(
    [
      [/^/, 'root@n1:~# cat corosync.conf\n'],
      [/$/, '[root@n1 ~]# '],
      [/^/, 'node1:~ # cat corosync.conf\n'],
      [/^/, '# was config_version: 15\n'],
      [/$/, 'totem.token: 5000\n'],
      [/$/, 'nodelist.node.0.nodeid: 7\n'],
      [/$/, '}\n'],
      [/^\}\n/m, ''],
      [/^\}$/m, '} # end'],
      [/\n/g, '\r'],
      [/\n/g, '\r\n'],
      [/ /g, '\u00a0'],
      ['debug: off', 'debug: off\u200b'],
      ['debug: off', 'debug: \0off'],
      ['debug: off', 'debug = off'],
      ['debug: off', 'debug:off'],
      ['logging {', 'logging { timestamp: on'],
      ['logging {', 'loging {'],
      ['version: 2', 'secauth: on\n  secauth: off\n  version: 2'],
      [/quorum_votes: 1/g, 'quorum_votes: 0'],
      [/ *ring1_addr.*\n/g, ''],
      [/ *name: (n\d)\n([^}]*ring0_addr: ).*/g, '$2$1'],
    ] as const
  ).map(
    ([from, to]): Mistake =>
      (text) =>
        text.replace(from, to),
  ),
];

/** Consecutive seeds give every style every mistake. After the first round, each file gets a random second one. */
export const SEEDS_PER_ROUND = STYLES.length * MISTAKES.length;

export function writeFaultyFile(seed: number): Sample {
  const pick = numbers(seed);
  const { text, options } = writeGoodFile(STYLES[seed % STYLES.length] ?? 'pcs', pick);
  const first = Math.floor(seed / STYLES.length) % MISTAKES.length;
  // Keys can be set only while the syntax is intact, and those mistakes come first in the list.
  const chosen = [first, ...(seed < SEEDS_PER_ROUND ? [] : [pick(MISTAKES.length)])].sort((a, b) => a - b);
  // A file for Corosync 2 is often opened as one for Corosync 3.
  const dialect = options.dialect === 'corosync2' && pick(2) === 0 ? 'corosync3' : options.dialect;
  return {
    text: chosen.reduce((made, index) => MISTAKES[index]?.(made) ?? made, text),
    options: { ...options, dialect },
  };
}
