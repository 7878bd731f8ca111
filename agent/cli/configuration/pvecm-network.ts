/**
 * `pvecm link`, `pvecm readdress`, `pvecm rename-node` and `pvecm rename-cluster`: change links, addresses and names while the
 * cluster runs.
 */
import { Argument, InvalidArgumentError, Option, type Command } from 'commander';
import { isCidr, isInNetwork } from '../../core/conf/datacenter.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { checkGate } from '../../changes/check-gate.ts';
import { proposedIn, type AddressPlan } from '../../changes/addresses-and-names/addresses.ts';
import {
  changeLive,
  knownOf,
  planLiveChange,
  type LiveRequest,
  type LivePlan,
} from '../../changes/addresses-and-names/carry-out.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { authorOf } from '../../node/node.ts';
import { agreed, complain, print } from '../terminal.ts';
import {
  answer,
  ANSWER_MS,
  jsonOption,
  wholeNumberFrom,
  type JsonOption,
  type PvecmContext,
} from '../pvecm-context.ts';

interface ChangeOptions extends JsonOption {
  readonly dryRun?: boolean;
}

const dryRun = new Option('--dry-run', 'show the plan without changing anything');
const linkNumber = wholeNumberFrom(0, 7);

type Addresses = Readonly<Record<string, string>>;

/** Collects NODE=ADDRESS. */
function nodeAddress(word: string, before: Addresses = {}): Addresses {
  const [, node, address] = /^([^=]+)=(.+)$/.exec(word) ?? [];
  if (node === undefined || address === undefined) throw new InvalidArgumentError('It must be NODE=ADDRESS.');
  if (Object.hasOwn(before, node)) throw new InvalidArgumentError(`${node} is specified twice.`);
  return { ...before, [node]: address };
}

export function addNetworkCommands(program: Command, context: PvecmContext): void {
  addRenameCommands(program, context);
  const link = program.command('link').description('show, add and remove cluster links');
  addLinkStatus(link, context);
  link
    .command('add')
    .description('add a link without downtime; it is rolled back if a node is unreachable on it')
    .addArgument(new Argument('<link>', 'link number, 0 to 7').argParser(linkNumber))
    .addArgument(new Argument('<node=address...>', 'address of each node on the link').argParser(nodeAddress))
    .option(
      '--priority <number>',
      'link priority; the working link with the highest priority is used',
      wholeNumberFrom(0, 255),
    )
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (number: number, addresses: Addresses, options: ChangeOptions & { priority?: number }) =>
      change(context, { kind: 'add-link', link: number, addresses, priority: options.priority ?? null }, options),
    );
  link
    .command('remove')
    .description('remove a link without downtime')
    .addArgument(new Argument('<link>', 'link number').argParser(linkNumber))
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (number: number, options: ChangeOptions) =>
      change(context, { kind: 'remove-link', link: number }, options),
    );

  program
    .command('readdress')
    .description('change node addresses on a link without a restart or loss of quorum')
    .addArgument(
      new Argument(
        '[node=address...]',
        'the new address of each node; nodes that are not listed keep their addresses',
      ).argParser(nodeAddress),
    )
    .option('--link <number>', 'the link to change', linkNumber, 0)
    .option(
      '--network <network>',
      "use each node's existing address in this subnet, such as 10.10.10.0/24",
      networkFrom,
    )
    .option('--yes', 'with --network, do not prompt')
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (given: Addresses | undefined, options: ReaddressOptions) => {
      await context.clusterStatus();
      const addresses = { ...(await proposed(context, options)), ...(Array.isArray(given) ? {} : given) };
      if (Object.keys(addresses).length === 0) throw new Error('specify at least one NODE=ADDRESS, or use --network');
      const request = { kind: 'readdress', link: options.link, addresses } as const;
      if (options.network !== undefined && options.dryRun !== true && options.yes !== true) {
        complain(formatPlan(await planLiveChange(context.node, request)));
        context.exitCode = 1;
        if (process.stdin.isTTY !== true)
          return complain('pvecm: standard input is not a terminal: read the plan above and add --yes\n');
        if (!(await agreed('Change these addresses?'))) return print('Nothing was changed.\n');
        context.exitCode = 0;
        // The question may have been open for a long time.
        await checkGate(context.node, 'start');
      }
      return change(context, request, options);
    });
}

function addRenameCommands(program: Command, context: PvecmContext): void {
  program
    .command('rename-node <old> <new>')
    .description('rename a node, including its host name and its directory in /etc/pve/nodes')
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (from: string, to: string, options: ChangeOptions) =>
      change(context, { kind: 'rename-node', from, to }, options),
    );
  program
    .command('rename-cluster <name>')
    .description('rename the cluster; writes to /etc/pve pause briefly')
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (to: string, options: ChangeOptions) => change(context, { kind: 'rename-cluster', to }, options));
}

interface ReaddressOptions extends ChangeOptions {
  readonly link: number;
  readonly network?: Network;
  readonly yes?: boolean;
}

interface Network {
  readonly text: string;
  has(address: string): boolean;
}

function networkFrom(text: string): Network {
  if (!isCidr(text)) throw new InvalidArgumentError('It must be a subnet such as 10.10.10.0/24.');
  return { text, has: (one) => isInNetwork(one, text) };
}

async function proposed({ node }: PvecmContext, { network }: ReaddressOptions): Promise<Addresses> {
  if (network === undefined) return {};
  // Each node tells of its interfaces every two seconds: an address may have been added just now.
  const end = node.clock.monotonic() + ANSWER_MS;
  let found = proposedIn(network.text, await knownOf(node), (address) => network.has(address));
  while (!found.ok && node.clock.monotonic() < end) {
    await node.clock.sleep(500);
    found = proposedIn(network.text, await knownOf(node), (address) => network.has(address));
  }
  if (!found.ok) throw new Error(found.error);
  return found.value;
}

async function change(context: PvecmContext, request: LiveRequest, options: ChangeOptions): Promise<void> {
  const { node } = context;
  await context.clusterStatus();
  if (options.dryRun === true) {
    const plan = await planLiveChange(node, request);
    return answer(options, { changed: false, ...plan }, formatPlan(plan));
  }
  const plan = await changeLive(node, { order: request, author: authorOf(node) }, context.watcher(options));
  answer(options, { changed: true, ...plan }, `${plan.done} corosync.conf is now at version ${plan.version}.\n`);
}

function formatPlan(plan: LivePlan): string {
  const steps = plan.steps.map(({ title }, index) => `  ${index + 1}. ${title}\n`);
  const about = 'nodes' in plan ? [...table(plan.nodes), plan.sentences.at(-1) ?? ''] : plan.sentences;
  return `${[...about, ...answerLines(plan.dependents)].join('\n')}\n${steps.join('')}`;
}

function table(nodes: AddressPlan['nodes']): string[] {
  const width = Math.max(...nodes.map(({ name }) => name.length));
  return nodes.map(({ after, before, name }) => {
    const next = after === before ? '' : ` -> ${after ?? 'no address'}`;
    return `  ${name.padEnd(width)}  ${before ?? 'no address'}${next}`;
  });
}

/** Corosync tells of its links a moment later than of its members. */
async function withLinks({ clusterStatus, node }: PvecmContext): Promise<EngineStatus> {
  const end = node.clock.monotonic() + ANSWER_MS;
  for (;;) {
    const status = await clusterStatus();
    if (status.links.length > 0 || status.members.length < 2 || node.clock.monotonic() > end) return status;
    await node.clock.sleep(100);
  }
}

function addLinkStatus(link: Command, context: PvecmContext): void {
  link
    .command('status')
    .description("show this node's connections to the other nodes on each link")
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const { links, members } = await withLinks(context);
      const nameOf = (node: number): string => members.find(({ nodeId }) => nodeId === node)?.name ?? `node ${node}`;
      const lines = links.map(({ address, latencyUs, link: number, peer, state }) => {
        const latency = latencyUs === null ? '' : `  ${(latencyUs / 1000).toFixed(2)} ms`;
        return `link ${number}  ${nameOf(peer).padEnd(15)}  ${address.padEnd(15)}  ${state}${latency}\n`;
      });
      answer(
        options,
        links,
        lines.length === 0 ? 'This cluster engine does not report link states.\n' : lines.join(''),
      );
    });
}
