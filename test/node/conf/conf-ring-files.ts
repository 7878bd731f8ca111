/** A good file for three nodes, and typical mistakes in it. */

export const NODES = [1, 2, 3] as const;

const GOOD = `totem {
  version: 2
  cluster_name: three
  config_version: 1
  transport: knet
  secauth: on
  interface {
    linknumber: 0
  }
}

nodelist {
${NODES.map(
  (node) => `  node {
    name: n${node}
    nodeid: ${node}
    quorum_votes: 1
    ring0_addr: 10.99.0.${node}
  }
`,
).join('')}}

quorum {
  provider: corosync_votequorum
}

system {
  sched_rr: no
  move_to_root_cgroup: no
}

logging {
  to_stderr: yes
  to_syslog: no
}
`;

/** With a second network. */
const TWO_LINKS = NODES.reduce(
  (text, node) => text.replace(`ring0_addr: 10.99.0.${node}`, `$&\n    ring1_addr: 10.98.0.${node}`),
  GOOD,
);

const address = (node: number, to: string): string => GOOD.replace(`10.99.0.${node}`, to);
const second = (node: number, to: string): string => TWO_LINKS.replace(`10.98.0.${node}`, to);
const totem = (...lines: string[]): string => GOOD.replace('  secauth: on\n', (line) => `${line}${indented(lines)}`);
const open = (...lines: string[]): string => GOOD.replace('  secauth: on\n', indented(lines));
const link = (...lines: string[]): string =>
  GOOD.replace('    linknumber: 0\n', (line) => `${line}${indented(lines, 4)}`);
const quorum = (...lines: string[]): string =>
  GOOD.replace('  provider: corosync_votequorum\n', (line) => `${line}${indented(lines)}`);
const top = (...lines: string[]): string => `${lines.join('\n')}\n${GOOD}`;
const votes = (...given: readonly string[]): string => {
  let at = 0;
  return GOOD.replace(/quorum_votes: 1/g, () => `quorum_votes: ${given[at++] ?? '1'}`);
};
const indented = (lines: readonly string[], by = 2): string =>
  lines.map((line) => `${' '.repeat(by)}${line}\n`).join('');
const swapped = (text: string, a: string, b: string): string =>
  text.replaceAll(a, '\0').replaceAll(b, a).replaceAll('\0', b);

const each = (name: string, values: readonly (string | number)[], make: (line: string) => string): [string, string][] =>
  values.map((value) => [`${name} ${value}`, make(`${name}: ${value}`)]);

const FILES: readonly (readonly [string, string])[] = [
  ['good', GOOD],
  ['good two links', TWO_LINKS],
  ['good udpu', open('').replace('transport: knet', 'transport: udpu')],
  ['address multicast', address(3, '239.1.1.1')],
  ['address multicast everywhere', GOOD.replaceAll('10.99.0.', '239.1.1.')],
  ['address 0.0.0.0 of one', address(3, '0.0.0.0')],
  ['address 0.0.0.0 everywhere', GOOD.replace(/10\.99\.0\.\d/g, '0.0.0.0')],
  ['address loopback of one', address(3, '127.0.0.1')],
  ['address loopback everywhere', GOOD.replaceAll('10.99.0.', '127.0.0.')],
  ['address broadcast of the network', address(3, '10.99.0.255')],
  ['address broadcast of everything', address(3, '255.255.255.255')],
  ['address of the network itself', address(3, '10.99.0.0')],
  ['address reserved', address(3, '240.0.0.3')],
  ['address in net 0', address(3, '0.0.0.3')],
  ['address nobody has', address(3, '10.99.0.77')],
  ['address nobody has in another network', address(3, '192.0.2.3')],
  ['address nobody has everywhere', GOOD.replaceAll('10.99.0.', '192.0.2.')],
  ['address of another node', address(3, '10.99.0.2')],
  ['addresses swapped', swapped(GOOD, '10.99.0.1', '10.99.0.2')],
  ['addresses of all rotated', swapped(swapped(GOOD, '10.99.0.1', '10.99.0.2'), '10.99.0.2', '10.99.0.3')],
  ['address unresolvable', address(3, 'nosuchhost')],
  ['address octal', address(3, '010.99.0.3')],
  ['address localhost', address(3, 'localhost')],
  ['address own name', GOOD.replace(/10\.99\.0\.(\d)/g, 'n$1')],
  ['address IPv6 unspecified everywhere', GOOD.replace(/10\.99\.0\.\d/g, '::')],
  ['second link multicast', second(3, '239.1.1.1')],
  ['second link 0.0.0.0', second(3, '0.0.0.0')],
  ['second link loopback of one', second(3, '127.0.0.1')],
  ['second link loopback everywhere', TWO_LINKS.replaceAll('10.98.0.', '127.0.0.')],
  ['second link same addresses', TWO_LINKS.replaceAll('10.98.0.', '10.99.0.')],
  ['second link same address on one', second(3, '10.99.0.3')],
  ['second link nobody has', TWO_LINKS.replaceAll('10.98.0.', '10.0.1.')],
  ['second link swapped', swapped(TWO_LINKS, '10.98.0.1', '10.98.0.2')],
  ['links exchanged on one node', swapped(TWO_LINKS, '10.99.0.3', '10.98.0.3')],
  ['names swapped', swapped(GOOD, 'name: n1', 'name: n2')],
  ['names of nobody', GOOD.replaceAll('name: n', 'name: host')],
  ['name twice', GOOD.replace('name: n2', 'name: n1')],
  ['keyfile missing', totem('keyfile: /etc/corosync/nosuchkey')],
  ['keyfile folder', totem('keyfile: /etc/corosync/folder')],
  ['keyfile short', totem('keyfile: /etc/corosync/shortkey')],
  ['keyfile relative', totem('keyfile: authkey')],
  ['votes 0 everywhere', votes('0', '0', '0')],
  ['votes 0 for two', votes('0', '0', '1')],
  ['votes 0 for one', votes('0')],
  ['votes very many', votes('4294967295')],
  ['votes 2147483648', votes('2147483648')],
  ['votes 2000000000 each', votes('2000000000', '2000000000', '2000000000')],
  ['votes 255', votes('255')],
  ...each('expected_votes', [1, 2, 4, 5, 6, 9, 4294967295], quorum),
  ['two_node', quorum('two_node: 1')],
  ['last_man_standing', quorum('last_man_standing: 1')],
  ['auto_tie_breaker', quorum('auto_tie_breaker: 1')],
  ['allow_downscale', quorum('allow_downscale: 1')],
  [
    'quorum device',
    quorum(
      'device {',
      '  model: net',
      '  votes: 1',
      '  net {',
      '    host: 10.99.0.9',
      '    algorithm: ffsplit',
      '  }',
      '}',
    ),
  ],
  [
    'quorum device many votes',
    quorum(
      'device {',
      '  model: net',
      '  votes: 9',
      '  net {',
      '    host: 10.99.0.9',
      '    algorithm: ffsplit',
      '  }',
      '}',
    ),
  ],
  ...each(
    'netmtu',
    [0, 1, 100, 250, 576, 1000, 1500, 9000, 65535, 65536, 70000, 1000000, 4000000000, 4294967295],
    totem,
  ),
  ...each('netmtu', [50, 90, 92, 1500, 9000, 65536, 1390000, 4000000000], (line) =>
    open(line).replace('transport: knet', 'transport: udpu'),
  ).map(([name, text]): [string, string] => [`udpu ${name}`, text]),
  ...each('window_size', [0, 1, 256, 10000, 4294967295], totem),
  ...each('max_messages', [0, 1, 1000, 4294967295], totem),
  ...each('fail_recv_const', [0, 1], totem),
  ...each('seqno_unchanged_const', [0, 1], totem),
  ...each('miss_count_const', [0, 1], totem),
  ...each('heartbeat_failures_allowed', [1, 1000], totem),
  ...each('token', [130, 30000, 1000000, 4294967295], totem),
  ...each('token_coefficient', [0, 4000000000], totem),
  ...each('token_retransmits_before_loss_const', [1, 90, 10000], totem),
  ...each('hold', [100000], totem),
  ...each('join', [3000, 100000], totem),
  ...each('consensus', [50, 10000000], totem),
  ...each('merge', [5000, 30000, 10000000], totem),
  ...each('send_join', [1000, 5000, 1000000], totem),
  ...each('threads', [1, 1000], totem),
  ...each('knet_mtu', [1, 100, 200, 500, 1400, 1500, 1600, 9000, 65535], totem),
  ...each('knet_pmtud_interval', [0, 1, 4294967295], totem),
  ...each('knet_compression_model', ['zlib', 'lz4', 'nosuch'], totem),
  ...each('block_unlisted_ips', ['no'], totem),
  ...each('crypto_model', ['openssl', 'nss'], totem),
  ...each('link_mode', ['active', 'rr'], totem),
  ...each('ip_version', ['ipv4', 'ipv6', 'ipv6-4'], totem),
  ...each('cluster_name', ['', 'two words', 'x'.repeat(300)], totem),
  ...each('mcastport', [0, 1, 80, 65535], link),
  ...each('knet_ping_interval', [1, 200, 1000, 5000, 100000], link),
  ...each('knet_ping_timeout', [1, 50, 100, 100000], link),
  ...each('knet_pong_count', [0, 1, 5, 20, 60, 255], link),
  ...each('knet_transport', ['sctp'], link),
  ...each('bindnetaddr', ['10.98.0.0', '192.0.2.0'], link),
  [
    'mcastport of two links the same',
    TWO_LINKS.replace(
      '    linknumber: 0\n',
      '    linknumber: 0\n    mcastport: 5405\n  }\n  interface {\n    linknumber: 1\n    mcastport: 5405\n',
    ),
  ],
  ['dotted version', top('totem.version: 2').replace('  version: 2\n', '')],
  ['dotted version 3 above', top('totem.version: 3')],
  ['dotted version 3 below', `${GOOD}totem.version: 3\n`],
  ['dotted token', top('totem.token: 5')],
  ['dotted token below', `${GOOD}totem.token: 5\n`],
  ['dotted transport', top('totem.transport: udpu')],
  ['dotted transport below', `${GOOD}totem.transport: udpu\n`],
  ['dotted secauth below', `${GOOD}totem.secauth: off\n`],
  ['dotted provider', top('quorum.provider: corosync_votequorum').replace(/\nquorum \{\n.*\n\}\n/, '')],
  ['dotted expected votes', `${GOOD}quorum.expected_votes: 9\n`],
  ['dotted address', `${GOOD}nodelist.node.2.ring0_addr: 10.99.0.77\n`],
  ['dotted nodeid', `${GOOD}nodelist.node.2.nodeid: 7\n`],
  ['dotted link mode', `${GOOD}totem.link_mode: nosuch\n`],
  ['dotted config_version', `${GOOD}totem.config_version: 9\n`],
  ['dotted cluster_name', `${GOOD}totem.cluster_name: other\n`],
  ['dotted link port', `${GOOD}totem.interface.0.mcastport: 5555\n`],
  ['nodeid 0', GOOD.replace('nodeid: 3', 'nodeid: 0')],
  [
    'a fourth node',
    GOOD.replace(/(nodelist \{\n)/, '$1  node {\n    name: n4\n    nodeid: 4\n    ring0_addr: 10.99.0.4\n  }\n'),
  ],
  [
    'three more nodes',
    GOOD.replace(
      /(nodelist \{\n)/,
      `$1${[4, 5, 6].map((n) => `  node {\n    name: n${n}\n    nodeid: ${n}\n    ring0_addr: 10.99.0.${n}\n  }\n`).join('')}`,
    ),
  ],
  [
    'logfile in no folder',
    GOOD.replace('to_stderr: yes', 'to_stderr: yes\n  to_logfile: yes\n  logfile: /nosuch/corosync.log'),
  ],
  ['state_dir absent', GOOD.replace('sched_rr: no', 'sched_rr: no\n  state_dir: /nosuch')],
  ['state_dir a file', GOOD.replace('sched_rr: no', 'sched_rr: no\n  state_dir: /etc/corosync/authkey')],
  ['priority 999', GOOD.replace('sched_rr: no', 'sched_rr: no\n  priority: 999')],
  ['qb_ipc_type socket', GOOD.replace('sched_rr: no', 'sched_rr: no\n  qb_ipc_type: socket')],
  ['uidgid nobody knows', `${GOOD}uidgid {\n  uid: nosuchuser\n}\n`],
  ['nozzle', `${GOOD}nozzle {\n  name: noz0\n  ipaddr: 10.97.0.0\n  ipprefix: 24\n}\n`],
  ['watchdog', `${GOOD}resources {\n  watchdog_device: /dev/nosuch\n}\n`],
  ['empty', ''],
];

export const ringFiles = (): { readonly rule: string; readonly text: string }[] =>
  FILES.map(([rule, text]) => ({ rule, text }));
