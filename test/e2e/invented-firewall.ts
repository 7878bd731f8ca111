/**
 * The firewall of invented clusters. Rules and answers are computed by the product from the files in the invented tree; no
 * packet is sent.
 */
import { planGuest } from '../../agent/core/firewall/guests/plan.ts';
import { guestReached } from '../../agent/core/firewall/guests/reaches.ts';
import { planFirewall, type FirewallPlan } from '../../agent/core/firewall/rules/plan.ts';
import { reached } from '../../agent/core/firewall/rules/reaches.ts';
import type { Surroundings } from '../../agent/core/firewall/rules/surroundings.ts';
import { err } from '../../agent/core/result.ts';
import type {
  BackendApi,
  ClusterView,
  FirewallText,
  GuestFirewall,
  NodeFirewall,
  OperationView,
  Snapshot,
} from '../../electron/host/api.ts';
import type { InventedFiles } from './invented-files.ts';

type FirewallCalls = Pick<
  BackendApi,
  'firewall' | 'applyFirewall' | 'confirmFirewall' | 'rollBackFirewall' | 'reaches'
>;

/** The address from which an administrator has logged in. */
export const LOGGED_IN_FROM = '10.10.10.250';
const CUT_CONNECTIONS = ['pve1', 'pve2', 'pve3'].map(
  (node) =>
    `These connections are open now, but could not be reestablished: node_exporter (tcp port 9100) from 10.0.0.50 to ${node}, by line 6 of cluster.fw.`,
);
const CLUSTER_FILE = 'firewall/cluster.fw';
const GUEST_FILE = 'firewall/102.fw';
const GUEST = {
  vmid: 102,
  name: 'db',
  node: 'pve1',
  cards: [{ slot: 'net0', hasFirewall: true, device: 'veth102i0', mac: '02:00:00:00:01:02', addresses: ['10.7.0.2'] }],
};

export function inventedFirewall(
  files: Pick<InventedFiles, 'readFile' | 'write'>,
  snapshot: () => Snapshot,
  show: (next: Snapshot) => void,
): FirewallCalls {
  /** The files on trial. They get into the tree when they are confirmed. */
  let tried: readonly FirewallText[] = [];
  const textOf = async (path: string): Promise<string> =>
    Buffer.from(await files.readFile('', path).catch(() => ''), 'base64').toString();
  const clusterOf = (id: string): ClusterView => {
    const found = snapshot().clusters.find((one) => one.id === id);
    if (found === undefined) throw new Error('There is no such cluster.');
    return found;
  };
  const around = ({ members }: ClusterView): Surroundings => ({
    nodes: members.flatMap(({ addresses }) => addresses.map(({ address }) => address)),
    isWitness: false,
    qdevices: [],
    clusterPorts: [{ first: 5405, last: 5412 }],
    sshPorts: [22],
    loggedIn: [{ from: LOGGED_IN_FROM, leftS: 3600 }],
    localNetwork: ['10.10.10.0/24'],
  });
  const planOf = async (cluster: ClusterView, node: string, edited: readonly Pick<FirewallText, 'path' | 'text'>[]) => {
    const read = async (path: string): Promise<string> =>
      edited.find((one) => one.path === path)?.text ?? (await textOf(path));
    const texts = { cluster: await read(CLUSTER_FILE), host: await read(`nodes/${node}/host.fw`) };
    return planFirewall(texts, around(cluster));
  };
  const guestPlan = async (edited: readonly Pick<FirewallText, 'path' | 'text'>[]) => {
    const read = async (path: string): Promise<string> =>
      edited.find((one) => one.path === path)?.text ?? (await textOf(path));
    const texts = { cluster: await read(CLUSTER_FILE), host: '', guest: await read(GUEST_FILE) };
    return planGuest({ ...GUEST, cards: GUEST.cards.filter((card) => card.hasFirewall), texts, localNetwork: [] });
  };
  const guestState = async (): Promise<GuestFirewall> => {
    const plan = await guestPlan([]);
    const state = plan.ok && plan.value === 'off' ? 'off' : 'on';
    return { ...GUEST, hasFile: (await textOf(GUEST_FILE)) !== '', state, refusal: plan.ok ? null : plan.error };
  };
  const change = (clusterId: string, firewallChange: NonNullable<ClusterView['firewallChange']> | null): void => {
    const present = snapshot();
    const clusters = present.clusters.map((one) => (one.id === clusterId ? { ...one, firewallChange } : one));
    show({ ...present, clusters });
  };
  return {
    firewall: async (clusterId) => {
      const cluster = clusterOf(clusterId);
      const nodes = await Promise.all(
        cluster.members.map(async ({ name: node, state }): Promise<NodeFirewall> => {
          if (state === 'absent') return { node, state: 'unknown', sinceMs: null, refusal: null };
          const plan = await planOf(cluster, node, []);
          const surroundings = around(cluster);
          if (plan.ok)
            return { node, state: plan.value === 'off' ? 'off' : 'on', sinceMs: null, refusal: null, surroundings };
          const { file, line, message } = plan.error;
          const path = file === 'cluster.fw' ? CLUSTER_FILE : `nodes/${node}/host.fw`;
          return { node, state: 'on', sinceMs: null, refusal: { path, line, reason: message, sinceMs: Date.now() } };
        }),
      );
      return { nodes, guests: [await guestState()], change: cluster.firewallChange ?? null, lastChange: null };
    },
    applyFirewall: async (clusterId, { confirmWithinMs, files: wanted }) => {
      tried = wanted;
      change(clusterId, {
        id: 'c1',
        author: 'ann@laptop',
        leader: 'pve1',
        startedMs: Date.now(),
        atMs: Date.now(),
        paths: wanted.map(({ path }) => path),
        phase: 'confirm',
        remainingMs: confirmWithinMs,
        ...(wanted.some(({ text }) => text?.includes('DROP -p tcp -dport 9100')) && { warnings: CUT_CONNECTIONS }),
      });
      const present = snapshot();
      const operation: OperationView = {
        id: `firewall-${present.operations.length}`,
        kind: 'apply-firewall',
        title: 'Change the firewall',
        state: 'done',
        result: 'It is on trial.',
        error: null,
        cancellable: false,
        canRetry: false,
        clusterId,
        hostIds: [],
        steps: [],
        startedMs: Date.now(),
        endedMs: Date.now(),
      };
      show({ ...present, operations: [...present.operations, operation] });
      return { operation: operation.id };
    },
    confirmFirewall: async (clusterId) => {
      for (const { path, text } of tried) files.write(path, text ?? '');
      change(clusterId, null);
      return 'Every node keeps the new rules.';
    },
    rollBackFirewall: async (clusterId) => {
      change(clusterId, null);
      return 'The previous rules were restored on all nodes.';
    },
    reaches: async (clusterId, { files: edited = [], node, port, source }) => {
      if (node === String(GUEST.vmid)) {
        const plan = await guestPlan(edited);
        const found = plan.ok ? guestReached(plan.value, { ...GUEST, port, source }) : err(plan.error.reason);
        if (!found.ok) throw new Error(found.error);
        const { by } = found.value;
        return {
          ...found.value,
          by: by && { path: by.file === 'guest.fw' ? GUEST_FILE : CLUSTER_FILE, line: by.line },
        };
      }
      const cluster = clusterOf(clusterId);
      const plan = await planOf(cluster, node, edited);
      if (!plan.ok)
        throw new Error(`Line ${plan.error.line} of ${plan.error.file} has an error: ${plan.error.message}`);
      return answerOf(plan.value, cluster, { node, port, source });
    },
  };
}

function answerOf(
  plan: FirewallPlan | 'off',
  cluster: ClusterView,
  asked: { readonly node: string; readonly port: string; readonly source: string },
): Awaited<ReturnType<FirewallCalls['reaches']>> {
  const targets =
    cluster.members.find(({ name }) => name === asked.node)?.addresses.map(({ address }) => address) ?? [];
  const found = reached(plan, { ...asked, targets, networks: [] });
  if (!found.ok) throw new Error(found.error);
  const { action, by, sentence } = found.value;
  const path = by?.file === 'host.fw' ? `nodes/${asked.node}/host.fw` : CLUSTER_FILE;
  return { action, sentence, by: by === null ? null : { path, line: by.line } };
}
