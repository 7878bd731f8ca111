/** Opens the follower of rollouts on a real node, with everything else that watches the node's corosync.conf. */
import { createHash } from 'node:crypto';
import { existsSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { EngineKind } from '../core/conf/engines.ts';
import { messageOf } from '../core/result.ts';
import { taskFolder } from '../os/task-files.ts';
import { openAddressText } from '../os/address-text.ts';
import type { EngineStatus, ReloadReport } from '../core/engine/engine.ts';
import { listedNodes, localNode } from '../core/engine/settings.ts';
import type { SwitchableEngine } from '../engine/switchable-engine.ts';
import { qdeviceKeyFile } from '../engine/qdevice/wire.ts';
import { Idle } from '../os/idle.ts';
import { readFileOrNull, replaceFile } from '../os/durable-file.ts';
import { preferEngine, preferredEngine } from '../os/engine-preference.ts';
import { hostNameOf } from '../os/host-name.ts';
import type { NodeLayout } from '../os/layout.ts';
import { localConf, tryWriteConf } from '../os/local-conf.ts';
import { readMetricsPort } from '../os/metrics-port.ts';
import { networkAddresses } from '../os/network-addresses.ts';
import { agentVersion } from '../os/program.ts';
import { regularly } from '../os/regularly.ts';
import { openServices } from '../os/services.ts';
import { hasGivenUp, isConfirmed, prove, triesAgain, whyNotAgain, isEdited } from '../rollout/last-good/choose-conf.ts';
import { storedRecord } from '../node/conf-record.ts';
import { findRepairedConf, repairedConfStore } from '../node/repaired-conf.ts';
import { keepLastGood } from '../rollout/last-good/keep-last-good.ts';
import { restoreMissingConf } from '../rollout/last-good/prepare-engine.ts';
import { RegainVersion } from '../rollout/last-good/regain-version.ts';
import { startFault } from '../rollout/last-good/start-check.ts';
import type { ConfAttempt } from '../pmxcfs/checked-tree.ts';
import { writerOf } from '../rollout/task-log/hand-edit.ts';
import { askMembers, watchNews, type NewsPorts, type OwnFiles } from '../rollout/news/watch-news.ts';
import type { TreeAccess } from '../node/node.ts';
import { FOLDER } from '../core/tree/file-calls.ts';
import { Departure } from './remove/departure.ts';
import { forgetLeftCluster, readLeftCluster, writeLeftCluster } from '../node/left-cluster/left-cluster.ts';
import { takeNotice } from '../node/left-cluster/take-notice.ts';
import { Traces } from './remove/traces.ts';
import { nodeClock } from '../node/clock.ts';
import { localAddresses } from '../node/network.ts';
import { nodeFiles } from '../node/node-files.ts';
import { nodePackages } from '../node/packages/node-packages.ts';
import type { ShapeChange } from '../core/changes/dependents/change.ts';
import { openQDeviceClient } from './qdevice/client.ts';
import { openFirewall } from './firewall/open-firewall.ts';
import { ownMachine } from '../node/own-machine.ts';
import { PLANS } from './edit-conf/ask-nodes.ts';
import { BASELINES } from './edit-conf/health/baseline-file.ts';
import { HEALTH } from './edit-conf/health/local-health.ts';
import { openStack } from './edit-conf/open-stack.ts';
import { isQuestion } from './edit-conf/tree-questions.ts';
import { ConfPart } from './edit-conf/conf-part.ts';
import type { ConfPartPorts } from './edit-conf/conf-ports.ts';
import { Follower } from '../rollout/follower.ts';
import { Dissolution } from './remove/dissolution.ts';
import { joinDisk } from '../node/join-note.ts';
import { withExpectedVotes } from '../rollout/expected-votes.ts';
import { digestOfKey, keyDisk } from '../node/key-files.ts';
import { newAuthkey } from '../os/authkey.ts';
import { KeyPart } from './replace-key/key-part.ts';
import { FACTS } from '../core/rollout/record.ts';
import { allFacts } from '../rollout/store.ts';
import { trialDisk, trialOn } from '../rollout/trial-disk.ts';
import { formerNodesForgetter } from './ha/former-nodes.ts';
import { FirstVotes } from './join/first-votes.ts';
import { lookAfterJoin, noteTold } from './join/watch-join.ts';
import { watchRun } from './rolling/leadership.ts';
import { instantOn } from '../os/boot-id.ts';
import type { Instant } from '../core/stored-deadline.ts';

/** How often a node that leaves asks the others, and how long it waits for them. Milliseconds. */
const ASK_MS = 1_000;

export interface OpenFollower {
  /** For jobs that need not run often while nothing happens on this node (os/idle.ts). */
  readonly regularly: Idle['regularly'];
  /** The tree's corosync.conf may have changed. */
  confChanged(): void;
  /** A program on this node has written corosync.conf, or tried to. */
  confWritten(attempt: ConfAttempt): void;
  /** A path of the tree was changed by any node. */
  treeChanged(path: string): void;
  readonly answerCall: Follower['answerCall'];
  close(): Promise<void>;
}

export interface FollowerOptions {
  readonly self: ConfPartPorts['self'];
  readonly engine: SwitchableEngine;
  /** The tree of this process. */
  readonly tree: TreeAccess;
  readonly holdWrites: () => void;
  readonly log: ConfPartPorts['log'];
}

export function openFollower(layout: NodeLayout, options: FollowerOptions): OpenFollower {
  const { engine, holdWrites, log, self, tree } = options;
  const files = nodeFiles(layout);
  const kind = (): EngineKind => preferredEngine(layout);
  const services = openServices(layout, kind);
  const record = storedRecord(layout);
  const isLeaving = (): boolean => readLeftCluster(layout) !== null;
  const joining = joinDisk(layout);
  /** A corosync.conf on trial is rolled back by its own clock, and a node that leaves or joins has no ring to look after. */
  const isUnsettled = (): boolean => trialOn(layout)?.undone === false || isLeaving() || joining.read() !== null;
  const isRepairing = (): boolean => findRepairedConf(layout) !== null;
  const monotonic = (): number => performance.now();
  const instant = (): Instant => instantOn(layout);
  const changeTo = async (to: EngineKind, placeConf: () => void): Promise<void> => {
    holdWrites();
    if (kind() !== to) await services.stop('engine');
    placeConf();
    preferEngine(layout, to);
    await engine.switchTo(to);
    await services.start('engine');
    // Change what starts at boot only now: `systemctl disable` takes up to 3 s (measured), and writers would wait that long for
    // the new ring.
    await services.engineAtBoot();
  };
  const reload = (): Promise<ReloadReport> =>
    withExpectedVotes(
      {
        clock: nodeClock,
        status: () => engine.status(),
        setExpectedVotes: (votes) => engine.setExpectedVotes(votes),
      },
      () => engine.reload(),
    );
  // The file is in /run: a reboot restarts the QDevice client anyway, so no restart is pending afterwards.
  const pendingQDeviceFile = join(layout.run, 'qdevice-pending-settings');
  const qdevice = openQDeviceClient({
    services,
    tree,
    monotonic,
    log,
    packages: nodePackages(layout),
    putKey: (key) => {
      const file = qdeviceKeyFile(layout);
      if (key === null) rmSync(file, { force: true });
      else if (readFileOrNull(file)?.toString() !== key) replaceFile(file, key, 0o400);
    },
    pendingSettings: {
      read: () => readFileOrNull(pendingQDeviceFile)?.toString() ?? null,
      write: (settings) => {
        if (settings === null) rmSync(pendingQDeviceFile, { force: true });
        else replaceFile(pendingQDeviceFile, settings, 0o600);
      },
    },
    engine: { kind, status: () => engine.status() },
  });
  // Loaded at the first change: the list brings an XML parser, which an idle pmxcfs does not need in its memory.
  const whyRefused = async (changes: readonly ShapeChange[]): Promise<string | null> => {
    const { askDependents, refusalIn } = await import('./dependents/ask.ts');
    return refusalIn(await askDependents({ hostname: layout.hostname, tree, files }, engine.status(), changes));
  };
  const conf = new ConfPart({
    self,
    tree,
    clock: nodeClock,
    monotonic,
    holdWrites,
    log,
    disk: trialDisk(layout),
    repaired: repairedConfStore(layout),
    qdevice,
    stack: openStack(layout, services, kind),
    instant,
    engine: {
      kind,
      status: () => engine.status(),
      setExpectedVotes: (votes) => engine.setExpectedVotes(votes),
      reload,
      readBack: (text) => engine.readBack(text),
      listUnreadKeys: async (text) => (await engine.listUnreadKeys?.(text)) ?? [],
      startupSettings: () => engine.startupSettings(),
      restart: () => services.restart('engine'),
      changeTo,
    },
    host: {
      ...hostNameOf(layout),
      restartPmxcfs: () => void services.restart('pmxcfs').catch((error: unknown) => log('error', messageOf(error))),
    },
    machine: (change) => ownMachine(layout.hostname, change),
    whyRefused,
    startFault: async (text, target, isRunning = false) =>
      whyNotAgain(record.read(), text, isRunning, instant()) ?? startFault(layout, text, target),
    confirmed: {
      has: (text) => isConfirmed(record.read(), text),
      hasGivenUp: (text) => hasGivenUp(record.read(), text),
      isEdited: (text) => isEdited(record.read(), text),
      triesAgain: (text) => triesAgain(record.read(), text),
      add: (text, engineKind, started) => record.change((one) => prove(one, { text, engine: engineKind, started })),
    },
    refused: (refused) => {
      const known = record.read().refused;
      if (refused.text === known?.text && (refused.reason === known.reason || known.kind !== 'cannot-start')) return;
      const next = { ...refused, sinceMs: Date.now() };
      record.change((one) => ({ ...one, refused: next })).catch((error: unknown) => log('warning', messageOf(error)));
    },
    digest: (text) => createHash('sha256').update(text, 'utf8').digest('hex'),
    sealingKey: () => keyDisk(layout).read().sealing,
    keyBytes: () => readFileOrNull(layout.authkey)?.length ?? 0,
  });
  const key = new KeyPart({
    self,
    tree,
    log,
    disk: keyDisk(layout),
    engine: { kind, reload },
    whyRefused: () => whyRefused([{ kind: 'key' }]),
    rank: () =>
      engine.status().members.filter(({ nodeId, state }) => state === 'member' && nodeId < self.nodeId).length,
  });
  const status = (): EngineStatus => engine.status();
  const own = (): OwnFiles | null => {
    const text = files.readConf();
    const base64 = files.readAuthkey();
    const clusterKey = base64 === null ? null : Buffer.from(base64, 'base64');
    const addresses = new Set(localAddresses());
    const { after, between = [] } = trialOn(layout)?.change ?? {};
    const missed = after === undefined ? [] : [after, ...between];
    return text === null ? null : { hostname: layout.hostname, addresses, conf: text, key: clusterKey, missed };
  };
  const departure = new Departure({
    clock: nodeClock,
    monotonic,
    log,
    note: {
      read: () => readLeftCluster(layout),
      write: (note) => writeLeftCluster(layout, note),
      forget: () => forgetLeftCluster(layout),
    },
    ask: async () => {
      const present = own();
      return present === null ? { answers: [], removal: null } : askMembers(present, ASK_MS);
    },
    engine: {
      isRunning: () => status().state.kind !== 'down',
      start: () => services.start('engine'),
      stop: () => services.stop('engine'),
    },
    restartPmxcfs: () => services.restart('pmxcfs'),
  });
  const traces = new Traces({
    self,
    tree,
    clock: nodeClock,
    status,
    readConf: files.readConf,
    newKey: newAuthkey,
    log,
    key: () => {
      const base64 = files.readAuthkey();
      return base64 === null ? null : { base64, digest: digestOfKey(base64) };
    },
  });
  const forgetFormerNodes = formerNodesForgetter({ monotonic, log });
  const votes = new FirstVotes({ self, tree, clock: nodeClock, status });
  const addressText = openAddressText();
  const idle: Idle = new Idle({
    regularly,
    // The folder of the tasks is made with the first task, which changes the home folder.
    folders: () => [layout.home, dirname(layout.corosyncConf), ...[taskFolder(layout)].filter(existsSync)],
    addresses: () => addressText.read(),
    isSettled: () => status().state.kind === 'operational' && status().quorum.quorate && !isUnsettled(),
    woken: () => follower.look(),
  });
  const firewall = openFirewall(layout, { self, tree, status, log, idle });
  const follower = new Follower({
    self,
    tree,
    clock: nodeClock,
    monotonic,
    status,
    log,
    idle,
    parts: { conf, key, firewall: firewall.part, dissolution: new Dissolution() },
    agent: agentVersion(),
    beforeFacts: () => noteTold(joining),
    leave: ({ author: by, change }) =>
      departure.leave({
        clusterName: status().clusterName,
        by,
        atMs: Date.now(),
        isDissolution: change.kind === 'dissolution',
      }),
    tidy: async (look) => {
      if (kind() === 'corosync') forgetFormerNodes(look);
      return (await votes.give(look)) || traces.tidy(look);
    },
    metrics: () => {
      try {
        return readMetricsPort(layout)?.address;
      } catch {
        // A damaged file opens no port.
        return undefined;
      }
    },
    interfaces: () => networkAddresses().map(({ address, prefix }) => `${address}/${prefix}`),
  });
  const look = (): void => {
    idle.wake();
    follower.look();
  };
  let standing = '';
  const off = engine.onStatus(({ configVersion, quorum, ringId, state }) => {
    // Most new statuses only have another latency of a link.
    const now = JSON.stringify([state, ringId, configVersion, quorum.quorate, quorum.expectedVotes, quorum.totalVotes]);
    if (now === standing) return follower.lookSoon();
    standing = now;
    look();
  });
  const endLeaving = idle.regularly(ASK_MS, () => void departure.look());
  let isLooking = false;
  const endJoining = idle.regularly(ASK_MS, () => {
    if (isLooking) return;
    isLooking = true;
    lookAfterJoin({
      disk: joining,
      tree,
      status,
      log,
      instant,
      waitedMs: monotonic,
      ask: async () => {
        const present = own();
        return present === null ? [] : (await askMembers(present, ASK_MS)).answers;
      },
      startAnew: async () => {
        await services.stop('engine');
        await services.restart('pmxcfs');
      },
    })
      .catch((error: unknown) => log('warning', `error while monitoring the join of this node: ${messageOf(error)}`))
      .finally(() => (isLooking = false));
  });
  const lastGood = keepLastGood({
    status,
    engine: kind,
    record,
    onTrial: () => isUnsettled() || isRepairing(),
    monotonic,
    instant,
    log,
    regularly: idle.regularly,
    conf: () => restoreMissingConf(layout, log),
    restartEngine: () => services.restart('engine'),
    isAwaited: async (text) => {
      const present = own();
      const { answers } = present === null ? { answers: [] } : await askMembers(present, ASK_MS);
      return answers.some((one) => one.kind === 'member' && one.conf === text);
    },
    ask: async (older) => {
      const present = own();
      if (present === null) return [];
      return (await askMembers({ ...present, missed: [...(present.missed ?? []), older] }, ASK_MS)).answers;
    },
  });
  const version = new RegainVersion({
    conf: files.readConf,
    record: record.read,
    status,
    facts: () => allFacts(tree),
    monotonic,
    log,
    install: async (text) => {
      localConf(layout).replace(text);
      await reload();
    },
  });
  const endVersion = idle.regularly(ASK_MS, () => {
    if (kind() !== 'corosync' || isUnsettled()) return;
    void version.look().catch((error: unknown) => log('warning', `config_version: ${messageOf(error)}`));
  });
  const fallback: NewsPorts['fallback'] = () => {
    const found = lastGood.fallback();
    const self = found && localNode(listedNodes(found.older).nodes, layout.hostname, new Set(localAddresses()));
    if (!found || !self) return null;
    const addresses = self.addresses.map(({ address }) => address);
    return { news: { kind: 'fruitless', from: layout.hostname, nodeId: self.nodeId, conf: found.conf }, addresses };
  };
  const news = watchNews({
    hostname: layout.hostname,
    status,
    engine: kind,
    own,
    tree,
    isUnsettled,
    isRepairing,
    fallback,
    monotonic,
    log,
    regularly: idle.regularly,
    newerFile: (heard) => {
      conf.hear(heard);
      look();
    },
    removed: (heard) => {
      takeNotice(layout, heard, log);
      services.stop('engine').catch((error: unknown) => log('error', messageOf(error)));
    },
  });
  const rolling = watchRun({ name: self.name, tree, status, monotonic, log, regularly: idle.regularly });
  return {
    regularly: idle.regularly,
    confChanged: look,
    answerCall: (call) => follower.answerCall(call),
    confWritten: (attempt) => {
      if (attempt.refusal !== null) return;
      conf.wroteHere(attempt.text, writerOf(attempt, layout.hostname));
      look();
    },
    treeChanged: (path) => {
      rolling.treeChanged(path);
      if (isQuestion(HEALTH, path)) {
        // The node that asks reports a missing answer.
        conf.answerHealth(path).catch(() => undefined);
      } else if (path.startsWith(HEALTH.folder) || path.startsWith(BASELINES)) {
        // The app asks every two seconds during a trial, and the answers change nothing for the follower.
      } else if (isQuestion(PLANS, path)) {
        conf
          .answerPlan(path, (text) => tryWriteConf(layout, text))
          .catch((error: unknown) => log('warning', `no response to a plan request: ${messageOf(error)}`));
      } else if (path.startsWith(`${FACTS}/`)) {
        idle.wake();
        follower.lookSoon();
      } else if (path === '' || path.startsWith(FOLDER) || path.endsWith('.fw')) look();
    },
    close: async () => {
      off();
      idle.close();
      addressText.close();
      lastGood.close();
      endVersion();
      news.close();
      rolling.close();
      endLeaving();
      firewall.close();
      endJoining();
      await follower.close();
    },
  };
}
