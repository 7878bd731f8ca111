/** The files of the bundled engine: corosync.conf, the cluster's key, and its own state. */
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod/mini';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import type { NodeLayout } from '../../os/layout.ts';
import type { QuorumMemory } from '../../core/quorum/quorum.ts';
import { messageOf, ok, type Result } from '../../core/result.ts';
import { type NodeId, sequenceWithoutDisk } from '../../core/totem/ids.ts';
import type { ClusterKey } from '../../core/totem/security/cluster-key.ts';
import { engineSettings, type EngineSettings } from '../../core/engine/settings.ts';
import { clusterKeys, readKeys } from './cipher.ts';

/** corosync.conf is missing or refused. */
export class ConfRefused extends Error {
  override readonly name = 'ConfRefused';
}

/** Throws ConfRefused. */
export function readSettings(layout: NodeLayout): EngineSettings {
  let text: string;
  try {
    text = readFileSync(layout.corosyncConf, 'utf8');
  } catch (error) {
    throw new ConfRefused(`${layout.corosyncConf} cannot be read: ${messageOf(error)}`);
  }
  const settings = engineSettings(text);
  if (!settings.ok) throw new ConfRefused(`${layout.corosyncConf} is invalid:\n${settings.error}`);
  return settings.value;
}

/**
 * The keys for packets; none without encryption. A key in corosync.conf counts only where it names no key file
 * (corosync.conf(5)).
 */
export function clusterKeysOf(
  layout: NodeLayout,
  { crypto, keyFile, key }: Pick<EngineSettings, 'crypto' | 'keyFile' | 'key'>,
): Result<readonly ClusterKey[], string> {
  if (crypto === 'none') return ok([]);
  if (keyFile === null && key !== null) return ok(clusterKeys({ sealing: Buffer.from(key), accepted: [] }, crypto));
  const named = keyFile === null ? layout.authkey : layout.root === '' ? keyFile : join(layout.root, keyFile);
  const files = readKeys({ ...layout, authkey: named });
  return files.ok ? ok(clusterKeys(files.value, crypto)) : files;
}

/** Throws ConfRefused. */
export function readClusterKeys(layout: NodeLayout, settings: EngineSettings): readonly ClusterKey[] {
  const keys = clusterKeysOf(layout, settings);
  if (!keys.ok) throw new ConfRefused(keys.error);
  return keys.value;
}

export function localAddresses(): Set<string> {
  const all = Object.values(networkInterfaces()).flatMap((entries) => entries ?? []);
  return new Set(all.map((entry) => entry.address));
}

// --- what must survive a crash: the highest ring sequence, so that ring ids never repeat, and the votes ---

const MODE = 0o600;
const readText = (file: string): string | null => readFileOrNull(file)?.toString('utf8') ?? null;

export interface RingState {
  readonly sequence: number;
  /** Returns when it is on stable storage. Throws when the disk fails: then no ring may be formed. */
  persist(sequence: number): void;
}

/** `random`: at least 0, less than 1. Throws when the file is damaged: a new sequence could repeat a ring id. */
export function openRingState(directory: string, node: NodeId, now: number, random: number): RingState {
  const file = join(directory, `ringmaster-ring-${node}`);
  const content = readText(file)?.trim() ?? null;
  const sequence = content === null ? sequenceWithoutDisk(now, random) : Number(content);
  if (!Number.isSafeInteger(sequence) || sequence < 0 || content === '')
    throw new Error(`${file} is damaged: remove it only after every node of the cluster has been stopped`);
  return { sequence, persist: (next) => replaceFile(file, `${next}\n`, MODE) };
}

export interface VotesState {
  /** Null when nothing is stored: then the worst is assumed. */
  readonly memory: QuorumMemory | null;
  persist(memory: QuorumMemory): void;
}

const memory = z.object({ incomplete: z.boolean(), highestExpected: z.int().check(z.nonnegative()) });

/** A damaged file counts as missing. */
export function openVotesState(directory: string, node: NodeId): VotesState {
  const file = join(directory, `ringmaster-votes-${node}.json`);
  const content = readText(file);
  return {
    memory: content === null ? null : understood(content),
    persist: (next) => replaceFile(file, `${JSON.stringify(next)}\n`, MODE),
  };
}

function understood(content: string): QuorumMemory | null {
  try {
    return memory.parse(JSON.parse(content));
  } catch {
    return null;
  }
}
