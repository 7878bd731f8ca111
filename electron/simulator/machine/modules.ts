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
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import * as util from 'node:util';
import { deserialize, serialize } from 'node:v8';
import * as zlib from 'node:zlib';
import { PREFIX } from '../cabling.ts';
import { dgramModule } from './datagrams.ts';
import type { Place } from './place.ts';
import { systemError } from './process.ts';
import { netModule, tlsModule } from './streams.ts';

// node:fs of a simulated process: the files of its machine, which are in memory. A process that has ended reaches
// none.

type Call = (...args: unknown[]) => unknown;

const UPTIME = '/proc/uptime';
const OWNER_WRITES = 0o200;

function fsModule({ files, process, uptime }: Place): object {
  const calls = wrapped(files, /Sync$/, (call) => (...args) => {
    if (!process.isAlive) throw systemError('EIO', 'the process has ended:');
    if (args[0] === UPTIME) files.writeFileSync(UPTIME, `${uptime().toFixed(2)} 0\n`);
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

const fsPromisesModule = ({ files, process }: Place): object => ({
  ...wrapped(
    files.promises,
    /^[a-z]/,
    (call) =>
      (...args) =>
        process.whileAlive(async () => call(...args)),
  ),
  constants: files.constants,
});

const wrapped = (calls: object, names: RegExp, wrap: (call: Call) => Call): Record<string, Call> =>
  Object.fromEntries(
    Object.entries(calls).flatMap(([name, call]: [string, unknown]) =>
      typeof call === 'function' && names.test(name) ? [[name, wrap(call.bind(calls) as Call)]] : [],
    ),
  );

/** node:child_process of a simulated process. Its machine has the agent and no other program. */
const childProcessModule = (place: Place): object => ({
  spawn: (program: string, args: readonly string[] = []) => spawn(place, program, args),
  spawnSync: (program: string) => ({ error: missing(program), status: null, stdout: '', stderr: '' }),
});

const missing = (program: string): Error => systemError('ENOENT', `spawn ${program}`);

function spawn({ process, start }: Place, program: string, args: readonly string[]): object {
  const started = process.isAlive ? start(program, args) : null;
  const child = Object.assign(new EventEmitter(), {
    pid: started?.pid,
    spawnfile: program,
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
    for (const event of ['exit', 'close']) process.timers.setImmediate(() => child.emit(event, code, signal));
  });
  return child;
}

const GIB = 1024 ** 3;

const MODULES: Readonly<Record<string, (place: Place) => object>> = {
  async_hooks: () => asyncHooks,
  buffer: () => buffer,
  crypto: () => crypto,
  events: () => events,
  path: () => posix,
  perf_hooks: () => ({ performance }),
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
    setTimeout: (...args: Parameters<typeof sleep>) => process.whileAlive(() => sleep(...args)),
    setImmediate: () => process.whileAlive(() => nextTurn()),
  }),
  // The flags of V8 would count for the whole app.
  v8: () => ({ serialize, deserialize, setFlagsFromString: () => undefined }),
  worker_threads: () => ({ isMainThread: false, parentPort: null }),
};

/** Returns a module by its name without `node:`. A function that the module lacks throws a sentence when it is called. */
export function moduleOf(place: Place, name: string): object {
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

/** Each machine's name stands for its first address. */
function dnsModule({ cabling }: Place): object {
  const addressOf = (name: string): string | undefined => {
    if (isIP(name) !== 0) return name;
    return name === 'localhost'
      ? '127.0.0.1'
      : cabling.stations.find(({ hostname }) => hostname === name)?.addresses[0];
  };
  return {
    lookup: async (name: string, { all = false, family = 0 } = {}) => {
      const address = addressOf(name);
      if (address === undefined || (family !== 0 && family !== isIP(address)))
        throw systemError('ENOTFOUND', `getaddrinfo ${name}`);
      const found = { address, family: isIP(address) };
      return all ? [found] : found;
    },
  };
}

function osModule({ station, uptime }: Place): object {
  const card = (address: string, prefix: number, internal: boolean): object[] => [
    { address, cidr: `${address}/${prefix}`, family: 'IPv4', internal },
  ];
  return {
    constants,
    uptime,
    hostname: () => station.hostname,
    networkInterfaces: () => ({
      lo: card('127.0.0.1', 8, true),
      ...Object.fromEntries(station.addresses.map((address, index) => [`eth${index}`, card(address, PREFIX, false)])),
    }),
    machine: () => 'x86_64',
    // The machine has no scheduler: all its processes take turns in one thread.
    getPriority: () => 0,
    setPriority: () => undefined,
    tmpdir: () => '/tmp',
    availableParallelism: () => 1,
    cpus: () => [],
    totalmem: () => 8 * GIB,
    freemem: () => 8 * GIB,
  };
}
