/** A running cluster of three hosts whose addresses the matrix changes. Its scripts run on the console, which needs no address. */
import type { HostLab } from '../../hosts/lab/host-lab.ts';
import type { Host } from '../../hosts/lab/host.ts';
import type { Target } from '../target.ts';

export interface AddressTarget extends Pick<Target, 'bundleDirectory' | 'factsScript' | 'logsScript' | 'sharedConf'> {
  readonly lab: HostLab;
  readonly hosts: readonly Host[];
  /** The interface of link 0, which the app also logs in through. */
  readonly device: string;
  /** A script that prints further facts with the node's address on that interface, as `name=ADDRESS`. */
  readonly addressScript: string;
  /** The guests or resources that must keep running. */
  readonly workloads: readonly string[];
  /** The nodes that a watchdog or a fence device has reset, oldest first. */
  listResets(): string[];
  setPower(host: Host, isOn: boolean): Promise<void>;
  close(): Promise<void>;
}
