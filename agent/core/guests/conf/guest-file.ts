/** The file of a guest in /etc/pve. */
import type { GuestConf } from './guest-conf.ts';

export type GuestKind = 'vm' | 'container';

export interface GuestFile {
  readonly vmid: number;
  /** The node whose folder has the file. */
  readonly node: string;
  readonly kind: GuestKind;
  readonly path: string;
  readonly text: string;
  readonly conf: GuestConf;
}
