/** Plans a new cluster with our agent: one node creates it, and the others join. */
import { quoteAll } from '../../../../agent/core/shell-word.ts';
import { author } from '../../author.ts';
import { toCreateRequest, type Creation, type DesignedNode } from '../creation/design.ts';
import type { Features } from '../driver.ts';
import { agentCheck } from './add-nodes.ts';
import { awaitService } from './await-service.ts';
import { agentOf } from './install-agent.ts';
import { cancellable } from './members.ts';

const formatOptions = ({ addresses, nodeId }: DesignedNode): string[] => [
  ...addresses.flatMap(({ address, link }) => [`--link${link}`, address]),
  '--nodeid',
  String(nodeId),
];

export const planAgentCreation: Features['creation'] = async (context, design) => {
  const { clusterName, engine, nodes } = design;
  const first = nodes.find(({ isMember }) => isMember) ?? nodes[0];
  const bare = nodes.filter(({ link }) => link.client === null);
  const checks = await Promise.all(
    bare.map(async ({ link, name }) => ({
      ...(await agentCheck(link, context)),
      id: `agent-${name}`,
      title: `${name} can run the agent`,
    })),
  );
  // A host that cannot take the agent then fails the build before there is a cluster.
  const installations: Creation['steps'] = bare.map(({ link }) => ({
    id: `agent-${link.id}`,
    title: 'Install and start the agent',
    where: link.entry.name,
    command: null,
    run: ({ log }) => agentOf({ step: ({ output }) => void (output.length > 0 && log(output.join(' '))) }, link),
  }));
  const create: Creation['steps'][number] = {
    id: 'create-cluster',
    title: 'Create the cluster',
    where: first.name,
    command: quoteAll(['pvecm', 'create', clusterName, '--engine', engine, ...formatOptions(first)]),
    commits: true,
    async run() {
      const running = design.running();
      const agent = await agentOf(running, first.link);
      const request = toCreateRequest(design, first);
      await cancellable(running, [agent], () => agent.createCluster(running.id, request, author()));
      await awaitService([first.link], running.signal);
    },
  };
  return {
    tool: null,
    checks,
    notes: [
      `The Ringmaster agent manages this cluster, with its own /etc/pve. It is not a Proxmox VE cluster, and pcs does not manage it.${engine === 'corosync' ? ' Corosync is installed where it is missing.' : ''}`,
    ],
    first,
    steps: [...installations, ...(first.isMember ? [] : [create])],
    joins: nodes
      .filter((node) => node !== first && !node.isMember)
      .map((node) => ({
        node,
        command: quoteAll(['pvecm', 'add', first.addresses[0]?.address ?? first.name, ...formatOptions(node)]),
      })),
  };
};
