/** `pvecm qdevice`: the QDevice of a cluster, a host outside of it that decides which half goes on. */
import type { Command } from 'commander';
import { BUNDLED } from '../../core/conf/engines.ts';
import { deviceOf, restingHost } from '../../core/conf/index.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { FIND_AGENT, unpackAgent, qdeviceRecipe } from '../../os/qdevice-host.ts';
import { readTreeConf } from '../../node/conf-write.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { Procedure, type Say, type Watcher } from '../../core/procedure.ts';
import {
  addQDevice,
  greetQDevice,
  planQDevice,
  planQDeviceRemoval,
  removeQDevice,
  type QDevicePlan,
} from '../../changes/qdevice/set-up.ts';
import { agentParts, packedAgent } from '../installation/packed-agent.ts';
import { answer, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { formatPlan } from '../../core/changes/edit-conf/plan-text.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { addressOf, rootAt, type SshAccess } from './ssh-root.ts';

interface SetUpOptions extends JsonOption {
  readonly force?: boolean;
  readonly dryRun?: boolean;
  readonly port?: number;
  readonly sshOption?: string[];
}

const NO_QDEVICE = 'The cluster has no QDevice.\n';

export function addQDeviceCommands(program: Command, context: PvecmContext): void {
  const { node } = context;
  const group = program.command('qdevice').description('manage the external quorum device (QDevice)');

  group
    .command('setup <address>')
    .description('set up a QDevice on a host outside the cluster')
    .option('--force', 'allow a QDevice with an odd number of nodes, although it is not needed')
    .option('--dry-run', 'show the plan without changing anything')
    .option('--port <number>', 'SSH port of the QDevice host', wholeNumberFrom(1, 65_535))
    .option('--ssh-option <option...>', 'pass an option to ssh as -o OPTION')
    .addOption(jsonOption)
    .action(async (target: string, options: SetUpOptions) => {
      await context.clusterStatus();
      const host = addressOf(target);
      const plan = await planQDevice(node, { host, force: options.force ?? false });
      if (options.dryRun === true) return answer(options, plan, dryRun(plan));
      const access = {
        member: target,
        sshPort: options.port ?? null,
        sshOptions: options.sshOption ?? [],
        mayAsk: options.json !== true,
      };
      const changed = plan.changes && (await setUpFrom(node, plan, access, options, context.watcher(options)));
      const text = changed ? plan.sentences.join('\n') : `${host} is already the QDevice of this cluster.`;
      answer(options, { changed, host }, `${text}\n`);
    });

  group
    .command('remove')
    .description('remove the QDevice from the cluster')
    .option('--dry-run', 'show the plan without changing anything')
    .addOption(jsonOption)
    .action(async (options: JsonOption & { readonly dryRun?: boolean }) => {
      await context.clusterStatus();
      if (options.dryRun === true) {
        const plan = await planQDeviceRemoval(node);
        const { dependents = [], warnings = [] } = plan ?? {};
        const sentences = plan?.changes.map(({ sentence }) => sentence) ?? [];
        const document = { changed: false, changes: plan !== null, sentences, warnings, dependents };
        return answer(options, document, plan === null ? NO_QDEVICE : formatPlan(plan));
      }
      const changed = await removeQDevice(node, authorOf(node), context.watcher(options));
      answer(options, { changed }, changed ? 'The QDevice was removed from the cluster.\n' : NO_QDEVICE);
    });

  group
    .command('status')
    .description('show the QDevice state and which nodes have its vote')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const status = await context.clusterStatus();
      const text = (await readTreeConf(node)) ?? node.files.readConf() ?? '';
      const { witness: qdevice } = status.quorum;
      const resting = restingHost(text);
      answer(
        options,
        { witness: qdevice ?? null, resting },
        qdeviceText(status, deviceOf(text)?.host ?? null, resting),
      );
    });
}

/** Printed when the second node has joined; empty otherwise. */
export const qdeviceHint = ({ members, quorum }: EngineStatus): string =>
  members.length === 2 && quorum.witness === undefined
    ? 'A two-node cluster loses quorum if either node fails. To prevent this, add a QDevice on a third host: pvecm qdevice setup ADDRESS\n'
    : '';

/** The steps on the QDevice's host, and then those on the nodes. */
async function setUpFrom(
  node: Node,
  { host, clusterName, engine }: QDevicePlan,
  access: SshAccess,
  { force = false }: SetUpOptions,
  watcher: Watcher,
): Promise<boolean> {
  const onHost = rootAt(access, { what: 'the installation', command: 'pvecm qdevice setup' });
  const { prepare, accept } = qdeviceRecipe(engine, host, clusterName);
  const procedure = new Procedure(
    [
      { id: 'host', title: prepare.title, command: prepare.command },
      { id: 'certificate', title: accept.title, command: accept.command },
    ],
    watcher,
  );
  await procedure.step('host', async (say) => {
    if (engine === BUNDLED) await sendAgent(onHost, say);
    await onHost(prepare.script);
  });
  const reply = await procedure.step('certificate', async () =>
    onHost(accept.script, await greetQDevice(node, { host, force })),
  );
  return addQDevice(node, { host, force, answer: reply, author: authorOf(node) }, watcher);
}

/** Gives a host without our agent the one of this node. */
async function sendAgent(onHost: ReturnType<typeof rootAt>, say: Say): Promise<void> {
  const [machine, found] = (await onHost(FIND_AGENT)).split('\n');
  if (found === 'agent') return say('the agent is already installed');
  const parts = agentParts(machine);
  const packed = await packedAgent(parts, [parts.program, parts.runtime]);
  say(`sending agent ${parts.version}, ${Math.round(packed.length / 1048576)} MiB`);
  await onHost(unpackAgent(parts.version), packed);
}

const dryRun = ({ changes, dependents, host, sentences, steps }: QDevicePlan): string =>
  changes
    ? `${[...sentences, ...answerLines(dependents), ...steps.map(({ title }) => `  ${title}`)].join('\n')}\n`
    : `${host} is already the QDevice of this cluster.\n`;

function qdeviceText({ members, quorum }: EngineStatus, host: string | null, resting: string | null): string {
  const { witness: qdevice } = quorum;
  if (resting !== null)
    return `The QDevice ${resting} is inactive: it is not needed while the nodes have an odd number of votes.\n`;
  if (host === null) return NO_QDEVICE;
  if (qdevice === undefined)
    return `The QDevice ${host} is in corosync.conf, but the cluster engine has not loaded it yet.\n`;
  const lines = qdevice.members.map(({ nodeId, client, votes }) => {
    const name = members.find((member) => member.nodeId === nodeId)?.name ?? `node ${nodeId}`;
    const state = votes
      ? 'QDevice vote received'
      : client === 'answers'
        ? 'no QDevice vote'
        : 'not connected to the QDevice';
    return `  ${name}: ${state}`;
  });
  return `The QDevice is ${host}, with ${qdevice.votes} ${qdevice.votes === 1 ? 'vote' : 'votes'}.\n${lines.join('\n')}\n`;
}
