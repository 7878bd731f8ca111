/** `pvecm upgrade`: gives the other nodes the agent of this one, one after the other. */
import type { Command } from 'commander';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { consentOfDependents } from '../../changes/dependents/ask.ts';
import type { EngineStatus, MemberStatus } from '../../core/engine/engine.ts';
import { agentVersion } from '../../os/program.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { Peers } from '../../node/peers/peers.ts';
import { fullSentence, Procedure, type PlannedStep, type Watcher } from '../../core/procedure.ts';
import { engineStatus, waitAtMost, whyNotWritable, type Look } from '../../node/wait-for.ts';
import { afterFailures, decidingOn } from '../../core/quorum/failures.ts';
import { quote, quoteAll } from '../../core/shell-word.ts';
import { agentParts, packedAgent } from './packed-agent.ts';
import { answer, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { complain } from '../terminal.ts';

/** The app waits for the same time (electron/host/drivers/agent/upgrade-in-turn.ts). */
const WITHIN_MS = 90_000;
/** A script may send the runtime over a slow link. */
const SCRIPT_MS = 1_800_000;

const HOME = '"${RINGMASTER_ROOT:-}/var/lib/ringmaster"';
/** An fsync in /etc/pve ends when the node has everything that the cluster has acknowledged: see pmxcfs(8). */
const IN_SYNC = 'timeout 20 sync /etc/pve/.version';
/** A node on Corosync is in the ring before its pmxcfs runs. This command then fails at once, and is repeated. */
const ASK_SYNC = `${IN_SYNC} 2> /dev/null && echo yes; exit 0`;

interface OtherNode {
  readonly member: MemberStatus;
  readonly name: string;
  /** Resolves to the script's standard output. Its standard error is shown here. */
  asRoot(script: string, input?: Uint8Array): Promise<string>;
}

export function addUpgradeCommand(program: Command, context: PvecmContext): void {
  program
    .command('upgrade')
    .description('upgrade the other nodes to this agent version, one at a time')
    .option('--dry-run', 'show the impact on guests, HA and other services without changing anything')
    .addOption(jsonOption)
    .action(async (options: JsonOption & { readonly dryRun?: boolean }) => {
      const status = await context.clusterStatus();
      const version = agentVersion();
      const dependents = await consentOfDependents(context.node, status, [{ kind: 'upgrade' }]);
      if (options.dryRun === true)
        return answer(options, { changed: false, version, dependents }, `${answerLines(dependents).join('\n')}\n`);
      const upgraded = await upgradeOthers(context.node, status, context.watcher(options));
      const names =
        upgraded.length === 0
          ? 'Every node has'
          : `${upgraded.join(', ')} now ${upgraded.length === 1 ? 'has' : 'have'}`;
      answer(options, { changed: upgraded.length > 0, version, upgraded }, `${names} agent ${version}.\n`);
    });
}

/** Resolves to the names of the nodes that had another version. */
async function upgradeOthers(node: Node, { members }: EngineStatus, watcher: Watcher): Promise<string[]> {
  const others = members
    .filter(({ local }) => !local)
    .map((member): OtherNode => {
      const name = member.name ?? `node ${member.nodeId}`;
      const asRoot: OtherNode['asRoot'] = async (script, input) => {
        const { code, stderr, stdout } = await new Peers(node).run(name, script, { input, timeoutMs: SCRIPT_MS });
        complain(stderr);
        if (code === 0) return stdout;
        throw new Error(`the upgrade of ${name} failed (exit code ${code ?? 'unknown'}); see the output above`);
      };
      return { member, name, asRoot };
    });
  const title = `Upgrade the other nodes to agent ${agentVersion()}`;
  return node.tasks.record({ kind: 'upgrade-agents', title, by: authorOf(node) }, watcher, async (watched) => {
    const procedure = new Procedure(others.flatMap(stepsOf), watched);
    const upgraded: string[] = [];
    try {
      for (const other of others) {
        const rest = others.filter((one) => one !== other);
        if (await upgradeOne(node, watched, procedure, { other, rest })) upgraded.push(other.name);
      }
      return upgraded;
    } finally {
      procedure.end();
    }
  });
}

const stepsOf = ({ name }: OtherNode): PlannedStep[] => [
  { id: `others-${name}`, title: `Check that the cluster keeps quorum without ${name}`, command: 'pvecm status' },
  { id: `install-${name}`, title: `Upgrade ${name}`, command: null },
  { id: `back-${name}`, title: `Check that ${name} is back and in sync`, command: IN_SYNC },
];

async function goOnWithout(
  node: Node,
  { signal }: Watcher,
  other: OtherNode,
  rest: readonly OtherNode[],
): Promise<void> {
  await waitAtMost(node, signal, WITHIN_MS, 'not all nodes were online and in sync', () => isWhole(node, rest));
  const status = await engineStatus(node);
  if (status === null) throw new Error('this node is not in a cluster');
  const { quorate } = afterFailures(
    [other.member.nodeId],
    status.members,
    status.quorum,
    decidingOn(status.engine, true),
  );
  if (!quorate)
    throw new Error(
      `the cluster would lose quorum without ${other.name}: upgrade that node from the Hosts page of the app, at a time when writes can be paused`,
    );
}

/** Waits until every node is in the ring, this one accepts writes, and the other nodes are in sync. */
async function isWhole(node: Node, others: readonly OtherNode[]): Promise<Look<null>> {
  const reason = await whyNotWritable(node);
  if (reason !== null) return { missing: reason };
  const absent = (await engineStatus(node))?.members.find(({ state }) => state === 'absent');
  if (absent !== undefined) return { missing: `${absent.name ?? `node ${absent.nodeId}`} is offline` };
  for (const { name, asRoot } of others)
    if ((await asRoot(ASK_SYNC)).trim() !== 'yes') return { missing: `/etc/pve is not in sync on ${name}` };
  return { found: null };
}

/** Resolves to false when the node already had this version. */
async function upgradeOne(
  node: Node,
  watcher: Watcher,
  procedure: Procedure,
  { other, rest }: { readonly other: OtherNode; readonly rest: readonly OtherNode[] },
): Promise<boolean> {
  const { name, asRoot } = other;
  const [machine, target = ''] = (await asRoot(`uname -m; readlink ${HOME}/current`)).split('\n');
  const former = target.split('/').at(-1) ?? '';
  if (former === agentVersion()) return false;
  if (target.includes('usr/lib/ringmaster/'))
    throw new Error(`the agent on ${name} was installed by the package ringmaster-agent: upgrade that package instead`);
  const parts = agentParts(machine);
  await procedure.step(`others-${name}`, () => goOnWithout(node, watcher, other, rest));
  try {
    await procedure.step(`install-${name}`, async () => {
      const has = await asRoot(`test -e ${HOME}/${quote(parts.runtime)} && echo runtime; exit 0`);
      const folders = has.includes('runtime') ? [parts.program] : [parts.program, parts.runtime];
      await asRoot(installScript(parts.version, folders), await packedAgent(parts, folders));
    });
    await procedure.step(`back-${name}`, () =>
      waitAtMost(node, watcher.signal, WITHIN_MS, `${name} did not come back online`, () => isWhole(node, [other])),
    );
    return true;
  } catch (error) {
    const now = await asRoot(`readlink ${HOME}/current`).catch(() => '');
    if (former === '' || now.trim() === '' || now.trim().endsWith(`/${former}`)) throw error;
    const rollback = { id: `former-${name}`, title: `Roll ${name} back to agent ${former}`, command: null };
    await procedure.rollBack(rollback, () => asRoot(`${HOME}/agents/${quote(former)}/ringmaster-agent install >&2`));
    throw new Error(`${fullSentence(error)} ${name} was rolled back to agent ${former}.`, { cause: error });
  }
}

/** Reads the packed folders from standard input, and moves each into place only when it is complete. */
const installScript = (version: string, folders: readonly string[]): string => `set -eu
home=${HOME}
in="$home/incoming/upgrade-$$"
mkdir -p "$in" "$home/agents" "$home/runtimes"
trap 'rm -rf "$in"' EXIT
tar -xzf - -C "$in" --no-same-owner
for part in ${quoteAll(folders)}; do [ -e "$home/$part" ] || mv -T "$in/$part" "$home/$part"; done
"$home/agents/"${quote(version)}/ringmaster-agent install >&2`;
