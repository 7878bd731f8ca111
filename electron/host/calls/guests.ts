/** Answers the page's calls about guests. */
import type { BackendApi, GuestMaterial } from '../api.ts';
import type { Consoles } from '../consoles.ts';
import { agentOn, type ProcedureContext } from '../drivers/agent/cluster-operations.ts';
import { words } from '../../words/index.ts';
import { changeGuests, hostOf } from '../drivers/agent/change-guests.ts';
import { listGuests } from '../drivers/agent/list-guests.ts';
import { openGuestConsole, openGuestScreen } from '../drivers/agent/open-guest.ts';
import type { Screens } from '../guests/screens.ts';
import type { Uploads } from '../guests/uploads.ts';

type GuestCalls = Pick<
  BackendApi,
  | 'beginUpload'
  | 'changeGuests'
  | 'closeScreen'
  | 'endUpload'
  | 'guestMaterial'
  | 'guests'
  | 'openGuestConsole'
  | 'openGuestScreen'
  | 'readScreen'
  | 'sendUpload'
  | 'writeScreen'
>;

interface OpenedByPages {
  readonly consoles: Consoles;
  readonly screens: Screens;
  readonly uploads: Uploads;
}

export function guestCalls(context: ProcedureContext, { consoles, screens, uploads }: OpenedByPages): GuestCalls {
  const { fleet } = context;
  const materialOf = async (clusterId: string, node: string): Promise<GuestMaterial> => {
    const { adopted, name } = fleet.cluster(clusterId);
    if (adopted !== null) throw new Error(words.proxmoxDoesThat(name));
    return agentOn(fleet, hostOf(context, clusterId, node, node)).guestMaterial();
  };
  return {
    guests: async (clusterId) => listGuests(fleet, clusterId),
    guestMaterial: materialOf,
    changeGuests: async (clusterId, order) => ({ operation: await changeGuests(context, clusterId, order) }),
    openGuestConsole: async (clusterId, vmid, size) =>
      consoles.add(await openGuestConsole(fleet, clusterId, vmid, size)),
    openGuestScreen: async (clusterId, vmid) => {
      const { command, password } = await openGuestScreen(fleet, clusterId, vmid);
      return { id: screens.add(command), password };
    },
    readScreen: async (id) => screens.read(id),
    writeScreen: async (id, data) => void (await screens.write(id, data)),
    closeScreen: async (id) => screens.close(id),
    beginUpload: async (clusterId, node, image) => {
      const { storages } = await materialOf(clusterId, node);
      const storage = storages.find(({ id }) => id === image.storage);
      if (storage === undefined) throw new Error(words.noSuchStorage(image.storage, node));
      const { entry, ssh } = fleet.host(hostOf(context, clusterId, node, node));
      if (ssh === null) throw new Error(words.notConnected(entry.name));
      return uploads.begin(ssh, storage.isoFolder, image);
    },
    sendUpload: async (id, data) => void (await uploads.send(id, data)),
    endUpload: async (id) => uploads.end(id),
  };
}
