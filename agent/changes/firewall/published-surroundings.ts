/** The surroundings of any node, from those of this one and the facts that the other reports. */
import { networkOf } from '../../core/conf/index.ts';
import type { MemberStatus } from '../../core/engine/engine.ts';
import { REMEMBERED_S, type Surroundings } from '../../core/firewall/rules/surroundings.ts';
import type { FirewallFacts } from '../../core/rollout/record.ts';
import type { Around } from './compile.ts';

export function publishedSurroundings(here: Around, member: MemberStatus, facts: FirewallFacts): Surroundings {
  const { addresses, isWitness, loggedIn, sshPorts } = facts;
  return {
    ...here,
    isWitness,
    // A node that never had a firewall has not looked for its sshd.
    sshPorts: sshPorts.length > 0 ? sshPorts : here.sshPorts,
    loggedIn: loggedIn.map((from) => ({ from, leftS: REMEMBERED_S })),
    localNetwork: addresses
      .filter(({ address }) => member.addresses.some((linked) => linked.address === address))
      .map(({ address, prefix }) => networkOf(address, prefix)),
  };
}
