/** The output of the repair planner. The page shows it as it is. */
import type { Diagnostic } from '../conf/index.ts';
import type { Action, Evidence, Finding } from '../health/finding.ts';
import type { ServiceName } from './evidence.ts';

/**
 * How to treat nodes that are needed for quorum and unreachable. `wait` leaves the votes alone, `temporary` lowers the expected
 * votes until Corosync restarts, and `permanent` removes the nodes from the cluster.
 */
export type MissingNodesChoice = 'wait' | 'temporary' | 'permanent';

/** How to treat listed nodes whose host was reinstalled, wiped or separated. */
export type StrayChoice = 'rejoin' | 'remove';

/** How to treat an edit of corosync.conf that the running cluster has not loaded. */
export type FileEditChoice = 'undo' | 'complete';

export interface RepairRequest {
  /** Replaces the proposed corosync.conf. */
  readonly text?: string | undefined;
  /** The default is `wait`. */
  readonly missingNodes?: MissingNodesChoice | undefined;
  /** The name of the node whose config.db or CIB is kept. */
  readonly keepDataOf?: string | undefined;
  /** The administrator says that nodes which the app cannot reach may have data or quorum of their own. */
  readonly isSplit?: boolean | undefined;
  /** Whether to bring back or remove a reinstalled node. The default is `rejoin`. */
  readonly strayNodes?: StrayChoice | undefined;
  /** Whether to undo or complete an edit that Corosync has not loaded. The default is `undo`. */
  readonly fileEdit?: FileEditChoice | undefined;
  /** Whether to run the steps of a finding, by its key. `isFixedByDefault()` decides for the others. */
  readonly fixes?: Readonly<Record<string, boolean>> | undefined;
  /** The plan has only the steps of the findings that `fixes` selects. The protection of a split brain still takes their place. */
  readonly onlyFixes?: boolean | undefined;
}

export type CauseKind =
  | 'invalid-file'
  | 'files-differ'
  | 'unloaded-edit'
  | 'address-changed'
  | 'name-resolution'
  | 'network'
  | 'split-brain'
  | 'not-a-member'
  | 'authkey'
  | 'service-stopped'
  | 'service-masked'
  | 'service-hung'
  | 'no-majority'
  | 'qdevice'
  | 'tree-emptied'
  | 'database-damaged'
  | 'unreachable'
  /** A finding of the assessment. */
  | 'finding'
  | 'unknown';

export interface RepairCause {
  readonly kind: CauseKind;
  readonly nodes: readonly string[];
  readonly title: string;
  /** What no finding says: the evidence of a diagnosis, or the values that the steps use. */
  readonly details: readonly string[];
  /** The details by node, where each is one observation. */
  readonly evidence?: readonly Evidence[];
  /** What the steps do about it, as a short imperative: `Copy the key to pve3`. */
  readonly purpose?: string;
  /** Only the evidence of a repair shows it, so diagnosis.ts makes a finding of it. */
  readonly isDiagnosed?: true;
  /** The link that it breaks. `separated`: the nodes at its ends that have no other link to each other. */
  readonly link?: { readonly number: number; readonly separated: readonly string[] };
  /** It follows from a choice in the request, so the review shows it. The Health panel shows all other causes. */
  readonly isOfChoice?: true;
  /** Set when the steps do not fix this cause: what the administrator can do. */
  readonly advice: string | null;
  /** The dialog that follows that advice. */
  readonly action?: Action;
  /** The commands for that advice, in their order. The administrator runs them as root; the app never does. */
  readonly commands?: readonly ManualCommand[];
  /** It says whose data wins when the network works again, which `keepData` can change. */
  readonly isMergeForecast?: true;
  /** The finding that this cause repeats. */
  readonly finding?: Finding;
  /** Set where Repair can run the steps of that finding: whether the plan has them. */
  readonly isSelected?: boolean;
}

export interface ManualCommand {
  /** The name of the node. */
  readonly where: string;
  readonly command: string;
}

export interface FileComparison {
  /** `same` and `different` compare the settings with the proposed file, without its config_version. */
  readonly state: 'same' | 'different' | 'invalid' | 'empty' | 'missing';
  readonly text: string | null;
  readonly version: number | null;
  /** The errors of an invalid file, or else what the proposed file changes in it. */
  readonly differences: readonly string[];
}

export interface NodeComparison {
  readonly name: string;
  /** Null for a node that the app cannot log in to. */
  readonly hostId: string | null;
  /** `not-a-member`: the host is reachable, and the repair leaves it alone. */
  readonly state: 'quorate' | 'no-quorum' | 'stopped' | 'unreachable' | 'not-a-member';
  /** Each is null where it does not apply: on an unreachable node, without /etc/pve, or while Corosync is not running. */
  readonly disk: FileComparison | null;
  readonly shared: FileComparison | null;
  readonly running: FileComparison | null;
  /** Addresses, authkey, services, members, votes, and the version of config.db or the CIB. */
  readonly facts: readonly { readonly label: string; readonly value: string }[];
  readonly log: readonly string[];
}

/** The meaning of a step. commands.ts turns it into shell. */
export type RepairAction =
  | { readonly kind: 'back-up' | 'create-key' | 'reload' | 'publish-file' }
  /** `clusterVersion`: our agent installs the file under this version, until it is published. */
  | { readonly kind: 'install-file'; readonly clusterVersion?: number }
  | {
      readonly kind:
        | 'stop-local-pmxcfs'
        | 'clear-mount-point'
        | 'wait-for-quorum'
        | 'wait-for-qdevice'
        | 'wait-for-pacemaker'
        | 'start-qnetd';
    }
  /** `digest`: of the key that arrives on standard input. Null for a new authkey, and for a file without totem.key. */
  | { readonly kind: 'copy-key' | 'check-file'; readonly digest: string | null }
  | { readonly kind: 'unmask' | 'enable' | 'stop' | 'start'; readonly service: ServiceName }
  | {
      readonly kind:
        | 'wait-for-members'
        | 'wait-for-nodelist'
        | 'expect-votes'
        | 'restore-votes'
        | 'prefer-data'
        | 'lift-hold';
      readonly count: number;
    }
  | { readonly kind: 'unlist-nodes'; readonly names: readonly string[]; readonly digest: string | null }
  | { readonly kind: 'remove-nodes'; readonly names: readonly string[] };

/** The files of these subjects have the commands: names.ts, stray-steps.ts, qdevice.ts and qdevice-certificates.ts. */
type SubjectAction =
  | { readonly kind: 'fix-hosts'; readonly hostname: string }
  | {
      readonly kind:
        | 'clear-ha'
        | 'stop-guests'
        | 'clear-cib'
        | 'copy-files'
        | 'authenticate-pcs'
        | 'replace-database'
        | 'update-certificates';
    }
  | { readonly kind: 'request-certificate' | 'sign-certificate' | 'import-certificate' }
  | { readonly kind: 'encrypt-certificates' | 'copy-certificates' }
  | { readonly kind: 'restore-files' | 'reset-database' | 'rejoin' | 'separate-clone' }
  | { readonly kind: 'remove-qdevice-client' };

/** The steps of split-brain/protection.ts. `raiseTo`: the write counter, admin_epoch or choice that the node's data gets. */
type ProtectionAction =
  | { readonly kind: 'hold'; readonly keptNodes: readonly string[] }
  | { readonly kind: 'keep-side'; readonly raiseTo: number | null }
  | { readonly kind: 'raise-counter' };

/** The app runs these with a timer on each node, which arms HA again if the app dies. `hostIds`: the quorate nodes. */
type HaAction = { readonly kind: 'disarm-ha'; readonly hostIds: readonly string[] } | { readonly kind: 'arm-ha' };

/** A step of the finding with this key. */
type FixAction = { readonly kind: 'fix'; readonly key: string };

interface NodeCommand extends ManualCommand {
  readonly hostId: string;
}

export interface RepairStep {
  readonly id: string;
  readonly title: string;
  /** The name of the node. */
  readonly where: string;
  readonly hostId: string;
  /** POSIX shell, run as root exactly as it stands here. */
  readonly command: string;
  /** A command on another node whose output is this step's standard input. The authkey travels this way, and is never shown. */
  readonly input: NodeCommand | null;
  /** For a step on several nodes: what the script runs in place of `command`. */
  readonly parts?: readonly NodeCommand[];
  /** Runs on the same node if the repair fails before the step that `commits`. */
  readonly undo?: string;
  /** Once this step is done, the cluster runs the new file. */
  readonly commits?: true;
  readonly action: RepairAction | SubjectAction | ProtectionAction | HaAction | FixAction;
}

interface ProposedConf {
  readonly text: string;
  /** A sentence that says where the text comes from. */
  readonly source: string;
  /** The errors that keep it from being installed. */
  readonly problems: readonly Diagnostic[];
}

interface RepairConfirmation {
  readonly id: string;
  /** The label of a check box. */
  readonly text: string;
}

export interface SideSummary {
  /** `fork`: it has quorum because its corosync.conf lacks the other nodes. */
  readonly state: 'majority' | 'forced' | 'fork' | 'no-quorum' | 'held' | 'unreachable';
  /** The guests and resources that run there; null when unknown. */
  readonly workloads: readonly string[] | null;
  /** The files or CIB entries that are lost unless this side is kept; null when unknown. */
  readonly changes: readonly string[] | null;
}

/** The names of the nodes in a split brain that the repair makes safe. */
export interface Protection {
  readonly kept: readonly string[];
  readonly held: readonly string[];
  /** The administrator has to run commands on these. */
  readonly manualNodes: readonly string[];
  /** The kept side has a forced quorum, and all other nodes are unreachable. They are most likely off. */
  readonly isAlone?: true;
  /** The later steps of this plan let the held nodes rejoin. */
  readonly rejoins: boolean;
}

export interface DataChoice {
  readonly selected: string;
  /** One for each copy that differs. `label` names its nodes and its version. In a split brain each has a `side`. */
  readonly options: readonly { readonly node: string; readonly label: string; readonly side?: SideSummary }[];
}

export interface RepairPlan {
  /** Empty for a healthy cluster. */
  readonly causes: readonly RepairCause[];
  readonly nodes: readonly NodeComparison[];
  readonly conf: ProposedConf;
  /** Null unless unreachable nodes are needed for a majority. */
  readonly missingNodes: { readonly names: readonly string[]; readonly selected: MissingNodesChoice } | null;
  /** Null unless the host of a listed node is reachable, and no longer configured as that node. */
  readonly strayNodes: { readonly names: readonly string[]; readonly selected: StrayChoice } | null;
  /** Null unless these nodes have an edit of corosync.conf that the running cluster has not loaded. */
  readonly fileEdit: { readonly names: readonly string[]; readonly selected: FileEditChoice } | null;
  /** Null unless copies of config.db or the CIB with different contents are about to merge. */
  readonly keepData: DataChoice | null;
  /** Set if the first steps make a split brain safe. */
  readonly protection?: Protection;
  /** Set if unreachable nodes may be another side, so that `isSplit` applies. `forced`: the reachable ones have a forced quorum. */
  readonly possibleSplit?: 'forced' | 'unseen';
  /** The reasons why the repair is refused. There are no steps while there are any. */
  readonly blockers: readonly string[];
  /** The blockers that say what could not be read on a node. */
  readonly unread?: readonly { readonly node: string; readonly blocker: string }[];
  /** The administrator can end a blocker by editing the proposed file. */
  readonly needsEdit?: true;
  readonly warnings: readonly string[];
  /** Facts about the repair that carry no risk. */
  readonly notes: readonly string[];
  /** The repair runs only with all of them. */
  readonly confirmations: readonly RepairConfirmation[];
  /** They run in this order, and the first failure ends the repair. */
  readonly steps: readonly RepairStep[];
  /** The same steps for a machine that can log in to the nodes. Empty without steps. */
  readonly script: string;
  /** The steps of the planner wait for a second run, because a fix must come first. */
  readonly isPartial?: true;
  /** The directory on each node that gets the backups. */
  readonly backupDirectory: string;
}

/** The part of a plan that each of its subjects contributes. */
export type Findings = Partial<
  Pick<RepairPlan, 'blockers' | 'causes' | 'confirmations' | 'needsEdit' | 'notes' | 'unread' | 'warnings'>
>;
