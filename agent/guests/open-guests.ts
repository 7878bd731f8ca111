/** Opens the guests of this node for the commands, the app and the service. */
import { join } from 'node:path';
import type { MemberStatus } from '../core/engine/engine.ts';
import type { NodeLayout } from '../os/layout.ts';
import type { Node } from '../node/node.ts';
import { Peers } from '../node/peers/peers.ts';
import { containerRunner } from './container/container-runner.ts';
import { behindFirewall, openFirewalls } from './firewall/open-firewalls.ts';
import { firstClusterName } from './first-cluster-name.ts';
import { storagesOf } from './guest-files.ts';
import { clusterSupport } from './vm/node-support.ts';
import { vmRunner, type GuestHost } from './vm/vm-runner.ts';
import type { GuestPorts } from './guest-ports.ts';

export function openGuests(layout: Pick<NodeLayout, 'home' | 'run'>, node: Node): GuestPorts {
  const host: GuestHost = {
    get node() {
      return node.hostname;
    },
    cluster: () => firstClusterName(node),
    run: layout.run,
    storages: () => storagesOf(node.tree),
    tree: node.tree,
    support: (isUnattended) => clusterSupport(node, isUnattended),
  };
  const firewalls = openFirewalls(layout, node);
  const log: Node['log'] = (severity, message) => node.log(severity, message);
  const members = (): readonly MemberStatus[] => node.engine.status()?.members ?? [];
  return {
    journals: join(layout.home, 'moves'),
    run: layout.run,
    tasks: node.tasks,
    peers: new Peers(node),
    get node() {
      return node.hostname;
    },
    tree: node.tree,
    clock: node.clock,
    runners: {
      vm: behindFirewall(firewalls, vmRunner(host), log),
      container: behindFirewall(firewalls, containerRunner(host), log),
    },
    present: () => new Set(members().flatMap(({ name, state }) => (state === 'member' && name !== null ? [name] : []))),
    log,
  };
}
