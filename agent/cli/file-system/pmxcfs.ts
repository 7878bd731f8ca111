/**
 * `pmxcfs [-l] [-f] [-d]`: keeps this node's replica of the tree and mounts it; in local mode without corosync.conf.
 * `pmxcfs check` and `pmxcfs restore`: see pmxcfs-store.ts.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import {
  closeSync,
  existsSync,
  fstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  unlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { CommanderError } from 'commander';
import { BUNDLED } from '../../core/conf/engines.ts';
import { nodeFindings } from '../../core/health/node/machine.ts';
import { regularly } from '../../os/regularly.ts';
import { until, withinOr } from '../../os/wait.ts';
import { ownTree } from '../../node/tree/own-tree.ts';
import { LinkKeeper, READ_EVERY_MS } from '../../metrics/keep-link-history.ts';
import { forgetLinkHistory, rowWriter } from '../../metrics/link-history-files.ts';
import { openDoor } from '../../probe/door.ts';
import { keepCode, returnSpareMemory } from '../../os/spare-memory.ts';
import { hasOwnConf, joinDisk } from '../../node/join-note.ts';
import { removeFirewall } from '../../changes/firewall/open-firewall.ts';
import { openFollower, type OpenFollower } from '../../changes/follow-changes.ts';
import { followCopies, releaseAllCopies, type CopyFollower } from '../../changes/set-aside/publish-copies.ts';
import { ownCommand } from '../../os/program.ts';
import { forgetConfRecord } from '../../node/conf-record.ts';
import { prepareEngine, restoreMissingConf } from '../../rollout/last-good/prepare-engine.ts';
import { openTasks, type OpenTasks } from '../../rollout/task-log/open-tasks.ts';
import { followArrivals, type ArrivalFollower } from '../../guests/service/follow-arrivals.ts';
import { followKeys, type KeyFollower } from '../../node/ssh/follow-keys.ts';
import { localAddresses } from '../../node/network.ts';
import { nodeFiles } from '../../node/node-files.ts';
import { whyNotInTree } from '../../changes/edit-conf/conf-refusal.ts';
import { knownConfs, openTrial } from '../../rollout/trial-disk.ts';
import { connectSocket } from '../../os/socket-client.ts';
import { NO_ENGINE, type EngineInPmxcfs } from '../../os/engine-in-pmxcfs.ts';
import { preferEngine, preferredEngine } from '../../os/engine-preference.ts';
import { isLiving } from '../../os/process-state.ts';
import { openServices } from '../../os/services.ts';
import { forgetLeftCluster, readLeftCluster } from '../../node/left-cluster/left-cluster.ts';
import { disableSharedStorages } from '../../changes/remove/leave-alone.ts';
import { copyTree, keepOwnFiles, setClusterFilesAside } from '../../node/left-cluster/separate.ts';
import { withdrawNotice } from '../../node/left-cluster/take-notice.ts';
import { SwitchableEngine } from '../../engine/switchable-engine.ts';
import { listedNodes, localNode } from '../../core/engine/settings.ts';
import { eventLog } from '../../os/event-log.ts';
import type { FileSystemControl } from '../../core/pmxcfs/control.ts';
import { MountRefused, PmxcfsProcess } from '../../pmxcfs/pmxcfs-process.ts';
import { StoreDamaged, StoreHeld } from '../../pmxcfs/store/store.ts';
import { migrateBeforeTree, migrateWithTree } from '../../migrations/list.ts';
import { whyForeign } from '../../os/check-owner.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { nodeId, type NodeId } from '../../core/totem/ids.ts';
import { announceToKeeper } from '../../pmxcfs/fuse/mount-keeper.ts';
import { messageOf } from '../../core/result.ts';
import { LoadMeter } from '../../os/load.ts';
import { monotonicMs } from '../../os/monotonic.ts';
import { machineFacts } from '../../inspect/machine.ts';
import { openCorosync } from '../../engine/corosync/corosync-engine.ts';
import { RestartingEngine } from '../../engine/bundled/restarting-engine.ts';
import { startRing } from '../../rollout/last-good/start-ring.ts';
import { pmxcfsProgram, type PmxcfsActions, type ServeOptions } from './pmxcfs-program.ts';
import { checkFile, restore } from './pmxcfs-store.ts';

const STDERR = 2;
/** The command waits as long as systemd does for a living process in the background to serve. */
const START_MS = 300_000;
/** How long a service waits for the end of the process before it. */
const ENDING_MS = 10_000;

/** `check` and `restore` use 3 for a missing database. */
const EXIT = { good: 0, failed: 1, usage: 2, running: 4, damaged: 5, mount: 6, notRoot: 7, foreign: 8 } as const;
/** Set for the process in the background, which closes standard error once it serves. */
const IN_BACKGROUND = 'RINGMASTER_IN_BACKGROUND';

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  let code: number = EXIT.good;
  const actions: PmxcfsActions = {
    serve: (options) => serve(args, options, layout),
    check: (file) => checkFile(file, layout),
    restore: (file, options) => restore(file, options, layout),
  };
  try {
    await pmxcfsProgram(actions, (exitCode) => (code = exitCode)).parseAsync(args, { from: 'user' });
    return code;
  } catch (error) {
    if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.good : EXIT.usage;
    throw error;
  }
}

async function serve(args: readonly string[], options: ServeOptions, layout: NodeLayout): Promise<number> {
  if (layout.root === '' && process.getuid?.() !== 0) {
    process.stderr.write('pmxcfs: root privileges are required to mount /etc/pve\n');
    return EXIT.notRoot;
  }
  // The process that starts the one in the background has checked this already.
  const foreign = process.env[IN_BACKGROUND] === undefined ? whyForeign(layout) : null;
  if (foreign !== null) {
    process.stderr.write(`pmxcfs: ${foreign}\n`);
    return EXIT.foreign;
  }
  const running = await servedBy(layout);
  if (running !== null && !(await endsSoon(running))) {
    process.stderr.write(`pmxcfs: already running (process ${running})\n`);
    return EXIT.running;
  }
  if (options.foreground !== true && options.debug !== true) return inBackground(args, layout);
  // The mount has one name for its lifetime, and a renaming restarts pmxcfs (changes/addresses-and-names/renaming.ts).
  return inForeground(options, { ...layout, hostname: layout.hostname });
}

/**
 * The manual of Proxmox VE has `killall pmxcfs` right before `systemctl start pve-cluster`: the former process may still be
 * ending then. A person at a terminal gets the answer at once.
 */
async function endsSoon(pid: number): Promise<boolean> {
  if (process.env['NOTIFY_SOCKET'] === undefined) return false;
  return until(() => !existsSync(`/proc/${pid}`), ENDING_MS, 50);
}

/** `killall pmxcfs` finds a process by this name, which would be that of Node. */
function takeName(): void {
  try {
    writeFileSync('/proc/self/comm', 'pmxcfs');
  } catch {
    // There is no such file on other systems than Linux.
  }
}

/** The machine may have changed while the node was off. The node starts all the same. */
async function logMachineFaults(layout: NodeLayout, conf: string, log: ReturnType<typeof eventLog>): Promise<void> {
  for (const { summary } of nodeFindings(null, await machineFacts(layout, conf))) log('warning', summary);
}

async function inForeground(options: ServeOptions, layout: NodeLayout): Promise<number> {
  takeName();
  announceToKeeper(layout);
  const log = eventLog(layout, 'pmxcfs');
  await endBrokenJoin(layout, log);
  const isSeparating = readLeftCluster(layout)?.state === 'separating';
  if (isSeparating) {
    copyTree(layout);
    // Its unit would start Corosync at the next boot. Without the package there is nothing to stop.
    await openServices(layout, () => preferredEngine(layout))
      .stop('qdevice')
      .catch(() => undefined);
    const pacemaker = await import('../../pacemaker/pacemaker.ts');
    if (pacemaker.hasConfiguration())
      await pacemaker
        .leavePacemaker(openServices(layout, () => preferredEngine(layout)))
        .catch((error: unknown) => log('error', `Pacemaker could not be stopped: ${messageOf(error)}`));
    setClusterFilesAside(layout);
  }
  const conf = options.local === true ? null : restoreMissingConf(layout, log);
  const clustered = conf !== null;
  if (clustered && openTrial(layout) === null) void logMachineFaults(layout, conf, log);
  if (!clustered && options.local !== true)
    for (const remove of [removeFirewall, forgetLinkHistory, releaseAllCopies])
      await remove(layout).catch((error: unknown) => log('error', messageOf(error)));
  let engine: SwitchableEngine | null = null;
  let follower: OpenFollower | null = null;
  let serving: PmxcfsProcess | null = null;
  let keys: KeyFollower | null = null;
  let arrivals: ArrivalFollower | null = null;
  let copies: CopyFollower | null = null;
  let tasks: OpenTasks | null = null;
  let probeDoor: ReturnType<typeof openDoor> | null = null;
  try {
    const self = clustered ? await selfIn(layout) : nodeId(1);
    const ownEngine = clustered ? engineOfPmxcfs(layout) : null;
    engine = ownEngine?.engine ?? null;
    // Before the tree: a node that cannot open it must still roll back an unconfirmed corosync.conf in time.
    const following =
      engine &&
      openFollower(layout, {
        self: { nodeId: self, name: layout.hostname },
        engine,
        log,
        tree: ownTree(() => serving?.calls ?? null),
        holdWrites: () => serving?.pauseWrites(),
      });
    follower = following;
    migrateBeforeTree(layout, log);
    const meter = new LoadMeter(monotonicMs());
    const links = new LinkKeeper({
      read: () => engine?.readLinks() ?? null,
      load: () => meter.load(monotonicMs()),
      write: rowWriter(layout),
      log,
    });
    const pmxcfs = await PmxcfsProcess.start({
      layout,
      self,
      engine,
      ownEngine: ownEngine === null ? NO_ENGINE : { ...ownEngine, ...links.calls },
      log,
      confChanged: (read) => {
        following?.confChanged();
        // The documented way to leave a cluster: `pmxcfs -l`, then remove corosync.conf from the tree.
        if (options.local === true && read() === null) forgetConfRecord(layout);
      },
      treeChanged: (path) => {
        following?.treeChanged(path);
        tasks?.treeChanged(path);
        keys?.treeChanged(path);
        arrivals?.treeChanged(path);
        copies?.treeChanged(path);
      },
      setAside: (file, hasAcknowledged) => copies?.noteSetAside(file, hasAcknowledged),
      refusesConf: (text, present) => whyNotInTree(text, present, preferredEngine(layout), () => knownConfs(layout)),
      confWritten: (attempt) => {
        following?.confWritten(attempt);
        tasks?.confWritten(attempt);
      },
      debug: options.debug === true,
    });
    serving = pmxcfs;
    if (clustered)
      copies = followCopies({
        directory: layout.treeState,
        self: { nodeId: self, name: layout.hostname },
        tree: ownTree(() => pmxcfs.calls),
        present: () => pmxcfs.state(),
        log,
      });
    const checks = { log, regularly: following?.regularly ?? regularly };
    tasks = openTasks(layout, { tree: ownTree(() => pmxcfs.calls), engine, ...checks });
    // Not before the tree is open: a node whose database is damaged would enter and leave the ring with each attempt.
    void ownEngine?.changeEngine('start');
    if (isSeparating) await standAlone(pmxcfs, layout, log);
    keys = followKeys(
      layout,
      ownTree(() => pmxcfs.calls),
      log,
    );
    arrivals = followArrivals(
      layout,
      ownTree(() => pmxcfs.calls),
      () => openServices(layout, () => preferredEngine(layout)).start('guests'),
      log,
    );
    migrateWithTree(layout, { log, tree: ownTree(() => pmxcfs.calls) });
    if (following)
      probeDoor = openDoor({ self, files: nodeFiles(layout), answerCall: following.answerCall, ...checks });
    const endReading = clustered ? regularly(READ_EVERY_MS, () => links.look()) : null;
    keepCode();
    const endReturning = returnSpareMemory();
    if (process.env[IN_BACKGROUND] !== undefined) closeStderr();
    const signal = new Promise<void>((resolve) => {
      for (const name of ['SIGTERM', 'SIGINT'] as const) process.once(name, () => resolve());
    });
    const fault = await Promise.race([signal.then(() => null), pmxcfs.fault]);
    if (fault === null) log('info', 'pmxcfs is shutting down');
    endReturning();
    endReading?.();
    keys.close();
    arrivals.close();
    copies?.close();
    tasks.close();
    probeDoor?.close();
    await follower?.close();
    await pmxcfs.close();
    await engine?.close();
    await links.close();
    if (fault !== null) {
      log('error', fault);
      return EXIT.failed;
    }
    return EXIT.good;
  } catch (error) {
    log('error', messageOf(error));
    await follower?.close();
    await engine?.close();
    return exitOf(error);
  }
}

/** Puts the host back as it was before a join that was interrupted too early, or that is being rolled back. */
async function endBrokenJoin(layout: NodeLayout, log: ReturnType<typeof eventLog>): Promise<void> {
  const join = joinDisk(layout).read();
  const files = nodeFiles(layout);
  if (join === null || isLiving(join.process) || !(join.isGoingBack || hasOwnConf(join, files))) return;
  files.rollBackJoin();
  await openServices(layout, () => preferredEngine(layout)).engineAtBoot();
  log('notice', 'this node did not join the cluster, and its previous state was restored');
}

/** This node has left its cluster, and keeps its own files. */
async function standAlone(
  { calls }: PmxcfsProcess,
  layout: NodeLayout,
  log: ReturnType<typeof eventLog>,
): Promise<void> {
  if (readLeftCluster(layout)?.isAlone === true)
    for (const id of await disableSharedStorages(ownTree(() => calls)))
      log('notice', `the storage ${id} is disabled, because this host's former cluster may still be using it`);
  const others = await keepOwnFiles(
    ownTree(() => calls),
    layout.hostname,
  );
  preferEngine(layout, BUNDLED);
  await openServices(layout, () => BUNDLED).engineAtBoot();
  withdrawNotice(layout);
  forgetLeftCluster(layout);
  const files = others.length === 0 ? '' : `; the files of ${others.join(', ')} are backed up in ${layout.treeState}`;
  log('notice', `this node is now standalone${files}`);
}

function exitOf(error: unknown): number {
  if (error instanceof StoreHeld) return EXIT.running;
  if (error instanceof StoreDamaged) return EXIT.damaged;
  return error instanceof MountRefused ? EXIT.mount : EXIT.failed;
}

/** Programs that wait until standard error is closed (ssh does) must not wait for this process. */
function closeStderr(): void {
  closeSync(STDERR);
  // Gets the lowest free descriptor, which is that of standard error.
  openSync('/dev/null', 'w');
}

/** This node's id in corosync.conf. */
async function selfIn(layout: NodeLayout): Promise<NodeId> {
  const look = (): NodeId | undefined => {
    const { nodes } = listedNodes(readFileSync(layout.corosyncConf, 'utf8'));
    return localNode(nodes, layout.hostname, new Set(localAddresses()))?.nodeId;
  };
  const present = look();
  if (present !== undefined) return present;
  // Puts the last file that worked in place of a damaged one. Corosync has its own preparation.
  if (preferredEngine(layout) === BUNDLED) await prepareEngine(layout, eventLog(layout, 'engine'));
  const self = look();
  if (self === undefined)
    throw new Error(`this node is not listed in ${layout.corosyncConf}: no entry matches its name or addresses`);
  return self;
}

/** Starts a detached process with `--foreground` and returns when it serves. */
async function inBackground(args: readonly string[], layout: NodeLayout): Promise<number> {
  const [program = '', ...words] = ownCommand('pmxcfs', '--foreground', ...args);
  const output = openOutput(layout);
  const child = spawn(program, words, {
    detached: true,
    stdio: ['ignore', 'ignore', output],
    cwd: '/',
    env: { ...process.env, [IN_BACKGROUND]: '1' },
  });
  const code = await started(child, layout);
  process.stderr.write(readAll(output));
  closeSync(output);
  child.unref();
  return code;
}

/** An unnamed file for the output before it serves: the other end of a pipe would have to stay open. */
function openOutput(layout: NodeLayout): number {
  mkdirSync(layout.run, { recursive: true });
  const path = join(layout.run, `pmxcfs-${process.pid}.starting`);
  const fd = openSync(path, 'a+', 0o600);
  unlinkSync(path);
  return fd;
}
function readAll(fd: number): Buffer {
  const bytes = Buffer.alloc(fstatSync(fd).size);
  readSync(fd, bytes, 0, bytes.length, 0);
  return bytes;
}

/** Waits until the process serves or ends. Returns the exit code for the command. */
async function started(child: ChildProcess, layout: NodeLayout): Promise<number> {
  const ended = new Promise<number>((resolve) => child.once('exit', (code) => resolve(code ?? EXIT.failed)));
  for (const end = monotonicMs() + START_MS; monotonicMs() < end;) {
    const code = await withinOr(ended, 50, null);
    if (code !== null) return code;
    if ((await servedBy(layout)) === child.pid) return EXIT.good;
  }
  process.stderr.write(`pmxcfs is running as process ${child.pid}, but did not respond within ${START_MS / 1000} s\n`);
  return EXIT.failed;
}

/** The process that answers on the control socket, or null. (A crashed process leaves the socket's file.) */
async function servedBy(layout: NodeLayout): Promise<number | null> {
  try {
    using client = await connectSocket<FileSystemControl>(layout.fileSystemSocket, {}, 1_000);
    return (await client.remote.status()).pid;
  } catch {
    return null;
  }
}

export interface PmxcfsEngine extends EngineInPmxcfs {
  readonly engine: SwitchableEngine;
}

/**
 * Opens the distribution's Corosync, or the bundled engine within this process.
 * The bundled engine does not start before `changeEngine`.
 */
export function engineOfPmxcfs(layout: NodeLayout): PmxcfsEngine {
  const log = eventLog(layout, 'engine');
  let own: RestartingEngine | null = null;
  const engine = new SwitchableEngine((kind) => {
    own = kind === 'corosync' ? null : new RestartingEngine({ layout, log, open: () => startRing(layout, log) });
    return own ?? openCorosync(layout);
  }, preferredEngine(layout));
  return {
    engine,
    engineState: () => {
      const state = own?.state() ?? null;
      return state && { name: 'engine', pid: state.state === 'running' ? process.pid : null, ...state };
    },
    changeEngine: (verb) => own?.[verb]() ?? Promise.resolve(),
  };
}
