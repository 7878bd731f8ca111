/** The native commands that set up sbd, which the app does not run. Pure. */
import { propertyName } from '../../../../../agent/core/conf/watchdogs/fencing-properties.ts';
import { listFencingSwitches } from '../../../../../agent/core/pacemaker/fencing/store-devices.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import type { ClusterTool, SbdRecipe } from '../../../api.ts';
import type { PresentFencing } from './present-fencing.ts';

const RESTART = 'pcs cluster stop --all && pcs cluster start --all --wait';

/** Empty without pcs and crmsh. Watchdogs alone cannot decide between two nodes, so these get only the recipe with a disk. */
export function listSbdRecipes(
  tool: ClusterTool | null,
  { configuration, nodes }: PresentFencing,
  hasQDevice: boolean,
): SbdRecipe[] {
  if (tool !== 'pcs' && tool !== 'crm') return [];
  const isPair = nodes.length === 2 && !hasQDevice;
  const enable = listFencingSwitches(configuration).map((name) =>
    tool === 'pcs' ? `pcs property set ${quote(name)}=true` : `crm configure property ${quote(name)}=true`,
  );
  const disk = {
    crm: ['crm cluster init sbd -s DISK'],
    pcs: [
      'pcs stonith sbd device setup device=DISK',
      'pcs stonith sbd enable device=DISK',
      RESTART,
      `pcs stonith create fence-sbd fence_sbd devices=DISK${isPair ? ' pcmk_delay_max=30s' : ''}`,
    ],
  };
  const watchdog = {
    crm: ['crm cluster init sbd -S'],
    pcs: [
      'pcs stonith sbd enable',
      RESTART,
      `pcs property set ${quote(propertyName(configuration, 'watchdog-timeout'))}=10`,
    ],
  };
  return [
    { title: 'With a shared disk. This overwrites DISK:', commands: [...disk[tool], ...enable] },
    ...(isPair ? [] : [{ title: 'With watchdogs only:', commands: [...watchdog[tool], ...enable] }]),
  ];
}
