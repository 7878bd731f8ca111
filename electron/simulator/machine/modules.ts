/**
 * Node's modules as a simulated process gets them. Those that only compute are Node's own. Those that reach the machine are
 * simulated, and all others are missing: so no code of the agent, also none that is written later, can touch this computer.
 */
import * as asyncHooks from 'node:async_hooks';
import * as buffer from 'node:buffer';
import * as crypto from 'node:crypto';
import * as events from 'node:events';
import { EventEmitter } from 'node:events';
import { isIP } from 'node:net';
import { constants } from 'node:os';
import { posix } from 'node:path';
import * as readline from 'node:readline';
import * as stream from 'node:stream';
import { PassThrough } from 'node:stream';
import * as streamConsumers from 'node:stream/consumers';
import * as streamPromises from 'node:stream/promises';
import * as stringDecoder from 'node:string_decoder';
import * as util from 'node:util';
import { deserialize, serialize } from 'node:v8';
import * as zlib from 'node:zlib';
import { PREFIX } from '../cabling.ts';
import { dgramModule } from './datagrams.ts';
import { KERNEL_HOSTNAME } from './disk.ts';
import { CORES, MEMORY, type ProcessContext } from './place.ts';
import { systemError } from './process.ts';
import { netModule, tlsModule } from './streams.ts';

// node:fs of a simulated process: the files of its machine, which are in memory. A process that has ended reaches
// none.

type Call = (...args: unknown[]) => unknown;

const UPTIME = '/proc/uptime';
const OWNER_WRITES = 0o200;

function fsModule({ computer, process }: ProcessContext): object {
  const { files } = computer.disk;
  const calls = wrapped(files, /Sync$/, (call) => (...args) => {
    if (!process.isAlive) throw systemError('EIO', 'the process has ended:');
    if (args[0] === UPTIME) files.writeFileSync(UPTIME, `${computer.uptime().toFixed(2)} 0\n`);
    return call(...args);
  });
  const watch = (path: string, changed: () => void): object => {
    const watcher = files.watch(path, () => process.timers.setImmediate(changed));
    const forget = process.hold(() => watcher.close());
    return watcher.on('close', forget);
  };
  // memfs holds even root to the permissions of a file, and could not write a new one that is read-only, such as the cluster key.
  const writeFileSync: Call = (path, data, options) => {
    const mode = typeof options === 'object' && options !== null && 'mode' in options ? options.mode : undefined;
    if (typeof mode !== 'number' || (mode & OWNER_WRITES) !== 0) return calls['writeFileSync']?.(path, data, options);
    calls['writeFileSync']?.(path, data, { ...(options as object), mode: mode | OWNER_WRITES });
    return calls['chmodSync']?.(path, mode);
  };
  return { ...calls, writeFileSync, constants: files.constants, watch };
}

const fsPromisesModule = ({ computer: { disk }, process }: ProcessContext): object => ({
  ...wrapped(
    disk.files.promises,
    /^[a-z]/,
    (call) =>
      (...args) =>
        process.whileAlive(async () => call(...args)),
  ),
  constants: disk.files.constants,
});

const wrapped = (calls: object, names: RegExp, wrap: (call: Call) => Call): Record<string, Call> =>
  Object.fromEntries(
    Object.entries(calls).flatMap(([name, call]: [string, unknown]) =>
      typeof call === 'function' && names.test(name) ? [[name, wrap(call.bind(calls) as Call)]] : [],
    ),
  );

interface SpawnOptions {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly stdio?: string | readonly unknown[];
  readonly input?: string;
}

/** node:child_process of a simulated process. Its machine has the agent, and the programs of ../programs/. */
const childProcessModule = (place: ProcessContext): object => ({
  spawn: (program: string, args: readonly string[] = [], options: SpawnOptions = {}) =>
    spawn(place, program, args, options),
  // The programs take turns with their caller, so that none can run while the caller blocks. The agent hashes passwords in this way.
  spawnSync: (program: string, args: readonly string[], { input = '' }: SpawnOptions = {}) =>
    program === 'perl' && args[1]?.includes('crypt(') === true
      ? { status: 0, stdout: cryptHash(input), stderr: '' }
      : { error: missing(program), status: null, stdout: '', stderr: '' },
});

const missing = (program: string): Error => systemError('ENOENT', `spawn ${program}`);

/** Takes a setting of crypt(3) and a password, on two lines. No simulated guest checks a password, so one round of SHA-512 is enough. */
function cryptHash(input: string): string {
  const [setting = '', password = ''] = input.split('\n');
  const salt = setting.split('$').slice(0, 3).join('$');
  return `${salt}$${crypto
    .hash('sha512', salt + password, 'base64')
    .replaceAll('+', '.')
    .slice(0, 86)}`;
}

function spawn(
  { computer, process }: ProcessContext,
  program: string,
  args: readonly string[],
  options: SpawnOptions,
): object {
  const { cwd = '/', env = process.env, stdio = 'pipe' } = options;
  const started = process.isAlive ? computer.start([program, ...args], { cwd, env, parent: process }) : null;
  for (const [index, output] of [started?.stdout, started?.stderr].entries())
    if ((typeof stdio === 'string' ? stdio : stdio[index + 1]) !== 'pipe') output?.resume();
  const child = Object.assign(new EventEmitter(), {
    pid: started?.pid,
    spawnfile: program,
    exitCode: null as number | null,
    stdin: started?.stdin ?? new PassThrough(),
    stdout: started?.stdout ?? new PassThrough().end(),
    stderr: started?.stderr ?? new PassThrough().end(),
    unref: () => undefined,
    kill: (signal = 'SIGTERM'): boolean => {
      const isThere = process.isAlive && started?.isAlive === true;
      if (isThere) started.signal(signal);
      return isThere;
    },
  });
  if (started === null) process.timers.setImmediate(() => child.emit('error', missing(program)));
  void started?.ended.then(({ code, signal }) => {
    child.exitCode = code;
    for (const event of ['exit', 'close']) process.timers.setImmediate(() => child.emit(event, code, signal));
  });
  return child;
}

const MODULES: Readonly<Record<string, (place: ProcessContext) => object>> = {
  async_hooks: () => asyncHooks,
  buffer: () => buffer,
  crypto: () => crypto,
  events: () => events,
  path: () => posix,
  perf_hooks: ({ computer }) => ({ performance: computer.cabling.clock }),
  readline: () => readline,
  stream: () => stream,
  'stream/consumers': () => streamConsumers,
  'stream/promises': () => streamPromises,
  string_decoder: () => stringDecoder,
  util: () => util,
  zlib: () => zlib,

  child_process: childProcessModule,
  dgram: dgramModule,
  'dns/promises': dnsModule,
  fs: fsModule,
  'fs/promises': fsPromisesModule,
  net: netModule,
  os: osModule,
  tls: tlsModule,
  'timers/promises': ({ process }) => ({
    setTimeout: process.sleep,
    setImmediate: () => new Promise((resolve) => process.timers.setImmediate(resolve)),
  }),
  // The flags of V8 would count for the whole app.
  v8: () => ({ serialize, deserialize, setFlagsFromString: () => undefined }),
  worker_threads: () => ({ isMainThread: false, parentPort: null }),
};

/** Returns a module by its name without `node:`. A function that the module lacks throws a sentence when it is called. */
export function moduleOf(place: ProcessContext, name: string): object {
  if (name === 'process') return place.process;
  const lacking = new Proxy(
    {},
    {
      get: (_target, member) =>
        typeof member === 'symbol' || member === '__esModule'
          ? undefined
          : function () {
              throw new Error(`this takes a real machine: a simulated one has no ${member} of node:${name}`);
            },
    },
  );
  return Object.setPrototypeOf({ ...MODULES[name]?.(place) }, lacking) as object;
}

function dnsModule({ computer }: ProcessContext): object {
  return {
    lookup: async (name: string, { all = false, family = 0 } = {}) => {
      const address = computer.cabling.resolve(name);
      if (address === undefined || (family !== 0 && family !== isIP(address)))
        throw systemError('ENOTFOUND', `getaddrinfo ${name}`);
      const found = { address, family: isIP(address) };
      return all ? [found] : found;
    },
  };
}

function osModule({ computer: station }: ProcessContext): object {
  const card = (address: string, prefix: number, internal: boolean): object[] => [
    { address, cidr: `${address}/${prefix}`, family: 'IPv4', internal },
  ];
  return {
    constants,
    uptime: () => station.uptime(),
    hostname: () => station.disk.files.readFileSync(KERNEL_HOSTNAME, 'utf8'),
    networkInterfaces: () => ({
      lo: card('127.0.0.1', 8, true),
      ...Object.fromEntries(
        station.addresses.map((address, index) => [station.cards[index], card(address, PREFIX, false)]),
      ),
    }),
    machine: () => 'x86_64',
    // The machine has no scheduler: all its processes take turns in one thread.
    getPriority: () => 0,
    setPriority: () => undefined,
    tmpdir: () => '/tmp',
    availableParallelism: () => CORES,
    cpus: () => {
      const user = station.usage().busyMs / CORES;
      const times = { user, nice: 0, sys: 0, irq: 0, idle: station.uptime() * 1000 - user };
      return Array.from({ length: CORES }, () => ({ model: 'Simulated processor', times }));
    },
    totalmem: () => MEMORY,
    freemem: () => Math.max(0, MEMORY - station.usage().memory),
  };
}
