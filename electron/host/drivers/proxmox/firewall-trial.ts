/**
 * Puts firewall files of Proxmox VE on trial. The rollback timer that guards a new corosync.conf is armed on every node first, so each
 * node restores the old files by its own clock.
 */
import { createHash, randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { guestOfFile } from '../../../../agent/core/firewall/conf/index.ts';
import { blockedWords } from '../../../../agent/core/firewall/rules/judge-files.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { isQuorateHost } from '../../../../agent/core/health/observation/host-state.ts';
import { fullSentence, Procedure, type Say } from '../../../../agent/core/procedure.ts';
import { errnoOf } from '../../../../agent/core/tree/file-calls.ts';
import { withoutFullStop } from '../../../../agent/core/typography.ts';
import type { FirewallChange } from '../../api.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import { whyRollbackTooLate } from '../../../../agent/core/conf/watchdogs/proxmox-limits.ts';
import { notConnected } from '../../fleet/remote-host.ts';
import { fileScript } from './file-script.ts';
import { type ProxmoxNode, readFile, removeFile, writeFile } from './files.ts';
import { beginProof, flowsOf, type ClusterFlows } from './firewall-flows.ts';
import { hostOption, readLoading, type Loading } from './firewall-rules.ts';
import { logInAnew, rollBackTrial } from './firewall-trial-end.ts';
import { readText } from './host-files.ts';
import {
  absentOf,
  NO_QUORUM_FOR_TREE,
  surveyCluster,
  whyNotChanged,
  type Survey,
  type SurveyedNode,
} from '../adopted/survey.ts';
import { onAll } from '../adopted/on-nodes.ts';
import { isHaArmed } from './fencing.ts';
import { graceS } from '../adopted/trial/timer-settings.ts';
import { TrialOver } from '../adopted/trial/trial-host.ts';
import type { TrialMeta } from '../../../../agent/core/health/observation/trial-state.ts';
import { ANOTHER_TRIAL_IS_OPEN, NOT_EVERY_NODE_TOOK_PART } from '../adopted/trial/trial.ts';
import { until, RolledBack, type Watch } from '../adopted/wait.ts';

/** pve-firewall loads the files every 10 s, and needs some seconds more for many guests. Milliseconds. */
const LOAD_MS = 45_000;
/** For writing the files, loading them, logging in and trying new flows, in seconds. */
const EFFECT_S = 180;
const STATUS_S = 20;
const STATUS_MS = (STATUS_S + 10) * 1000;
/** timeout(1) ends with 124, or with 137 when it had to kill the program. */
const STATUS = `limited ${STATUS_S} pve-firewall status 2>&1
case $? in 124 | 137) echo 'it did not respond within ${STATUS_S} s' ;; esac`;

/** Null stands for no file. */
interface Edit {
  readonly path: string;
  readonly before: Buffer | null;
  readonly after: Buffer | null;
}

/** The files on trial: each one's path, and its SHA-256 before and after. */
type Files = NonNullable<TrialMeta['firewall']>;

const digestOf = (contents: Buffer | null): string | null =>
  contents === null ? null : createHash('sha256').update(contents).digest('hex');

/** Resolves when the rules are in force and every node has let this computer in again. From then on a person is waited for. */
export async function tryFirewall(
  fleet: Fleet,
  clusterId: string,
  change: FirewallChange,
  watch: Watch,
): Promise<TrialMeta> {
  const survey = await surveyCluster(fleet, clusterId);
  const nodes = survey.nodes
    .filter(({ facts }) => isQuorateHost(facts.observation))
    .sort((a, b) => a.nodeId - b.nodeId);
  const [first] = nodes;
  const why = whyNotChanged(survey);
  if (why !== null || first === undefined) throw new Error(why ?? NO_QUORUM_FOR_TREE);
  if (nodes.some(({ facts }) => valueOf(facts.observation.trial)?.decided === 'open'))
    throw new Error(ANOTHER_TRIAL_IS_OPEN);
  const ofNodes = change.files.some(({ path }) => guestOfFile(path) === null);
  const procedure = new Procedure(
    [
      { id: 'check', title: 'Check that pve-firewall runs on every node', command: 'pve-firewall status' },
      ...(ofNodes
        ? [
            {
              id: 'needs',
              title: 'Check the rules against the required cluster traffic and the open connections',
              command: null,
            },
          ]
        : []),
      { id: 'arm', title: 'Start the rollback timer on every node', command: null },
      { id: 'install', title: 'Write the files to /etc/pve', command: null },
      { id: 'effect', title: 'Wait until pve-firewall has loaded the rules', command: 'pve-firewall status' },
      { id: 'login', title: 'Log in to every node over a new connection', command: null },
      ...(ofNodes ? [{ id: 'flows', title: 'Test new connections between all nodes', command: null }] : []),
    ],
    { signal: watch.signal, onStep: (step) => watch.onStep({ ...step, where: first.name }) },
  );
  let armed: { readonly meta: TrialMeta; readonly edits: readonly Edit[] } | null = null;
  try {
    const { edits, skipped } = await procedure.step('check', (say) => check(survey, nodes, first, change, say));
    const { prove, warnings } = !ofNodes
      ? { prove: null, warnings: [] }
      : await procedure.step('needs', async (say) => {
          const read = (path: string): Promise<string> => readText(fleet, first.link.id, path);
          const needed = await flowsOf(fleet, clusterId, survey.present, read);
          const found = await refuseBlocked(needed, nodes, read, edits);
          for (const warning of found) say(warning);
          return { warnings: found, prove: await beginProof(nodes, needed) };
        });
    const files = edits.map(({ path, before, after }) => ({ path, before: digestOf(before), after: digestOf(after) }));
    const meta = metaOf(survey, nodes, files, {
      author: watch.author,
      confirmWithinMs: change.confirmWithinMs,
      warnings,
    });
    await procedure.step('arm', () => arm(survey, nodes, meta, edits));
    armed = { meta, edits };
    await procedure.step('install', async () => {
      await onAll(nodes, ({ host }) => host.markInstalled(meta.id));
      for (const { path, before, after } of edits) await replace(first, path, before, after);
    });
    await procedure.step('effect', (say) =>
      onAll(nodes, async (node) => {
        await until(LOAD_MS, () => notLoaded(node, meta.id, files, skipped));
        say(`${node.name} has loaded the rules.`);
      }),
    );
    await procedure.step('login', () => logInAnew(nodes));
    if (prove !== null) await procedure.step('flows', async (say) => (await prove()).forEach((line) => say(line)));
    await onAll(nodes, ({ host }) => host.extend(meta.id, change.confirmWithinMs / 1000, 'confirm'));
    return meta;
  } catch (error) {
    procedure.end();
    if (armed === null) throw error;
    const { meta, edits } = armed;
    const back = await procedure.rollBack({ id: 'back', title: 'Restore the old rules', command: null }, async () => {
      const said = await rollBackTrial(meta.id, fullSentence(error), nodes);
      // A node may have rolled back just before the files were written. Where they are old already, this changes nothing.
      await Promise.allSettled(edits.map(({ path, before, after }) => replace(first, path, after, before)));
      return said;
    });
    throw new Error(`${fullSentence(error)} ${back}`, { cause: error });
  } finally {
    await Promise.allSettled(nodes.map(({ link }) => link.inspect()));
  }
}

function filesOf({ name, link: { ssh } }: SurveyedNode): ProxmoxNode {
  if (ssh === null) throw new Error(notConnected(name));
  return { name, ssh };
}

async function contentsOf(node: SurveyedNode, path: string): Promise<Buffer | null> {
  try {
    return Buffer.from(await readFile(filesOf(node), path), 'base64');
  } catch (error) {
    if (errnoOf(error) === 'ENOENT') return null;
    throw error;
  }
}

async function replace(node: SurveyedNode, path: string, old: Buffer | null, next: Buffer | null): Promise<void> {
  const outcome = await (next === null
    ? removeFile(filesOf(node), path, digestOf(old))
    : writeFile(filesOf(node), path, next.toString('base64'), digestOf(old)));
  if (outcome.kind === 'changed') throw new Error(`Someone else has changed ${path} in the meantime.`);
  if (outcome.kind === 'refused') throw new Error(`Could not write ${path} to /etc/pve (${outcome.errno}).`);
}

/** Refuses what cannot be tried. `skipped` has the lines that pve-firewall skips already. */
async function check(
  { present, status }: Survey,
  nodes: readonly SurveyedNode[],
  first: SurveyedNode,
  { files }: FirewallChange,
  say: Say,
): Promise<{ edits: Edit[]; skipped: Set<string> }> {
  // Rules that cut the ring would stay for good on a node without a rollback timer.
  const unguarded = status.members
    .filter(({ nodeId, state }) => state === 'member' && !nodes.some((node) => node.nodeId === nodeId))
    .map(({ name, nodeId }) => name ?? `node ${nodeId}`);
  if (unguarded.length > 0)
    throw new Error(
      `Every online node needs a rollback timer, but this app is not connected to ${listed(unguarded)}. Add every node as a host first.`,
    );
  const untried = absentOf({ status }).map(({ name }) => name);
  const edits: Edit[] = [];
  for (const { path, seen, text } of files) {
    const owner = /^nodes\/([^/]+)\//.exec(path)?.[1];
    if (owner !== undefined && !nodes.some(({ name }) => name === owner))
      throw new Error(`The rules of ${owner} cannot be tested while it is offline.`);
    const before = await contentsOf(first, path);
    if (digestOf(before) !== seen) throw new Error(`Someone else has changed ${path} in the meantime.`);
    const after = text === null ? null : Buffer.from(text);
    if (digestOf(after) !== seen) edits.push({ path, before, after });
  }
  if (edits.length === 0) throw new Error('The cluster already has these files.');
  const skipped = new Set<string>();
  await onAll(nodes, async ({ host, name }) => {
    const path = `nodes/${name}/host.fw`;
    const texts = [await contentsOf(first, path), edits.find((edit) => edit.path === path)?.after];
    if (texts.some((text) => hostOption(text?.toString() ?? '', 'nftables') === true))
      throw new Error(
        `With the option "nftables" on ${name}, the rules are loaded by proxmox-firewall. This app cannot detect when loading has finished, so it cannot offer automatic rollback. Change the files under Files, or in Proxmox VE.`,
      );
    const loading = await askLoading({ host, name });
    // Rules that nobody loads now would come into force later, without a trial.
    if (loading.state === 'stopped')
      throw new Error(
        `pve-firewall is not running on ${name}, so the rules cannot be tested. Start it there: pve-firewall start.`,
      );
    for (const { what } of loading.skipped) skipped.add(what);
  });
  // Proxmox VE lets the ring in only after the rules of the files, so any of them may cut it. A guest's file cannot.
  const ofNodes = edits.some(({ path }) => guestOfFile(path) === null);
  if (ofNodes && isHaArmed(nodes)) {
    const reset = whyRollbackTooLate([present], graceS(present, present, true));
    if (reset !== null) throw new Error(reset);
    say('HA stays armed. If the rules block cluster traffic, the nodes roll back before HA resets them.');
  }
  if (untried.length > 0)
    say(`The rules are not tested on ${listed(untried)}. An offline node receives them when it returns.`);
  return { edits, skipped };
}

/** Rejects when pve-firewall gives no status. */
async function askLoading({ host, name }: Pick<SurveyedNode, 'host' | 'name'>): Promise<Loading> {
  const said = await host.shell(STATUS, STATUS_MS);
  const loading = readLoading(said);
  if (loading.state !== 'unknown') return loading;
  const last = withoutFullStop(said.split('\n').at(-1) ?? '') || 'no output';
  throw new Error(
    `Could not check whether pve-firewall is running on ${name}: ${last}. Try again, or run "pve-firewall status" there.`,
  );
}

/** A flow that the old files block too stops no other change, unless the ring needs it. Resolves to warnings. */
async function refuseBlocked(
  { judge }: ClusterFlows,
  nodes: readonly SurveyedNode[],
  read: (path: string) => Promise<string>,
  edits: readonly Edit[],
): Promise<string[]> {
  const edited = async (path: string): Promise<string> => {
    const edit = edits.find((one) => one.path === path);
    return edit === undefined ? read(path) : (edit.after?.toString() ?? '');
  };
  const { added, old, warnings } = await judge(nodes, read, edited);
  const refused = [...old.filter(({ flow }) => flow.protocol !== 'tcp' && flow.service === undefined), ...added];
  if (refused.length > 0)
    throw new Error(
      `These files block ${blockedWords(refused)}. Established connections would last only until the next boot. Nothing was changed. Allow this traffic in an earlier rule; the editor can add the rule for you.`,
    );
  return [...warnings];
}

function metaOf(
  { status: { configVersion } }: Survey,
  nodes: readonly SurveyedNode[],
  firewall: Files,
  request: Pick<TrialMeta, 'author' | 'confirmWithinMs' | 'warnings'>,
): TrialMeta {
  return {
    ...request,
    id: randomUUID(),
    leader: hostname(),
    startedMs: Date.now(),
    fromVersion: configVersion,
    version: configVersion,
    method: 'reload',
    changes: [],
    nodes: nodes.map(({ nodeId }) => nodeId),
    disarmed: false,
    firewall,
  };
}

/** When a node cannot be armed, the others are let go. */
async function arm(
  { present }: Survey,
  nodes: readonly SurveyedNode[],
  meta: TrialMeta,
  edits: readonly Edit[],
): Promise<void> {
  const { nodelist, totem } = model(parse(present));
  // Link N uses port 5405 + N unless the file names one (corosync.conf(5), mcastport).
  const ports = ['5404:5412', ...totem.interfaces.flatMap(({ mcastport }) => mcastport ?? [])];
  const peers = nodelist.flatMap(({ addresses }) =>
    addresses.flatMap(({ address }) => ports.map((port) => `${address} ${port}\n`)),
  );
  const list = edits.map(
    ({ path, before, after }, number) =>
      `${number} ${digestOf(before) ?? 'none'} ${digestOf(after) ?? 'none'} ${path}\n`,
  );
  try {
    await onAll(nodes, ({ host, nodeId }) => {
      const undo = edits.flatMap((edit, number): [string, string | Buffer][] => [
        [`before.${number}`, edit.before ?? ''],
        [`undo.${number}`, rollbackScript(edit, `${nodeId}-${meta.id}`)],
      ]);
      const files = { ...Object.fromEntries(undo), files: list.join(''), peers: peers.join('') };
      return host.armForFirewall(meta, files, {
        graceS: graceS(present, present, isHaArmed(nodes)),
        withinS: EFFECT_S,
      });
    });
  } catch (error) {
    await Promise.allSettled(nodes.map(({ host }) => host.rollBack(meta.id, NOT_EVERY_NODE_TOOK_PART, 5_000)));
    throw error;
  }
}

function rollbackScript({ path, before, after }: Edit, unique: string): string {
  const digest = digestOf(before);
  const seen = digestOf(after);
  return fileScript(
    digest === null ? { kind: 'remove', path, seen: seen ?? '' } : { kind: 'write', path, seen, digest },
    unique,
  );
}

/** Null once the node has the new files, and its pve-firewall has loaded them. */
async function notLoaded(
  { host, name }: SurveyedNode,
  id: string,
  files: Files,
  skippedBefore: ReadonlySet<string>,
): Promise<string | null> {
  await host.seeFirewallFiles(id).catch((error: unknown) => {
    throw error instanceof TrialOver ? new RolledBack(error.message) : error;
  });
  const { state, skipped } = await askLoading({ host, name });
  const line = skipped.find(({ path, what }) => !skippedBefore.has(what) && files.some((one) => one.path === path));
  if (line !== undefined) throw new RolledBack(`pve-firewall skips line ${line.line} of ${line.path}: ${line.reason}`);
  return state === 'loaded'
    ? null
    : `pve-firewall on ${name} has not loaded the rules; see "journalctl -u pve-firewall" on that node`;
}
