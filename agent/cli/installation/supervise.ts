/**
 * `ringmaster-agent supervise [--detach]`: keeps the engine and pmxcfs running on machines without systemd, and answers on
 * the supervisor's socket. There is one per node.
 */
import { spawn } from 'node:child_process';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createBirpc } from 'birpc';
import { deviceOf } from '../../core/conf/index.ts';
import { beforeShutdown } from '../../guests/ha/before-shutdown.ts';
import { putBackOverdue } from '../../rollout/trial-disk.ts';
import { agentVersion, ownCommand } from '../../os/program.ts';
import { joinWithoutVersion } from '../../rollout/last-good/outdated-conf.ts';
import { restoreMissingConf } from '../../rollout/last-good/prepare-engine.ts';
import { qdeviceClusters } from '../../engine/qdevice/server.ts';
import { nodeClock } from '../../node/clock.ts';
import { readLeftCluster } from '../../node/left-cluster/left-cluster.ts';
import { connectSocket } from '../../os/socket-client.ts';
import type { ServiceName, SupervisorControl } from '../../os/supervisor-control.ts';
import { preferredEngine } from '../../os/engine-preference.ts';
import { eventLog } from '../../os/event-log.ts';
import { HELD } from '../../core/health/observation/hold.ts';
import { findHold } from '../../os/hold-file.ts';
import { jsonLines } from '../../os/json-lines.ts';
import { localConf } from '../../os/local-conf.ts';
import { readGuestsNote } from '../../os/guests-note.ts';
import { readMetricsPort } from '../../os/metrics-port.ts';
import { hasPacemakerNote, PACEMAKER_COMMAND } from '../../os/pacemaker-note.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { type ServiceCommand, ServiceKeeper, USUAL_TIMES } from './service-keeper.ts';
import { monotonicMs } from '../../os/monotonic.ts';
import { supervisorLog, withSupervisorLog } from '../../os/daemon-output.ts';

/** How long `--detach` waits for the supervisor to answer. One that fails ends the wait at once, so this is for a busy node. */
const DETACH_DEADLINE_MS = 60_000;

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const unknown = args.filter((arg) => arg !== '--detach');
  if (unknown.length > 0) {
    process.stderr.write(`supervise: unknown argument ${unknown.join(' ')}; the only valid option is --detach\n`);
    return 2;
  }
  const detach = args.includes('--detach');
  const running = await greet(layout);
  if (running !== null) {
    process.stderr.write(`supervise: already running (process ${running.pid}, version ${running.version})\n`);
    return detach ? 0 : 1;
  }
  return detach ? startDetached(layout) : supervise(layout);
}

/** Null when no supervisor answers. */
export async function greet(layout: NodeLayout): Promise<{ version: string; pid: number } | null> {
  try {
    using client = await connectSocket<SupervisorControl>(layout.supervisorSocket, {}, 5_000);
    return await client.remote.hello();
  } catch {
    return null;
  }
}

/** Starts a supervisor in its own session. Resolves to 0 when it answers. */
export async function startDetached(
  layout: NodeLayout,
  command: readonly string[] = ownCommand('supervise'),
): Promise<number> {
  const [program = '', ...args] = command;
  const child = withSupervisorLog(layout, (log) =>
    spawn(program, args, { detached: true, stdio: ['ignore', log, log], cwd: '/' }),
  );
  let ended: string | null = null;
  child.once('exit', (code) => (ended = `it exited with code ${code ?? 'unknown'}`));
  child.once('error', (error) => (ended = error.message));
  child.unref();
  const end = monotonicMs() + DETACH_DEADLINE_MS;
  while (monotonicMs() < end && ended === null) {
    if ((await greet(layout)) !== null) return 0;
    await sleep(50);
  }
  process.stderr.write(
    `supervise: the supervisor did not start: ${ended ?? 'no response'}. See ${supervisorLog(layout)}.\n`,
  );
  return 1;
}

function serviceCommands(
  layout: NodeLayout,
  log: ReturnType<typeof eventLog>,
): Record<ServiceName, (lastExit: number | null) => ServiceCommand> {
  return {
    engine: (lastExit) => {
      if (restoreMissingConf(layout, log) === null) {
        return { kind: 'idle', reason: `this node is not in a cluster: ${layout.corosyncConf} does not exist` };
      }
      if (readLeftCluster(layout) !== null) return { kind: 'idle', reason: 'this node has left its cluster' };
      if (findHold(layout) !== null) return { kind: 'idle', reason: HELD };
      if (preferredEngine(layout) !== 'corosync')
        return { kind: 'idle', reason: 'the cluster engine runs inside pmxcfs' };
      if (lastExit === 0) joinWithoutVersion(layout, log);
      // `exec` replaces the shell by Corosync, so that signals reach it.
      return {
        kind: 'run',
        command: ['/bin/sh', '-c', '"$@" && exec corosync -f', 'engine', ...ownCommand('prepare')],
      };
    },
    pmxcfs: () => ({ kind: 'run', command: ownCommand('pmxcfs', '--foreground') }),
    qdevice: () => {
      const text = preferredEngine(layout) === 'corosync' ? localConf(layout).read() : null;
      if (text === null || deviceOf(text) === null)
        return { kind: 'idle', reason: 'no Corosync quorum device is configured in corosync.conf' };
      mkdirSync('/run/corosync-qdevice', { recursive: true, mode: 0o770 });
      return { kind: 'run', command: ['corosync-qdevice', '-f'] };
    },
    witness: () =>
      qdeviceClusters(layout).length === 0
        ? { kind: 'idle', reason: 'this host is not a QDevice' }
        : { kind: 'run', command: ownCommand('witness', 'serve') },
    guests: () =>
      readGuestsNote(layout) === null
        ? { kind: 'idle', reason: 'this node has no guests' }
        : { kind: 'run', command: ownCommand('guests') },
    metrics: () =>
      readMetricsPort(layout) === null
        ? { kind: 'idle', reason: 'the metrics endpoint is disabled' }
        : { kind: 'run', command: ownCommand('metrics') },
    pacemaker: () =>
      hasPacemakerNote(layout) && preferredEngine(layout) === 'corosync'
        ? { kind: 'run', command: PACEMAKER_COMMAND }
        : { kind: 'idle', reason: 'Pacemaker manages no resources on this node' },
  };
}

/** Pacemaker ends only after all its resources have stopped or moved to other nodes, which may take long. */
const PACEMAKER_TIMES = { ...USUAL_TIMES, killAfterMs: 600_000 };

async function supervise(layout: NodeLayout): Promise<number> {
  const log = eventLog(layout, 'supervisor');
  const command = serviceCommands(layout, log);
  const keepers: Record<ServiceName, ServiceKeeper> = {
    engine: new ServiceKeeper('engine', command.engine, log),
    pmxcfs: new ServiceKeeper('pmxcfs', command.pmxcfs, log),
    qdevice: new ServiceKeeper('qdevice', command.qdevice, log),
    witness: new ServiceKeeper('witness', command.witness, log),
    guests: new ServiceKeeper('guests', command.guests, log),
    metrics: new ServiceKeeper('metrics', command.metrics, log),
    pacemaker: new ServiceKeeper('pacemaker', command.pacemaker, log, PACEMAKER_TIMES),
  };
  mkdirSync(layout.run, { recursive: true });
  const clients = new Set<Socket>();
  let end = (): void => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  let stopping: Promise<void> | null = null;
  const shutdown = (): Promise<void> =>
    (stopping ??= (async () => {
      // Move resources to other nodes where possible. Pacemaker stops the rest, and needs the tree for that.
      if (keepers.pacemaker.state().state === 'running')
        await beforeShutdown({ clock: nodeClock, node: layout.hostname, log }, () => undefined);
      await keepers.pacemaker.stop();
      await keepers.guests.stop();
      // pmxcfs first: it uses the engine, and unmounting must not wait for an engine that has ended.
      await keepers.pmxcfs.stop();
      await keepers.qdevice.stop();
      await keepers.witness.stop();
      await keepers.engine.stop();
      await keepers.metrics.stop();
      log('info', 'the supervisor has stopped');
    })());

  const control: SupervisorControl = {
    hello: () => ({ version: agentVersion(), pid: process.pid }),
    services: () => {
      const others = [keepers.qdevice, keepers.witness, keepers.guests, keepers.metrics].map((one) => one.state());
      return [keepers.engine.state(), keepers.pmxcfs.state(), ...others.filter(({ state }) => state !== 'stopped')];
    },
    start: async (name) => keeper(keepers, name).start(),
    stop: (name) => keeper(keepers, name).stop(),
    restart: async (name) => {
      await keeper(keepers, name).stop();
      keeper(keepers, name).start();
    },
    shutdown: async () => {
      await shutdown();
      // After the answer has been sent.
      setImmediate(end);
    },
  };
  const server = await listen(layout.supervisorSocket, (socket) => {
    clients.add(socket);
    socket.once('close', () => clients.delete(socket));
    const channel = jsonLines(socket, socket, () => {
      rpc.$close();
      socket.destroy();
    });
    const rpc = createBirpc<object, SupervisorControl>(control, channel);
  });
  const pidFile = join(layout.run, 'supervisor.pid');
  writeFileSync(pidFile, `${process.pid}\n`);
  // These signals mean that the machine shuts down, so the guests stop too. An upgrade calls `shutdown` instead, and the guests
  // go on.
  let ending: Promise<void> | null = null;
  const endWithGuests = async (): Promise<void> => {
    if (readGuestsNote(layout) !== null) await runToEnd(ownCommand('guests', 'shutdown'));
    await shutdown();
    end();
  };
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => void (ending ??= endWithGuests()));
  process.on('SIGHUP', () => undefined);

  log('info', `the supervisor has started, version ${agentVersion()}`);
  const overdue = putBackOverdue(layout);
  if (overdue !== null) log('warning', overdue);
  keepers.engine.start();
  keepers.pmxcfs.start();
  keepers.qdevice.start();
  keepers.witness.start();
  keepers.guests.start();
  keepers.metrics.start();
  keepers.pacemaker.start();
  await ended;
  server.close();
  rmSync(pidFile, { force: true });
  rmSync(layout.supervisorSocket, { force: true });
  // Let answers arrive for up to half a second.
  const flushed = setTimeout(() => clients.forEach((socket) => socket.destroy()), 500);
  await Promise.all([...clients].map((socket) => new Promise<void>((resolve) => socket.end(() => resolve()))));
  clearTimeout(flushed);
  return 0;
}

function runToEnd([program = '', ...args]: readonly string[]): Promise<void> {
  return new Promise((resolve) => {
    const child = spawn(program, args, { stdio: ['ignore', 'inherit', 'inherit'] });
    child.once('error', () => resolve()).once('close', () => resolve());
  });
}

function keeper(keepers: Record<ServiceName, ServiceKeeper>, name: ServiceName): ServiceKeeper {
  if (!Object.hasOwn(keepers, name))
    throw new Error(`unknown service ${String(name)}. Valid services: ${Object.keys(keepers).join(', ')}`);
  return keepers[name];
}

/** `greet` got no answer before, so an existing socket file is left over from a crash. */
function listen(path: string, onClient: (socket: Socket) => void): Promise<Server> {
  rmSync(path, { force: true });
  return new Promise((resolve, reject) => {
    const mask = process.umask(0o077);
    const server = createServer(onClient);
    server.once('error', reject);
    server.listen(path, () => {
      process.umask(mask);
      resolve(server);
    });
  });
}
