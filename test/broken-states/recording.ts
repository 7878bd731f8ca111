/** What the app observed in a state, beside the output of the cluster's tools, and the files that store it. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { brotliCompressSync, brotliDecompressSync, constants } from 'node:zlib';
import type { ConnectionState } from '../../electron/host/api.ts';
import type { HostApp } from '../../electron/host/app.ts';
import type { ClusterType } from './cluster.ts';

export interface Frame {
  readonly atMs: number;
  readonly hosts: readonly {
    readonly id: string;
    readonly name: string;
    readonly address: string;
    readonly connection: ConnectionState;
  }[];
  readonly observations: ReturnType<HostApp['observations']>;
}

export interface Phase {
  /** The output of `READ_TOOLS` on each node. It was the same before the first frame and after the last. */
  readonly tools: Readonly<Record<string, string>>;
  /** Oldest first. */
  readonly frames: readonly Frame[];
}

export interface Recording {
  readonly type: ClusterType;
  readonly id: string;
  readonly description: string;
  readonly origin: string;
  /** Null if the cluster never held still. */
  readonly broken: Phase | null;
  readonly restored: Phase;
}

export function saveRecording(directory: string, recording: Recording): void {
  const path = join(directory, `${recording.type}-${recording.id}.json`);
  mkdirSync(directory, { recursive: true });
  writeFileSync(path, JSON.stringify(recording));
}

/** Packs all recordings of this type in the directory into `TYPE.json.br`. */
export function packRecordings(directory: string, type: ClusterType): void {
  const texts = readdirSync(directory)
    .filter((name) => name.startsWith(`${type}-`) && name.endsWith('.json'))
    .sort((a, b) => a.localeCompare(b, 'en', { numeric: true }))
    .map((name) => readFileSync(join(directory, name), 'utf8'));
  const params = { [constants.BROTLI_PARAM_QUALITY]: 9, [constants.BROTLI_PARAM_LGWIN]: 24 };
  writeFileSync(join(directory, `${type}.json.br`), brotliCompressSync(`[${texts.join(',')}]`, { params }));
}

export const loadRecordings = (directory: string, type: ClusterType): Recording[] =>
  JSON.parse(brotliDecompressSync(readFileSync(join(directory, `${type}.json.br`))).toString()) as Recording[];
