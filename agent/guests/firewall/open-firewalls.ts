/** Opens the firewalls of this node's guests. */
import { networkOf } from '../../core/conf/index.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { networkAddresses } from '../../os/network-addresses.ts';
import type { Node } from '../../node/node.ts';
import { firstClusterName } from '../first-cluster-name.ts';
import type { GuestRunner } from '../guest-runner.ts';
import { withProcessLock } from '../gate/process-lock.ts';
import { checkFirewall, protect, type FirewallHost } from './guest-firewalls.ts';
import { guestKernel } from './guest-kernel.ts';
import { holdEarlierFiles } from './held-files.ts';

export function openFirewalls(layout: Pick<NodeLayout, 'home' | 'run'>, node: Node): FirewallHost {
  const { engine, tree } = node;
  let localNetwork: readonly string[] = [];
  return {
    get node() {
      return node.hostname;
    },
    tree,
    kernel: guestKernel(layout.run),
    cluster: () => firstClusterName(node),
    localNetwork: () => {
      const links = engine.status()?.members.find(({ local }) => local)?.addresses;
      // While the engine restarts, the networks stay what they were.
      if (links !== undefined)
        localNetwork = networkAddresses()
          .filter((own) => links.some(({ address }) => address === own.address))
          .map(({ address, prefix }) => networkOf(address, prefix));
      return localNetwork;
    },
    holdEarlierFiles: () => holdEarlierFiles(layout, node),
    alone: (work) => withProcessLock('guest-firewalls', 'guest firewalls', work),
  };
}

/** The rules name the devices of a guest, so they are in force from the moment in which a device appears. */
export const behindFirewall = (host: FirewallHost, runner: GuestRunner, log: Node['log']): GuestRunner => ({
  ...runner,
  checkStart: async (guest) => {
    await checkFirewall(host, guest);
    await runner.checkStart(guest);
  },
  start: async (guest, options = {}) => {
    const instead = await protect(host, { guest, started: null }, options.isUnattended);
    if (instead !== null) log('error', instead);
    return runner.start(guest, options);
  },
});
