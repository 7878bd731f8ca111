/** The actions that start and end the demo. */
import { FlaskConical, LogOut, RotateCcw } from '@lucide/vue';
import type { DemoKind } from '../../../electron/host/api.ts';
import { backend } from '../../shared/connection/backend.ts';
import { useFleet } from '../../shared/stores/fleet.ts';
import { useToasts } from '../../shared/stores/toasts.ts';
import type { MenuEntry } from '../../shared/ui/Menu.vue';

export const DEMO_NAMES: Readonly<Record<DemoKind, string>> = { proxmox: 'Proxmox VE', agent: 'Ringmaster agent' };

export const switchDemo = (kind: DemoKind): void =>
  void useToasts().attempt('Could not start the demo', () => backend.startDemo(kind));

/** A demo that runs starts again. */
export const startDemo = (): void => switchDemo(useFleet().lab?.demo?.kind ?? 'proxmox');

export const leaveDemo = (): void => void useToasts().attempt('Could not leave the demo', () => backend.leaveDemo());

export function demoEntries(): MenuEntry[] {
  const { lab, snapshot } = useFleet();
  if (snapshot?.offersDemo !== true) return [];
  const entryOf = (kind: DemoKind): MenuEntry => ({
    kind: 'item',
    text: `Try the ${DEMO_NAMES[kind]} demo`,
    icon: FlaskConical,
    run: () => switchDemo(kind),
  });
  return lab === null
    ? [entryOf('proxmox'), entryOf('agent')]
    : [
        { kind: 'item', text: 'Reset the demo', icon: RotateCcw, run: startDemo },
        { kind: 'item', text: 'Leave the demo', icon: LogOut, run: leaveDemo },
      ];
}
