/** `pvecm firewall`: one firewall for all nodes. */
import { readFileSync, realpathSync } from 'node:fs';
import { basename, relative } from 'node:path';
import { type Command, Option } from 'commander';
import { answerReach } from '../../changes/firewall/answer-reach.ts';
import { confirmFirewall, startFirewall, rollBackFirewall } from '../../changes/firewall/apply.ts';
import { sshdPorts } from '../../changes/firewall/find-surroundings.ts';
import { CLUSTER_FILE, hostFile } from '../../changes/firewall/firewall-part.ts';
import { storedFirewall, type FirewallTrial } from '../../changes/firewall/stored-rules.ts';
import { surroundingsFinder } from '../../changes/firewall/open-firewall.ts';
import { planOfNode } from '../../changes/firewall/plan-of-node.ts';
import { firewallState, openFirewallChange } from '../../changes/firewall/read-state.ts';
import type { FirewallState, FirewallText, GuestFirewall, NodeFirewall } from '../../changes/firewall/state.ts';
import type { Diagnostic } from '../../core/conf/index.ts';
import { diagnoseFirewall, guestFile, guestOfFile, kindOfFile } from '../../core/firewall/conf/index.ts';
import { blockedByFiles, shadowedGiven, type BlockedFlow } from '../../core/firewall/rules/shadowed-given.ts';
import { usualSurroundings } from '../../core/firewall/rules/surroundings.ts';
import { finding } from '../../core/firewall/conf/finding.ts';
import { rulesInForce, type RuleInForce } from '../../core/firewall/rules/in-force.ts';
import { firewallFiles } from '../../guests/firewall/firewall-texts.ts';
import { refusalWords } from '../../guests/firewall/guest-firewalls.ts';
import { heldRefusal, isHeld } from '../../guests/firewall/held-files.ts';
import { nodeLayout } from '../../os/layout.ts';
import { authorOf, type Node } from '../../node/node.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import { visibleLine } from '../../core/visible-text.ts';
import { answer, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { formatDate } from '../pvecm-output.ts';
import { complain } from '../terminal.ts';

const DEFAULT_CONFIRM_S = 60;

interface FileOption extends JsonOption {
  readonly node?: string;
}

interface ApplyOptions extends FileOption {
  readonly confirmWithin: number;
}

export function addFirewallCommands(program: Command, context: PvecmContext): void {
  const { node } = context;
  const layout = nodeLayout();
  const trial = (): FirewallTrial | null => storedFirewall(layout).trial;
  const firewall = program.command('firewall').description('manage the cluster-wide firewall');
  const ofNode = new Option('--node <node>', 'treat the file as the host.fw of the given node');

  firewall
    .command('status')
    .description('show the firewall state of each node, and why any rules are not applied')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      await context.clusterStatus();
      const state = await firewallState(node, trial);
      answer(options, state, formatFirewall(state));
      if ([...state.nodes, ...(state.guests ?? [])].some(({ refusal }) => refusal !== null)) context.exitCode = 1;
    });

  firewall
    .command('rules [node]')
    .description("list a node's rules in order, including built-in rules, with the reason for each")
    .addOption(jsonOption)
    .action(async (named: string | undefined, options: JsonOption) => {
      await context.clusterStatus();
      const name = named ?? node.hostname;
      const { facts, plan } = await planOfNode(node, surroundingsFinder(layout, node.tree), { node: name });
      const { refusal } = facts;
      const found = plan === 'off' ? [] : rulesInForce(plan);
      const words = plan === 'off' ? `The firewall of ${name} is off.\n` : formatRules(found);
      answer(options, { node: name, isOn: plan !== 'off', rules: found, refusal }, words);
      if (refusal === null) return;
      complain(`warning: ${name} is still using older rules: ${visibleLine(refusal.reason)}\n`);
      context.exitCode = 1;
    });

  firewall
    .command('check [file]')
    .description('validate a cluster.fw, host.fw or VMID.fw file (default: all in /etc/pve)')
    .addOption(ofNode)
    .addOption(jsonOption)
    .action(async (file: string | undefined, options: FileOption) => {
      const texts = file === undefined ? await presentTexts(node) : [givenText(node, file, options)];
      const guests = file === undefined ? texts.flatMap(({ path }) => guestOfFile(path) ?? []) : [];
      const found = [...(await problemsOf(node, texts)), ...(await heldFiles(node, guests))];
      const words = found.map(problemLine);
      const checked =
        guests.length === 0 ? '' : `The firewall files of these guests were also checked: ${guests.join(', ')}\n`;
      answer(
        options,
        { problems: found, guests },
        `${words.length === 0 ? 'No problems found.\n' : words.join('')}${checked}`,
      );
      if (found.some(({ severity }) => severity === 'error')) context.exitCode = 1;
    });

  firewall
    .command('apply <file...>')
    .description('apply firewall files on all nodes, with automatic rollback unless confirmed')
    .addOption(ofNode)
    .addOption(
      new Option('--confirm-within <seconds>', 'roll back on all nodes unless confirmed within this time')
        .argParser(wholeNumberFrom(5, 3600))
        .default(DEFAULT_CONFIRM_S),
    )
    .addOption(jsonOption)
    .action(async (files: string[], options: ApplyOptions) => {
      await context.clusterStatus();
      const texts = files.map((file) => givenText(node, file, options));
      for (const one of await problemsOf(node, texts)) if (one.severity === 'warning') complain(problemLine(one));
      const changed = await Promise.all(
        texts.map(async ({ path, text }): Promise<FirewallText> => {
          const before = await readOrNull(node.tree, path);
          return { path, text, seen: before === null ? null : node.digest(before) };
        }),
      );
      const { confirmWithin } = options;
      await startFirewall(
        node,
        { files: changed, author: authorOf(node), confirmWithinMs: confirmWithin * 1000 },
        context.watcher(options),
      );
      const { warnings = [] } = (await openFirewallChange(node, trial())) ?? {};
      for (const warning of warnings) complain(`warning: ${visibleLine(warning)}\n`);
      answer(
        options,
        { outcome: 'on-trial', confirmWithin, files: changed.map(({ path }) => path), warnings },
        `The new rules are active on all nodes. Open a new SSH connection to a node and run "pvecm firewall confirm" within ${confirmWithin} s, or all nodes roll back.\n`,
      );
    });

  firewall
    .command('confirm')
    .description('keep the new rules; run this from a new SSH connection')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      await context.clusterStatus();
      const words = await confirmFirewall(node, authorOf(node), trial);
      answer(options, { outcome: 'confirmed', words }, `${words}\n`);
    });

  firewall
    .command('undo')
    .description('roll back to the previous rules on all nodes')
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      await context.clusterStatus();
      const words = await rollBackFirewall(node, authorOf(node));
      answer(options, { outcome: 'reverted', words }, `${words}\n`);
    });

  firewall
    .command('reaches <source> <node> <port>')
    .description('check whether an address can reach a port of a node or guest, and show the matching rule')
    .addOption(jsonOption)
    .action(async (source: string, name: string, port: string, options: JsonOption) => {
      await context.clusterStatus();
      const found = await answerReach(node, surroundingsFinder(layout, node.tree), { source, node: name, port });
      answer(options, found, `${found.sentence}\n`);
      if (found.action !== 'ACCEPT') context.exitCode = 1;
    });
}

interface Text {
  readonly path: string;
  readonly text: string;
}

type Problem = Diagnostic & { readonly path: string };

async function problemsOf(node: Node, texts: readonly Text[]): Promise<Problem[]> {
  const cluster = texts.find(({ path }) => path === CLUSTER_FILE)?.text ?? (await presentCluster(node));
  const sshPorts = await sshdPorts();
  // A file can be checked on a node that is in no cluster, too.
  const blocked = await blockedServices(node, cluster, texts).catch(() => []);
  return texts.flatMap(({ path, text }) => {
    const file = kindOfFile(path);
    const texts = { cluster, host: file === 'host.fw' ? text : '' };
    const ours = { node: /^nodes\/([^/]+)/.exec(path)?.[1] ?? null, blocked };
    const shadowing =
      file === 'guest.fw' ? [] : shadowedGiven({ texts, file, ours, around: usualSurroundings({ sshPorts }) });
    return [...diagnoseFirewall(text, { file, cluster, sshPorts }), ...shadowing].map((one) => ({ path, ...one }));
  });
}

/** The flows to storages, within Ceph and to fence devices that these files would block, beside the other files of the tree. */
async function blockedServices(node: Node, cluster: string, texts: readonly Text[]): Promise<BlockedFlow[]> {
  if (node.engine.status() === null) return [];
  const { flows = [], nodes } = await firewallState(node, () => null, surroundingsFinder(nodeLayout(), node.tree));
  const all = [...texts, ...(await presentTexts(node))];
  return blockedByFiles(flows, (name) => {
    const around = nodes.find((one) => one.node === name)?.surroundings;
    const host = all.find(({ path }) => path === hostFile(name))?.text ?? '';
    return around === undefined ? null : { texts: { cluster, host }, around, isOurs: true };
  });
}

async function heldFiles({ tree }: Node, guests: readonly number[]): Promise<Problem[]> {
  const found: Problem[] = [];
  const start = { line: 1, column: 1, endLine: 1, endColumn: 1 };
  for (const vmid of guests) {
    if (!(await isHeld(tree, vmid))) continue;
    const path = guestFile(vmid);
    const how = `Run "pvecm firewall apply /etc/pve/${path}".`;
    found.push({ path, ...finding('warning', 'not-in-force', start, heldRefusal(vmid).reason, how) });
  }
  return found;
}

const problemLine = ({ column, line, message, path, severity, why }: Problem): string =>
  `${path}:${line}:${column}: ${severity}: ${visibleLine(severity === 'warning' ? `${message} ${why}` : message)}\n`;

function formatRules(rules: readonly RuleInForce[]): string {
  const lines = rules.map(({ action, direction, hiddenBy, kind, packets, why }, index) => {
    const heading = direction === rules[index - 1]?.direction ? '' : `${direction.toUpperCase()}\n`;
    const reason = kind === 'first' || kind === 'last' ? `Given: ${why}` : why;
    const hidden = hiddenBy === null ? '' : ` Never reached: ${hiddenBy}`;
    return `${heading}  ${action.padEnd(6)}  ${packets}\n          ${reason}${hidden}\n`;
  });
  return lines.join('');
}

/** Finds the path in the tree from the name of the file, unless --node is given. */
function givenText({ hostname, paths }: Node, file: string, { node }: FileOption): Text {
  const text = readFileSync(file, 'utf8');
  if (node !== undefined) return { path: hostFile(node), text };
  const inTree = relative(paths.mount, realpathSync(file));
  if (inTree === CLUSTER_FILE || /^nodes\/[^/]+\/host\.fw$/.test(inTree)) return { path: inTree, text };
  if (basename(file).startsWith('cluster.fw')) return { path: CLUSTER_FILE, text };
  if (basename(file).startsWith('host.fw')) return { path: hostFile(hostname), text };
  const vmid = guestOfFile(`firewall/${basename(file).replace(/(?<=\.fw)\..*$/, '')}`);
  if (vmid !== null) return { path: guestFile(vmid), text };
  throw new Error(
    `cannot determine whether ${file} applies to the cluster or to one node. Name the file cluster.fw, host.fw or VMID.fw, or add --node NAME`,
  );
}

const presentCluster = async ({ tree }: Node): Promise<string> =>
  (await readOrNull(tree, CLUSTER_FILE).catch(() => null)) ?? '';

async function presentTexts({ engine, tree }: Node): Promise<Text[]> {
  const names = (engine.status()?.members ?? []).flatMap(({ name }) => name ?? []);
  const guests = await (await firewallFiles(tree)).guests();
  const found = await Promise.all(
    [CLUSTER_FILE, ...names.map(hostFile), ...guests.map(guestFile)].map(async (path) => ({
      path,
      text: await readOrNull(tree, path),
    })),
  );
  return found.flatMap(({ path, text }) => (text === null ? [] : [{ path, text }]));
}

function formatFirewall({ change, guests = [], lastChange, nodes }: FirewallState): string {
  const width = Math.max(...nodes.map(({ node }) => node.length), 0);
  const lines = nodes.map((one) => `${one.node.padEnd(width)}  ${wordsOf(one)}`);
  const withFile = guests.filter(({ hasFile }) => hasFile);
  if (withFile.length > 0)
    lines.push('', ...withFile.map((one) => `guest ${one.vmid} on ${one.node}  ${guestWords(one)}`));
  if (change !== null) {
    const left = change.remainingMs === null ? '' : `, ${Math.round(change.remainingMs / 1000)} s left`;
    const phase = {
      check: 'is being checked',
      load: 'is being loaded',
      confirm: 'is waiting for confirmation',
      undo: 'is being rolled back',
    };
    lines.push(
      '',
      `A change by ${visibleLine(change.author)} ${phase[change.phase]}${left}: ${change.paths.join(', ')}`,
    );
  } else if (lastChange !== null && lastChange.outcome !== 'confirmed')
    lines.push(
      '',
      `The last change was rolled back by ${visibleLine(lastChange.by)}: ${visibleLine(lastChange.reason)}`,
    );
  return `${lines.join('\n')}\n`;
}

function guestWords({ cards, refusal, state }: GuestFirewall): string {
  if (state === 'unknown')
    return "unknown: the guest's node is offline, or has not reported the status of these firewall files yet";
  if (refusal !== null) return `${state}. The firewall files are not applied: ${visibleLine(refusalWords(refusal))}`;
  const open = cards.filter(({ hasFirewall }) => !hasFirewall).map(({ slot }) => slot);
  return open.length === 0 ? state : `${state}. These NICs do not have firewall=1 set: ${open.join(', ')}`;
}

function wordsOf({ refusal, sinceMs, state }: NodeFirewall): string {
  if (state === 'unknown') return 'unknown: the node is offline or has not reported its status yet';
  const since = sinceMs === null ? '' : ` since ${formatDate(new Date(sinceMs))}`;
  if (refusal === null) return `${state}${since}`;
  const place = refusal.path === null ? '' : `${refusal.path}${refusal.line === null ? '' : ` line ${refusal.line}`}: `;
  return `${state}${since}. The firewall files are not applied: ${place}${visibleLine(refusal.reason)}`;
}
