/** The firewall of the node that this process runs on. */
import { existsSync } from 'node:fs';
import { DATACENTER_FILE, isInNetwork, readMigration } from '../../core/conf/datacenter.ts';
import { type EngineStatus, nameOfMember } from '../../core/engine/engine.ts';
import { qdeviceClusters } from '../../engine/qdevice/server.ts';
import { bootId } from '../../os/boot-id.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { localConf } from '../../os/local-conf.ts';
import { networkAddresses } from '../../os/network-addresses.ts';
import type { Idle } from '../../os/idle.ts';
import { runProgram } from '../../os/run-program.ts';
import { messageOf } from '../../core/result.ts';
import { removedNodes } from '../../rollout/news/removed-nodes.ts';
import { requestRollback } from '../../rollout/run-rollout.ts';
import { allFacts } from '../../rollout/store.ts';
import { TREE_CONF } from '../../node/conf-write.ts';
import { localNetwork } from '../../node/network.ts';
import type { TreeAccess } from '../../node/node.ts';
import { installByApt } from '../../node/packages/apt-get.ts';
import { nodePackages } from '../../node/packages/node-packages.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import { monotonicMs } from '../../os/monotonic.ts';
import { compileApart, judgeApart } from './compile.ts';
import { SurroundingsFinder } from './find-surroundings.ts';
import { FirewallPart, type FirewallPartPorts } from './firewall-part.ts';
import { storedFirewall, forgetRules, rulesDisk } from './stored-rules.ts';
import { nftKernel, noKernel } from './kernel.ts';
import { beginProof, flowSources } from './new-flows.ts';
import { NodeRules } from './node-rules.ts';
import { startTimeIn } from './new-way-in.ts';
import { sshSessions } from './ssh-sessions.ts';

const TICK_MS = 1_000;
/** Exists on a host that is the QDevice of a cluster on Corosync (corosync-qnetd-certutil(8)). */
const QNETD_KEYS = '/etc/corosync/qnetd/nssdb/qnetd-cacert.crt';

/** `changing`: files that the cluster is changing to. */
export function surroundingsFinder(
  layout: NodeLayout,
  tree: TreeAccess,
  changing: () => readonly string[] = () => [],
): SurroundingsFinder {
  const network = localNetwork(layout.root !== '');
  return new SurroundingsFinder({
    confs: async () => {
      const inTree = await readOrNull(tree, TREE_CONF).catch(() => null);
      const known = [localConf(layout).read(), inTree].filter((text) => text !== null);
      return [...new Set([...known, ...changing()])];
    },
    resolve: (name) => network.resolve(name),
    migrationAddresses: () => migrationAddresses(tree).catch(() => []),
    removedAddresses: async () => (await removedNodes(tree).catch(() => [])).flatMap(({ addresses }) => addresses),
    ownAddresses: () => network.addresses(),
    isWitness: () => qdeviceClusters(layout).length > 0 || existsSync(QNETD_KEYS),
    sessionPorts: async () => (await sshSessions()).map(({ port }) => port),
    monotonic: () => performance.now(),
  });
}

/** Only the nodes' own addresses: the network may be a large one, with other machines in it. */
async function migrationAddresses(tree: TreeAccess): Promise<string[]> {
  const setting = readMigration((await readOrNull(tree, DATACENTER_FILE)) ?? '');
  const network = setting.ok ? setting.value.network : null;
  if (network === null) return [];
  const all = [...(await allFacts(tree)).values()].flatMap(({ interfaces = [] }) => interfaces);
  return all.map((one) => one.replace(/\/.*/, '')).filter((address) => isInNetwork(address, network));
}

export interface OpenFirewall {
  readonly part: FirewallPart;
  close(): void;
}

interface FirewallOptions extends Pick<FirewallPartPorts, 'self' | 'log'> {
  readonly tree: TreeAccess;
  readonly idle: Pick<Idle, 'regularly' | 'wake'>;
  status(): EngineStatus;
}

export function openFirewall(layout: NodeLayout, { idle, log, self, status, tree }: FirewallOptions): OpenFirewall {
  let changing: readonly string[] = [];
  const surroundings = surroundingsFinder(layout, tree, () => changing);
  const rules = new NodeRules(
    {
      kernel: layout.root === '' ? nftKernel : noKernel,
      compile: compileApart(),
      disk: rulesDisk(layout),
      surroundings: () => surroundings.find(),
      loggedInNow: async () => (await sshSessions()).map(({ from }) => from),
      startTime: async () => startTimeIn(await runProgram('cat', ['/proc/self/stat'])),
      boot: bootId(layout),
      now: () => Date.now(),
      monotonic: monotonicMs,
      log,
    },
    self.name,
  );
  const ownName = (): string =>
    status()
      .members.filter(({ local }) => local)
      .map(nameOfMember)[0] ?? self.name;
  const part = new FirewallPart({
    log,
    rules,
    self,
    tree,
    isEmptied: async () => (await tree.status())?.emptied !== undefined,
    addresses: networkAddresses,
    ring: () => status().members.flatMap(({ nodeId, state }) => (state === 'member' ? [nodeId] : [])),
    nameOf: (node) => status().members.find(({ nodeId }) => nodeId === node)?.name ?? `node ${node}`,
    monotonic: () => performance.now(),
    judge: async (after) => {
      const around = await surroundings.find();
      if (!around.ok) throw new Error(around.error);
      const { loggedIn, texts: before } = rules.stored;
      const sources = await flowSources(tree, status().members);
      return judgeApart({ self: ownName(), sources, before, after, around: { ...around.value, loggedIn } });
    },
    beginProof: async (services) => {
      const { members } = status();
      const { addresses, datacenter } = await flowSources(tree, members);
      return beginProof({
        conf: localConf(layout).read() ?? '',
        datacenter,
        addresses: new Map(addresses),
        self: ownName(),
        ring: members.filter(({ state }) => state === 'member').map(nameOfMember),
        sshPorts: rules.around.sshPorts,
        services,
      });
    },
    hasProgram: nftInstaller(layout, log),
    confsChanging: (texts) => (changing = texts),
    requestRollback: (id, reason) => requestRollback({ tree }, id, { by: self.name, reason }),
  });
  part.start().catch((error: unknown) => log('error', `the firewall cannot be loaded: ${messageOf(error)}`));
  const tick = async (): Promise<void> => {
    await part.tick();
    // Rules on trial are taken back by this clock, so that it must not slow down.
    if (rules.trial !== null) idle.wake();
  };
  return { part, close: idle.regularly(TICK_MS, () => void tick()) };
}

/** Debian's package loads no rules by itself. */
function nftInstaller(layout: NodeLayout, log: FirewallOptions['log']): () => Promise<boolean> {
  const packages = nodePackages(layout);
  let ended: { readonly error: unknown } | null = null;
  let isRunning = false;
  return async () => {
    // A lab node without root has no firewall, and installs nothing on the machine.
    if (layout.root !== '' || packages.hasProgram('nft')) return true;
    if (ended !== null) {
      const { error } = ended;
      ended = null;
      throw error;
    }
    if (!packages.hasProgram('apt-get'))
      throw new Error(`nftables is not installed automatically on ${packages.osName()}: install its package manually`);
    if (isRunning) return false;
    isRunning = true;
    log('notice', 'nftables is being installed for the firewall');
    installByApt(packages, { names: ['nftables'], what: 'nftables' }, () => undefined, null)
      .catch((error: unknown) => (ended = { error }))
      .finally(() => (isRunning = false));
    return false;
  };
}

/** Removes the firewall of a host that has left its cluster, or that Ringmaster leaves. */
export async function removeFirewall(layout: NodeLayout): Promise<void> {
  const isOurs = rulesDisk(layout).readAtBoot() !== null || storedFirewall(layout).trial !== null;
  if (isOurs && layout.root === '') await nftKernel.remove();
  forgetRules(layout);
}
