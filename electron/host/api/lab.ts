/** Types for the lab and the demo. */

/** `agent` runs our agent on simulated machines. `proxmox` is a model of Proxmox VE with HA. */
export type DemoKind = 'agent' | 'proxmox';

/** The things to try in the demo. */
export type DemoStep =
  | 'change'
  | 'rollback'
  | 'grow'
  | 'break'
  | 'heal'
  | 'migrate'
  | 'firewall'
  | 'network'
  | 'rolling'
  | 'repair';

export interface LabView {
  /** True while the lab boots and joins its nodes. Do not change them during that time. */
  readonly starting: boolean;
  readonly nodes: readonly {
    readonly name: string;
    readonly state: 'running' | 'stopped';
    readonly hostId: string;
    readonly cut: boolean;
    /** The links on which its cable is pulled. */
    readonly cutLinks?: readonly number[];
  }[];
  /** Nodes can be cut off from each other. */
  readonly canCut: boolean;
  /** Set when the lab is the demo. `run` begins the ids of its hosts and clusters. `links` can be cut on a single node. */
  readonly demo?: {
    readonly run: string;
    readonly kind: DemoKind;
    readonly links: readonly number[];
    readonly tried: readonly DemoStep[];
    /** The error that stopped the simulation, or null. */
    readonly failure: string | null;
  };
}

export interface LabCalls {
  labKill(name: string): Promise<void>;
  labStart(name: string): Promise<void>;
  labCut(names: readonly string[]): Promise<void>;
  labHeal(): Promise<void>;
  /** Pulls the cable of one link on one node of the demo. */
  labCutLink(name: string, link: number): Promise<void>;
  /** Gives one node of the demo another authkey, which only a repair undoes. */
  labReplaceKey(name: string): Promise<void>;
  /** Starts or restarts the demo. */
  startDemo(kind?: DemoKind): Promise<void>;
  leaveDemo(): Promise<void>;
}
