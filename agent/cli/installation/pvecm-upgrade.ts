/** `pvecm upgrade`: gives the other nodes the agent of this one. */
import type { Command } from 'commander';
import { describeSkipped, planUpgrade, type UpgradeNode, type UpgradePlan } from '../../core/agent-upgrade/plan.ts';
import { runUpgrade, type UpgradePorts } from '../../core/agent-upgrade/run.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { consentOfDependents } from '../../changes/dependents/ask.ts';
import { nameOfMember, type EngineStatus } from '../../core/engine/engine.ts';
import { agentVersion } from '../../os/program.ts';
import { readScript } from '../../os/read-script.ts';
import { tryProgram, type Ran } from '../../os/run-program.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import { Procedure, type Watcher } from '../../core/procedure.ts';
import { engineStatus, whyNotWritable } from '../../node/wait-for.ts';
import { quote, withValues } from '../../core/shell-word.ts';
import { allFacts } from '../../rollout/store.ts';
import { agentParts, packedAgent } from './packed-agent.ts';
import { answer, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { complain } from '../terminal.ts';

/** A script may send the runtime over a slow link. */
const SCRIPT_MS = 1_800_000;

const HOME = '"${RINGMASTER_ROOT:-}/var/lib/ringmaster"';
/** An fsync in /etc/pve ends when the node has everything that the cluster has acknowledged: see pmxcfs(8). */
const IN_SYNC = 'timeout 20 sync /etc/pve/.version';

type Named = Pick<UpgradeNode, 'name'>;

interface UpgradeOptions extends JsonOption {
  readonly dryRun?: boolean;
  readonly allowQuorumLoss?: boolean;
}

export function addUpgradeCommand(program: Command, context: PvecmContext): void {
  program
    .command('upgrade')
    .description('upgrade the other nodes to this agent version')
    .option('--dry-run', 'show the plan, and its impact on guests, HA and other services, without changing anything')
    .option('--allow-quorum-loss', 'proceed even if writes to /etc/pve pause on all nodes while one node restarts')
    .addOption(jsonOption)
    .action((options: UpgradeOptions) => upgradeOthers(context, options));
}

async function upgradeOthers(context: PvecmContext, options: UpgradeOptions): Promise<void> {
  const { node } = context;
  const status = await context.clusterStatus();
  const plan = await readPlan(node, status);
  const { offline, sentences, version } = plan;
  const dependents = await consentOfDependents(node, status, [{ kind: 'upgrade' }]);
  if (options.dryRun === true) {
    const lines = [...sentences, ...answerLines(dependents)];
    return answer(options, { changed: false, version, plan: sentences, dependents }, `${lines.join('\n')}\n`);
  }
  if (plan.needsConsent && options.allowQuorumLoss !== true)
    throw new Error(
      'the cluster would lose quorum while a node restarts: add --allow-quorum-loss at a time when writes to /etc/pve can pause',
    );
  const upgraded = plan.rounds.flat().map(({ name }) => name);
  if (upgraded.length > 0 && options.json !== true) complain(`${sentences.join('\n')}\n`);
  const task = { kind: 'upgrade-agents', title: `Upgrade the other nodes to agent ${version}`, by: authorOf(node) };
  const notes = await node.tasks.record(task, context.watcher(options), (watcher) =>
    runUpgrade(plan, openPorts(node, watcher)),
  );
  for (const note of notes) complain(`warning: ${note}\n`);
  if (offline.length > 0) context.exitCode = 1;
  const unchanged = offline.length > 0 ? 'Every online node has' : 'Every node has';
  const names =
    upgraded.length === 0 ? unchanged : `${upgraded.join(', ')} now ${upgraded.length === 1 ? 'has' : 'have'}`;
  const text = [`${names} agent ${version}.`, ...(offline.length > 0 ? [describeSkipped(offline)] : [])];
  answer(options, { changed: upgraded.length > 0, version, upgraded, offline }, `${text.join('\n')}\n`);
}

async function readPlan(self: Node, status: EngineStatus): Promise<UpgradePlan> {
  const version = agentVersion();
  const facts = await allFacts(self.tree);
  const nodes: UpgradeNode[] = [];
  for (const member of status.members.filter(({ state }) => state === 'member')) {
    const node = { nodeId: member.nodeId, name: member.local ? self.hostname : nameOfMember(member) };
    const isServing = (await whyNotServing(self, node, [])) === null;
    nodes.push({ ...node, isServing, version: member.local ? version : await readVersion(self, node) });
  }
  const offline = status.members.filter(
    ({ nodeId, state }) => state !== 'member' && facts.get(nodeId)?.agent !== version,
  );
  const plan = planUpgrade({ version, nodes, offline: offline.map(nameOfMember), status });
  if (!plan.ok) throw new Error(plan.error);
  return plan.value;
}

const exec = (self: Node, { name }: Named, script: string, input?: Uint8Array): Promise<Ran> =>
  name === self.hostname
    ? tryProgram('sh', ['-c', script], { timeoutMs: SCRIPT_MS })
    : new Peers(self).run(name, script, { input, timeoutMs: SCRIPT_MS });

/** Resolves to the script's standard output. Its standard error is shown here. */
async function execOrFail(self: Node, node: Named, script: string, input?: Uint8Array): Promise<string> {
  const { code, stderr, stdout } = await exec(self, node, script, input);
  complain(stderr);
  if (code === 0) return stdout.trim();
  throw new Error(`the upgrade of ${node.name} failed (exit code ${code ?? 'unknown'}); see the output above`);
}

const readCurrent = (self: Node, node: Named): Promise<string> =>
  execOrFail(self, node, `readlink ${HOME}/current || :`);

const readVersion = async (self: Node, node: Named): Promise<string | null> =>
  (await readCurrent(self, node)).split('/').at(-1) || null;

/** The local engine answers for the membership of all nodes. */
async function whyNotServing(
  self: Node,
  node: Pick<UpgradeNode, 'name' | 'nodeId'>,
  peers: readonly UpgradeNode[],
): Promise<string | null> {
  const online = (await engineStatus(self))?.members.filter(({ state }) => state === 'member') ?? [];
  const absent = [node, ...peers].find((wanted) => !online.some(({ nodeId }) => nodeId === wanted.nodeId));
  if (absent !== undefined) return `${absent.name} is offline`;
  if (node.name === self.hostname) return whyNotWritable(self);
  return (await exec(self, node, IN_SYNC)).code === 0 ? null : `/etc/pve is not in sync on ${node.name}`;
}

const openPorts = (self: Node, watcher: Watcher): UpgradePorts => ({
  clock: self.clock,
  signal: watcher.signal,
  step({ name }, step, work) {
    const id = `${step.id}-${name}`;
    return new Procedure([{ ...step, id }], watcher).finish(id, work);
  },
  async upload(node) {
    if ((await readCurrent(self, node)).includes('usr/lib/ringmaster/'))
      throw new Error(
        `the agent on ${node.name} was installed by the package ringmaster-agent: upgrade that package instead`,
      );
    const parts = agentParts(await execOrFail(self, node, 'uname -m'));
    const hasRuntime = (await exec(self, node, `test -e ${HOME}/${quote(parts.runtime)}`)).code === 0;
    const folders = hasRuntime ? [parts.program] : [parts.program, parts.runtime];
    await execOrFail(self, node, withValues(UNPACK_SCRIPT, {}, folders), await packedAgent(parts, folders));
  },
  install: async (node, version) =>
    void (await execOrFail(self, node, `${HOME}/agents/${quote(version)}/ringmaster-agent install >&2`)),
  readVersion: (node) => readVersion(self, node),
  whyNotServing: (node, peers) => whyNotServing(self, node, peers),
  exec: (node, command) => exec(self, node, command),
});

/** Reads the packed folders from standard input, and moves each into place only when it is complete. */
const UNPACK_SCRIPT = readScript('unpack-agent.sh', import.meta.url);
