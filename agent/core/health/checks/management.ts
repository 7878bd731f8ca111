/** The fifth check: the nodes can manage each other. Here that is the SSH between them, on Proxmox VE and with our agent. */
import { plainAddress } from '../../conf/address.ts';
import { listed } from '../../conf/named-node.ts';
import type { Facts } from '../cluster/facts.ts';
import { namesOf } from '../cluster/hosts.ts';
import { listLiveNodes, listProxmoxNodes, type LiveNode } from '../cluster/live-nodes.ts';
import { isBooting } from '../cluster/proxmox-node.ts';
import { reportFault, type Fault } from '../faults/fault.ts';
import { adviseOnLogin, adviseOnSource } from '../faults/login-fixes.ts';
import { listRestartSteps, MAP_NAME_FIRST, ADOPTING_ADDRESS, listAddressSteps } from '../faults/pmxcfs-fixes.ts';
import type { Finding } from '../finding.ts';
import { valueOf, type Observation } from '../observation/observation.ts';
import { settledValueOf } from '../observation/settled.ts';
import type { PeerLogin } from '../../tool-output/peer-logins.ts';
import { answerFor, type Probe } from './answers.ts';

const MANAGEMENT = {
  check: 'management',
  needs: [],
  severity: 'warning',
  impact: 'redundancy',
  during: ['membership', 'restart', 'host'],
} as const;

const WRONG_ADDRESS: Fault = {
  ...MANAGEMENT,
  id: 'members-address',
  explains: ['login-failed'],
  explanation:
    '/etc/pve/.members has an address for a node that the node does not have. pmxcfs resolves it only at its start.',
  fixSummary:
    "*Repair* restarts `pve-cluster` and renews the node's certificate, after it has corrected `/etc/hosts` if necessary. The guests keep running.",
};

const LOGIN_FAILED: Fault = {
  ...MANAGEMENT,
  id: 'login-failed',
  releasedId: 'ssh-refused',
  explanation: 'A node cannot log in to another one by SSH, so no guest can migrate that way.',
  fixSummary:
    "Depending on the cause, *Repair* distributes the SSH keys with `pvecm updatecerts`, starts sshd, or allows root's key from the other nodes. You must fix a firewall yourself.",
};

export const MANAGEMENT_FAULTS = [WRONG_ADDRESS, LOGIN_FAILED];

/** `isUnconfirmed` means that the login has failed once, and will soon be tested again. */
type Login = PeerLogin & { readonly from: string; readonly isUnconfirmed: boolean };

/** A failure counts only if it is newer than the last change of the members. */
function listLogins(facts: Facts): Login[] {
  const works = ({ faults, state }: Facts['nodes'][number]): boolean => state === 'member' && faults.length === 0;
  return listLiveNodes(facts)
    .filter(works)
    .flatMap(({ name: from, observation: host }) => {
      const { peerLogins, pmxcfsView } = host;
      const isCurrent = pmxcfsView?.state === 'known' && pmxcfsView.sinceMs <= (peerLogins?.atMs ?? 0);
      const isSure = settledValueOf(peerLogins, 10) !== null && !isBooting(host);
      return (valueOf(peerLogins) ?? [])
        .filter(
          ({ error, node }) =>
            (error === null || isCurrent) && facts.nodes.some((peer) => peer.name === node && works(peer)),
        )
        .map((login) => ({ ...login, from, isUnconfirmed: login.error !== null && !isSure }));
    });
}

/** The address that the node's pmxcfs has announced. */
export const publishedAddressOf = ({ nodeId, observation }: LiveNode): string | null =>
  valueOf(observation.pmxcfsView)?.nodes.find((node) => node.nodeId === nodeId)?.address ?? null;

const lacksAddress = ({ addresses }: Observation, address: string): boolean =>
  valueOf(addresses)?.some((own) => plainAddress(own.address) === plainAddress(address)) === false;

/** Behind NAT, the others reach a node at an address that it does not have. */
export const isForeignAddress = (facts: Facts, { name, observation }: LiveNode, address: string): boolean =>
  lacksAddress(observation, address) &&
  !listLogins(facts).some(
    (login) =>
      login.node === name &&
      login.address === address &&
      login.error === null &&
      login.from !== name &&
      hasLoggedInSince(facts, login.from, observation),
  );

/** A login that was tested before the node's addresses last changed proves nothing about the new ones. */
function hasLoggedInSince(facts: Facts, from: string, { addresses, system }: Observation): boolean {
  if (addresses.state !== 'known' || system.state !== 'known' || addresses.sinceMs <= system.sinceMs) return true;
  const atMs = listLiveNodes(facts).find(({ name }) => name === from)?.observation.peerLogins?.atMs ?? 0;
  return atMs >= addresses.sinceMs;
}

const checkAddresses = (facts: Facts): Finding[] =>
  listProxmoxNodes(facts).flatMap((node) => {
    const address = publishedAddressOf(node);
    if (address === null || facts.nodes.length < 2 || !isForeignAddress(facts, node, address)) return [];
    const { name } = node;
    const restart = listRestartSteps(facts, name);
    return reportFault(WRONG_ADDRESS, {
      message: `The other nodes contact ${name} at ${address}, which is not its address.`,
      detail: 'Migrations and consoles fail.',
      nodes: [name],
      evidence: [{ node: name, text: `/etc/pve/.members lists ${name} with "ip": "${address}".` }],
      remedy:
        restart === null ? MAP_NAME_FIRST : { text: ADOPTING_ADDRESS, steps: [...restart, ...listAddressSteps(name)] },
    });
  });

/** If all logins from one node fail while its targets accept other nodes, the fault is on that node. Otherwise it is on the target. */
function checkLogins(logins: readonly Login[], facts: Facts): Finding[] {
  const failures = logins.filter(({ error }) => error !== null);
  const isAtSource = ({ from }: Login): boolean => {
    const own = logins.filter((login) => login.from === from);
    const isOpenToOthers = ({ node }: Login): boolean =>
      logins.some((login) => login.node === node && login.error === null);
    return own.length > 1 && own.every((login) => login.error !== null && isOpenToOthers(login));
  };
  const groups = Map.groupBy(failures, (login) => (isAtSource(login) ? `from ${login.from}` : `to ${login.node}`));
  return [...groups.values()].map((failed) => {
    const sources = [...new Set(failed.map(({ from }) => from))];
    const targets = [...new Set(failed.map(({ node }) => node))];
    const stderr = failed.map(({ error }) => error).join();
    const { error: text, from: node } = failed[0] ?? {};
    const way = targets.length > 1 ? `from ${listed(sources)}` : `to ${listed(targets)}`;
    return reportFault(LOGIN_FAILED, {
      message: `${listed(sources)} cannot log in to ${listed(targets)} by SSH, so migrations ${way} fail.`,
      nodes: targets.length > 1 ? sources : targets,
      evidence: failed.map(({ address, error, from }) => ({ node: from, text: `ssh root@${address}: ${error}` })),
      ...(node && text && { quote: { node, tool: 'ssh', text } }),
      remedy:
        targets.length > 1
          ? adviseOnSource(listed(sources), targets, stderr)
          : adviseOnLogin(facts, listed(targets), sources, stderr),
    });
  });
}

export const probeManagement: Probe = (facts) => {
  const { cluster, nodes } = facts;
  if (!cluster.hasFiles) return [];
  if (cluster.isPartial) return answerFor('management', 'unknown', namesOf(nodes));
  if (nodes.length < 2) return answerFor('management', 'off', namesOf(nodes), 'The cluster has no other node.');
  const logins = listLogins(facts);
  const doubted = nodes.filter(({ name }) => logins.some(({ isUnconfirmed, node }) => node === name && isUnconfirmed));
  const others = nodes.filter((node) => !doubted.includes(node));
  const reached = others.filter(({ name }) => logins.some(({ error, node }) => node === name && error === null));
  return [
    ...checkAddresses(facts),
    ...checkLogins(
      logins.filter(({ isUnconfirmed }) => !isUnconfirmed),
      facts,
    ),
    ...answerFor('management', 'yes', namesOf(reached), 'Another node has logged in by SSH.'),
    ...answerFor('management', 'unknown', namesOf(doubted), 'A login by SSH has failed, and will be tested again.'),
    ...answerFor('management', 'unknown', namesOf(others.filter((node) => !reached.includes(node)))),
  ];
};
