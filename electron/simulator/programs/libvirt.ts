/**
 * libvirt without a hypervisor: virsh keeps definitions, states and jobs, and no machine executes anything. The agent's own runner,
 * migration, backup and snapshots work on it. The answers have the forms of virsh(1).
 */
import { decodeXML, escapeUTF8 } from 'entities';
import { Connection } from '../machine/connection.ts';
import type { Computer } from '../machine/place.ts';
import { loadOf, type SimulatedProcess } from '../machine/process.ts';
import { namesIn, optionsOf, readFile, readImage, statOrNull, writeFile, type Call, type Program } from './call.ts';
import { changeImage, withSnapshot } from './images.ts';
import { machineAt } from './network-tools.ts';
import { printLines } from './text-tools.ts';

const DEFINITIONS = '/etc/libvirt/qemu';
const SOCKET = '/run/libvirt/libvirt-sock';
const SAVE_MAGIC = 'LibvirtQemudSave';
const MIB = 1024 ** 2;
/** A guest needs this long to shut down, and a migration copies so many bytes in each step. */
const SHUTDOWN_MS = 1_500;
const STEP_MS = 250;
const STEP_BYTES = 128 * MIB;

interface Domain {
  xml: string;
  isPaused: boolean;
  /** The processor time in milliseconds, until an uptime of the machine. */
  busy: { readonly ms: number; readonly untilS: number };
  job: { done: number; readonly total: number; isAborted: boolean } | null;
  readonly process: SimulatedProcess;
}

const running = new WeakMap<Computer, Map<string, Domain>>();
const domainsOf = (computer: Computer): Map<string, Domain> => {
  if (!running.has(computer)) running.set(computer, new Map());
  return running.get(computer) ?? new Map();
};

const tagIn = (xml: string, name: string): string => new RegExp(`<${name}[^>]*>([^<]*)<`).exec(xml)?.[1] ?? '';
const fileOf = (name: string): string => `${DEFINITIONS}/${name}.xml`;

const disksIn = (xml: string) =>
  (xml.match(/<disk .*?<\/disk>/gs) ?? []).map((text) => {
    const path = /<source \w+='([^']*)'/.exec(text)?.[1];
    const [target = '', device] = [/<target dev='(\w+)'/, /device='(\w+)'/].map((wanted) => wanted.exec(text)?.[1]);
    return { text, target, isDisc: device === 'cdrom', path: path === undefined ? null : decodeXML(path) };
  });

function launch(computer: Computer, xml: string, isPaused: boolean): Domain {
  const name = tagIn(xml, 'name');
  const process = computer.fork(['qemu-system-x86_64', '-name', name]);
  process.load = loadOf(name, Number(tagIn(xml, 'memory')), Number(tagIn(xml, 'vcpu')));
  const domain = { xml, isPaused, process, busy: { ms: 0, untilS: computer.uptime() }, job: null };
  const pidFile = `/run/libvirt/qemu/${name}.pid`;
  computer.disk.put({ [pidFile]: String(process.pid) });
  domainsOf(computer).set(name, domain);
  process.hold(() => {
    domainsOf(computer).delete(name);
    computer.disk.files.rmSync(pidFile, { force: true });
  });
  return domain;
}

function statistics(call: Call): string[] {
  const { computer } = call;
  const defined = statOrNull(call, DEFINITIONS) === null ? [] : namesIn(call, DEFINITIONS);
  const names = new Set([...defined.map((file) => file.replace(/\.xml$/, '')), ...domainsOf(computer).keys()]);
  return [...names].flatMap((name) => {
    const domain = domainsOf(computer).get(name);
    if (domain === undefined) return [`Domain: '${name}'`, '  state.state=5', ''];
    const { busy, isPaused, process } = domain;
    const untilS = computer.uptime();
    domain.busy = { ms: busy.ms + (isPaused ? 0 : (untilS - busy.untilS) * 1000 * process.load.cores), untilS };
    const values = {
      'state.state': isPaused ? 3 : 1,
      'cpu.time': Math.round(domain.busy.ms * 1e6),
      'balloon.rss': process.load.memory / 1024,
    };
    return [`Domain: '${name}'`, ...Object.entries(values).map(([key, value]) => `  ${key}=${value}`), ''];
  });
}

type Options = ReturnType<typeof optionsOf>;

/** Copies the machine through the socket that ssh forwards. It stays paused at the target, and ends here. */
async function migrate(call: Call, domain: Domain, { value, words }: Options): Promise<void> {
  const { computer, process } = call;
  const [, name = '', uri = ''] = words;
  const reached = (): Computer | null => machineAt(computer, computer.forwards.get(uri.replace(/.*socket=/, '')) ?? '');
  const target = reached();
  const file = value('xml');
  if (target === null) throw new Error('error: operation failed: Failed to connect to remote libvirt URI');
  const xml = file === undefined ? domain.xml : readFile(call, file).toString();
  const there = { ...call, computer: target };
  const copied = disksIn(domain.xml).flatMap(({ path, target: disk }, index) =>
    path !== null && value('migrate-disks')?.split(',').includes(disk) === true
      ? { to: disksIn(xml)[index]?.path ?? path, allocated: readImage(call, path).allocated }
      : [],
  );
  const total = copied.reduce((sum, { allocated }) => sum + allocated, domain.process.load.memory);
  const job = { done: 0, total, isAborted: false };
  const arriving = launch(target, xml, true);
  domain.job = job;
  const giveUp = (): void => {
    domain.job = null;
    arriving.process.exit(1);
  };
  const forget = process.hold(giveUp);
  for (; job.done < total; job.done += Math.max(STEP_BYTES, total / 40)) {
    await process.sleep(STEP_MS);
    if (job.isAborted) throw new Error('error: operation aborted: job migration out: canceled by client');
    if (reached() === null || !arriving.process.isAlive || !domain.process.isAlive)
      throw new Error('error: operation failed: Lost connection to destination host');
  }
  for (const { allocated, to } of copied) changeImage(there, to, () => ({ allocated }));
  target.disk.put({ [fileOf(name)]: xml });
  forget();
  domain.process.exit();
  computer.disk.files.rmSync(fileOf(name), { force: true });
}

/** Answers a command of QEMU's monitor (QMP). The name of a block node is the path of its image. */
function monitor(call: Call, domain: Domain, command: string): unknown {
  type Snapshot = { readonly device: string; readonly name: string };
  const { arguments: given, execute } = JSON.parse(command) as {
    execute: string;
    arguments: Snapshot & { actions: { data: Snapshot }[] };
  };
  if (execute === 'query-status') return { status: domain.isPaused ? 'paused' : 'running' };
  if (execute === 'query-block')
    return disksIn(domain.xml).map(({ isDisc, path }) =>
      path === null ? {} : { inserted: { file: path, ro: isDisc, 'node-name': path } },
    );
  if (execute === 'transaction')
    for (const { data } of given.actions) changeImage(call, data.device, withSnapshot(data.name, true));
  else if (execute === 'blockdev-snapshot-delete-internal-sync')
    changeImage(call, given.device, withSnapshot(given.name, false));
  else if (execute !== 'query-migrate') throw new Error(`the simulated QEMU lacks the command ${execute}`);
  return {};
}

/** The commands that need a running machine. Each returns the lines that it prints. */
const OF_RUNNING: Readonly<Record<string, (call: Call, domain: Domain, options: Options) => unknown>> = {
  migrate,
  destroy: (_call, { process }) => process.exit(),
  // A paused machine does not hear its power button.
  shutdown: (_call, domain) =>
    void domain.process.timers.setTimeout(() => domain.isPaused || domain.process.exit(), SHUTDOWN_MS),
  reset: () => undefined,
  suspend: (_call, domain) => void (domain.isPaused = true),
  resume: (_call, domain) => void (domain.isPaused = false),
  metadata: (_call, domain, { value }) => {
    const set = value('set');
    if (set === undefined) return [/<metadata>(.*)<\/metadata>/.exec(domain.xml)?.[1] ?? ''];
    return void (domain.xml = domain.xml.replace(/<metadata>.*<\/metadata>/, () => `<metadata>${set}</metadata>`));
  },
  blockresize: (call, _domain, { words: [, , path = '', size = ''] }) =>
    changeImage(call, path, () => ({ size: Number.parseInt(size, 10) })),
  'change-media': (_call, domain, { words: [, , disk, path] }) => {
    const { text = '' } = disksIn(domain.xml).find(({ target }) => target === disk) ?? {};
    const source = path === undefined ? '' : `<source file='${escapeUTF8(path)}'/>`;
    domain.xml = domain.xml.replace(text, () => text.replace(/(?:<source [^>]*>)?(?=<target)/, () => source));
  },
  'update-device': (call, domain, { words: [, , file = ''] }) => {
    const [disk] = disksIn(readFile(call, file).toString());
    const former = disksIn(domain.xml).find(({ target }) => target === disk?.target);
    if (disk !== undefined && former !== undefined) domain.xml = domain.xml.replace(former.text, () => disk.text);
  },
  // The images have no data, so that the empty targets are their copies.
  'backup-begin': () => undefined,
  domjobinfo: (_call, { job }, { has }) =>
    job === null
      ? [`Job type: ${has('completed') ? 'Completed' : 'None'}`]
      : ['Job type: Unbounded', `Data processed: ${job.done / MIB} MiB`, `Data total: ${job.total / MIB} MiB`],
  domjobabort: (_call, { job }) => void (job !== null && (job.isAborted = true)),
  'snapshot-create-as': (call, { xml }, { value }) =>
    writeFile(call, /^file=(.*),snapshot=/.exec(value('memspec') ?? '')?.[1] ?? '', SAVE_MAGIC + xml),
  'qemu-monitor-command': (call, domain, { words }) => [
    JSON.stringify({ return: monitor(call, domain, words[2] ?? '') }),
  ],
};

const OF_GUEST_AGENT = ['domtime', 'domfsfreeze', 'domfsthaw', 'domifaddr'];

async function answer(call: Call, options: Options): Promise<unknown> {
  const { computer } = call;
  const [verb = '', name = ''] = options.words;
  if (verb === 'domstats') return statistics(call);
  if (verb === 'version') return ['Running hypervisor: QEMU 10.0.0'];
  if (verb === 'capabilities') return [`<uuid>00000000-0000-4000-8000-${String(computer.id).padStart(12, '0')}</uuid>`];
  if (verb === 'restore') return void launch(computer, readFile(call, name).toString().slice(SAVE_MAGIC.length), false);
  if (verb === 'define') {
    const xml = readFile(call, name).toString();
    return computer.disk.put({ [fileOf(tagIn(xml, 'name'))]: xml });
  }
  const domain = domainsOf(computer).get(name);
  const isDefined = statOrNull(call, fileOf(name)) !== null;
  if (domain === undefined && !isDefined) throw new Error(`error: failed to get domain '${name}'`);
  const xml = domain?.xml ?? readFile(call, fileOf(name)).toString();
  if (verb === 'dumpxml') return [xml];
  if (verb === 'dominfo') return [`Persistent: ${isDefined ? 'yes' : 'no'}`];
  if (verb === 'domstate')
    return [domain === undefined ? 'shut off (shutdown)' : domain.isPaused ? 'paused (user)' : 'running (booted)'];
  if (verb === 'domblklist')
    return disksIn(xml).map(
      ({ isDisc, path, target }) => ` file ${isDisc ? 'cdrom' : 'disk'} ${target} ${path ?? '-'}`,
    );
  if (verb === 'undefine') return computer.disk.files.rmSync(fileOf(name));
  if (verb === 'start' && domain !== undefined) throw new Error('error: Domain is already active');
  if (verb === 'start') return void launch(computer, xml, false);
  if (OF_GUEST_AGENT.includes(verb))
    throw new Error('error: Guest agent is not responding: a simulated guest has none');
  const command = OF_RUNNING[verb];
  if (command === undefined) throw new Error(`error: the simulated program lacks the command ${verb}`);
  if (domain === undefined) throw new Error('error: Requested operation is not valid: domain is not running');
  return command(call, domain, options);
}

const KNOWN = [
  'c: q live force details reason completed running migratable keep-nvram state cpu-total balloon key: set: source: full',
  'eject update reuse-external no-metadata memspec: diskspec: suspend persistent undefinesource auto-converge abort-on-error',
  'migrateuri: copy-storage-all migrate-disks: disks-uri: unsafe xml: persistent-xml:',
].join(' ');

export const LIBVIRT_TOOLS: Readonly<Record<string, Program>> = {
  virsh: async (call) => {
    const lines = await answer(call, optionsOf(call, KNOWN));
    if (Array.isArray(lines)) printLines(call, lines as string[]);
  },
  libvirtd: ({ computer }) => {
    const daemon = computer.fork(['libvirtd']);
    computer.servers.set(SOCKET, () => new Connection(daemon).resume());
  },
  'qemu-system-x86_64': (call) => printLines(call, ['pc-i440fx-10.0 Standard PC', 'pc-q35-10.0 Standard PC']),
};
