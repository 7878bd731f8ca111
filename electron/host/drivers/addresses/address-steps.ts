/**
 * The steps of a change of addresses. The nodes have both addresses until the app has logged in at the new ones and the cluster is
 * healthy. The old ones then go while a rollback can still bring them back, and only after a second proof is the change kept.
 */
import { formatCidr } from '../../../../agent/core/changes/addresses/cidr.ts';
import { listFollowUps, type AddressChangePlan } from '../../../../agent/core/changes/addresses/plan-address-change.ts';
import { listed } from '../../../../agent/core/conf/named-node.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import type { HostStep, StepContext } from '../adopted/membership/procedure.ts';
import { LEASE_S } from '../adopted/trial/lease.ts';
import { LinkDown } from '../adopted/trial/trial-host.ts';
import type { AddressCluster, CompareHealth } from './address-cluster.ts';
import { recordOutcomes, type TestOutcomes } from './address-outcomes.ts';
import type { AddressTrial, TrialNode } from './address-trial.ts';
import { listVersionSteps } from './drop-version.ts';

/** Corosync needs up to 5 s until a new link is up. pve-firewall and a switch port that has just come up need longer. */
const LINK_S = 40;
const RELOAD = 'corosync-cfgtool -R';

type Move = NonNullable<TrialNode['move']>;

const namesOf = (nodes: readonly TrialNode[]): string => listed(nodes.map(({ name }) => name));

/** Formats the commands for display. With several nodes, a comment with the node's name precedes its commands. */
function formatCommands(nodes: readonly TrialNode[], commands: (move: Move) => readonly string[]): string {
  return nodes
    .flatMap(({ move, name }) => (move === null ? [] : [...(nodes.length > 1 ? [`# ${name}`] : []), ...commands(move)]))
    .join('\n');
}

const waitForLink = (trial: AddressTrial, link: number): Promise<void> =>
  trial.ask(`wait_for_link ${link} ${LINK_S}`).catch((error: unknown) => {
    const failures: unknown = error instanceof Error && error.cause;
    if (!Array.isArray(failures) || !failures.some((failure) => failure instanceof LinkDown)) throw error;
    const advice = 'Check the cables, VLANs and firewalls between these nodes.';
    throw new Error(`${fullSentence(error)} ${advice}`, { cause: error });
  });

function listLinkSteps(trial: AddressTrial, { changeLinks }: AddressCluster, plan: AddressChangePlan): HostStep[] {
  const { isNewLink, link, moves, spare } = plan;
  const where = namesOf(trial.nodes);
  const step = (id: string, title: string, position: number, proven: number | null): HostStep => ({
    id,
    title,
    where,
    command: RELOAD,
    async run() {
      if (position === 1 || spare === null) await trial.beginLinks();
      await trial.run(`move_to ${position}`);
      await trial.run('reload_position', trial.nodes.slice(0, 1), { purpose: title, commands: [RELOAD] });
      await trial.run('reload_position', trial.nodes.slice(1));
      if (proven !== null) await waitForLink(trial, proven);
    },
  });
  if (link === null) return [];
  if (changeLinks !== undefined) {
    const addresses = moves.map(({ node, to }) => quote(`${node.name}=${to.address}`)).join(' ');
    const run = async (): Promise<void> => {
      await trial.beginLinks();
      await changeLinks(plan);
    };
    return isNewLink
      ? [{ id: 'new-link', title: `Add link ${link}`, where, command: `pvecm link add ${link} ${addresses}`, run }]
      : [
          {
            id: 'new-link',
            title: `Move link ${link} to the new addresses`,
            where,
            command: `pvecm readdress --link ${link} ${addresses}`,
            run,
          },
        ];
  }
  if (spare === null) return [step('new-link', `Add link ${link}, and wait until it connects all nodes`, 3, link)];
  return [
    step(
      'spare-link',
      `Add the temporary link ${spare} with the new addresses, and wait until it connects all nodes`,
      1,
      spare,
    ),
    step('old-link', `Remove link ${link} with the old addresses`, 2, null),
    step('new-link', `Add link ${link} with the new addresses, and wait until it connects all nodes`, 3, link),
  ];
}

function switchStep(trial: AddressTrial): HostStep {
  const restarting = trial.nodes.filter(({ changesNodeAddress }) => changesNodeAddress);
  const routed = trial.nodes.filter(({ move }) => move !== null && move.gateway !== null);
  const restart = { purpose: 'Restart pmxcfs with the new address', commands: ['systemctl restart pve-cluster'] };
  const commands = [
    'editor /etc/hosts',
    formatCommands(routed, ({ device, gateway }) => [
      `ip route replace default via ${quote(gateway?.to ?? '')} dev ${quote(device)}`,
    ]),
    ...(restarting.length > 0 ? restart.commands : []),
  ];
  return {
    id: 'switch',
    title: `Update /etc/hosts${routed.length > 0 ? ' and the default route' : ''}${restarting.length > 0 ? ', and restart pve-cluster' : ''}`,
    where: namesOf(trial.nodes),
    command: commands.filter((command) => command !== '').join('\n'),
    async run() {
      await trial.run('switch_files', trial.nodes, {
        purpose: 'Use the new addresses',
        commands: ['editor /etc/hosts'],
      });
      for (const node of restarting) await trial.run('switch_pmxcfs', [node], restart);
    },
  };
}

function listStoreSteps(trial: AddressTrial, signal: () => AbortSignal | undefined): HostStep[] {
  const manual = trial.nodes.filter(({ move }) => move?.storing.kind === 'manual');
  if (manual.length === 0) return [];
  const command = formatCommands(manual, ({ storing }) => (storing.kind === 'manual' ? storing.commands : []));
  const run = async ({ log }: StepContext): Promise<void> => {
    log(
      `Run these commands as root on ${namesOf(manual)}. The app waits until the network configuration has the new address.`,
    );
    command.split('\n').forEach((line) => log(line));
    await trial.finish('stored', signal());
  };
  return [
    {
      id: 'store',
      title: 'Wait until you have saved the new address in the network configuration',
      where: namesOf(manual),
      command,
      run,
    },
  ];
}

/** `signal` gives that of the running operation. */
export function listAddressSteps(
  trial: AddressTrial,
  cluster: AddressCluster,
  plan: AddressChangePlan,
  signal: () => AbortSignal | undefined,
): HostStep[] {
  const all = namesOf(trial.nodes);
  const moving = trial.nodes.filter(({ move }) => move !== null);
  const leaving = moving.filter(({ move }) => move?.from !== null);
  const edited = moving.filter(({ move }) => move?.storing.kind === 'edit');
  const running = plan.files[3];
  let compare: CompareHealth = () => Promise.reject(new Error('The health was not recorded.'));
  let testOutcomes: TestOutcomes = () => Promise.reject(new Error('The outcomes were not recorded.'));
  let notes: string[] = [];
  const onNodes = (
    id: string,
    title: string,
    nodes: readonly TrialNode[],
    call: string,
    commands: (move: Move) => string[],
  ): HostStep => ({
    id,
    title,
    where: namesOf(nodes),
    command: formatCommands(nodes, commands),
    run: () =>
      Promise.all(
        nodes.map((node) => trial.run(call, [node], node.move && { purpose: title, commands: commands(node.move) })),
      ),
  });
  const check = (id: string, title: string, run: HostStep['run']): HostStep => ({
    id,
    title,
    where: all,
    command: null,
    run,
  });
  const removal: HostStep[] = [
    onNodes('remove-address', 'Remove the old address', leaving, 'drop_old_address', ({ device, from }) => [
      `ip address delete ${quote(from === null ? '' : formatCidr(from))} dev ${quote(device)}`,
    ]),
    check('prove', 'Test the login, storage, networks and cluster health without the old address', async ({ log }) => {
      await trial.logIn(trial.nodes, log);
      await testOutcomes(trial.reach());
      await compare(trial.reach(), running);
    }),
  ];
  return [
    check('baseline', 'Record the cluster health', async ({ log }) => {
      const nodes = plan.nodes.map(({ node }) => node);
      testOutcomes = await recordOutcomes({ ...cluster, nodes, moves: plan.moves }, trial.reach(), log);
      compare = await cluster.recordHealth(trial.reach());
    }),
    {
      ...check('arm', 'Start the rollback timer on every node', async ({ log }) => {
        await trial.arm();
        log(`Each node rolls back if it does not hear from this app for ${LEASE_S} s, or if it reboots.`);
      }),
      undo: check('roll-back', 'Restore the old addresses', ({ log }) => trial.rollBack(log)),
      release: check('release', 'Remove the rollback timers', () => trial.close()),
    },
    onNodes('add-address', 'Add the new address', moving, 'add_new_address', ({ device, to }) => [
      `ip address add ${quote(formatCidr(to))} dev ${quote(device)}`,
    ]),
    {
      ...check('login', 'Check that this app can log in', ({ log }) => trial.logIn(moving, log)),
      where: namesOf(moving),
    },
    ...listLinkSteps(trial, cluster, plan),
    ...(leaving.length > 0 ? [switchStep(trial)] : []),
    check('health', 'Compare the cluster health before and after the change', async () => {
      // A new subnet can take over the route to a server.
      if (leaving.length === 0) await testOutcomes(trial.reach());
      await compare(trial.reach(), running);
    }),
    ...(leaving.length > 0 ? removal : []),
    { ...check('keep', 'Keep the change on all nodes', () => trial.keep()), commits: true },
    {
      ...check('finish', 'Save the new configuration', async () => void (notes = await trial.finish('settled'))),
      command:
        [
          formatCommands(edited, ({ storing }) =>
            storing.kind === 'edit' ? [`editor ${quote(storing.before.path)}`] : [],
          ),
          ...(cluster.manager === 'agent' ? [] : [RELOAD]),
          ...(trial.nodes.some(({ changesNodeAddress }) => changesNodeAddress) ? ['pvecm updatecerts --force'] : []),
        ]
          .join('\n')
          .trim() || null,
      outcome: () => [...notes, ...listFollowUps(plan)].join(' ') || null,
    },
    ...listVersionSteps(cluster, plan.files.final, () => trial.reach()),
    ...listStoreSteps(trial, signal),
  ];
}
