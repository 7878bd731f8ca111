/**
 * Sets up and removes the QDevice of a cluster. The change of corosync.conf is a rollout: every node first prepares for the
 * QDevice, and all nodes roll back unless the QDevice votes for each of them.
 */
import { randomBytes } from 'node:crypto';
import { BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import { modelOf } from '../../core/conf/read-model.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { quote } from '../../core/shell-word.ts';
import { changeableConf, confStages, planText } from '../edit-conf/apply.ts';
import type { ApplyPlan } from '../../core/changes/edit-conf/plan.ts';
import { whyNoReload } from '../../core/changes/edit-conf/waiting-edits.ts';
import { allFacts } from '../../rollout/store.ts';
import { qdeviceRecipe } from '../../os/qdevice-host.ts';
import type { Node } from '../../node/node.ts';
import { whyNoQdevice } from '../../node/packages/install.ts';
import { Procedure, type PlannedStep, type Watcher } from '../../core/procedure.ts';
import type { Stage } from '../../core/rollout/record.ts';
import { newRollout, runRollout } from '../../rollout/run-rollout.ts';
import { forgetRequest, requestCertificate, takeAnswer } from '../../node/qdevice/request.ts';
import { until } from '../../os/wait.ts';
import {
  readCredentials,
  type QDeviceCredentials,
  removeCredentials,
  writeCredentials,
} from '../../node/qdevice/credentials.ts';
import { qdeviceSentences, withoutQDevice, withQDevice, type QDeviceRequest } from './plan.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { consentOfDependents } from '../dependents/ask.ts';
import { changesOfEdit, type WithDependents } from '../../core/changes/dependents/change.ts';

/** The effects of a QDevice, described before anything is changed. */
export interface QDevicePlan extends WithDependents {
  readonly host: string;
  readonly clusterName: string;
  readonly engine: EngineKind;
  /** False when this QDevice is set up already. */
  readonly changes: boolean;
  readonly sentences: readonly string[];
  /** The steps on the QDevice's host, and then those on the nodes. */
  readonly steps: readonly PlannedStep[];
}

export interface AddQDeviceRequest extends QDeviceRequest {
  /** The output of the QDevice's host for the request of this node. */
  readonly answer: string;
  /** The host has no SSH. The administrator has run the command there, and the app has made the request. */
  readonly isPasted?: boolean;
  readonly author: string;
}

const KEY_BYTES = 32;
/** A node may have to install a package first. Milliseconds. */
const EQUIP_MS = 240_000;
/**
 * Time for systemd to start or stop corosync-qdevice beside the engine: on a busy host that took more than 12 s. Milliseconds.
 */
const CLIENT_MS = 45_000;

/** A node tries its client again after half a minute (client.ts). */
const RENEWAL_MS = 90_000;

const RENEW = {
  id: 'renew',
  title: 'Give all nodes the new credentials, and wait for the QDevice vote',
  command: null,
};

const stepsFor = (node: Pick<Node, 'engine' | 'paths'>, host: string): readonly PlannedStep[] => [
  { id: 'begin', title: 'Check that all nodes are online', command: 'pvecm status' },
  {
    id: 'check',
    title: `Prepare all nodes for ${host}`,
    command:
      node.engine.choice() === 'corosync'
        ? 'apt-get install corosync-qdevice && corosync-qdevice-net-certutil -m -c qdevice-net-node.p12'
        : null,
  },
  {
    id: 'install',
    title: 'Add the QDevice to corosync.conf',
    command: `editor ${quote(node.paths.mount)}/corosync.conf`,
  },
  {
    id: 'load',
    title: 'Start the QDevice client on all nodes and wait for the QDevice vote',
    command:
      node.engine.choice() === 'corosync' ? 'corosync-cfgtool -R && systemctl enable --now corosync-qdevice' : null,
  },
];

/** Rejects with a sentence that says why it cannot be done. Changes nothing. */
export async function planQDevice(
  node: Node,
  request: QDeviceRequest & Pick<AddQDeviceRequest, 'isPasted'>,
): Promise<QDevicePlan> {
  const { present, status } = await changeableConf(node);
  const refusal = whyNoReload({ present, status, facts: await allFacts(node.tree) });
  if (refusal !== null) throw new Error(refusal);
  const text = newText(status, present, request);
  const changes = text === null ? [] : changesOfEdit({ before: present, after: text, restarts: false });
  const dependents = await consentOfDependents(node, status, changes);
  const lack = status.engine === BUNDLED ? null : whyNoQdevice(node.packages);
  if (lack !== null) throw new Error(lack);
  const { prepare, accept } = qdeviceRecipe(status.engine, request.host, status.clusterName);
  const onHost = (request.isPasted === true ? [] : [prepare, accept]).map(({ title, command }) => ({
    id: title,
    title,
    command,
  }));
  return {
    host: request.host,
    clusterName: status.clusterName,
    engine: status.engine,
    changes: text !== null,
    dependents,
    sentences: qdeviceSentences(text ?? present, status),
    steps: [...onHost, ...(text === null ? [RENEW] : stepsFor(node, request.host))],
  };
}

function newText(status: EngineStatus, present: string, request: QDeviceRequest): string | null {
  const made = withQDevice(status, present, request);
  if (!made.ok) throw new Error(made.error);
  return made.value;
}

/** The request for a QDevice host with SSH: for Corosync a certificate request, for the bundled engine the cluster's name and a new key. */
export async function greetQDevice(node: Node, request: QDeviceRequest): Promise<string> {
  const { present, status } = await changeableConf(node);
  newText(status, present, request);
  const clusterName = modelOf(present).totem.clusterName ?? '';
  return status.engine === BUNDLED
    ? `${clusterName} ${randomBytes(KEY_BYTES).toString('base64')}`
    : requestCertificate(clusterName);
}

/**
 * Resolves when the QDevice votes for every node; to false when corosync.conf had it already, and only the credentials are new. Rejects
 * with what went wrong; the nodes are then as before.
 */
export async function addQDevice(self: Node, request: AddQDeviceRequest, watcher: Watcher): Promise<boolean> {
  const { answer, author, host, isPasted } = request;
  const { present, status } = await changeableConf(self);
  const text = newText(status, present, request);
  // The clients keep certificates that work, so nothing would test the new ones.
  if (text === null && status.engine !== BUNDLED && hasVote(self))
    throw new Error(`${host} already votes for every node`);
  const isSharedKey = status.engine === BUNDLED && isPasted !== true;
  const credentials: QDeviceCredentials = isSharedKey
    ? { kind: 'key', key: answer }
    : await takeAnswer(status.engine, modelOf(present).totem.clusterName ?? '', answer);
  const earlier = await readCredentials(self.tree);
  await writeCredentials(self.tree, credentials);
  try {
    if (text === null) await new Procedure([RENEW], watcher).step(RENEW.id, () => waitForVote(self, host));
    else {
      const back = 'Restore the previous corosync.conf on all nodes';
      const change = { steps: stepsFor(self, host), asked: `Set up ${host} as the QDevice`, author, back };
      await rollOut(self, change, watcher, async () => ({ text, status, present }));
    }
  } catch (error) {
    await (earlier === null ? removeCredentials(self.tree) : writeCredentials(self.tree, earlier)).catch(
      () => undefined,
    );
    throw error;
  }
  if (!isSharedKey) await forgetRequest();
  self.log('notice', `${author} set up ${host} as the QDevice of the cluster`);
  return text !== null;
}

function hasVote({ engine }: Node): boolean {
  const members = engine.status()?.quorum.witness?.members ?? [];
  return members.length > 0 && members.every(({ votes }) => votes);
}

async function waitForVote(self: Node, host: string): Promise<void> {
  if (!(await until(() => hasVote(self), RENEWAL_MS, 500)))
    throw new Error(
      `the QDevice ${host} is not voting with the new credentials: check that it runs, and that the answer came from it`,
    );
}

/** Null when there is no QDevice. Rejects with a sentence that says why it cannot be done. Changes nothing. */
export async function planQDeviceRemoval(self: Node): Promise<ApplyPlan | null> {
  const { present } = await changeableConf(self);
  const text = withoutQDevice(present);
  return text === null ? null : planText(self, { text, baseDigest: self.digest(present), editedMs: null });
}

/** Resolves to false when there is no QDevice. */
export async function removeQDevice(self: Node, author: string, watcher: Watcher): Promise<boolean> {
  const steps = [
    { id: 'begin', title: 'Check that the nodes have quorum without the QDevice', command: 'pvecm status' },
    { id: 'check', title: 'Validate the file on all nodes', command: null },
    {
      id: 'install',
      title: 'Remove the QDevice from corosync.conf',
      command: `editor ${quote(self.paths.mount)}/corosync.conf`,
    },
    {
      id: 'load',
      title: 'Stop the QDevice client',
      command:
        self.engine.choice() === 'corosync' ? 'corosync-cfgtool -R && systemctl disable --now corosync-qdevice' : null,
    },
  ];
  const back = 'Restore the QDevice on all nodes';
  const removed = await rollOut(self, { steps, asked: 'Remove the QDevice', author, back }, watcher, async () => {
    const { present, status } = await changeableConf(self);
    return { text: withoutQDevice(present), status, present };
  });
  if (removed) {
    await removeCredentials(self.tree);
    self.log('notice', `${author} removed the QDevice from the cluster`);
  }
  return removed;
}

interface Change {
  /** Null when nothing has to change. */
  readonly text: string | null;
  readonly status: EngineStatus;
  readonly present: string;
}

interface QDeviceRollout {
  readonly steps: readonly PlannedStep[];
  readonly author: string;
  /** Names the change in the log of tasks. */
  readonly asked: string;
  /** Title of the step that rolls back the change. */
  readonly back: string;
}

async function rollOut(
  self: Node,
  { steps, asked, author, back }: QDeviceRollout,
  watcher: Watcher,
  begin: () => Promise<Change>,
): Promise<boolean> {
  const procedure = new Procedure(steps, watcher);
  const rollout = await procedure.step('begin', async (say) => {
    const { text, status, present } = await begin();
    if (text === null) return null;
    const plan = await planText(self, { text, baseDigest: self.digest(present), editedMs: null });
    for (const { sentence } of plan.changes) say(sentence);
    answerLines(plan.dependents).forEach(say);
    return newRollout({
      node: self,
      status,
      author,
      change: { ...changeOf(plan, present), asked },
      stages: stagesOf(status, plan),
    });
  });
  if (rollout === null) {
    procedure.end();
    return false;
  }
  await runRollout(
    self,
    rollout,
    { procedure, signal: watcher.signal },
    { id: 'back', title: back, command: 'pvecm conf revert' },
  );
  return true;
}

const changeOf = ({ changes, fromVersion, method, text, version }: ApplyPlan, before: string) => ({
  kind: 'conf' as const,
  fromVersion,
  version,
  before,
  after: text,
  method,
  sentences: changes.map(({ sentence }) => sentence),
});

const stagesOf = ({ engine }: EngineStatus, { method }: ApplyPlan): Stage[] =>
  confStages(engine, method).map((stage) => {
    if (stage.name === 'check') return { ...stage, withinMs: EQUIP_MS };
    return stage.name === 'load' ? { ...stage, withinMs: Math.max(stage.withinMs, CLIENT_MS) } : stage;
  });
