/**
 * Changes corosync.conf on one node, without quorum and without a running engine or pmxcfs (pvecm manual, "Write Configuration When
 * Not Quorate"). A repair and an administrator both use this. pmxcfs does the rest: repaired-follower.ts.
 */
import { setConfigVersion } from '../../core/conf/index.ts';
import { versionOf } from '../../core/conf/read-model.ts';
import { whyNotNamed } from '../../core/conf/valid-names.ts';
import { allowanceOf } from '../../core/engine/allowance.ts';
import { readConfRecord, writeConfRecord, type ConfRecord } from '../../node/conf-record.ts';
import { isClusterConf, readTreeConf } from '../../node/conf-write.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { isSameFile, repairedConfStore, type RepairedConfStore } from '../../node/repaired-conf.ts';
import { waitFor, whyNotWritable } from '../../node/wait-for.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { Procedure, type Say, type Watcher } from '../../core/procedure.ts';
import { faultWords, type Fault } from '../../rollout/last-good/choose-conf.ts';
import { startFault } from '../../rollout/last-good/start-check.ts';
import { allFacts } from '../../rollout/store.ts';
import { putBackOverdue, trialDisk } from '../../rollout/trial-disk.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { askInEmergency } from '../dependents/ask.ts';
import { changesOfEdit } from '../../core/changes/dependents/change.ts';
import { refuseErrors } from '../join/add-node.ts';

/** A ring of Corosync with nine nodes forms in 8 s (measured). */
const RING_MS = 30_000;

/** The parts of a node that `Node` does not have. */
export interface InstallPorts {
  readonly repaired: RepairedConfStore;
  readonly lastGood: { read(): ConfRecord; write(record: ConfRecord): void };
  startFault(text: string): Promise<Fault | null>;
  /** Rolls back an expired trial, which would otherwise replace the new file at the next start. */
  endOverdueTrial(): void;
}

export const openInstallPorts = (layout: NodeLayout, { engine }: Node): InstallPorts => ({
  repaired: repairedConfStore(layout),
  lastGood: { read: () => readConfRecord(layout), write: (record) => writeConfRecord(layout, record) },
  startFault: (text) => startFault(layout, text, engine.choice()),
  endOverdueTrial: () => {
    putBackOverdue(layout);
    const disk = trialDisk(layout);
    const trial = disk.readTrial();
    if (trial?.undone === false) disk.writeTrial({ ...trial, undone: true });
  },
});

export interface InstallRequest {
  readonly text: string;
  readonly author: string;
  /** Installs the file although this node has quorum, and does not ask the dependent services. */
  readonly force?: boolean | undefined;
  /** The config_version of the installed copy. By default it is that of this node's last working file. */
  readonly clusterVersion?: number | undefined;
  /** Another file follows, so this one must never go into /etc/pve. */
  readonly temporary?: boolean | undefined;
  readonly restart?: boolean | undefined;
}

interface Installed {
  /** Of the file on disk. */
  readonly digest: string;
  readonly version: number | null;
}

export const installConf = (
  node: Node,
  ports: InstallPorts,
  request: InstallRequest,
  watcher: Watcher,
): Promise<Installed> =>
  node.tasks.record(
    { kind: 'emergency-conf', title: `Replace ${node.paths.conf} on ${node.hostname}`, by: request.author },
    watcher,
    (watched) => install(node, ports, request, watched),
  );

const DEPENDENTS = {
  id: 'dependents',
  title: 'Check guests, HA and other dependent services (warnings only)',
  command: null,
};

async function install(node: Node, ports: InstallPorts, request: InstallRequest, watcher: Watcher): Promise<Installed> {
  const { conf } = node.paths;
  const restart = {
    id: 'engine',
    title: 'Restart the cluster engine',
    command: node.services.command('restart', 'engine'),
  };
  const procedure = new Procedure(
    [
      { id: 'look', title: 'Check the file', command: 'pvecm conf check FILE' },
      ...(request.force === true ? [] : [DEPENDENTS]),
      { id: 'local', title: `Replace ${conf}`, command: 'pvecm conf install FILE' },
      ...(request.restart === true ? [restart] : []),
    ],
    watcher,
  );
  try {
    await procedure.step('look', () => checkInstall(node, ports, request));
    if (request.force !== true) await procedure.step(DEPENDENTS.id, (say) => warnOfDependents(node, request, say));
    const text = await procedure.step('local', () => replaceFile(node, ports, request));
    node.log('warning', `${request.author} replaced ${conf} on this node, without a trial`);
    if (request.restart === true) await procedure.step('engine', () => node.services.restart('engine'));
    return { digest: node.digest(text), version: versionOf(text) };
  } catch (error) {
    procedure.end();
    throw error;
  }
}

/** Rejects with the reason why this node does not take the file. Changes nothing. */
export async function checkInstall(node: Node, ports: InstallPorts, { force, text }: InstallRequest): Promise<void> {
  const known = [node.files.readConf(), ...ports.lastGood.read().proven.map((good) => good.text)].filter(isClusterConf);
  // A host that starts with the file of a cluster would offer its own /etc/pve in place of the cluster's.
  if ((known.length === 0 && force !== true) || node.leftCluster() !== null)
    throw new Error('this node is not in a cluster. To join one, run "pvecm add"');
  if ((node.onTrial()?.leftMs ?? 0) > 0)
    throw new Error('another corosync.conf is waiting for confirmation. Confirm it, or wait until it is rolled back');
  refuseErrors(node, text);
  const strangeName = whyNotNamed(text, known);
  if (strangeName !== null) throw new Error(strangeName);
  if (versionOf(text) === null) throw new Error('the file has no config_version');
  if (force !== true && (await whyNotWritable(node)) === null)
    throw new Error('this node has quorum. Use "pvecm conf apply", which rolls back automatically, or add --force');
  const fault = await ports.startFault(text);
  if (fault !== null) throw new Error(`this node could not start with the file: ${faultWords(fault)}`);
}

async function warnOfDependents(node: Node, { text }: InstallRequest, say: Say): Promise<void> {
  say('The file is not validated on the other nodes, and there is no confirmation period.');
  const before = node.files.readConf();
  const status = node.engine.status();
  if (before === null || status === null)
    return say('Dependent services cannot be checked without the previous corosync.conf.');
  const answers = await askInEmergency(node, status, changesOfEdit({ before, after: text, restarts: true }));
  answerLines(answers.filter(({ verdict }) => verdict !== 'refuses')).forEach(say);
  for (const { detail, title } of answers.filter(({ verdict }) => verdict === 'refuses'))
    say(`warning: ${title}: an apply would reject the file for this reason. ${detail}`);
}

function replaceFile(node: Node, ports: InstallPorts, request: InstallRequest): string {
  const { author, clusterVersion, temporary, text } = request;
  ports.endOverdueTrial();
  const before = node.files.readConf();
  const record = ports.lastGood.read();
  const wanted = versionOf(text) ?? 0;
  const version = Math.min(wanted, clusterVersion ?? versionOf(record.proven[0]?.text ?? before) ?? wanted);
  const installed = version === wanted ? text : setConfigVersion(text, version);
  // The backup keeps the file from before the first step of a repair.
  if (!isSameFile(ports.repaired.read()?.text ?? '', before)) node.files.backUpConf();
  const state = temporary === true ? 'temporary' : 'installed';
  // The record comes first, because pmxcfs replaces a file that it does not know within milliseconds.
  ports.repaired.write({ text, before, author, startedMs: node.clock.now(), state });
  node.files.writeConf(installed);
  const proven = record.proven.filter((good) => (versionOf(good.text) ?? 0) <= version);
  ports.lastGood.write({ proven, refused: null, starts: null });
  return installed;
}

/** Waits for quorum, has pmxcfs write this node's file to /etc/pve, and resolves to its version when all online nodes run it. */
export async function publishConf(node: Node, store: RepairedConfStore, { signal }: Watcher): Promise<number | null> {
  const timeoutMs = RING_MS + allowanceOf(node.engine.status());
  const text = node.files.readConf();
  if (text === null) throw new Error(`there is no ${node.paths.conf}`);
  await waitFor(node, signal, timeoutMs, '/etc/pve did not become writable', async () => {
    const reason = await whyNotWritable(node);
    return reason === null ? { found: null } : { missing: reason };
  });
  const stored = store.read();
  const repaired = stored !== null && isSameFile(stored.text, text) ? stored : null;
  if (repaired?.state === 'temporary') throw new Error('the installed file is temporary. Install the final file first');
  const fresh = { text, before: null, author: authorOf(node), startedMs: node.clock.now() };
  if ((await readTreeConf(node)) !== text) store.write({ ...(repaired ?? fresh), state: 'publish' });
  return waitFor(node, signal, timeoutMs, 'the cluster did not take the file', async () => {
    if (!isSameFile(text, node.files.readConf()))
      throw new Error('the cluster has replaced the file with its own. "pvecm log" shows why');
    const shared = (await readTreeConf(node)) ?? '';
    const isPublished = isSameFile(text, shared) && store.read() === null;
    const facts = await allFacts(node.tree);
    const digest = node.digest(isPublished ? shared : text);
    const waiting = (node.engine.status()?.members ?? []).filter(({ nodeId, state }) => {
      const { disk, running } = facts.get(nodeId) ?? {};
      return state === 'member' && (disk?.digest !== digest || (isPublished && running !== versionOf(shared)));
    });
    if (isPublished && waiting.length === 0) return { found: versionOf(shared) };
    const names = waiting.map(({ name, nodeId }) => name ?? `node ${nodeId}`).join(', ');
    if (isPublished) return { missing: `it is in /etc/pve, but not running on ${names}` };
    return { missing: names === '' ? 'it is not in /etc/pve' : `it is not installed on ${names}` };
  });
}

/** Has pmxcfs restore the file of /etc/pve on this node. Resolves to false when no installed file was waiting. */
export async function discardConf(node: Node, store: RepairedConfStore, { signal }: Watcher): Promise<boolean> {
  const repaired = store.read();
  if (repaired === null || !isSameFile(repaired.text, node.files.readConf())) return false;
  const reason = await whyNotWritable(node);
  if (reason !== null)
    throw new Error(`${reason}. To go back without quorum, run "pvecm conf install ${node.paths.conf}.bak"`);
  store.write({ ...repaired, state: 'discard' });
  await waitFor(node, signal, RING_MS, 'the file was not discarded', () =>
    store.read() === null ? { found: null } : { missing: 'pmxcfs has not replaced it' },
  );
  if (node.files.readConf() !== (await readTreeConf(node)))
    throw new Error('this node cannot use the corosync.conf in /etc/pve. "pvecm log" shows why');
  return true;
}
