/** The things to try in the Proxmox VE demo. */
import type { DemoStep } from '../../../electron/host/api.ts';
import type { Screen } from '../../shared/routing/route.ts';

export interface TourStep {
  readonly step: DemoStep;
  readonly title: string;
  readonly how: string;
  readonly screen: Screen;
}

export const PROXMOX_TOUR: readonly TourStep[] = [
  {
    step: 'change',
    title: 'Change a setting',
    how: 'Near the end of the file, set token to 5000. Apply and keep it.',
    screen: 'configuration',
  },
  {
    step: 'rollback',
    title: 'See a rollback',
    how: 'Give the interfaces the blocked mcastport: 6000 and 6001. Apply with Test the rollback.',
    screen: 'configuration',
  },
  { step: 'grow', title: 'Add a node', how: 'Discard any draft, and drag pve4 onto the diagram.', screen: 'topology' },
  {
    step: 'break',
    title: 'Lose a node',
    how: 'In the Lab menu, kill pve2. HA recovers its guest in two minutes.',
    screen: 'topology',
  },
  { step: 'heal', title: 'Bring it back', how: 'In the Lab menu, start the node again.', screen: 'topology' },
  {
    step: 'repair',
    title: 'Repair the cluster',
    how: 'In the Lab menu, give a node a wrong authkey. Click Copy the key in the alarm.',
    screen: 'topology',
  },
];
