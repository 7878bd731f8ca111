/** A cluster with our agent in a change of addresses. The agent moves or adds the link with its own rollout. */
import { randomUUID } from 'node:crypto';
import type { AddressChangePlan } from '../../../../agent/core/changes/addresses/plan-address-change.ts';
import { NO_KNET } from '../../../../agent/core/changes/addresses/plan-links.ts';
import { openAgent } from '../../agent/client.ts';
import type { Check, LiveRequest } from '../../api.ts';
import { author } from '../../author.ts';
import { HEALTH_SHELL } from '../../node-scripts/scripts.ts';
import { TrialHost } from '../adopted/trial/trial-host.ts';
import { ANOTHER_TRIAL_IS_OPEN } from '../adopted/trial/trial.ts';
import { until } from '../adopted/wait.ts';
import { memberOf } from '../../fleet/member-agent.ts';
import { listAllMembers, type CompareHealth, type OpenAddressCluster, type ReachedMember } from './address-cluster.ts';

const SETTLE_MS = 45_000;
const WRITE_MS = 20_000;

const NEEDS_KNET: Check = { id: 'transport', title: 'Corosync uses knet', state: 'fail', detail: NO_KNET };

/** A sentence for each thing that is wrong on this node, by a key that stays the same. */
async function listFaults({ name, nodeId, ssh }: ReachedMember): Promise<[key: string, sentence: string][]> {
  const ignore = (): void => undefined;
  const agent = await openAgent(ssh, { report: ignore, event: ignore, step: ignore, treeChanged: ignore });
  const { engine, findings = [] } = await agent.watch().finally(() => agent.close());
  const written = await new TrialHost(name, nodeId, ssh).shell(`${HEALTH_SHELL}\nprint_writable`, WRITE_MS);
  const faults = [
    ...(engine?.quorum.quorate === true ? [] : [`${name} has no quorum.`]),
    ...(engine?.members ?? []).flatMap((member) =>
      member.state === 'member' ? [] : `${name} does not see ${member.name}.`,
    ),
    ...(written === 'writable yes' ? [] : [`/etc/pve is not writable on ${name}.`]),
  ];
  return [
    ...faults.map((fault): [string, string] => [fault, fault]),
    ...findings
      .filter(({ severity }) => severity === 'error')
      .map(({ id, message }): [string, string] => [`${name} ${id}`, message]),
  ];
}

async function recordHealth(members: readonly ReachedMember[]): Promise<CompareHealth> {
  const readAll = async (reached: readonly ReachedMember[]) => (await Promise.all(reached.map(listFaults))).flat();
  const known = new Set((await readAll(members)).map(([key]) => key));
  return (reached) =>
    until(SETTLE_MS, async () => {
      const added = (await readAll(reached)).flatMap(([key, sentence]) => (known.has(key) ? [] : sentence));
      return added.length === 0 ? null : `The health check found unexpected problems. ${[...new Set(added)].join(' ')}`;
    });
}

function toLiveRequest({ isNewLink, link, moves }: AddressChangePlan): LiveRequest {
  const addresses = Object.fromEntries(moves.map(({ node, to }) => [node.name, to.address]));
  return isNewLink
    ? { kind: 'add-link', link: link ?? 0, addresses, priority: null }
    : { kind: 'readdress', link: link ?? 0, addresses };
}

export const openAgentCluster: OpenAddressCluster = async ({ fleet }, clusterId) => {
  const view = fleet.cluster(clusterId);
  if (view.apply !== null || view.firewallChange) throw new Error(ANOTHER_TRIAL_IS_OPEN);
  const members = listAllMembers(view, (id) => fleet.host(id).reachable);
  const { tree } = await memberOf(fleet, clusterId).readConf();
  if (tree === null) throw new Error(`${view.name} has no corosync.conf in /etc/pve.`);
  return {
    manager: 'agent',
    conf: tree.text,
    firstVersion: (tree.configVersion ?? 0) + 1,
    members,
    localConfs: new Map(),
    graceS: 0,
    check: async ({ link }) =>
      link !== null && view.engine === 'corosync' && view.transport !== 'knet' ? [NEEDS_KNET] : [],
    recordHealth,
    async changeLinks(plan) {
      await memberOf(fleet, clusterId).changeLive(randomUUID(), {
        order: toLiveRequest(plan),
        author: author(),
      });
    },
  };
};
