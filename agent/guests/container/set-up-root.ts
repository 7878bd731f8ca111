/** Writes a container's name, network and keys into its root, as Proxmox VE does: a template has none of its own. */
import type { ContainerSettings } from '../../core/guests/conf/container-settings.ts';
import { renewHostKeys, renewMachineId } from './root/identity.ts';
import { setUpName, setUpResolver } from './root/names.ts';
import { setUpNetwork, systemInCharge } from './root/network.ts';
import { RootFiles } from './root/root-files.ts';

export { addLoginKeys, setRootPassword } from './root/identity.ts';

/** With this ostype, the owner of a container sets up everything in it (pct.conf(5)). */
const UNMANAGED = 'unmanaged';

/**
 * `root`: the files of a stopped container. `isNew`: they come from a template, so none of them is the owner's yet. Returns a
 * sentence for each thing that is not as the settings say.
 */
export function setUpRoot(root: string, settings: ContainerSettings, isNew: boolean): string[] {
  if (settings.osType === UNMANAGED) return [];
  const files = new RootFiles(root);
  const networkNotes = setUpNetwork(files, settings, isNew);
  const isInNetworkFiles = systemInCharge(files, settings)?.hasDns === true;
  return [
    ...networkNotes,
    ...setUpName(files, settings, isNew),
    ...setUpResolver(files, settings, { isNew, isInNetworkFiles }),
    ...(isNew ? renewIdentity(root, settings) : []),
  ];
}

/** Gives a new container or a clone its own machine-id and SSH host keys. Returns a sentence for each failure. */
export function renewIdentity(root: string, { name, osType }: ContainerSettings): string[] {
  const files = new RootFiles(root);
  return osType === UNMANAGED ? [] : [...renewMachineId(files), ...renewHostKeys(files, name ?? 'localhost')];
}

/**
 * Tells whether the container brings up its cards itself, from the files of `setUpRoot`. lxc must then set no address: ifup fails
 * on an address that is there already.
 */
export const setsUpNetwork = (root: string, settings: ContainerSettings): boolean =>
  settings.osType !== UNMANAGED && systemInCharge(new RootFiles(root), settings) !== null;

export const bootsSystemd = (root: string): boolean =>
  new RootFiles(root).linkAt('/sbin/init')?.endsWith('/systemd') === true;
