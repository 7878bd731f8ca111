/** The calls about SSH keys that can only read a capture. */

export interface NodeFailure {
  readonly node: string;
  /** A sentence. */
  readonly reason: string;
}

export interface MonitoringKeys {
  /** A node of `failures` is in neither `nodes` nor `missingOn`. */
  readonly keys: readonly {
    readonly fingerprint: string;
    readonly publicKey: string;
    readonly nodes: readonly string[];
    readonly missingOn: readonly string[];
  }[];
  readonly failures: readonly NodeFailure[];
}

export interface KeyChange {
  readonly fingerprint: string;
  readonly nodes: readonly { readonly node: string; readonly isChanged: boolean }[];
  readonly failures: readonly NodeFailure[];
}

/** `publicKey` is the text of a .pub file. */
export interface MonitoringKeyCalls {
  listMonitoringKeys(clusterId: string): Promise<MonitoringKeys>;
  /** For a key that the nodes have already, it installs the script of this version. */
  addMonitoringKey(clusterId: string, publicKey: string): Promise<KeyChange>;
  revokeMonitoringKey(clusterId: string, publicKey: string): Promise<KeyChange>;
  /** The script that `addMonitoringKey` runs on each node. */
  monitoringKeyScript(publicKey: string): Promise<string>;
}
