/** Lists the dialogs, and what each needs to open. It has only types, so that pure code can import it. */
import type { Fault } from '../../../agent/core/drill/drill.ts';
import type { BackupJobView, EngineKind, GuestDetails, GuestView, RepairRequest } from '../../../electron/host/api.ts';

/** The page asks these questions before it changes guests. Each has a dialog. */
export type GuestQuestion =
  | {
      readonly kind: 'start' | 'shut-down' | 'reboot' | 'stop' | 'destroy' | 'back-up';
      readonly guests: readonly GuestView[];
    }
  /** `target`: the name of the node that is proposed. */
  | { readonly kind: 'move'; readonly guests: readonly GuestView[]; readonly target: string | null }
  | { readonly kind: 'options' | 'resources' | 'snapshot' | 'clone' | 'template'; readonly guest: GuestView }
  | {
      readonly kind: 'rollback' | 'delete-snapshot';
      readonly guest: GuestView;
      readonly snapshot: GuestDetails['snapshots'][number];
    }
  | { readonly kind: 'resize'; readonly guest: GuestView; readonly slot: string }
  /** `slot`: null to add a disk or a card. `hardware`: the guest's drives and cards, as the person has seen them. */
  | {
      readonly kind: 'disk' | 'card' | 'remove-device' | 'convert-disk';
      readonly guest: GuestView;
      readonly hardware: NonNullable<GuestDetails['hardware']>;
      readonly slot: string | null;
    }
  /** `job`: null for a new one, which begins with the guests `vmids`, or else with all. */
  | { readonly kind: 'backup-job'; readonly job: BackupJobView | null; readonly vmids?: readonly number[] }
  | { readonly kind: 'remove-backup-job'; readonly job: BackupJobView }
  | { readonly kind: 'create' }
  /** `archive`: the backup that is proposed. */
  | { readonly kind: 'restore'; readonly archive?: string };

export interface NamedResource {
  /** The name in requests: vm:100, service:nginx. */
  readonly name: string;
  /** The name that people read. */
  readonly title: string;
}

/** The page asks these questions before it changes high availability. Each has a dialog. */
export type HaQuestion =
  /** `guest`: null to choose one. */
  | { readonly kind: 'add'; readonly guest: GuestView | null }
  | { readonly kind: 'pause' | 'fencing'; readonly guest: null }
  /** `alarm`: the sentence that names the frozen guests. */
  | { readonly kind: 'recover'; readonly nodeId: number; readonly name: string; readonly alarm: string }
  | { readonly kind: 'clear' | 'remove'; readonly about: NamedResource }
  | {
      readonly kind: 'rule';
      readonly about: NamedResource;
      readonly others: readonly { readonly value: string; readonly text: string }[];
      /** Called when the rule is there. */
      readonly done: () => Promise<void>;
    };

/** The fields of the dialog for a host, as they are typed. */
export interface HostForm {
  address: string;
  port: string;
  user: string;
  identityFile: string;
  jump: string;
  name: string;
}

/** The options of the dialog for new addresses. `link` selects the network, and `typed` is a value from the diagram. */
export type AddressSubject =
  | { readonly kind: 'node'; readonly nodeId: number; readonly link?: number; readonly typed?: string }
  | { readonly kind: 'subnet'; readonly link: number; readonly typed?: string }
  | { readonly kind: 'new-link' };

export type OpenDialog =
  | { readonly kind: 'change-address'; readonly clusterId: string; readonly subject: AddressSubject }
  | { readonly kind: 'add-host'; readonly known?: Partial<HostForm> }
  | {
      readonly kind: 'remove-node';
      readonly clusterId: string;
      readonly nodeId: number;
      readonly alongWith?: readonly number[];
    }
  | { readonly kind: 'separate-node'; readonly clusterId: string; readonly nodeId: number; readonly name?: string }
  | { readonly kind: 'capture' }
  | {
      readonly kind: 'repair';
      readonly clusterId: string;
      readonly request: RepairRequest;
      readonly opensFile: boolean;
    }
  | { readonly kind: 'bridge'; readonly clusterId: string }
  | { readonly kind: 'shut-down-cluster'; readonly clusterId: string }
  | { readonly kind: 'start-cluster'; readonly shutdownId: string; readonly name: string }
  | { readonly kind: 'dissolve'; readonly clusterId: string }
  | { readonly kind: 'drill'; readonly clusterId: string; readonly fault: Fault | null }
  | { readonly kind: 'move-engine'; readonly clusterId: string; readonly to: EngineKind }
  | { readonly kind: 'restart-engine'; readonly clusterId: string; readonly nodeId: number }
  | { readonly kind: 'may-stop'; readonly clusterId: string; readonly nodeId: number }
  | { readonly kind: 'standby' | 'mark-off' | 'wake'; readonly clusterId: string; readonly nodeId: number }
  /** `typed`: the QDevice host that a draft of corosync.conf names, and a sentence about its other settings. The setup copies those of `drawn`. */
  | {
      readonly kind: 'add-qdevice';
      readonly clusterId: string;
      readonly typed?: {
        readonly host: string;
        readonly port?: number;
        readonly note: string;
        readonly drawn?: string;
      };
    }
  | { readonly kind: 'remove-qdevice'; readonly clusterId: string }
  /** `link`: null to add one. */
  | { readonly kind: 'addresses'; readonly clusterId: string; readonly link: number | null }
  /** `nodeId`: null for the cluster itself. */
  | { readonly kind: 'rename'; readonly clusterId: string; readonly nodeId: number | null; readonly name?: string }
  | { readonly kind: 'guests'; readonly clusterId: string; readonly ask: GuestQuestion }
  | { readonly kind: 'ha'; readonly clusterId: string; readonly ask: HaQuestion }
  /** `documentId`: the open file with the design. */
  | { readonly kind: 'build'; readonly documentId: string }
  | { readonly kind: 'change-host'; readonly hostId: string }
  | { readonly kind: 'import-hosts'; readonly isReadOnly?: boolean }
  | { readonly kind: 'other-nodes'; readonly clusterId: string }
  | { readonly kind: 'support-report'; readonly clusterId: string; readonly sinceMs: number }
  | { readonly kind: 'monitoring-key'; readonly clusterId: string }
  | { readonly kind: 'mark'; readonly clusterId: string }
  | { readonly kind: 'remove-host'; readonly hostId: string }
  | { readonly kind: 'uninstall-agent'; readonly hostId: string };
