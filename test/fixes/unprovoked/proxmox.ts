import type { Unprovoked } from '../proof.ts';

const STATUS = 'pve-manager 9.1.9, PVE/Service/pvestatd.pm.';

export const UNPROVOKED: readonly Unprovoked[] = [
  {
    fault: 'storage-inactive',
    reason: 'The detection of an inactive storage is tested on a cluster, but no test follows the advice.',
    source: STATUS,
  },
  { fault: 'pvestatd-hung', reason: 'It has only unit tests.', source: STATUS },
  {
    fault: 'ha-migration-failing',
    reason: 'It has only unit tests.',
    source: 'pve-ha-manager 5.2.0, src/PVE/HA/Manager.pm.',
  },
];
