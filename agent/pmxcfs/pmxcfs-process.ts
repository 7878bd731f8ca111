/** A running pmxcfs: connects store, replica, mount and control socket. */
import { setFlagsFromString } from 'node:v8';
import type { EngineStatus, GroupEngine } from '../core/engine/engine.ts';
import { tellReady } from '../os/service-ready.ts';
import type { EngineInPmxcfs } from '../os/engine-in-pmxcfs.ts';
import type { NodeLayout } from '../os/layout.ts';
import { localConf } from '../os/local-conf.ts';
import { takeRestart } from '../os/planned-restart.ts';
import { processorShare } from '../os/processor-share.ts';
import { regularly } from '../os/regularly.ts';
import type { ReplicaImage } from '../core/replica/types.ts';
import type { NodeId } from '../core/totem/ids.ts';
import { EMPTIED_FILE } from '../core/tree/own-files.ts';
import type { Tree } from '../core/tree/tree.ts';
import { LIMITS, type AnyOperation } from '../core/tree/types.ts';
import { messageOf } from '../core/result.ts';
import { CheckedTree, CONF, type CheckedErrno, type ConfAttempt } from './checked-tree.ts';
import type { FileSystemStatus, LinkControl } from '../core/pmxcfs/control.ts';
import { ControlServer, treeCalls, type ControlPort } from './control-server.ts';
import { EmptiedWatch } from './emptied-watch.ts';
import { FuseMount, type MountPort } from './fuse/fuse-mount.ts';
import { FORMAT, takeHandedOver, writeHandedOver } from './fuse/handover.ts';
import { takeFromKeeper } from './fuse/mount-keeper.ts';
import { whyNoMount } from './fuse/mountpoint.ts';
import { HistoryArchive, historyFolder } from './history/archive.ts';
import { HistoryRecorder } from './history/recorder.ts';
import { watchTurns } from './missed-turns.ts';
import { PausedWrites } from './paused-writes.ts';
import { hasTakenPart, noteTookPart, replaceMissing } from './store/restore.ts';
import { countUp, reasonOfEnd } from './standstill.ts';
import { StatusGroup } from './status-group.ts';
import { BackupSchedule } from './store/backup-schedule.ts';
import { StoreThread } from './store/store-thread.ts';
import { StoreMonitor } from './store-monitor.ts';
import { TreeService, type Withdraw } from './tree-service.ts';
import { V8Options } from './v8-options.ts';
import { WarmUp } from './warm-up.ts';
import { quorateWithTree } from './quorate.ts';
import { membersFile } from './virtual/formats.ts';
import { VirtualFiles, type VirtualPart } from './virtual/virtual-files.ts';

/** The mount point cannot be used. */
export class MountRefused extends Error {
  override readonly name = 'MountRefused';
}

type Log = (severity: 'info' | 'notice' | 'warning' | 'error', message: string) => void;

export interface PmxcfsOptions {
  readonly layout: NodeLayout;
  readonly self: NodeId;
  /** Null in local mode. */
  readonly engine: GroupEngine | null;
  /** For the control socket. */
  readonly ownEngine: EngineInPmxcfs & Partial<LinkControl>;
  readonly log: Log;
  /** corosync.conf in the tree may have changed; `read` returns it. */
  readonly confChanged: (read: () => string | null) => void;
  /** A path of the tree was changed by any node; '' for all of them. */
  readonly treeChanged: (path: string) => void;
  /** A merge has replaced the database, whose copy is `file`. */
  readonly setAside?: (file: string, hasAcknowledged: boolean) => void;
  /** Why a text must not replace the tree's corosync.conf (`present`), or null. */
  readonly refusesConf: (text: string, present: string | null) => string | null;
  /** A program has written corosync.conf on this node, or tried to. */
  readonly confWritten: (attempt: ConfAttempt) => void;
  /** Logs each operation of the mount. */
  readonly debug: boolean;
}

export class PmxcfsProcess {
  readonly #options: PmxcfsOptions;
  readonly #store: StoreThread;
  readonly #service: TreeService;
  readonly #control: ControlServer;
  readonly #checkedTree: CheckedTree;
  readonly #statusGroup: StatusGroup;
  readonly #stores: StoreMonitor;
  /** Null in local mode. */
  readonly #emptied: EmptiedWatch | null;
  readonly #backups: BackupSchedule;
  readonly #history: HistoryRecorder;
  readonly #pausedWrites = new PausedWrites(() => this.#mount?.setWritable(this.#service.status().accepting));
  readonly #v8 = new V8Options(setFlagsFromString);
  readonly #share = processorShare();
  readonly #endTicks = regularly(1_000, () => {
    this.#v8.used(this.#share());
    this.#emptied?.tick();
  });
  readonly #warmUp = new WarmUp(
    () => this.#options.engine?.status().members.length ?? 1,
    (operation, done) => {
      this.#v8.wrote(0);
      this.#service.submit(operation, done);
    },
  );
  readonly #virtual: VirtualFiles;
  readonly #running = countUp();
  readonly #startTimeS = Math.floor(Date.now() / 1000);
  readonly #endTurns = watchTurns((severity, message) => this.#log(severity, message));
  #mount: FuseMount | null = null;
  #whyNoMount = 'it is not mounted yet';
  #membersText = '';
  #membersVersion = 0;
  #accepting: boolean | null = null;
  #keyValues: Readonly<Record<string, Readonly<Record<string, number>>>> = {};
  #debug: boolean;
  #backupFailure: string | null = null;
  #confRefused: FileSystemStatus['confRefused'];
  #fail: (reason: string) => void = () => undefined;
  /** The calls of the control socket, for code of this process. */
  readonly calls: ReturnType<typeof treeCalls>;
  /** Resolves when this process cannot go on, with the reason. */
  readonly fault: Promise<string>;

  /** Mounts where this node can have a mount. Rejects with the reason, and then leaves nothing behind. */
  static async start(options: PmxcfsOptions): Promise<PmxcfsProcess> {
    const { layout, engine, log } = options;
    if (engine !== null && replaceMissing(layout.home, layout.treeState))
      log('warning', `the database in ${layout.treeState} is missing: this node resynchronizes from the others`);
    const { store, image } = await StoreThread.open(layout.treeState);
    let started: PmxcfsProcess | null = null;
    try {
      started = new PmxcfsProcess(options, store, image);
      await started.#open();
      return started;
    } catch (error) {
      if (started === null) await store.close();
      else await started.close();
      throw error;
    }
  }

  private constructor(options: PmxcfsOptions, store: StoreThread, image: ReplicaImage) {
    const { layout, self, engine } = options;
    const log: Log = (severity, message) => this.#log(severity, message);
    this.#options = options;
    this.#debug = options.debug;
    this.#store = store;
    this.#virtual = new VirtualFiles(this.#startTimeS);
    this.fault = new Promise((resolve) => (this.#fail = resolve));
    this.#service = new TreeService({
      store,
      image,
      self,
      engine,
      events: {
        changed: (change, writer) => {
          if (change.paths.length > 0) {
            this.#warmUp.changed();
            this.#backups.noteChange();
            this.#v8.wrote(change.put.reduce((bytes, { node }) => bytes + node.data.length, 0));
          }
          this.#virtual.noteChange(this.#service.tree, change.paths);
          this.#checkedTree.changed(change);
          this.#history.changed(change, writer);
          this.#mount?.changed(change, writer === self);
          for (const path of change.paths) this.#changed(path);
          if (change.paths.includes(EMPTIED_FILE)) this.#emptied?.status();
          if (!change.paths.includes(CONF)) return;
          this.#confRefused = undefined;
          this.#confChanged();
        },
        replaced: (tree) => {
          this.#emptied?.replaced();
          this.#backups.noteChange(true);
          this.#virtual.noteAll(tree);
          this.#checkedTree.replaced();
          this.#history.replaced(tree);
          this.#mount?.replaced(tree);
          this.#changed('');
          this.#confChanged();
        },
        setAside: (file, hasAcknowledged) => options.setAside?.(file, hasAcknowledged),
        status: (status) => {
          this.#pausedWrites.noteAccepting(status.accepting);
          this.#mount?.setWritable(status.accepting || this.#pausedWrites.isPaused);
          const { writability } = status;
          if (engine !== null && status.synced) noteTookPart(layout.home);
          this.#stores.update();
          this.#logWritability(this.status());
          this.#setMembers(engine?.status() ?? null);
          this.#control.statusChanged(this.status());
          if (writability.kind === 'writable') this.#confChanged();
          if (engine !== null && writability.kind === 'writable') this.#warmUp.begin();
        },
        log,
        fault: (reason) => this.#fail(reason),
      },
    });
    const archive = new HistoryArchive(historyFolder(layout.treeState));
    this.#history = new HistoryRecorder(this.#service.tree, {
      append: (versions, nowMs) => archive.append(versions, nowMs),
      nameOf: (node) => this.#nameOf(node),
      now: () => Date.now(),
      warn: (text) => this.#log('warning', text),
    });
    const port: ControlPort = {
      hostname: layout.hostname,
      startTimeS: this.#startTimeS,
      tree: () => this.#service.tree,
      status: () => this.status(),
      virtual: (name) => this.#virtual.contents(name, this.#service.tree),
      submit: (operation, done) => this.#checkedTree.submit(operation, done),
      submitUnchecked: (operation, done) => this.#service.submit(operation, done),
    };
    this.calls = treeCalls(port);
    this.#control = new ControlServer(layout.fileSystemSocket, port, {
      ...options.ownEngine,
      reportCopy: () => this.#service.reportCopy(),
      preferCopy: (choice) => this.#service.preferCopy(choice),
      pollStores: async () => {
        await this.#statusGroup.poll();
        this.#stores.update();
      },
      membership: () => (engine === null ? null : quorateWithTree(engine.status(), this.status())),
    });
    this.#checkedTree = new CheckedTree({
      tree: () => this.#service.tree,
      submit: (operation, done) => this.#service.submit(operation, done),
      refusesConf: (text, present) => (engine === null ? null : options.refusesConf(text, present)),
      confWritten: (attempt) => {
        options.confWritten(attempt);
        if (attempt.refusal === null) return;
        const reason = attempt.refusal;
        this.#confRefused = { reason, timeMs: Date.now() };
        this.#log('error', `a change to corosync.conf in /etc/pve was rejected: ${reason}`);
        this.#control.statusChanged(this.status());
      },
      now: () => performance.now(),
    });
    this.#statusGroup = new StatusGroup({
      hostname: layout.hostname,
      self,
      engine,
      changed: ({ log, rrd, keyValues }) => {
        if (log !== null) this.#setVirtual({ kind: 'text', name: '.clusterlog', text: log });
        this.#setVirtual({ kind: 'text', name: '.rrd', text: rrd });
        this.#keyValues = keyValues;
        this.#setFacts();
      },
    });
    this.#backups = new BackupSchedule({
      store,
      canBackUp: () => this.#service.writeFailure === null,
      failed: (reason) => {
        this.#backupFailure = reason;
        if (reason !== null)
          log('warning', `the database could not be backed up: ${reason}. /etc/pve is not affected.`);
        this.#control.statusChanged(this.status());
      },
      now: () => performance.now(),
    });
    this.#emptied =
      engine &&
      new EmptiedWatch({
        wasMember: hasTakenPart(layout.home),
        tree: () => this.#service.tree,
        isSynced: () => this.#service.status().synced,
        // EmptiedWatch may submit from inside a TreeService callback. TreeService is not reentrant, so the write is deferred.
        submit: (operation, done) => queueMicrotask(() => this.#service.submit(operation, done)),
        listBackups: () => store.listBackups(),
        localConf: localConf(layout).read,
        log: (message) => log('error', message),
        changed: () => this.#control.statusChanged(this.status()),
      });
    this.#stores = new StoreMonitor({
      layout,
      engine,
      store,
      service: this.#service,
      group: this.#statusGroup,
      // Writes to a deleted file would not survive a restart. The backup at the stop saves what the open file has.
      deleted: () => {
        this.#backups.noteChange();
        this.#fail(`the database in ${layout.treeState} was deleted or replaced: pmxcfs is restarting`);
      },
      changed: () => this.#control.statusChanged(this.status()),
    });
    this.#virtual.noteAll(this.#service.tree);
  }

  /** Logs to this node's events and to the cluster's log. */
  #log(severity: Parameters<Log>[0], message: string): void {
    this.#options.log(severity, message);
    this.#statusGroup.note(severity, message);
  }

  #nameOf(node: number): string {
    const { engine, self, layout } = this.#options;
    if (node === self) return layout.hostname;
    return engine?.status().members.find(({ nodeId }) => nodeId === node)?.name ?? `node ${node}`;
  }

  #changed(path: string): void {
    this.#control.changed(path);
    this.#options.treeChanged(path);
  }

  /** The present tree with its lineage. It changes with the next operation. */
  state(): TreeService['header'] & { readonly tree: Tree } {
    return { ...this.#service.header, tree: this.#service.tree };
  }

  status(): FileSystemStatus {
    const { accepting, writability, synced, version } = this.#service.status();
    const { tree } = this.#service;
    const stores = this.#stores.health;
    const emptied = this.#emptied?.status() ?? null;
    return {
      mode: this.#options.engine === null ? 'local' : 'cluster',
      pid: process.pid,
      mount:
        this.#mount === null
          ? { kind: 'none', reason: this.#whyNoMount }
          : { kind: 'mounted', at: this.#mount.at, handover: FORMAT },
      writability: this.#stores.explain(writability),
      accepting,
      synced,
      ...(stores !== null && { stores }),
      ...(emptied !== null && { emptied }),
      ...(this.#service.isPreferred && { isPreferred: true }),
      ...(this.#backupFailure !== null && { backupFailure: this.#backupFailure }),
      version,
      entries: tree.entries,
      bytes: tree.bytes,
      limits: { entries: LIMITS.entries, bytes: LIMITS.bytes },
      ...(this.#confRefused === undefined ? {} : { confRefused: this.#confRefused }),
    };
  }

  async close(): Promise<void> {
    const { layout } = this.#options;
    this.#endTurns();
    this.#endTicks();
    this.#stores.close();
    this.#pausedWrites.resume();
    const handsOver = this.#mount?.leaveToKeeper(layout) === true;
    // The mount first: it must submit no more operations.
    if (handsOver) await this.#mount?.pause();
    else await this.#closeMount();
    this.#checkedTree.close();
    await this.#statusGroup.close();
    await this.#service.close();
    await this.#history.close();
    await this.#backups.close();
    if (handsOver) {
      const state = this.#mount?.handOver() ?? null;
      if (state === null) await this.#closeMount();
      else writeHandedOver(layout, state);
    }
    this.#control.close();
    await this.#store.close();
    // Not before the thread that checks it has ended: it would unmount what the next process mounts.
    this.#running.end();
  }

  async #closeMount(): Promise<void> {
    await this.#mount?.close();
    this.#mount = null;
  }

  async #open(): Promise<void> {
    const { layout, engine } = this.#options;
    this.#setMembers(engine?.status() ?? null);
    engine?.onStatus((status) => this.#setMembers(status));
    const why = whyNoMount(layout.root);
    if (why === null) {
      this.#mount = await this.#openMount();
      // The first requests are served as soon as this function waits for anything: they must find a tree that takes writes.
      const { accepting } = this.#service.status();
      if (takeRestart(layout) && !accepting) {
        this.#pausedWrites.pause();
        this.#pausedWrites.noteAccepting(false);
      }
      this.#mount.setWritable(accepting || this.#pausedWrites.isPaused);
      await this.#store.watch(this.#running.count, layout.mountPoint);
      this.#setMembers(engine?.status() ?? null, true);
      if (this.#debug) this.#setVirtual({ kind: 'debug', on: true });
    } else this.#whyNoMount = why;
    await this.#control.listen();
    tellReady();
    const where = why === null ? `mounted at ${layout.mountPoint}` : `not mounted: ${why}`;
    this.#log('notice', `pmxcfs is running in ${engine === null ? 'local' : 'cluster'} mode, ${where}`);
    this.#backups.start();
    this.#stores.start();
    await this.#service.start();
    await this.#statusGroup.start();
  }

  /** Goes on with the mount of the former process, where that was kept. Rejects with MountRefused. */
  async #openMount(): Promise<FuseMount> {
    const { layout } = this.#options;
    const port: MountPort = {
      hostname: layout.hostname,
      tree: () => this.#service.tree,
      virtual: (name) => this.#virtual.contents(name, this.#service.tree),
      submit: (operation, done, caller) => this.#submit(operation, done, caller),
      together: (work) => {
        const { engine } = this.#options;
        if (engine?.together === undefined) work();
        else engine.together(work);
      },
      debug: (on) => {
        this.#debug = on;
        this.#virtual.take({ kind: 'debug', on });
      },
      warn: (text) => this.#log('warning', text),
      lost: (reason) => this.#fail(`the mount was lost: ${reasonOfEnd(this.#running.count) ?? reason}`),
    };
    try {
      const state = takeHandedOver(layout);
      const fd = state === null ? null : await takeFromKeeper(layout);
      const kept = state === null || fd === null ? null : FuseMount.takeOver(layout.mountPoint, port, fd, state);
      return kept ?? FuseMount.open(layout.mountPoint, port);
    } catch (error) {
      throw new MountRefused(messageOf(error), { cause: error });
    }
  }

  /** This node is about to change its engine: writes wait until the tree accepts them again. */
  pauseWrites(): void {
    this.#pausedWrites.pause();
  }

  #submit(operation: AnyOperation, done: (errno: CheckedErrno | null) => void, caller: number | null): Withdraw {
    return this.#pausedWrites.submit(() => this.#submitNow(operation, done, caller));
  }

  #submitNow(operation: AnyOperation, done: (errno: CheckedErrno | null) => void, caller: number | null): Withdraw {
    if (!this.#debug) return this.#checkedTree.submit(operation, done, caller);
    const begun = performance.now();
    const text = describe(operation, this.#service.tree);
    const say = (errno: CheckedErrno | null): void => {
      const took = (performance.now() - begun).toFixed(1);
      this.#options.log('info', `${text}: ${errno ?? 'done'} after ${took} ms`);
      done(errno);
    };
    return this.#checkedTree.submit(operation, say, caller);
  }

  #setVirtual(part: VirtualPart): void {
    this.#virtual.take(part);
    this.#mount?.virtualChanged();
    if (part.kind === 'text') this.#control.changed(part.name);
  }
  #setFacts(): void {
    const facts = { clusterInfo: this.#membersVersion, keyValues: this.#keyValues };
    this.#setVirtual({ kind: 'facts', facts });
  }

  /** Logs only real changes: while the members agree after a change of the ring, writes wait and are not refused. */
  #logWritability({ accepting = false, writability }: FileSystemStatus): void {
    if (accepting === this.#accepting) return;
    this.#accepting = accepting;
    if (accepting) this.#log('notice', '/etc/pve is writable');
    else if (writability.kind === 'read-only') this.#log('warning', `/etc/pve is read-only. ${writability.reason}`);
  }

  #setMembers(engine: EngineStatus | null, force = false): void {
    const { hostname } = this.#options.layout;
    const { accepting } = this.#service.status();
    const status = engine === null ? null : quorateWithTree(engine, { accepting, mode: 'cluster' });
    const text = membersFile(hostname, status, 0);
    if (text === this.#membersText && !force) return;
    if (text !== this.#membersText) this.#membersVersion += 1;
    this.#membersText = text;
    this.#setVirtual({ kind: 'text', name: '.members', text: membersFile(hostname, status, this.#membersVersion) });
    this.#setFacts();
  }

  #confChanged(): void {
    const read = (): string | null => {
      const found = this.#service.tree.find(CONF);
      return found.ok && found.value.kind === 'file' ? Buffer.from(found.value.data).toString('utf8') : null;
    };
    this.#service.whenAnswered(() => this.#options.confChanged(read));
  }
}

/** The operation for the debugging log, without contents. */
function describe(operation: AnyOperation, tree: Tree): string {
  if (operation.kind === 'conditional') return describe(operation.operation, tree);
  const { kind } = operation;
  if (operation.kind === 'rename') return `${kind} ${operation.from} to ${operation.to}`;
  if (operation.kind === 'sync') return kind;
  const target = 'path' in operation ? operation.path : operation.target;
  return `${kind} ${typeof target === 'number' ? (tree.pathOf(target) ?? target) : target}`;
}
