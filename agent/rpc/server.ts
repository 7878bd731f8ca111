/** Serves one connection of the desktop: answers its calls and sends it events. */
import { createSecretKey } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { addNodeToCluster, undoAddNode } from '../changes/join/add-node.ts';
import { endedApplies, highestVersionOn, planConf, startApply } from '../changes/edit-conf/apply.ts';
import { confirmApply, rollBackApply } from '../changes/edit-conf/end-apply.ts';
import { readApplyHealth } from '../changes/edit-conf/health/apply-health.ts';
import { createBridge, expectBridge, planBridge } from '../changes/bridge/create-bridge.ts';
import { answerReach } from '../changes/firewall/answer-reach.ts';
import { confirmFirewall, rollBackFirewall, startFirewall } from '../changes/firewall/apply.ts';
import { storedFirewall, type FirewallTrial } from '../changes/firewall/stored-rules.ts';
import { surroundingsFinder } from '../changes/firewall/open-firewall.ts';
import { firewallState } from '../changes/firewall/read-state.ts';
import { TREE_CONF } from '../node/conf-write.ts';
import { filePaths, previewArrival } from '../changes/join/belongings.ts';
import { takenNumbers } from '../guests/create/taken-numbers.ts';
import { makeNewFolder, removeFile, renameFile, writeFile } from '../changes/edit-files/edit-files.ts';
import { fileHistory, fileVersion } from '../changes/edit-files/file-history.ts';
import { FolderPages } from '../changes/edit-files/folder-pages.ts';
import { createCluster } from '../changes/create/create.ts';
import { readLinkHistory } from '../metrics/link-history-files.ts';
import { NodeEngine } from '../node/node-engine.ts';
import { lastTurnOfPmxcfs } from '../os/engine-in-pmxcfs.ts';
import { agentVersion } from '../os/program.ts';
import { installProcedure } from '../node/packages/install.ts';
import { carryOut } from '../guests/carry-out.ts';
import { refuseWithoutRoot } from '../guests/needs/prepare-node.ts';
import { haCalls } from '../changes/ha/calls.ts';
import { markStandby } from '../changes/ha/standby.ts';
import { rollingCalls } from '../changes/rolling/calls.ts';
import { RECORDS } from '../changes/set-aside/record.ts';
import { setAsideCalls } from '../changes/set-aside/review.ts';
import { storageCalls } from '../changes/storage/calls.ts';
import { storagesOf } from '../guests/guest-files.ts';
import { guestsWaiting } from '../guests/power/boot-starts.ts';
import { readDetails } from '../guests/details/read-details.ts';
import { GuestCounter } from '../guests/guests.ts';
import { openGuests } from '../guests/open-guests.ts';
import { GuestReporter } from '../guests/reports/report-guests.ts';
import { guestMaterial } from '../guests/storages/volumes.ts';
import { joinCluster } from '../changes/join/join.ts';
import { changeLive, planLiveChange } from '../changes/addresses-and-names/carry-out.ts';
import { consentOfDependents } from '../changes/dependents/ask.ts';
import { moveEngine, planMove } from '../changes/move-engine/move.ts';
import { dissolveCluster, planRemovalOf, removeNodes, standAlone } from '../changes/remove/remove-node.ts';
import { readPlan } from '../core/probe/plan.ts';
import type { HostReport } from '../core/probe/report.ts';
import { takePart } from '../probe/take-part.ts';
import { addQDevice, greetQDevice, planQDevice, removeQDevice } from '../changes/qdevice/set-up.ts';
import { expectVotes } from '../changes/engine/expect-votes.ts';
import { restartEngine } from '../changes/engine/restart-engine.ts';
import { openTrial } from '../rollout/trial-disk.ts';
import { thisNode } from '../node/this-node.ts';
import { preflightAdd, preflightJoin } from '../changes/join/preflight.ts';
import { throwIfCancelled, type Watcher } from '../core/procedure.ts';
import { checkGate, checkLocalFileSystem, checkVersions } from '../changes/check-gate.ts';
import { readStoredFinding } from '../core/health/older-findings.ts';
import { acknowledge } from '../node/acknowledged.ts';
import { keepCheckup } from '../inspect/full-check/last-checkup.ts';
import { nodeInspector } from '../inspect/inspect-node.ts';
import { TreeClient } from '../node/tree/tree-client.ts';
import { readEvents } from '../os/event-log.ts';
import { LoadMeter } from '../os/load.ts';
import type { FileSystemStatus } from '../core/pmxcfs/control.ts';
import type { NodeLayout } from '../os/layout.ts';
import { slowdownFor } from '../core/totem/crowd.ts';
import { monotonicMs } from '../os/monotonic.ts';
import { withinOr } from '../os/wait.ts';
import { FOLDER } from '../core/tree/file-calls.ts';
import type { AgentApi, AgentEvents, ConfFile, NodeReport } from './api.ts';
import { withCallEffects } from './call-effects.ts';
import { tailEvents, watchFolder } from './event-tail.ts';
import { Heartbeat } from './heartbeat.ts';
import { isMarkedAsChanging } from '../node/task-log/change-mark.ts';
import { composeReport, confFile } from './report.ts';

/** Changes within this time make one report: a membership change alone causes several. */
const COALESCE_MS = 50;
/** Each of N nodes reports on N nodes, so that those of a large cluster collect changes for longer. */
const MAX_COALESCE_MS = 1_000;
/** The state of services and files is polled, so it is at most this old unless the node is idle (heartbeat.ts). */
const REPORT_EVERY_MS = 2_000;
const MAX_REPORT_EVERY_MS = 10_000;
const FIRST_STATUS_MS = 5_000;

export interface AgentServer {
  readonly api: AgentApi;
  close(): Promise<void>;
}

/** `events` is the desktop. It gets none before it has called `watch`. */
export function agentServer(layout: NodeLayout, events: () => AgentEvents): AgentServer {
  let fileSystem: FileSystemStatus | null = null;
  let watching = false;
  let due: NodeJS.Timeout | null = null;
  let reporting = false;
  let stopTail = (): void => undefined;
  const tree = new TreeClient(layout);
  const pages = new FolderPages(tree);
  const engine = new NodeEngine(layout, () => {
    if (pace.isNews(engine.status())) soon();
  });
  const node = thisNode(layout, engine, tree, { onTrial: () => openTrial(layout) });
  const operations = new Map<string, AbortController>();
  /** The newest reports of running network tests, by operation. */
  const probes = new Map<string, readonly HostReport[]>();

  const surroundings = surroundingsFinder(layout, tree);
  const firewallTrial = (): FirewallTrial | null => storedFirewall(layout).trial;
  const inspect = nodeInspector(layout, node);
  const meter = new LoadMeter(monotonicMs());
  const guests = new GuestCounter(tree, () => soon());
  const guestPorts = openGuests(layout, node);
  const guestReporter = new GuestReporter(guestPorts);

  const report = (): Promise<NodeReport> => {
    const load = meter.load(monotonicMs());
    const counts = guests.counts(monotonicMs());
    return composeReport(node, fileSystem, inspect, {
      ...(load !== null && { load }),
      ...(counts !== null && { guests: counts }),
      ...(guests.archived.length > 0 && { archivedGuests: guests.archived }),
      guestsWaiting: guestsWaiting(layout, engine.status()),
      ...(isMarkedAsChanging(layout, Date.now()) && { isChanging: true }),
      firewallTrial,
    });
  };
  const push = async (): Promise<void> => {
    due = null;
    if (reporting) return soon();
    reporting = true;
    try {
      const made = await report();
      pace.noteReport(made, monotonicMs());
      events().report(made);
    } finally {
      reporting = false;
    }
  };
  const coalesceMs = (): number =>
    Math.min(MAX_COALESCE_MS, COALESCE_MS * slowdownFor((engine.status()?.members.length ?? 1) - 1) ** 2);
  const pace = new Heartbeat(monotonicMs());
  const schedule = (): void => {
    if (watching) due ??= setTimeout(() => void push(), coalesceMs());
  };
  const soon = (): void => {
    pace.noteChange(monotonicMs());
    schedule();
  };
  let lastTurnMs: number | null = null;
  const beat = (): void => {
    // A pmxcfs that hangs sends no notification, and does not renew its sign of life.
    const before = lastTurnMs;
    lastTurnMs = lastTurnOfPmxcfs(layout);
    if (pace.isDue(monotonicMs()) || lastTurnMs === before) schedule();
  };
  // The app must know of a restart before the other nodes report it.
  const markWatcher = watchFolder(layout.run, () => isMarkedAsChanging(layout, Date.now()) && soon());
  let heartbeat = setInterval(beat, REPORT_EVERY_MS - COALESCE_MS);

  const watchTree = (): void =>
    tree.watch(
      {
        changed: (path) => {
          events().treeChanged(path);
          guests.noteChange(path);
          pages.changed(path);
          if (path === '' || path === TREE_CONF || path.startsWith(FOLDER) || path.startsWith(RECORDS)) soon();
        },
        statusChanged: (status) => {
          fileSystem = status;
          soon();
        },
      },
      () => {
        pages.changed('');
        fileSystem = null;
        soon();
      },
    );

  /** Runs a procedure under the operation's id, by which the desktop cancels it and assigns its steps. */
  async function operate<T>(operation: string, work: (watcher: Watcher) => Promise<T>): Promise<T> {
    if (operations.has(operation)) throw new Error(`operation ${operation} is already running`);
    const controller = new AbortController();
    operations.set(operation, controller);
    try {
      return await work({ signal: controller.signal, onStep: (step) => events().step(operation, step) });
    } finally {
      operations.delete(operation);
      soon();
    }
  }

  /** The same for a procedure that changes the cluster. */
  const change: typeof operate = (operation, work) =>
    operate(operation, async (watcher) => {
      await checkLocalFileSystem(node);
      await checkVersions(node);
      await checkGate(node, 'start');
      throwIfCancelled(watcher.signal);
      return work(watcher);
    });

  /** Network tests use the port that the engine and the checks of a join need. */
  async function endProbes(): Promise<void> {
    for (const operation of probes.keys()) operations.get(operation)?.abort();
    while (probes.size > 0) await sleep(10);
  }

  const treeConf = async (): Promise<ConfFile | null> => {
    try {
      return confFile(Buffer.from(await tree.read(TREE_CONF), 'base64'));
    } catch {
      return null;
    }
  };

  const api: AgentApi = {
    hello: () => ({ version: agentVersion(), hostname: layout.hostname }),
    watch: async () => {
      if (!watching) {
        watching = true;
        // A pmxcfs that hangs must not keep back the first report, which names that fault.
        fileSystem = await withinOr(tree.status(), FIRST_STATUS_MS, null);
        watchTree();
        stopTail = tailEvents(layout, (event) => events().event(event));
        // Without this wait the first report would show the engine as down.
        await engine.settled(1_000);
      }
      return report();
    },
    reportEvery: (ms) => {
      clearInterval(heartbeat);
      heartbeat = setInterval(beat, Math.min(Math.max(ms, REPORT_EVERY_MS), MAX_REPORT_EVERY_MS) - COALESCE_MS);
      soon();
    },
    events: async (limit) => readEvents(layout, limit),
    readConf: async (withHighestVersion) => {
      const file = (text: string | null | undefined): ConfFile | null =>
        typeof text === 'string' ? confFile(Buffer.from(text, 'utf8')) : null;
      const local = file(node.files.readConf());
      const rejected = file(node.rejectedConf()?.text);
      const files = { tree: await treeConf(), local, rejected };
      return withHighestVersion === true ? { ...files, highestVersion: await highestVersionOn(node) } : files;
    },
    planConf: (request) => planConf(node, request),
    applyConf: (operation, request) =>
      change(operation, async (watcher) => void (await startApply(node, request, watcher))),
    confirmConf: async (author, acceptedLosses) => (await confirmApply(node, author, acceptedLosses ?? [])).words,
    applyHealth: () => readApplyHealth(node),
    revertConf: async (author) => (await rollBackApply(node, author)).words,
    expectVotes: (votes, author) => expectVotes(node, votes, author),
    restartEngine: (operation, author) => operate(operation, (watcher) => restartEngine(node, author, watcher)),
    planMove: (to) => planMove(node, to),
    dependents: async (kind) => {
      const status = node.engine.status();
      return status === null ? [] : consentOfDependents(node, status, [{ kind }]);
    },
    moveEngine: (operation, request) =>
      change(operation, async (watcher) => void (await moveEngine(node, request, watcher))),
    planQDevice: (request) => planQDevice(node, request),
    greetQDevice: (request) => greetQDevice(node, request),
    addQDevice: (operation, request) =>
      change(operation, async (watcher) => void (await addQDevice(node, request, watcher))),
    removeQDevice: (operation, author) =>
      change(operation, async (watcher) => void (await removeQDevice(node, author, watcher))),
    planLiveChange: (request) => planLiveChange(node, request),
    changeLive: (operation, request) =>
      change(operation, async (watcher) => void (await changeLive(node, request, watcher))),
    confHistory: () => endedApplies(node),
    list: (path) => tree.list(path),
    listPage: (path, query) => pages.page(path, query, watching),
    read: (path) => tree.read(path),
    writeFile: (path, contents, seen) => writeFile(node, path, contents, seen),
    removeFile: (path, seen) => removeFile(node, path, seen),
    renameFile: (from, to) => renameFile(node, from, to),
    makeFolder: (path) => makeNewFolder(tree, path),
    fileHistory: (path) => fileHistory(node, path),
    fileVersion: (id) => fileVersion(node, id),
    createCluster: (operation, request, author) =>
      operate(operation, async (watcher) => {
        await endProbes();
        await createCluster(node, request, watcher, author);
      }),
    preflightJoin: async (request) => {
      await endProbes();
      return preflightJoin(node, request);
    },
    preflightAdd: async (request, more) => {
      await engine.settled(1_000);
      return preflightAdd(node, request, more);
    },
    addNode: (operation, request, more) =>
      change(operation, (watcher) => addNodeToCluster(node, request, watcher, more)),
    belongings: async () => (node.leftCluster() === null ? filePaths(tree) : []),
    planArrival: (paths, guests) => previewArrival(node, paths, guests),
    planRemoval: (wanted, more = []) => planRemovalOf(node, [wanted, ...more]),
    removeNode: (operation, { node: wanted, more = [], ...request }) =>
      change(
        operation,
        async (watcher) => void (await removeNodes(node, { ...request, nodes: [wanted, ...more] }, watcher)),
      ),
    standAlone: (operation, author) => operate(operation, (watcher) => standAlone(node, watcher, author)),
    dissolveCluster: (operation, author) => change(operation, (watcher) => dissolveCluster(node, author, watcher)),
    undoAddNode: (operation, { nodeId }) =>
      operate(operation, async (watcher) => void (await undoAddNode(node, nodeId, watcher))),
    probeNetwork: (operation, { plan, self, key }) =>
      operate(operation, async ({ signal }) => {
        if (readPlan(plan) === null) throw new Error('the network test would send too many packets');
        probes.set(operation, []);
        try {
          return await takePart({
            plan,
            self,
            key: createSecretKey(key, 'base64'),
            signal,
            engineLinks: () => engine.status()?.links ?? [],
            onReports: (reports) => probes.set(operation, reports),
          });
        } finally {
          probes.delete(operation);
        }
      }),
    probeReports: (operation) => probes.get(operation) ?? [],
    linkHistory: (query) => readLinkHistory(layout, query),
    installCorosync: (operation, author) => operate(operation, (watcher) => installProcedure(node, watcher, author)),
    joinCluster: (operation, ticket, author) =>
      operate(operation, async (watcher) => {
        await endProbes();
        await joinCluster(node, ticket, watcher, author);
      }),
    guests: (nodes) => guestReporter.guests(nodes),
    guestDetails: (vmid, triesSsh) => readDetails(guestPorts, vmid, triesSsh),
    takenNumbers: () => takenNumbers(node),
    guestMaterial: async () => {
      // The paths of its storages would be those of the real machine.
      refuseWithoutRoot(node);
      return guestMaterial(await storagesOf(tree), node.hostname);
    },
    changeGuest: (operation, request) => operate(operation, (watcher) => carryOut(node, guestPorts, request, watcher)),
    firewall: () => firewallState(node, firewallTrial, surroundings),
    applyFirewall: (operation, request) => change(operation, (watcher) => startFirewall(node, request, watcher)),
    confirmFirewall: (author) => confirmFirewall(node, author, firewallTrial),
    undoFirewall: (author) => rollBackFirewall(node, author),
    reaches: (question) => answerReach(node, surroundings, question),
    ...haCalls(node, operate),
    planBridge: (request) => planBridge(node, layout, request),
    createBridge: (operation, request) =>
      operate(operation, async (watcher) =>
        expectBridge(await createBridge(node, layout, request, watcher), request.order),
      ),
    ...storageCalls(node, operate),
    ...setAsideCalls(node),
    ...rollingCalls(node),
    markStandby: (request) => markStandby(node, request),
    keepCheckup: (findings) => keepCheckup(node, findings.map(readStoredFinding)),
    acknowledge: (events) => acknowledge(node.tree, events, node.clock.now()),
    tasks: async (query) => node.tasks.search(query),
    cancel: (operation) => operations.get(operation)?.abort(),
  };

  return {
    api: withCallEffects(node, api),
    close: async () => {
      watching = false;
      clearInterval(heartbeat);
      if (due !== null) clearTimeout(due);
      stopTail();
      markWatcher?.close();
      tree.close();
      for (const operation of probes.keys()) operations.get(operation)?.abort();
      // When the connection breaks, other procedures continue until they are done or rolled back.
      while (operations.size > 0) await sleep(100);
      await engine.close();
    },
  };
}
