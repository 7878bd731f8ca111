/** The commands of pvecm that create a cluster and bring nodes into it. */
import { text as readText } from 'node:stream/consumers';
import { Argument, InvalidArgumentError, Option, type Command } from 'commander';
import { joinCluster } from '../../changes/join/join.ts';
import { makeRejoinTicket } from '../../changes/join/rejoin.ts';
import { BUNDLED, engineNamed, type EngineKind } from '../../core/conf/engines.ts';
import { addNodeToCluster, undoAddNode } from '../../changes/join/add-node.ts';
import { isMemberAsWanted } from '../../changes/join/already-member.ts';
import { createCluster, planCreate, refuseForeign, type CreateRequest } from '../../changes/create/create.ts';
import type { OwnAddress } from '../../core/conf/stable-addresses.ts';
import { preflightAdd } from '../../changes/join/preflight.ts';
import { quote } from '../../core/shell-word.ts';
import { qdeviceHint } from './pvecm-qdevice.ts';
import { addThisNode, planAddThisNode, parseTicket } from './pvecm-add.ts';
import { notListed } from '../../inspect/ways-out.ts';
import {
  answer,
  jsonOption,
  wholeNumberFrom,
  type JsonOption,
  type PvecmContext,
  withoutQuorumWords,
} from '../pvecm-context.ts';
import { complain } from '../terminal.ts';
import { addLinkOptions, addNetworkOptions, givenLinks, linksInNetworks } from './pvecm-links.ts';
import type { LinkOptions, NetworkOptions } from './pvecm-links.ts';
import { formatChecks, formatSteps } from '../pvecm-output.ts';

interface NodeOptions extends JsonOption, LinkOptions {
  readonly nodeid?: number;
  readonly votes?: number;
  readonly dryRun?: boolean;
}

interface CreateOptions extends NodeOptions, NetworkOptions {
  readonly engine?: EngineKind;
  readonly rrp_mode?: 'none' | 'passive' | 'active';
}

interface AddOptions extends NodeOptions {
  readonly engine?: EngineKind;
  readonly port?: number;
  readonly sshOption?: string[];
  readonly fingerprint?: string;
  readonly withGuests?: boolean;
}

const nodeId = new Option('--nodeid <number>', 'node ID (default: the next free ID)').argParser(wholeNumberFrom(1));
const votes = new Option('--votes <number>', 'number of votes for the node (default: 1)').argParser(wholeNumberFrom(0));
export const dryRun = new Option('--dry-run', 'run all checks and show the plan without changing anything');
function engineOption(about: string): Option {
  const option = new Option('--engine <engine>', `${about}; totem is an alias for bundled`);
  const choose = option.choices(['bundled', 'corosync', 'totem']).parseArg;
  return option.argParser((name) => engineNamed(choose?.(name, '') ?? name));
}

const DRY_RUN = 'Nothing was changed. Planned steps:\n';

export function addMemberCommands(program: Command, context: PvecmContext): void {
  addCreate(program, context);
  addAdd(program, context);
  addMemberSide(program, context);
  addRejoin(program, context);
}

function addCreate(program: Command, context: PvecmContext): void {
  const { node } = context;
  const create = program.command('create <name>').description('create a new cluster on this node');
  addNetworkOptions(addLinkOptions(create))
    .addOption(new Option('--rrp_mode <mode>', 'redundancy mode for two links').choices(['none', 'passive', 'active']))
    .addOption(nodeId)
    .addOption(votes)
    .addOption(engineOption('cluster engine, bundled by default'))
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (clusterName: string, options: CreateOptions) => {
      refuseForeign(node);
      const links = await linksInNetworks(node, givenLinks(options), options);
      const { engine = null, nodeid = null, rrp_mode: mode = 'none' } = options;
      const wanted = { clusterName, engine, addresses: links, nodeId: nodeid, votes: options.votes ?? null };
      if (isMemberAsWanted(node, wanted)) {
        const status = await context.clusterStatus();
        return answer(
          options,
          { changed: false, ...status },
          `${node.hostname} is already in the cluster ${clusterName}.\n`,
        );
      }
      const request: CreateRequest = {
        clusterName,
        links,
        nodeId: nodeid,
        engine: engine ?? BUNDLED,
        votes: options.votes ?? 1,
        linkMode: mode === 'none' ? null : mode,
      };
      if (options.dryRun === true) {
        const plan = await planCreate(node, request);
        const text = `${DRY_RUN}${formatSteps(plan.steps)}\n${node.paths.conf}:\n${plan.conf}`;
        return answer(options, { changed: false, ...plan }, text);
      }
      await createCluster(node, request, context.watcher(options));
      const status = await context.clusterStatus();
      const done = `Cluster ${clusterName} created; ${node.hostname} is its first node.\n`;
      answer(options, { changed: true, ...status }, done);
    });
}

function addAdd(program: Command, context: PvecmContext): void {
  const { node } = context;
  const add = program.command('add <member>').description('join this node to an existing cluster');
  addLinkOptions(add)
    .addOption(nodeId)
    .addOption(votes)
    .addOption(engineOption('join only if the cluster uses this engine'))
    .option(
      '--fingerprint <fingerprint>',
      'expected SSH host key fingerprint of the member, as SHA256:... or in hexadecimal',
    )
    .option('--with-guests', "keep this node's guests; a guest whose VMID is already in use is assigned a new one")
    .option('--port <number>', 'SSH port of the member', wholeNumberFrom(1, 65_535))
    .option('--ssh-option <option...>', 'pass an option to ssh as -o OPTION')
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (member: string, options: AddOptions) => {
      const request = {
        member,
        addresses: givenLinks(options),
        nodeId: options.nodeid ?? null,
        votes: options.votes ?? null,
        engine: options.engine ?? null,
        sshPort: options.port ?? null,
        sshOptions: options.sshOption ?? [],
        fingerprint: options.fingerprint ?? null,
        withGuests: options.withGuests === true,
        mayAsk: options.json !== true,
      };
      const unlisted = node.leftCluster() === null ? notListed(node) : null;
      if (unlisted !== null) throw new Error(unlisted.summary);
      if (options.dryRun === true) {
        const plan = await planAddThisNode(node, request);
        if (plan === null) return answer(options, { changed: false }, `${node.hostname} is already a member.\n`);
        const { checks, place, steps, clusterName } = plan;
        const as = place === null ? '' : `${node.hostname} would be node ${place.nodeId} of ${clusterName}.\n`;
        const failed = checks.some(({ state }) => state === 'fail');
        if (failed) context.exitCode = 1;
        const then = failed
          ? 'This node cannot join the cluster now. Nothing was changed.\n'
          : `${as}${DRY_RUN}${formatSteps(steps)}`;
        return answer(options, { changed: false, ...plan }, `${formatChecks(checks)}${then}`);
      }
      const changed = await addThisNode(node, request, context.watcher(options));
      const status = await context.clusterStatus();
      if (!changed && !status.quorum.quorate) complain(`warning: ${withoutQuorumWords(await context.look())}\n`);
      const is = changed ? 'is' : 'is already';
      answer(
        options,
        { changed, ...status },
        `${node.hostname} ${is} a member of the cluster ${status.clusterName}.\n${qdeviceHint(status)}`,
      );
    });
}

/** The command that `pvecm add` calls on the member. */
function addMemberSide(program: Command, context: PvecmContext): void {
  const { node } = context;
  const addnode = program
    .command('addnode <name>')
    .description('add a node to corosync.conf and print its join information (run on a member)');
  addLinkOptions(addnode)
    .option(
      '--offer <address/prefix,...>',
      'addresses of the new node; used to select an address for each link that is not specified',
      readOffer,
    )
    .addOption(nodeId)
    .addOption(votes)
    .addOption(dryRun)
    .addOption(jsonOption)
    .action(async (name: string, options: NodeOptions & { offer?: OwnAddress[] }) => {
      const { clusterName, engine } = await context.clusterStatus();
      const { offer: offered = [], nodeid = null } = options;
      const addresses = givenLinks(options).map(({ link, address }) => ({ link, address }));
      if (addresses.length + offered.length === 0) throw new Error(`specify the address of ${name} with --link0`);
      const request = { name, addresses, offered, nodeId: nodeid, votes: options.votes ?? 1 };
      if (options.dryRun === true) {
        const found = await preflightAdd(node, request);
        return answer(options, { changed: false, clusterName, engine, ...found }, formatChecks(found.checks));
      }
      const ticket = await addNodeToCluster(node, request, context.watcher(options));
      const words = `${name} was added as node ${ticket.nodeId}. The entry will be removed unless the node joins immediately. To add and join a node in one step, run "pvecm add" on that node.`;
      answer(options, { changed: true, ...ticket }, `${words}\n`);
    });

  program
    .command('undoadd')
    .description('remove a node that never joined from corosync.conf (run on a member)')
    .addArgument(new Argument('<nodeid>').argParser(wholeNumberFrom(1)))
    .addOption(jsonOption)
    .action(async (id: number, options: JsonOption) => {
      await context.clusterStatus();
      const changed = await undoAddNode(node, id, context.watcher(options));
      answer(options, { changed, nodeId: id }, `Node ${id} is no longer in corosync.conf.\n`);
    });
}

function addRejoin(program: Command, context: PvecmContext): void {
  const { node } = context;
  program
    .command('readmit <name>')
    .description('print the join information for a listed node that was reinstalled or separated (run on a member)')
    .addOption(jsonOption)
    .action(async (name: string, options: JsonOption) => {
      const ticket = await makeRejoinTicket(node, await context.clusterStatus(), name);
      const words = `${name} can rejoin as node ${ticket.nodeId}. Pass the output of "pvecm readmit ${quote(name)} --json" to "pvecm rejoin" on that host. It contains the cluster key.\n`;
      answer(options, ticket, words);
    });

  program
    .command('rejoin')
    .description(
      'rejoin the cluster under the same node ID, with the output of "pvecm readmit --json" on standard input',
    )
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const ticket = process.stdin.isTTY
        ? null
        : await readText(process.stdin)
            .then(parseTicket)
            .catch(() => null);
      if (ticket?.rejoin === undefined)
        throw new Error(
          `standard input must have the output of "pvecm readmit ${quote(node.hostname)} --json" from a member`,
        );
      await joinCluster(node, ticket, context.watcher(options));
      const rest = ticket.rejoin.awaitsOthers ? ' When /etc/pve is writable again, run "pvecm updatecerts" here.' : '';
      const words = `${node.hostname} is a member of the cluster ${ticket.clusterName} again.${rest}\n`;
      answer(options, { changed: true, ...(await context.clusterStatus()) }, words);
    });
}

function readOffer(text: string): OwnAddress[] {
  return text.split(',').map((one) => {
    const [, address = '', prefix = ''] = /^([^/]+)\/([0-9]{1,3})$/.exec(one) ?? [];
    if (address !== '' && Number(prefix) <= 128) return { address, prefix: Number(prefix) };
    throw new InvalidArgumentError(`"${one}" is not an address in CIDR notation, such as 10.0.0.2/24.`);
  });
}
