/** The faults that all types of cluster can have: files, keys, names, services, networks and votes. Pure. */
import type { IncidentCause } from '../../agent/core/incidents/incident.ts';
import { AGENT_PROGRAM } from '../../agent/os/engine-preference.ts';
import { pick, shuffle } from './choose.ts';
import {
  addressOf,
  AUTHKEY,
  CONF,
  formatConf,
  isAgent,
  LINKS,
  NODES,
  type Link,
  type NodeName,
  type TargetType,
} from './cluster.ts';
import { causesOfDamage, damageConf } from './conf-damage.ts';
import {
  caused,
  incidental,
  pickNodes,
  restartCorosync,
  stopCorosync,
  stopUnit,
  waitFor,
  writeFile,
  type Fact,
  type FaultGenerator,
  type Step,
} from './fault.ts';

export const damageFile: FaultGenerator = (chance, type) => {
  const { label, text } = damageConf(chance, formatConf(type));
  const nodes = pickNodes(chance);
  const write = { nodes, script: writeFile(CONF, text) };
  const damaged = `corosync.conf of ${nodes.join(' ')}: ${label}`;
  const then = pick(chance, ['nothing', 'reload', 'restart', 'restart'] as const);
  const fact = caused(nodes, ...causesOfDamage(formatConf(type), text));
  if (then === 'nothing') return { label: damaged, facts: [fact], steps: [write], recovery: 'none' };
  const restarted = chance.happens(0.7) ? nodes : nodes.slice(0, 1);
  const command = type === 'agent-bundled' ? `${AGENT_PROGRAM} service reload engine` : 'corosync-cfgtool -R';
  const reload = { nodes: nodes.slice(0, 1), script: `timeout 5 ${command}` };
  return {
    label: `${damaged}, ${then === 'reload' ? 'reloaded' : `${restarted.join(' ')} restarted`}`,
    facts: [fact, incidental(then === 'reload' ? [] : restarted, 'restart')],
    steps: [write, ...(then === 'reload' ? [reload] : restartCorosync(type, restarted))],
    changesMembership: then === 'reload',
    recovery: 'restart-corosync',
  };
};

export const damageKey: FaultGenerator = (chance, type) => {
  const [verb, script] = pick(chance, [
    ['replaced', `head -c 256 /dev/urandom > ${AUTHKEY}`],
    ['replaced', `head -c 256 /dev/urandom > ${AUTHKEY}`],
    ['deleted', `rm ${AUTHKEY}`],
    ['truncated', `truncate -s 20 ${AUTHKEY}`],
  ] as const);
  const nodes = pickNodes(chance);
  const isRestarted = chance.happens(0.7);
  return {
    label: `authkey of ${nodes.join(' ')} ${verb}${isRestarted ? ', restarted' : ''}`,
    facts: [
      caused(nodes, verb === 'replaced' ? 'wrong-key' : 'bad-config'),
      incidental(isRestarted ? nodes : [], 'restart'),
    ],
    steps: [{ nodes, script }, ...(isRestarted ? restartCorosync(type, nodes) : [])],
    recovery: isRestarted ? 'restart-corosync' : 'none',
  };
};

/** The nodelist gets names for link 0, which one node resolves wrongly or not at all. */
export const damageName: FaultGenerator = (chance, type) => {
  const victim = pick(chance, NODES);
  const named = pick(chance, NODES);
  const wrong = pick(chance, ['', '127.0.1.1', '10.10.10.77']);
  const conf = formatConf(type).replace(/10\.10\.10\.(\d)/g, 'ring-hp$1');
  const entries = NODES.map((node) => `echo '${addressOf(node, LINKS[0])} ring-${node}' >> /etc/hosts`);
  const edit = wrong === '' ? 'd' : `s/^[^ ]*/${wrong}/`;
  const isRestarted = chance.happens(0.75);
  return {
    label: `${victim} resolves ring-${named} to ${wrong || 'nothing'}${isRestarted ? ', restarted' : ''}`,
    facts: [caused([victim], 'bad-config', 'address'), incidental(isRestarted ? [victim] : [], 'restart')],
    steps: [
      { nodes: NODES, script: [writeFile(CONF, conf), ...entries].join('\n') },
      { nodes: [victim], script: `sed -i '/ ring-${named}$/${edit}' /etc/hosts` },
      ...(isRestarted ? restartCorosync(type, [victim]) : []),
    ],
    recovery: isRestarted ? 'restart-corosync' : 'none',
  };
};

const UNITS = {
  pcs: ['corosync', 'pacemaker'],
  proxmox: ['corosync', 'corosync', 'pve-cluster', 'pve-cluster', 'pve-ha-crm', 'pve-ha-lrm'],
  'agent-bundled': ['ringmaster-pmxcfs'],
  'agent-corosync': ['corosync', 'corosync', 'ringmaster-pmxcfs'],
} as const;

export const breakService: FaultGenerator = (chance, type) => {
  const unit = pick(chance, UNITS[type]);
  const stop = unit === 'corosync' && type === 'pcs' ? `${stopUnit('pacemaker')}\n${stopUnit(unit)}` : stopUnit(unit);
  const [verb, cause, script] = pick(chance, [
    ['stopped', 'restart', stop],
    ['masked', 'restart', `${stop}\nsystemctl mask --runtime ${unit}`],
    ['killed', 'crash', `systemctl kill --signal=KILL ${unit}`],
    ['paused', 'stall', `systemctl kill --signal=STOP ${unit}`],
  ] as const);
  const nodes = pickNodes(chance);
  return {
    label: `${unit} ${verb} on ${nodes.join(' ')}`,
    facts: [caused(nodes, cause)],
    steps: [{ nodes, script }],
    changesMembership: verb === 'killed' || verb === 'paused',
    // A new HA daemon would wait two minutes for the lock of the old one.
    recovery: type === 'pcs' || unit.startsWith('pve-ha') ? 'reset' : 'none',
  };
};

const dropPackets = (hook: string, match: string): string =>
  `nft 'add table inet fault; add chain inet fault ${hook} { type filter hook ${hook} priority 0; }; add rule inet fault ${hook} ${match} drop'`;

const NETWORK_FAULTS: readonly (readonly [string, IncidentCause, (link: Link) => string])[] = [
  ['firewall drops incoming UDP', 'firewall', ({ nic }) => dropPackets('input', `iifname ${nic} udp dport 5405-5412`)],
  ['firewall drops outgoing packets', 'firewall', ({ nic }) => dropPackets('output', `oifname ${nic}`)],
  ['interface down', 'link-down', ({ nic }) => `ip link set ${nic} down`],
  ['address removed', 'address', ({ nic }) => `ip -4 address flush dev ${nic}`],
  ['route deleted', 'link-down', ({ network }) => `ip route delete ${network}.0/24`],
  [
    'policy rule discards packets',
    'link-down',
    ({ network }) => `ip rule add priority 5000 to ${network}.0/24 blackhole`,
  ],
];

/** To the cluster, each fault of the network is a link that is down in one direction or both. Two such nodes isolate the third as well. */
export const disconnected = (nodes: readonly NodeName[], cause: IncidentCause): Fact =>
  caused(nodes.length > 1 ? NODES : nodes, cause, 'link-down', 'one-way');

export const breakNetwork: FaultGenerator = (chance, type) => {
  const [label, cause, breakLink] = pick(chance, NETWORK_FAULTS);
  const links = chance.happens(0.65) ? LINKS : [pick(chance, LINKS)];
  const nodes = pickNodes(chance);
  return {
    label: `${label} on ${links.map(({ nic }) => nic).join(' ')} of ${nodes.join(' ')}`,
    facts: [disconnected(nodes, cause)],
    steps: [{ nodes, script: links.map(breakLink).join('\n') }],
    changesMembership: true,
    // Pacemaker would go on trying to fence the node that it has lost.
    recovery: type === 'pcs' && links.length > 1 ? 'reset' : 'none',
  };
};

export const cutOff = (node: NodeName): Step => ({
  nodes: [node],
  script: ['input', 'output'].map((hook) => dropPackets(hook, 'udp dport 5405-5412')).join('\n'),
});

/** With our agent. */
export const waitForMembers = (count: number): string =>
  waitFor(`[ "$(timeout 3 grep -c '"online": 1' /etc/pve/.members)" = ${count} ]`, 30);

/** Waits until the node is alone, and then does what `pvecm expected 1` does. */
export const expectOneVote = (type: TargetType, node: NodeName): Step => ({
  nodes: [node],
  script: isAgent(type)
    ? `${waitForMembers(1)}\ntimeout 30 pvecm expected 1`
    : `timeout 20 sh -c 'until corosync-quorumtool -s | grep -q "^Nodes: *1"; do sleep 0.3; done'
corosync-quorumtool -e 1`,
});

/** On a node that is cut off or is the last one that runs. */
export const forceQuorum: FaultGenerator = (chance, type) => {
  const [node = 'hp1', ...others] = shuffle(chance, NODES);
  const isCutOff = chance.happens(0.7);
  const isolate = isCutOff ? cutOff(node) : { nodes: others, script: stopCorosync(type) };
  return {
    label: `quorum forced on ${node}, which is ${isCutOff ? 'cut off' : 'the last node'}`,
    facts: [isCutOff ? disconnected([node], 'firewall') : caused(others, 'restart')],
    isSplitBrain: isCutOff,
    steps: [isolate, expectOneVote(type, node)],
    recovery: 'reset',
  };
};
