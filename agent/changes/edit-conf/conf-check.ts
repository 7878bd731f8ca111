/** Checks whether this node can run a new corosync.conf. No node uses the file before all nodes have agreed. */
import { dialectOfEngine } from '../../core/conf/engines.ts';
import { withPlaceholderKey } from '../../core/changes/edit-conf/new-authkey.ts';
import { AUTHKEY, keyFileInUse } from '../../core/conf/encryption.ts';
import { diagnoseMachines, type Machine } from '../../core/conf/index.ts';
import { withoutFullStop } from '../../core/typography.ts';
import type { OwnMachine } from '../../node/own-machine.ts';
import { isSameFile } from '../../node/repaired-conf.ts';
import { allFacts } from '../../rollout/store.ts';
import { knownMachines } from './known-machines.ts';
import { runPreflight, type PreflightFacts } from '../../core/health/baseline/preflight.ts';
import { counted } from '../../core/counted.ts';
import { messageOf } from '../../core/result.ts';
import { faultWords, type Fault } from '../../rollout/last-good/choose-conf.ts';
import type { ConfPartPorts } from './conf-ports.ts';
import { noteConfirmed, type ConfTrial } from './conf-trial.ts';
import type { KeyRecipient } from './sealed-key.ts';
import type { Said } from '../../rollout/follower.ts';
import { whyLeftBehind } from '../../core/rollout/links.ts';
import { changesOfEdit } from '../../core/changes/dependents/change.ts';
import { isByHand, leavingOf, titleOf, type ConfRollout } from '../../core/rollout/record.ts';
import type { Renaming } from '../addresses-and-names/renaming.ts';

export const cannotWrite = (error: unknown): string => `it cannot be written here: ${messageOf(error)}`;

/** Puts the file beside the present one when this node can take it. */
export async function checkConf(
  ports: ConfPartPorts,
  {
    recipient,
    renaming,
    trial,
  }: { readonly recipient: KeyRecipient; readonly renaming: Renaming; readonly trial: ConfTrial },
  rollout: ConfRollout,
): Promise<Said> {
  const { disk, qdevice } = ports;
  const refused = (detail: string): Said => ({ state: 'failed', detail, cause: { code: 'other' } });
  const fixed = renaming.whyNot(rollout.change);
  if (fixed !== null) return refused(fixed);
  const { before, sealedKeys } = rollout.change;
  const authkey = sealedKeys && recipient.open(sealedKeys[ports.self.nodeId] ?? '');
  if (authkey === null)
    return refused('the new authkey cannot be decrypted here, probably because the agent has restarted. Try again');
  const planned = { ...rollout.change, getsAuthkey: authkey !== undefined };
  const refusal = await whyNotHere(ports, planned, await ports.machine?.(rollout.change), isByHand(rollout));
  if (refusal !== null) {
    const { line, reason } = refusal;
    return {
      ...refused(faultWords(refusal)),
      ...(line !== null && { cause: { code: 'other', rejected: { line, reason } } }),
    };
  }
  // Commands other than an apply, and files written by hand, have no plan that asks the nodes.
  const facts = await readServiceFacts(ports);
  const nodes = [{ name: ports.self.name, facts }];
  const preflight = runPreflight({ ...rollout.change, nodes, needsQDeviceVote: false });
  if (!preflight.ok) return refused(preflight.error);
  // Note the present file as the last good one before the change: a rollback returns to it.
  if (disk.readConf() === before) await noteConfirmed(ports, before, undefined, false);
  const lacking = await qdevice.prepare(rollout.change);
  if (lacking !== null) return refused(lacking);
  try {
    trial.stage(rollout, authkey);
  } catch (error) {
    return refused(cannotWrite(error));
  }
  const startDelayMs = rollout.change.method === 'reload' ? 0 : (facts.sbdStart?.delayS ?? 0) * 1000;
  return { state: 'done', detail: 'it can be installed here', ...(startDelayMs > 0 && { startDelayMs }) };
}

async function readServiceFacts({ stack }: ConfPartPorts): Promise<PreflightFacts> {
  if (stack === undefined) return {};
  const [services, runsDlm, sbdStart] = await Promise.all([stack.list(), stack.runsDlm(), stack.readSbdStart()]);
  const maskedServices = services.flatMap(({ masked, name, running }) => (masked && running ? name : []));
  return { runsDlm, maskedServices, sbdStart };
}

/** A fault of the new file is not among them: `whyNotHere` refuses it. */
export async function readPreflightFacts(ports: ConfPartPorts, before: string, after: string): Promise<PreflightFacts> {
  const { disk, engine, sealingKey, startFault } = ports;
  // A rollback restores this node's own file, which may differ from the cluster's.
  const [services, fault] = await Promise.all([
    readServiceFacts(ports),
    startFault(disk.readConf() ?? before, engine.kind(), true),
  ]);
  const key = keyFileInUse(after) === AUTHKEY && { keyDigest: sealingKey(), keyBytes: ports.keyBytes?.() };
  return { ...services, ...key, rollbackFault: fault === null ? null : faultWords(fault) };
}

type Obstacle = Pick<Fault, 'line' | 'reason'>;

const unplaced = (reason: string | null): Obstacle | null => (reason === null ? null : { reason, line: null });

/** Why this node could not run the file, or null. Changes nothing, so the plan of an apply asks it too. */
export async function whyNotHere(
  { disk, engine, repaired, self, startFault, tree, whyRefused }: ConfPartPorts,
  planned: Pick<ConfRollout['change'], 'before' | 'after' | 'between' | 'engine' | 'method'> & {
    readonly getsAuthkey?: boolean;
  },
  own: OwnMachine | undefined,
  isEdit = true,
): Promise<Obstacle | null> {
  const { after, before, between = [], engine: change, method } = planned;
  const kind = change?.to ?? engine.kind();
  const pending = repaired?.read()?.text;
  if (pending !== undefined && isSameFile(pending, disk.readConf()) && !isSameFile(pending, before))
    return unplaced(
      'a repair has installed a corosync.conf that is not in /etc/pve yet. The nodes complete or discard it within a minute, so try again then',
    );
  const mistake = (machines: readonly Machine[]): Obstacle | null => {
    const dialect = dialectOfEngine(kind);
    const found = diagnoseMachines(after, { running: before, dialect, machines });
    const error = found.find(({ severity }) => severity === 'error');
    return error === undefined ? null : { reason: `${error.message} ${withoutFullStop(error.why)}`, line: error.line };
  };
  const here = own === undefined ? null : mistake([{ ...own, ...self, isCurrent: true }]);
  if (here !== null) return here;
  for (const text of [after, ...between]) {
    const fault = await startFault(planned.getsAuthkey === true ? withPlaceholderKey(text) : text, kind);
    if (fault !== null) return fault;
  }
  const behind = method === 'reload' ? whyLeftBehind(before, between[0] ?? after, engine.status()) : null;
  // The likely cause is a wrong address of another node. Its facts in the tree may be seconds old, so they only explain a refusal.
  if (behind !== null) return mistake(knownMachines(engine.status(), await allFacts(tree))) ?? unplaced(behind);
  const step = { before, after, restarts: method !== 'reload' || change !== undefined };
  // A command has asked about its own change, and follows it.
  return unplaced((await whyRefused?.(isEdit ? changesOfEdit(step) : [{ kind: 'conf', ...step }])) ?? null);
}

/** Waits until the leaving nodes are gone, and keeps the quorum that their votes may have carried. */
export async function othersLeave(
  { engine, log }: Pick<ConfPartPorts, 'engine' | 'log'>,
  rollout: ConfRollout,
): Promise<Said | null> {
  const leaving = new Set<number>(leavingOf(rollout).map(({ nodeId }) => nodeId));
  const { members, quorum, state: ring } = engine.status();
  if (ring.kind !== 'operational') return null;
  if (members.some(({ nodeId, state }) => state === 'member' && leaving.has(nodeId))) return null;
  if (!quorum.quorate) {
    const votes = members.filter(({ nodeId }) => !leaving.has(nodeId)).reduce((sum, one) => sum + one.votes, 0);
    // The expected votes are lowered already and quorum is still missing: nodes that stay are away too.
    if (quorum.expectedVotes === votes) return null;
    log(
      'notice',
      `${counted(votes, 'vote is', 'votes are')} now expected, because ${titleOf(rollout)} would otherwise cause a loss of quorum`,
    );
    await engine.setExpectedVotes(votes);
    return null;
  }
  return { state: 'done', detail: 'this node can operate without the nodes that are being removed' };
}
