/** The outputs that people would paste in a state of a real cluster, and the files that store them. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync } from 'node:zlib';
import type { ClusterType } from '../cluster.ts';

export const RIGS = ['pcs-3', 'pcs-2', 'crm-2', 'proxmox-3', 'proxmox-2', 'proxmox-qdevice'] as const;
export type RigName = (typeof RIGS)[number];

export interface PastedOutput {
  readonly node: string;
  readonly command: string;
  /** Standard output and standard error, unedited. */
  readonly output: string;
}

export interface PastedState {
  readonly type: ClusterType;
  readonly name: string;
  readonly origin: string;
  /** The output of `READ_TOOLS` on each node. It was the same before and after the `outputs`. */
  readonly tools: Readonly<Record<string, string>>;
  readonly outputs: readonly PastedOutput[];
}

const pathOf = (directory: string, rig: RigName): string => join(directory, `pastes-${rig}.json.br`);

export const savePastes = (directory: string, rig: RigName, states: readonly PastedState[]): void =>
  writeFileSync(pathOf(directory, rig), brotliCompressSync(JSON.stringify(states)));

export const loadPastes = (directory: string, rig: RigName): PastedState[] =>
  JSON.parse(brotliDecompressSync(readFileSync(pathOf(directory, rig))).toString()) as PastedState[];
