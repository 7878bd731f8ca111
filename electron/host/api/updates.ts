/** The calls about the packages of a host. */
import type { Refreshed } from '../../../agent/core/updates/refresh.ts';
import type { NodeSoftware } from '../../../agent/core/updates/software.ts';
import type { Upgrade } from '../../../agent/core/updates/upgrade.ts';

export interface UpdateCalls {
  /** The versions, kernels and waiting updates of a host. Changes nothing there. */
  nodeSoftware(hostId: string): Promise<NodeSoftware>;
  refreshPackageLists(hostId: string): Promise<Refreshed>;
  /** The state of one update of a host, and its output after this line. */
  updateOutput(hostId: string, update: string, fromLine: number): Promise<Upgrade>;
}
