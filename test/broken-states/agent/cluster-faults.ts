/** Faults of our agent's addresses, files and partitions. Pure. */
import { pick, shuffle } from '../choose.ts';
import { addressOf, CONF, formatConf, LINKS, NODES, SHARED_CONF, SPARE, type TargetType } from '../cluster.ts';
import { cutOff, disconnected, expectOneVote, waitForMembers } from '../corosync-faults.ts';
import {
  caused,
  incidental,
  pickNodes,
  restartCorosync,
  stopUnit,
  waitFor,
  writeFile,
  type FaultGenerator,
} from '../fault.ts';
import { writeFileSoon } from './ledger.ts';
import { HOME, PMXCFS } from './store-faults.ts';

export const unitsOf = (type: TargetType): string => (type === 'agent-corosync' ? `${PMXCFS} corosync` : PMXCFS);
const stopNode = (type: TargetType): string => stopUnit(unitsOf(type));
const startNode = (type: TargetType): string => `timeout 30 systemctl start ${unitsOf(type)}`;

/** Archives what makes a host this node, without the agent's programs. */
export const archiveNode = (archive: string): string =>
  `tar --format=posix -cPf ${archive} ${['agents', 'runtimes', 'current', 'filler'].map((name) => `--exclude=${HOME}/${name}`).join(' ')} ${HOME} /etc/corosync $(ls -d /var/lib/corosync)`;

/** The new addresses also hold after a reboot. */
export const changeAddress: FaultGenerator = (chance, type) => {
  const nodes = chance.happens(0.7) ? [pick(chance, NODES)] : pickNodes(chance);
  const links = chance.happens(0.7) ? LINKS : [pick(chance, LINKS)];
  const isRestarted = chance.happens(0.6);
  const files = links.map(({ nic }) => `/etc/systemd/network/20-${nic}.network`).join(' ');
  const waits = links.map(({ nic }) => waitFor(`ip -4 address show dev ${nic} | grep -q '[.]5./24'`, 10));
  const script = [String.raw`sed -i 's|\.\([0-9]\)/24|.5\1/24|' ${files}`, 'networkctl reload', ...waits].join('\n');
  return {
    label: `new address on ${links.map(({ nic }) => nic).join(' ')} of ${nodes.join(' ')}${isRestarted ? ', restarted' : ''}`,
    facts: [
      disconnected(nodes, 'address'),
      caused(nodes, 'bad-config'),
      incidental(isRestarted ? nodes : [], 'restart'),
    ],
    steps: [{ nodes, script }, ...(isRestarted ? restartCorosync(type, nodes) : [])],
    changesMembership: true,
    recovery: 'reset',
  };
};

/** A valid corosync.conf of another version than the cluster's. */
export const replaceFile: FaultGenerator = (chance, type) => {
  const [node = 'hp1', other = 'hp2'] = shuffle(chance, NODES);
  const withVersion = (version: number): string =>
    formatConf(type).replace('config_version: 10', `config_version: ${version}`).replace('token: 1500', 'token: 1600');
  const publish = `${writeFileSoon('before-edit')}
${writeFile(`${SHARED_CONF}.new`, withVersion(11))} && mv ${SHARED_CONF}.new ${SHARED_CONF}
${waitFor(`grep -q 'config_version: 11' ${CONF}`, 15)}`;
  const [label, change] = pick(chance, [
    ['missed a change of corosync.conf', { nodes: [other], script: publish }],
    ['got an older corosync.conf', { nodes: [node], script: writeFile(CONF, withVersion(9)) }],
    ['got a newer corosync.conf by hand', { nodes: [node], script: writeFile(CONF, withVersion(12)) }],
  ] as const);
  return {
    label: `${node} ${label} while it was stopped`,
    facts: [caused([node], 'old-config', 'restart')],
    steps: [{ nodes: [node], script: stopNode(type) }, change, { nodes: [node], script: startNode(type) }],
    isFirst: true,
    changesMembership: true,
    recovery: 'reset',
  };
};

/** The number of writes must not decide which side wins. */
const WRITE_OFTEN = 'timeout 10 bash -c "for number in {1..50}; do echo \\$number > /etc/pve/counter; done"';

export const writeOnBothSides: FaultGenerator = (chance, type) => {
  const [node = 'hp1', other = 'hp2'] = shuffle(chance, NODES);
  const isHealed = chance.happens(0.5);
  const busier = pick(chance, [node, node, other]);
  const write = (side: string): string => `${writeFileSoon(side)}\nwrite_file both-sides`;
  return {
    label: `writes on both sides of a split, with quorum forced on ${node}${isHealed ? ', healed' : ''}`,
    facts: [disconnected([node], 'firewall')],
    isSplitBrain: true,
    steps: [
      cutOff(node),
      expectOneVote(type, node),
      { nodes: [other], script: write('majority') },
      { nodes: [node], script: write('forced') },
      { nodes: [busier], script: WRITE_OFTEN },
      ...(isHealed ? [{ nodes: [node], script: `nft delete table inet fault\n${waitForMembers(3)}` }] : []),
    ],
    isFirst: true,
    recovery: 'reset',
  };
};

export const workAlone: FaultGenerator = (chance, type) => {
  const [node = 'hp1', ...others] = shuffle(chance, NODES);
  const start = { nodes: others, script: startNode(type) };
  const ownMajority = [
    { nodes: [node], script: stopNode(type) },
    { nodes: others, script: `${startNode(type)}\n${waitFor(`grep -q '"quorate": 1' /etc/pve/.members`, 20)}` },
    { nodes: [node], script: startNode(type) },
  ];
  const [label, steps] = pick(chance, [
    ['stay off', []],
    ['return', [start]],
    ['return first, and form a majority', ownMajority],
    ['return first, and form a majority', ownMajority],
  ] as const);
  return {
    label: `forced work on ${node} while the others are off, which ${label}`,
    facts: [caused(others, 'restart'), incidental(steps.length > 1 ? [node] : [], 'restart')],
    steps: [
      { nodes: others, script: stopNode(type) },
      expectOneVote(type, node),
      { nodes: [node], script: writeFileSoon('alone') },
      ...steps,
    ],
    isFirst: true,
    changesMembership: true,
    recovery: 'reset',
  };
};

const IMAGE = '/var/log/shared/clone.tar';

/** Makes the spare host a host again that runs nothing. */
export const removeClone = (type: TargetType): string => `[ -e ${IMAGE} ] || exit 0
${stopNode(type)}
hostname ${SPARE}
${LINKS.map(({ network, nic }) => `ip -4 address flush dev ${nic}; ip address add ${network}.4/24 dev ${nic}`).join('\n')}
rm -rf ${IMAGE} ${HOME}/tree ${HOME}/*.json /etc/corosync/* /var/lib/corosync/*`;

/** The spare host starts from a snapshot of a running node. The cluster has written since. */
export const cloneNode: FaultGenerator = (chance, type) => {
  const node = pick(chance, NODES);
  const hasAddresses = chance.happens(0.5);
  const takeAddresses = LINKS.map(
    (link) => `ip -4 address flush dev ${link.nic}; ip address add ${addressOf(node, link)}/24 dev ${link.nic}`,
  );
  const boot = [`tar -xPf ${IMAGE}`, `hostname ${node}`, ...(hasAddresses ? takeAddresses : []), startNode(type)];
  return {
    label: `${node} cloned, with ${hasAddresses ? 'its' : 'other'} addresses`,
    facts: hasAddresses ? [disconnected([node], 'address'), incidental([node], 'packet-loss')] : [],
    steps: [
      { nodes: [node], script: `${archiveNode(IMAGE)}\n${writeFileSoon('after-snapshot')}` },
      { nodes: [SPARE], script: boot.join('\n') },
    ],
    isFirst: true,
    changesMembership: hasAddresses,
    external: {
      named: /clone|in use twice/,
      fix: { nodes: [SPARE], script: removeClone(type) },
    },
    recovery: 'reset',
  };
};
