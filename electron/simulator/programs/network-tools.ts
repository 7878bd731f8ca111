/** The programs of a simulated machine for its network, its mounts and its firewall. Each has only what the agent's scripts use. */
import { randomBytes } from 'node:crypto';
import { broadcastOf } from '../../../agent/core/conf/address.ts';
import { MTU, PREFIX } from '../cabling.ts';
import { SYSTEM_MOUNT } from '../machine/disk.ts';
import type { Computer } from '../machine/place.ts';
import { absolute, optionsOf, readFile, writeFile, type Call, type Program } from './call.ts';
import { mountImage, unmountImage } from './containers.ts';
import { listDevices, lldpcli } from './hardware.ts';
import { printLines } from './text-tools.ts';

export const SSH_PORT = 22;
export const NFS_PORT = 2049;
/** The agent gives ssh these times: to connect, and to notice a lost connection (agent/node/peers/peers.ts). Milliseconds. */
const CONNECT_MS = 5_000;
const LOST_MS = 6_000;
const RETRY_MS = 250;
const SSH_FAILED = 255;

/** The machine behind an address, while the cables lead there. The file server is none. */
export function machineAt(from: Computer, address: string): Computer | null {
  const station = from.cabling.reached(from, address);
  return station !== null && 'logIn' in station ? (station as Computer) : null;
}

/** Lets root in without a look at its key. Data waits while the way is cut. */
const ssh: Program = async (call) => {
  const { computer, process, stderr, stdin, stdout } = call;
  const { cabling, forwards } = computer;
  const [target = '', command = ''] = call.args.slice(call.args.indexOf('--') + 1);
  const address = cabling.resolve(target.replace('root@', '')) ?? '';
  const way = cabling.begin(computer, 'tcp', { address, port: SSH_PORT });
  const other = machineAt(computer, address);
  const client = cabling.sourceFor(computer, address) ?? '';
  const here = { address: client, port: cabling.clientPort() };
  const session = typeof way === 'string' ? null : (other?.logIn(here, address, command) ?? null);
  if (session === null) {
    if (way === 'drop') await process.sleep(CONNECT_MS);
    stderr(
      `ssh: connect to host ${address} port ${SSH_PORT}: Connection ${way === 'drop' ? 'timed out' : 'refused'}\n`,
    );
    return SSH_FAILED;
  }
  const forwarded = call.args.flatMap((word, at) => (call.args[at - 1] === '-L' ? word.split(':', 1) : []));
  for (const path of forwarded) forwards.set(path, address);
  process.hold(() => {
    for (const path of forwarded) forwards.delete(path);
    session.stdin.end();
  });
  const { promise: ended, resolve: end } = Promise.withResolvers<number>();
  const waiting: (() => unknown)[] = [];
  let heardMs = cabling.clock.now();
  const flush = (): void => {
    // A machine that has booted since does not know the connection.
    if (machineAt(computer, address) !== null && !isCut) {
      heardMs = cabling.clock.now();
      for (const deliver of waiting.splice(0)) deliver();
    } else if (cabling.clock.now() - heardMs >= LOST_MS) {
      stderr(`Timeout, server ${address} not responding.\n`);
      end(SSH_FAILED);
    }
  };
  const send = (deliver: () => unknown): void => {
    waiting.push(deliver);
    process.timers.setImmediate(flush);
  };
  let isCut = false;
  session.hold(() => (isCut = other?.isOn !== true));
  process.timers.setInterval(flush, RETRY_MS);
  session.stdout.on('data', (chunk: Buffer) => send(() => stdout(chunk)));
  session.stderr.on('data', (chunk: Buffer) => send(() => stderr(chunk)));
  session.stdout.once('end', () => void session.ended.then(({ code }) => send(() => end(code ?? SSH_FAILED))));
  void stdin.copyTo((chunk) => send(() => session.stdin.write(chunk))).then(() => send(() => session.stdin.end()));
  return ended;
};

/** A public key of Ed25519 in the format of RFC 8709. Nothing checks it, so that it needs no secret half. */
export const newSshKey = (): string =>
  `ssh-ed25519 ${Buffer.concat([Buffer.from('\0\0\0\x0bssh-ed25519\0\0\0\x20'), randomBytes(32)]).toString('base64')}\n`;

const sshKeygen: Program = (call) => {
  const { has, value } = optionsOf(call, 'q t: N: C: f: y P:');
  const file = value('f') ?? '';
  const key = newSshKey();
  if (has('y')) return call.stdout(readFile(call, file));
  for (const path of [file, `${file}.pub`]) writeFile(call, path, key);
};

const ping: Program = async (call) => {
  const { value, words } = optionsOf(call, 'n c: i: W: M: s:');
  const { computer, process } = call;
  const address = computer.cabling.resolve(words[0] ?? '') ?? '';
  const way = computer.cabling.begin(computer, 'icmp', { address, port: 0 });
  if (way === 'drop') await process.sleep(Number(value('W')) * 1000);
  return typeof way !== 'string';
};

function listAsJson({ args, computer }: Call): object[] {
  if (!args.includes('route')) return listDevices(computer);
  const source = computer.cabling.sourceFor(computer, args.at(-1) ?? '');
  return source === null ? [] : [{ dev: computer.cards[computer.addresses.indexOf(source)] ?? 'lo' }];
}

function ipLines({ computer }: Call, words: readonly string[]): string[] {
  const { addresses, cabling, cards } = computer;
  const [object = '', verb = 'show', target = ''] = words;
  // The cards of simulated guests send no packets.
  if (object === 'link' && verb === 'set' && target.startsWith('veth')) return [];
  if (object === 'route' && verb === 'show')
    return addresses.map((own, index) => `${own.replace(/\d+$/, '0')}/${PREFIX} dev ${cards[index]} src ${own}`);
  if (object === 'link' && verb === 'show')
    return cards.map((card, index) => `${index + 2}: ${card}: <BROADCAST,MULTICAST,UP,LOWER_UP> mtu ${MTU} state UP`);
  if (object.startsWith('addr') && verb === 'show')
    return addresses.map(
      (own, index) =>
        `${index + 2}: ${cards[index]}    inet ${own}/${PREFIX} brd ${broadcastOf(own, PREFIX)} scope global`,
    );
  if (object !== 'route' || verb !== 'get') throw new Error(`the simulated program cannot do "${words.join(' ')}"`);
  const source = cabling.sourceFor(computer, target);
  return source === null ? [] : [`${target} dev ${cards[addresses.indexOf(source)] ?? 'lo'} src ${source} uid 0`];
}

const ip: Program = async (call) => {
  if (call.args.includes('-j')) return printLines(call, [JSON.stringify(listAsJson(call))]);
  const commands = call.args.includes('-batch')
    ? ((await call.stdin.all())
        .toString()
        .match(/.+/g)
        ?.map((line) => line.split(' ')) ?? [])
    : [call.args.filter((word) => !word.startsWith('-'))];
  // The machines have no IPv6.
  const lines = call.args.includes('-6') ? [] : commands.flatMap((words) => ipLines(call, words));
  printLines(call, lines);
  return lines.length > 0 || !commands.some(([, verb]) => verb === 'get');
};

const ss: Program = (call) => {
  const { has } = optionsOf(call, 'H t u a n p');
  const shown = [...call.computer.sockets].filter(({ protocol }) => has(protocol === 'tcp' ? 't' : 'u'));
  const lines = shown.map(({ here, process, protocol, there }) => {
    const state = there === undefined ? (protocol === 'tcp' ? 'LISTEN' : 'UNCONN') : 'ESTAB';
    const ends = `${here.address}:${here.port} ${there === undefined ? '0.0.0.0:*' : `${there.address}:${there.port}`}`;
    const user = process === undefined ? '' : ` users:(("${process.argv[0]}",pid=${process.pid},fd=3))`;
    return `${has('t') && has('u') ? `${protocol} ` : ''}${state} 0 0 ${ends}${user}`;
  });
  printLines(call, lines);
};

const getent: Program = (call) => {
  const name = optionsOf(call, 's:').words[1] ?? '';
  const address = call.computer.cabling.resolve(name);
  return address === undefined ? 2 : printLines(call, [`${address} STREAM ${name}`]);
};

const mountNfs: Program = (call) => {
  const { computer } = call;
  const { value, words } = optionsOf(call, 't: o:');
  const [source = '', folder = ''] = words;
  const [, host = '', path = ''] = /^(.*):(\/.*?)\/?$/.exec(source) ?? [];
  const there = { address: computer.cabling.resolve(host) ?? '', port: NFS_PORT };
  const server = computer.cabling.begin(computer, 'tcp', there);
  if (typeof server === 'string' || server.exports === undefined) throw new Error(`no NFS server answers at ${host}`);
  const files = server.exports.get(path);
  if (files === undefined) throw new Error(`${host} exports only ${[...server.exports.keys()].join(', ')}`);
  const options = ['rw', value('o') ?? [], 'vers=4.2', `addr=${there.address}`].flat().join();
  const answers = (): boolean => computer.cabling.reached(computer, there.address) !== null;
  computer.disk.setMount(absolute(call, folder), { source, options, files, answers });
  const here = {
    address: computer.cabling.sourceFor(computer, there.address) ?? '',
    port: 700 + computer.sockets.size,
  };
  computer.noteSocket({ protocol: 'tcp', here, there });
};

const mount: Program = (call) => {
  const { value, words } = optionsOf(call, 't: o:');
  const [source = '', folder = ''] = words;
  const kind = value('o')?.split(',')[0];
  if (kind === 'bind') throw new Error('a simulated machine mounts only images and NFS');
  return kind === 'loop' ? mountImage(call, source, absolute(call, folder)) : mountNfs(call);
};

const findmnt: Program = (call) => {
  const { has, value } = optionsOf(call, 'r n o: T: M:');
  const path = absolute(call, value('T') ?? value('M') ?? '/');
  const found = call.computer.disk.mountOf(path);
  if (has('M') && found?.at !== path) return false;
  const { options, source, type } = found === null ? SYSTEM_MOUNT : { ...found, type: 'nfs4' };
  const columns: Readonly<Record<string, string>> = { FSTYPE: type, SOURCE: source, OPTIONS: options };
  return printLines(call, [
    (value('o') ?? '')
      .split(',')
      .map((name) => columns[name])
      .join(' '),
  ]);
};

const nft: Program = async (call) => {
  const { filter } = call.computer;
  const { has, value, words } = optionsOf(call, 'c j f:');
  const file = value('f');
  if (file !== undefined) {
    const tables = filter.read((file === '-' ? await call.stdin.all() : readFile(call, file)).toString());
    if (!has('c')) filter.tables = tables;
    return;
  }
  const [, kind, family, table, name = ''] = words;
  const lines = filter.tables.get(`${family} ${table}`)?.[kind === 'set' ? 'sets' : 'chains'].get(name);
  if (lines === undefined) throw new Error('Error: No such file or directory');
  const elem = lines.map((line) => ({ elem: { val: line.split(' ')[0], expires: Number(/(\d+)s$/.exec(line)?.[1]) } }));
  printLines(call, has('j') ? [JSON.stringify({ nftables: [{ set: { name, elem } }] })] : lines);
};

export const NETWORK_TOOLS: Readonly<Record<string, Program>> = {
  findmnt,
  getent,
  ip,
  lldpcli,
  mount,
  nft,
  ping,
  ss,
  ssh,
  'ssh-keygen': sshKeygen,
  sshd: (call) => printLines(call, [`port ${SSH_PORT}`]),
  umount: (call) => {
    const { disk } = call.computer;
    const folder = absolute(call, call.args.at(-1) ?? '');
    return disk.loops.has(folder) ? unmountImage(call, folder) : disk.setMount(folder, null);
  },
  mountpoint: (call) => {
    const path = absolute(call, call.args.at(-1) ?? '');
    return call.computer.disk.mountOf(path)?.at === path;
  },
  // Simulated guests send no packets, so that their VLANs need no more than a bridge that takes them.
  bridge: ({ args }) => args[0] === 'vlan',
  modprobe: ({ args, computer }) => {
    if (args[0] !== 'br_netfilter') throw new Error(`FATAL: Module ${args[0]} not found`);
    for (const name of ['call-iptables', 'call-ip6tables', 'filter-vlan-tagged'])
      computer.disk.put({ [`/proc/sys/net/bridge/bridge-nf-${name}`]: '1\n' });
  },
};
