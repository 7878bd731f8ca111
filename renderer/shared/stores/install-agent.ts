import type { HostView } from '../../../electron/host/api.ts';
import { backend } from '../connection/backend.ts';
import { useDrawer } from './drawer.ts';
import { useToasts } from './toasts.ts';

/** Installs the agent and shows how that goes. */
export const installAgent = ({ id }: HostView): Promise<boolean> =>
  useToasts().attempt('Could not install the agent', async () => useDrawer().follow(await backend.installAgent(id)));
