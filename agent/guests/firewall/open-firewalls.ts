/** Opens the firewalls of this node's guests. */
import { networkOf } from '../../conf/index.ts';
import type { NodeLayout } from '../../node/layout.ts';
import { networkAddresses } from '../../node/network-addresses.ts';
import type { Node } from '../../this-node/node.ts';
import type { GuestRunner } from '../guest-runner.ts';
import { withProcessLock } from '../process-lock.ts';
import { protect, type FirewallHost } from './guest-firewalls.ts';
import { guestKernel } from './guest-kernel.ts';

export function openFirewalls({ run }: Pick<NodeLayout, 'run'>, { engine, hostname, tree }: Node): FirewallHost {
  let localNetwork: readonly string[] = [];
  return {
    node: hostname,
    tree,
    kernel: guestKernel(run),
    cluster: () => engine.status()?.clusterName ?? hostname,
    localNetwork: () => {
      const links = engine.status()?.members.find(({ name }) => name === hostname)?.addresses;
      // While the engine restarts, the networks stay what they were.
      if (links !== undefined)
        localNetwork = networkAddresses()
          .filter((own) => links.some(({ address }) => address === own.address))
          .map(({ address, prefix }) => networkOf(address, prefix));
      return localNetwork;
    },
    alone: (work) => withProcessLock('guest-firewalls', 'the firewalls of guests', work),
  };
}

/** The rules name the devices of a guest, so they are in force from the moment in which a device appears. */
export const behindFirewall = (host: FirewallHost, runner: GuestRunner): GuestRunner => ({
  ...runner,
  start: async (guest) => {
    await protect(host, { guest, started: null });
    return runner.start(guest);
  },
});
