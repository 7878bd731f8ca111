/** A model of a cluster for the repair planner: it can be broken, gives evidence, and carries out the actions of a plan. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { cmapOf, diagnose, model, parse, setConfigVersion, syntaxErrorOf } from '../../../agent/core/conf/index.ts';
import { methodOf, plannedChanges } from '../../../agent/core/conf/effects.ts';
import { pmxcfsVersionOf } from '../../../agent/core/conf/pmxcfs-version.ts';
import { remembered } from '../../../agent/core/conf/remembered.ts';
import { UNLISTED_NOTE } from '../../../agent/core/repair/conf-files.ts';
import type { ClusterEvidence, ClusterKind, ServiceName } from '../../../agent/core/repair/evidence.ts';
import { withoutNodes } from '../../../agent/core/repair/roster.ts';
import type { RepairPlan, RepairRequest, RepairStep } from '../../../agent/core/repair/plan-types.ts';
import { planRepair } from '../../../agent/core/repair/plan.ts';
import { DISARM_COMMANDS } from '../../../electron/host/drivers/adopted/disarm.ts';
import { START_S, toRepairHost, assessHosts, type HostState, type HostChange } from './simulated-host.ts';

interface Store {
  generation: number;
  counter: number;
  files: Map<string, string>;
}

interface SimulatedNode {
  readonly name: string;
  readonly nodeId: number;
  address: string;
  isOn: boolean;
  /** Nodes with different numbers cannot reach each other. */
  network: number;
  disk: string | null;
  /** The file that a repair has uploaded. */
  staged: string | null;
  /** The file that our agent was handed, and has not published yet. */
  repaired: string | null;
  /** The file from before the repair. */
  backup: string | null;
  shared: string | null;
  key: string | null;
  /** The state of the running Corosync. */
  loaded: { text: string; readonly key: string; expected: number | null } | null;
  readonly running: Set<ServiceName>;
  readonly masked: Set<ServiceName>;
  store: Store;
  /** The kept nodes, while a repair holds this one. */
  hold: readonly string[] | null;
  /** Its packets to the kept nodes are dropped, until Corosync stops. */
  isBlocked: boolean;
}

const hasValidSyntax = remembered((text) => syntaxErrorOf(diagnose(text)) === null, 64);
const isParsable = (text: string | null): text is string => text !== null && text !== '' && hasValidSyntax(text);
const versionOf = (text: string | null): number => pmxcfsVersionOf(text ?? '') ?? 0;
const nodelistOf = (text: string) => model(parse(text)).nodelist;

export class SimulatedCluster {
  readonly kind: ClusterKind;
  readonly nodes: readonly SimulatedNode[];
  readonly conf: string;
  readonly #services: readonly ServiceName[];

  constructor(kind: ClusterKind, size: number) {
    this.kind = kind;
    const ids = Array.from({ length: size }, (_, index) => index + 1);
    const hasShared = kind === 'proxmox' || kind === 'agent';
    const entries = ids.map(
      (id) => `  node {\n    name: n${id}\n    nodeid: ${id}\n    ring0_addr: 192.0.2.${id}\n  }\n`,
    );
    this.conf = `nodelist {\n${entries.join('')}}\n\nquorum {\n  provider: corosync_votequorum\n}\n
totem {\n  cluster_name: demo\n${hasShared ? '  config_version: 5\n' : ''}  interface {\n    linknumber: 0\n  }\n  secauth: on\n  token: 3000\n  version: 2\n}\n`;
    this.#services = hasShared
      ? ['pmxcfs', 'corosync']
      : kind === 'pacemaker'
        ? ['corosync', 'pacemaker']
        : ['corosync'];
    this.nodes = ids.map((nodeId) => ({
      name: `n${nodeId}`,
      nodeId,
      address: `192.0.2.${nodeId}`,
      isOn: true,
      network: 0,
      disk: this.conf,
      staged: null,
      repaired: null,
      backup: null,
      shared: hasShared ? this.conf : null,
      key: 'first key',
      loaded: { text: this.conf, key: 'first key', expected: null },
      running: new Set(this.#services),
      masked: new Set(),
      hold: null,
      isBlocked: false,
      store: { generation: 0, counter: 10, files: new Map([['resource web', 'a']]) },
    }));
  }

  node(index: number): SimulatedNode {
    return this.nodes[index % this.nodes.length] ?? assert.fail();
  }

  #reaches(from: SimulatedNode, to: SimulatedNode): boolean {
    if (from.loaded === null || to.loaded === null) return false;
    const lists = (text: string): boolean =>
      [from, to].every(({ address, name }) =>
        nodelistOf(text).some((entry) => entry.name === name && entry.addresses[0]?.address === address),
      );
    return (
      from === to ||
      (from.network === to.network &&
        from.isBlocked === to.isBlocked &&
        from.loaded.key === to.loaded.key &&
        lists(from.loaded.text) &&
        lists(to.loaded.text))
    );
  }

  membersOf(node: SimulatedNode): SimulatedNode[] {
    const found = new Set(node.loaded === null ? [] : [node]);
    for (const member of found) for (const other of this.nodes) if (this.#reaches(member, other)) found.add(other);
    return this.nodes.filter((other) => found.has(other));
  }

  #expectedVotes(node: SimulatedNode): number {
    const members = this.membersOf(node);
    const forced = members.flatMap(({ loaded }) => loaded?.expected ?? []);
    const listed = members.map(({ loaded }) => nodelistOf(loaded?.text ?? '').length);
    return Math.max(members.length, ...(forced.length === members.length ? forced : listed));
  }

  isQuorate(node: SimulatedNode): boolean {
    return this.membersOf(node).length * 2 > this.#expectedVotes(node);
  }

  countQuoratePartitions(): number {
    return new Set(this.nodes.filter((node) => this.isQuorate(node)).map((node) => this.membersOf(node)[0])).size;
  }

  stop(node: SimulatedNode): void {
    node.loaded = null;
    node.isBlocked = false;
    node.running.delete('corosync');
    node.running.delete('pacemaker');
  }

  start(node: SimulatedNode, service: ServiceName): void {
    if (!node.isOn || node.masked.has(service) || node.running.has(service)) return;
    if (service === 'corosync') {
      if (!isParsable(node.disk) || node.key === null || node.hold !== null) return;
      node.loaded = { text: node.disk, key: node.key, expected: null };
      if (this.membersOf(node).some(({ loaded }) => versionOf(loaded?.text ?? null) > versionOf(node.disk)))
        return this.stop(node);
    }
    if (service === 'pacemaker' && node.loaded === null) return;
    node.running.add(service);
    if (service === 'pmxcfs') this.#installShared(node);
    this.#merge(node);
  }

  reboot(nodes = this.nodes): void {
    for (const node of nodes) {
      this.stop(node);
      node.running.clear();
    }
    for (const service of this.#services) for (const node of nodes) this.start(node, service);
  }

  powerOff(node: SimulatedNode): void {
    this.stop(node);
    node.running.clear();
    node.isOn = false;
  }

  /** Writes the file as an administrator would: once in /etc/pve, or on each online node. */
  write(from: SimulatedNode, text: string): void {
    for (const node of this.membersOf(from)) {
      if (node.shared === null) node.disk = text;
      else if (node.running.has('pmxcfs')) {
        node.shared = text;
        node.store.counter++;
        this.#installShared(node);
      }
    }
  }

  reload(from: SimulatedNode): void {
    for (const { disk, loaded } of this.membersOf(from))
      if (loaded !== null && isParsable(disk) && methodOf(plannedChanges(loaded.text, disk)) === 'reload')
        loaded.text = disk;
  }

  #installShared(node: SimulatedNode): void {
    if (node.repaired !== null && versionOf(node.shared) < versionOf(node.repaired)) return;
    if (node.shared === null || node.shared === '' || versionOf(node.shared) < versionOf(node.disk)) return;
    if (node.repaired !== null && node.loaded !== null) node.loaded.text = node.shared;
    node.disk = node.shared;
    node.repaired = null;
  }

  /** With quorum, our agent replaces a file that was written underneath it. */
  #install(node: SimulatedNode, text: string, command: string): void {
    const version = /conf install .*--cluster-version (\d+)/.exec(command)?.[1];
    if (version !== undefined) Object.assign(node, { disk: setConfigVersion(text, Number(version)), repaired: text });
    else node.disk = this.kind === 'agent' && this.isQuorate(node) ? node.shared : text;
  }

  /** Does what the step's `undo` does, or the process that a node starts for it. */
  undo({ undo, where }: RepairStep): void {
    const node = this.nodes.find(({ name }) => name === where) ?? assert.fail();
    if (undo === undefined) return;
    if (this.kind === 'agent') Object.assign(node, { disk: node.shared, repaired: null });
    else if (versionOf(node.loaded?.text ?? null) < versionOf(node.disk)) node.disk = node.backup;
  }

  #publish(node: SimulatedNode): void {
    const text = node.repaired ?? node.disk ?? '';
    const isTaken = node.repaired !== null && text !== node.shared && versionOf(text) <= versionOf(node.shared);
    this.write(node, isTaken ? setConfigVersion(text, versionOf(node.shared) + 1) : text);
  }

  #merge(from: SimulatedNode): void {
    const sharing = this.membersOf(from).filter(({ running }) => running.has('pmxcfs') || running.has('pacemaker'));
    const [winner] = sharing.toSorted(
      (a, b) => b.store.generation - a.store.generation || b.store.counter - a.store.counter,
    );
    for (const node of sharing.filter((other) => other !== winner)) {
      node.store = structuredClone(winner?.store ?? node.store);
      node.shared = winner?.shared ?? null;
      this.#installShared(node);
    }
  }

  #describe(node: SimulatedNode): HostState {
    const { disk, key, loaded, store } = node;
    const members = this.membersOf(node).map(({ nodeId }) => nodeId);
    const entries = new Map([...store.files].map(([name, stamp]) => [name, { stamp, changedAt: null }]));
    const hasStore = this.kind === 'proxmox' || this.kind === 'pacemaker';
    const hasLeft = disk === null && key === null;
    return {
      id: `host-${node.name}`,
      hostname: node.name,
      diskConf: disk,
      diskDigest: disk === null ? null : hash('sha256', disk),
      sharedConf: node.shared,
      // A CIB has the names of the nodes, and no addresses.
      draftedConf: this.kind === 'pacemaker' && !hasLeft ? this.conf.replaceAll('192.0.2.', 'n') : null,
      stagedConf: node.staged,
      hold: node.hold && { keptNodes: node.hold },
      hasRepairedConf: node.repaired !== null && !node.repaired.startsWith(UNLISTED_NOTE),
      startCheck: { isAccepted: isParsable(disk) && key !== null, message: 'parse error in config' },
      ring: loaded && {
        nodeId: node.nodeId,
        members,
        isQuorate: this.isQuorate(node),
        totalVotes: members.length,
        expectedVotes: this.#expectedVotes(node),
        connectedLinks: members.map((peer) => ({ peer, link: 0 })),
        text: loaded.text,
        cmap: cmapOf(loaded.text),
      },
      addresses: [{ interface: 'eth0', address: node.address, prefix: 24 }],
      key:
        key === null
          ? null
          : {
              digest: hash('sha256', key).slice(0, 12),
              bytes: 256,
              changedAt: loaded !== null && loaded.key !== key ? START_S + 60 : key === 'first key' ? 1 : 2,
            },
      services: Object.fromEntries(
        this.#services.map((name) => [
          name,
          { isRunning: node.running.has(name), boot: node.masked.has(name) ? 'masked' : 'enabled' },
        ]),
      ),
      store: hasStore ? { generation: store.generation, counter: store.counter, entries } : null,
      ha: this.kind === 'pacemaker' ? { resources: [{ id: 'web', nodes: [] }], hasFencing: true } : null,
      log: [`last line of ${node.name}`],
    };
  }

  /** `change` replaces facts that the model does not have, and `select` the hosts that the app reaches. */
  evidence(change: HostChange = () => ({}), select = (hosts: HostState[]) => hosts): ClusterEvidence {
    const states = select(this.nodes.filter(({ isOn }) => isOn).map((node) => this.#describe(node)));
    const hosts = states.map((state) => toRepairHost({ ...state, ...change(state) }, this.kind));
    return {
      kind: this.kind,
      name: 'demo',
      dialect: 'corosync3',
      agentProgram: '/opt/agent',
      ...assessHosts(hosts, 'demo'),
      respondingNodes: [],
      qnetd: null,
      disarming:
        this.kind === 'proxmox'
          ? { ...DISARM_COMMANDS.proxmox, isPerNode: false, warning: 'Guests stay frozen.' }
          : null,
      hasOpenTrial: false,
    };
  }

  plan(request: RepairRequest = {}, evidence = this.evidence()): RepairPlan {
    return planRepair(evidence, request, '/backups');
  }

  #liftHold(node: SimulatedNode, count: number): boolean {
    const { hold } = node;
    node.hold = null;
    this.start(node, 'corosync');
    if (this.membersOf(node).length >= count) return true;
    this.stop(node);
    node.hold = hold;
    return false;
  }

  /** The nodes that can now reach each other merge their data. */
  heal(): void {
    for (const node of this.nodes) node.network = 0;
    for (const node of this.nodes) this.#merge(node);
  }

  /** Returns false when the step fails. */
  apply({ action, command, input, where }: RepairStep, { conf: { text } }: RepairPlan): boolean {
    const find = (name: string | undefined): SimulatedNode =>
      this.nodes.find((node) => node.name === name) ?? assert.fail();
    const node = find(where);
    const { kind } = action;
    if (kind === 'create-key') node.key = 'new key';
    if (kind === 'copy-key') node.key = find(input?.where).key;
    if (kind === 'check-file') node.staged = text;
    if (kind === 'back-up') node.backup = node.disk;
    if (kind === 'install-file' || kind === 'replace-database') {
      this.#install(node, text, command);
      node.staged = null;
    }
    if (kind === 'unlist-nodes')
      this.#install(node, UNLISTED_NOTE + withoutNodes(text, action.names.map(find)), command);
    if (kind === 'clear-cib' || kind === 'replace-database')
      node.store = { generation: 0, counter: 1, files: new Map() };
    if (kind === 'replace-database') {
      node.shared = text;
      node.running.delete('pmxcfs');
      for (const service of this.#services) this.start(node, service);
    }
    if (kind === 'wait-for-nodelist') return nodelistOf(node.loaded?.text ?? '').length === action.count;
    if (kind === 'reload') this.reload(node);
    if (kind === 'unmask') node.masked.delete(action.service);
    if (kind === 'start') this.start(node, action.service);
    // pve-cluster.service has Wants=corosync.service.
    if (kind === 'start' && action.service === 'pmxcfs' && this.kind === 'proxmox') this.start(node, 'corosync');
    if (kind === 'stop' && action.service === 'corosync') this.stop(node);
    if (kind === 'stop') node.running.delete(action.service);
    if (kind === 'prefer-data') node.store[this.kind === 'proxmox' ? 'counter' : 'generation'] = action.count;
    if (kind === 'prefer-data') this.#merge(node);
    if (kind === 'hold') {
      Object.assign(node, { hold: action.keptNodes, isBlocked: command.includes('blackhole') });
      node.running.delete('pacemaker');
      if (!node.isBlocked) this.stop(node);
    }
    if (kind === 'keep-side') {
      node.hold = null;
      const counter = this.kind === 'proxmox' ? 'counter' : 'generation';
      node.store[counter] = Math.max(node.store[counter], action.raiseTo ?? 0);
    }
    if (kind === 'raise-counter')
      node.store.counter = Math.max(node.store.counter, find(input?.where).store.counter + 1);
    if (kind === 'keep-side' || kind === 'raise-counter') this.#merge(node);
    if (kind === 'lift-hold') return this.#liftHold(node, action.count);
    if (kind === 'expect-votes')
      for (const { loaded } of this.membersOf(node)) if (loaded !== null) loaded.expected = action.count;
    if (kind === 'publish-file' && this.isQuorate(node)) this.#publish(node);
    if (kind === 'wait-for-members') return this.membersOf(node).length >= action.count;
    if (kind === 'wait-for-quorum' || kind === 'publish-file') return this.isQuorate(node);
    return kind !== 'start' || node.running.has(action.service);
  }
}

const raiseVersion = (text: string): string =>
  text.replace(/(?<=config_version: )\d+/, (version) => `${Number(version) + 1}`);
export const withTypo = (text: string): string => raiseVersion(text).replace('}\n\nquorum', '\nquorum');

/** Each breaks the cluster at the given node, as an administrator or an accident would. */
export const FAULTS = {
  'typo while running': (cluster) => cluster.write(cluster.node(0), withTypo(cluster.conf)),
  'typo and reboot': (cluster) => {
    cluster.write(cluster.node(0), withTypo(cluster.conf));
    cluster.reboot();
  },
  'empty shared file': (cluster) => void (cluster.node(0).shared !== null && cluster.write(cluster.node(0), '')),
  'missing file': (cluster, node) => {
    node.disk = null;
    cluster.stop(node);
  },
  'off during a change': (cluster, node) => {
    const other = cluster.node(node.nodeId);
    cluster.stop(node);
    if (!cluster.isQuorate(other)) return;
    cluster.write(other, raiseVersion(other.loaded?.text ?? '').replace('token: 3000', 'token: 4000'));
    cluster.reload(other);
    cluster.start(node, 'corosync');
  },
  'one address': (_cluster, node) => void (node.address = node.address.replace(/\d+$/, `${100 + node.nodeId}`)),
  'all addresses': ({ nodes }) => nodes.forEach((node) => (node.address = `198.51.100.${node.nodeId}`)),
  'other key': (cluster, node) => {
    node.key = `key of ${node.name}`;
    cluster.reboot([node]);
  },
  'missing key': (_cluster, node) => void (node.key = null),
  'edited on one node': (cluster, node) => {
    if (node.disk === null) return;
    node.disk = cluster.conf.replace('secauth: on', 'secauth: on\n  transport: udpu');
    cluster.stop(node);
    cluster.start(node, 'corosync');
  },
  // The reinstalled node's database has more writes than the cluster's, so it would win a merge.
  reinstalled: (cluster, node) => {
    if (cluster.kind === 'agent' || node.nodeId === 1) return;
    cluster.stop(node);
    const store = { generation: 0, counter: 5000, files: new Map([['stale', 'a']]) };
    Object.assign(node, { disk: null, shared: null, key: null, store });
  },
  masked: (cluster, node) => {
    node.masked.add('corosync');
    cluster.stop(node);
  },
  'stopped service': (cluster, node) => void node.running.delete(cluster.kind === 'pacemaker' ? 'pacemaker' : 'pmxcfs'),
  'powered off': (cluster, node) => void (node.nodeId > 1 && cluster.powerOff(node)),
} satisfies Record<string, (cluster: SimulatedCluster, node: SimulatedNode) => void>;

/** The steps that change something. */
export const changesOf = ({ steps }: RepairPlan): string[] =>
  steps.flatMap(({ action, where }) =>
    /^(wait-|back-up|check-)/.test(action.kind)
      ? []
      : `${where} ${action.kind}${'service' in action ? ` ${action.service}` : ''}`,
  );
