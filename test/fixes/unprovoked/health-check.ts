/** The entries of the health check that the test hosts cannot have. They are containers, which share one kernel and its clock. */
import type { Unprovoked } from '../proof.ts';

const NO_WATCHDOG = 'The fix loads a watchdog into the kernel that all test hosts share.';
const SBD_MANUAL = 'sbd at 2c43532, man/sbd.8.pod.in ("Configure a watchdog") and src/sbd.service.in';
const TIME_SERVICES = 'pve-manager 9.2.11, PVE/CLI/pve8to9.pm (its check of the time service)';

export const UNPROVOKED: readonly Unprovoked[] = [
  { fault: 'watchdog-missing', reason: NO_WATCHDOG, source: SBD_MANUAL },
  { fault: 'watchdog-not-at-boot', reason: NO_WATCHDOG, source: SBD_MANUAL },
  {
    fault: 'watchdog-softdog',
    reason: 'The test hosts have neither softdog nor a hardware watchdog.',
    source: SBD_MANUAL,
  },
  {
    fault: 'latency',
    reason:
      'No test delays the packets of a real link. Only different prefix lengths, which this entry also reports, are provoked.',
    source: 'the network requirements in the Proxmox VE administration guide',
  },
  { fault: 'clock', reason: 'All test hosts have the same clock, which no test may set.', source: TIME_SERVICES },
  {
    fault: 'time-service',
    reason: 'A time service would set the clock that all test hosts share.',
    source: TIME_SERVICES,
  },
  {
    fault: 'disk-slow',
    reason: 'All test hosts share one disk, which no test may overload.',
    source: 'agent/pmxcfs/store/store.ts, which flushes each write, and the Proxmox VE administration guide, chapter 6',
  },
  {
    fault: 'mixed-kernel',
    reason: 'All test hosts run the same kernel.',
    source: 'pve-manager 9.2.11, PVE/CLI/pve8to9.pm (its check of the running kernel)',
  },
  {
    fault: 'mixed-architecture',
    reason: 'All test hosts have the same processor.',
    source: 'Pacemaker at 0a519a6e6b, doc/sphinx/Pacemaker_Explained/constraints.rst',
  },
  {
    fault: 'corosync-defect',
    reason: 'The fix installs a package from the repository of Proxmox, which the tests cannot reach.',
    source: 'corosync-pve 3.1.10-pve3 and 3.1.10-pve2~bpo12+1, debian/changelog',
  },
  {
    fault: 'backup-failed',
    reason: 'The Proxmox VE test hosts have neither vzdump nor pvenode.',
    source: 'pve-manager 9.2.11, PVE/VZDump.pm and PVE/CLI/pvenode.pm',
  },
  {
    fault: 'replication-failed',
    reason: 'Replication needs pvesr and ZFS, which the Proxmox VE test hosts lack.',
    source: 'pve-manager 9.2.11, PVE/CLI/pvesr.pm and PVE/API2/Replication.pm',
  },
];
