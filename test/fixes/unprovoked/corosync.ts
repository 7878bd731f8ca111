/** The entries about Corosync and its hosts that need programs or devices which the test hosts lack. */
import type { Unprovoked } from '../proof.ts';
import type { FaultId } from '../../../agent/core/health/finding-ids.ts';

const NO_COROSYNC_2 = 'Debian 12 and 13 have only Corosync 3.';

const onBond = (fault: FaultId): Unprovoked => ({
  fault,
  reason: 'The test hosts share one kernel, which may have no bonding driver.',
  source: 'Proxmox VE 9 administration guide, section 5.7.2, "Corosync Over Bonds"',
});

export const UNPROVOKED: readonly Unprovoked[] = [
  {
    fault: 'printed-trouble',
    reason: 'It occurs only in a report or in pasted text, which has no repair.',
    source: 'The recorded outputs in test/fixtures/broken-states',
  },
  {
    fault: 'ring-faulty',
    reason: NO_COROSYNC_2,
    source: 'Corosync 2.4.6, man/corosync-cfgtool.8 and ring_reenable in exec/totemrrp.c',
  },
  {
    fault: 'mixed-majors',
    reason: NO_COROSYNC_2,
    source: 'Corosync 3.1, check_message_header_validity in exec/totemsrp.c, which rejects the packets of Corosync 2',
  },
  {
    fault: 'mixed-proxmox',
    reason: 'The test hosts have no pve-manager package that could be upgraded.',
    source: 'Proxmox VE 9 administration guide, the requirements of online migration',
  },
  ...(['corosync-upgraded', 'corosync-installed', 'corosync-pending', 'corosync-not-ready'] as const).map((fault) => ({
    fault,
    reason:
      'Debian has no Corosync 3.2. test/hosts/rolling/corosync-upgrade runs with a program that was built by hand.',
    source: 'Corosync 3.2.0, totem_get_crypto and totem_config_read in exec/totemconfig.c',
  })),
  {
    fault: 'agent-version',
    reason:
      'The test hosts have the present agent. test/node/installation upgrades the agents of all releases in a lab.',
    source: 'the agents of the releases in build/releases.ts',
  },
  {
    fault: 'newer-version',
    reason: 'No newer releases exist than the tested ones, and the note asks for no change of the cluster.',
    source: 'the versions of Debian testing and of Proxmox VE 9.3',
  },
  ...(['bond-mode', 'bond-lacp-slow', 'bond-members', 'bond-only-link'] as const).map(onBond),
];
