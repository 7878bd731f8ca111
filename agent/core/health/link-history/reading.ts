/** What an engine has counted on its links, at one moment. Both engines, and the app for hosts without an agent, give this. */
import type { PathReading } from '../../totem/links/path-reading.ts';
import type { MachineLoad } from '../../tool-output/machine-questions.ts';

export interface LinkReading {
  readonly paths: readonly PathReading[];
  /** The packets that this node has sent again since its engine started, on any link. Null where it does not tell. */
  readonly retransmits: number | null;
  /** The load of the machine is kept with its links, because it often explains them. */
  readonly load?: MachineLoad;
}
