/** The rarely changing settings in the observation of a host. */
import type { FenceDeviceSetup } from '../../conf/watchdogs/fencing-setup.ts';

export interface HostSettings {
  readonly architecture: string | null;
  /** `+0100` */
  readonly utcOffset: string | null;
  /** `Europe/Vienna`. Missing when /etc/localtime is not a link. */
  readonly timeZone?: string | undefined;
  /** Null without systemd. Then the time services are unknown too. */
  readonly platform: 'container' | 'vm' | 'metal' | null;
  readonly timeServices: readonly string[];
  /** The programs of the QDevice's heuristics that cannot be run here. */
  readonly missingHeuristics: readonly string[];
}

export interface SbdDetails {
  /** The path of its settings file. Missing in older recordings. */
  readonly file?: string | undefined;
  /** The variables of that file. */
  readonly settings: Readonly<Record<string, string>>;
  /** Null without a limit. */
  readonly startTimeoutS: number | null;
  /** `softdog-until-reboot`: the module is loaded, but nothing loads it at boot. */
  readonly watchdog: 'missing' | 'softdog' | 'softdog-until-reboot' | 'other';
  /** `header` is null when it cannot be read. */
  readonly disks: readonly {
    readonly device: string;
    /** The nodes whose slot holds a message, such as `reset`. Read only with SBD_STARTMODE=clean. */
    readonly messages?: readonly { readonly node: string; readonly message: string }[];
    readonly header: { readonly uuid: string; readonly watchdogS: number; readonly msgwaitS: number } | null;
  }[];
}

/** The part of the CIB that decides how a node is fenced. It has no passwords. */
export interface CibFencing {
  readonly properties: Readonly<Record<string, string>>;
  /** crm_feature_set, which tells whether Pacemaker knows the new names of these properties. */
  readonly featureSet?: string | undefined;
  readonly devices: readonly Pick<FenceDeviceSetup, 'agent' | 'id' | 'options'>[];
  readonly hasDlm: boolean;
}
