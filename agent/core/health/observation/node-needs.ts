/** The facts that say whether a node has what the resources of Pacemaker need. Older recordings have none of them. */
import type { ConnectedSubnet } from '../../conf/floating-address.ts';

export interface InstalledAgent {
  /** `broken`: systemd cannot load the unit file. */
  readonly state: 'installed' | 'missing' | 'masked' | 'broken';
  /** The full name of the systemd unit, or the path of the script. */
  readonly name: string;
  /** The init system starts it at boot, whatever Pacemaker decides. */
  readonly startsAtBoot?: true;
  /** The unit file, if it is outside of systemd's directories. Only for a unit that starts at boot. */
  readonly linkedFrom?: string;
  /** A program, an environment file or a directory that the unit cannot start without, and that does not exist. */
  readonly missingFile?: string;
  readonly missingUser?: string;
  /** systemd is running the unit on this node. */
  readonly isActive?: true;
  /** A service that the unit requires, and that cannot start. */
  readonly missingUnit?: string;
}

/** Something of its node that the parameters of a resource name. */
export interface NamedNeed {
  readonly kind: 'device' | 'program' | 'definition' | 'image' | 'file' | 'bridge';
  readonly name: string;
  readonly state: 'present' | 'missing' | 'unread';
  /** The files and bridges that the definition of a VM names. */
  readonly sources?: readonly NamedNeed[];
  /** The file is on a file system that Pacemaker mounts, so only the node that has it mounted can see it. */
  readonly isOnMount?: true;
}

export interface ResourceSupport {
  /** By the agent of a resource, as in `systemd:nginx`. One that could not be checked has no entry. */
  readonly agents: Readonly<Record<string, InstalledAgent>>;
  /** By the id of a file system, a VM, a container or a bundle. One whose parameters could not be read has no entry. */
  readonly named?: Readonly<Record<string, NamedNeed>>;
  /** The configured fence agents that cut the access of a node, and not its power. */
  readonly fabricAgents?: readonly string[];
  /** Read only where the cluster has a floating address or a VM. */
  readonly network?: { readonly interfaces: readonly string[]; readonly subnets: readonly ConnectedSubnet[] };
}

/** The result of a test of whether a resource could start on this node. */
export interface StartCheck {
  readonly state: 'passed' | 'failed' | 'late';
  readonly command: string;
  /** The line that names the cause of a failure. It is empty if the test has printed none. */
  readonly said?: string;
  /** The agent is the site's own, so it may need what the sandbox of the test lacks. */
  readonly isCustom?: true;
  /** The sandbox has refused something that the test has tried. */
  readonly isHindered?: true;
}

/** By the id of a resource. One that has no test, or for which the time did not suffice, has no entry. */
export type StartChecks = Readonly<Record<string, StartCheck>>;

export const GUEST_NEEDS = ['configuration', 'package', 'storage', 'image', 'machine', 'bridge'] as const;

/** The reason why a node of our agent cannot start a guest. */
export interface GuestLack {
  readonly kind: (typeof GUEST_NEEDS)[number];
  /** A clause. */
  readonly reason: string;
}

/** The result of a node's own check of each HA guest, by its ID: `vm:100`. `memory`: the bytes that it may use. An older agent says 0 for a container. */
export type GuestSupport = Readonly<Record<string, { readonly lack: GuestLack | null; readonly memory: number }>>;
