/**
 * The text of `.members`, `.vmlist`, `.version` and `.clusterlog`, byte for byte as pmxcfs writes them (measured).
 * Pure.
 */
import * as z from 'zod/mini';
import type { EngineStatus } from '../../core/engine/engine.ts';
import type { Inferred } from '../../core/inferred.ts';
import type { Guest } from '../../core/tree/tree.ts';
import type { Counters } from './counters.ts';

/** `.members`. `version` counts its changes; in local mode it is 0. `status` is null there. */
export function membersFile(hostname: string, status: EngineStatus | null, version: number): string {
  if (status === null) return `{\n"nodename": ${JSON.stringify(hostname)},\n"version": 0\n}\n`;
  const { clusterName, configVersion, members, quorum } = status;
  const nodes = members.map((member) => {
    const name = JSON.stringify(member.name ?? String(member.nodeId));
    const online = member.state === 'member' ? 1 : 0;
    const ip = JSON.stringify(member.addresses[0]?.address ?? '');
    return `  ${name}: { "id": ${member.nodeId}, "online": ${online}, "ip": ${ip}}`;
  });
  const cluster =
    `"cluster": { "name": ${JSON.stringify(clusterName)}, "version": ${configVersion}, ` +
    `"nodes": ${members.length}, "quorate": ${quorum.quorate ? 1 : 0} },`;
  const head = `{\n"nodename": ${JSON.stringify(hostname)},\n"version": ${version},\n${cluster}\n"nodelist": {\n`;
  return `${head}${nodes.join(',\n')}\n  }\n}\n`;
}

/** `.vmlist`. `lines`: the guests in ascending VMID, as `vmlistLine` writes them, with `,\n` in between. */
export function vmlistFile(lines: Uint8Array, counters: Counters): Uint8Array {
  const head = `{\n"version": ${counters.guestChanges}`;
  if (lines.length === 0) return Buffer.from(`${head}\n\n}\n`);
  return Buffer.concat([Buffer.from(`${head},\n"ids": {\n`), lines, Buffer.from('}\n\n}\n')]);
}

export const vmlistLine = ({ vmid, node, type }: Guest, counters: Counters): string =>
  `"${vmid}": { "node": ${JSON.stringify(node)}, "type": "${type}", "version": ${counters.guest(vmid)} }`;

export interface VersionFacts {
  /** Seconds since 1970 at which this pmxcfs was started. */
  readonly startTimeS: number;
  /** Changes of `.members`. */
  readonly clusterInfo: number;
  /** By node and key, changes of the node's status. */
  readonly keyValues: Readonly<Record<string, Readonly<Record<string, number>>>>;
}

export function versionFile(facts: VersionFacts, counters: Counters): string {
  const lines = [
    `"starttime": ${facts.startTimeS}`,
    `"clinfo": ${facts.clusterInfo}`,
    `"vmlist": ${counters.guestChanges}`,
    ...[...counters.files].map(([path, count]) => `${JSON.stringify(path)}: ${count}`),
  ];
  const nodes = Object.entries(facts.keyValues).map(([node, keys]) => {
    const entries = Object.entries(keys).map(([key, version]) => `${JSON.stringify(key)}: ${version}`);
    return `${JSON.stringify(node)}: {\n${entries.join(',\n')}\n}`;
  });
  return `{\n${lines.join(',\n')},\n"kvstore": {\n${nodes.join(',\n')}\n}\n}\n`;
}

export const MAX_MESSAGE_LENGTH = 4096;

/** One entry of the cluster's log. */
export const logEntry = z.object({
  /** Numbers the entries of one process. */
  uid: z.int().check(z.nonnegative()),
  /** Seconds since 1970. */
  time: z.int().check(z.nonnegative()),
  /** The values are those of syslog(3). */
  pri: z.int().check(z.minimum(0), z.maximum(7)),
  tag: z.string().check(z.maxLength(64)),
  pid: z.int().check(z.nonnegative()),
  node: z.string().check(z.maxLength(255)),
  user: z.string().check(z.maxLength(64)),
  msg: z.string().check(z.maxLength(MAX_MESSAGE_LENGTH)),
});
export type LogEntry = Inferred<typeof logEntry>;

/** `.clusterlog`. `entries`: newest first. */
export function clusterLogFile(entries: readonly LogEntry[]): string {
  const lines = entries.map(
    ({ uid, time, pri, tag, pid, node, user, msg }) =>
      `{"uid": ${uid}, "time": ${time}, "pri": ${pri}, "tag": ${JSON.stringify(tag)}, "pid": ${pid}, ` +
      `"node": ${JSON.stringify(node)}, "user": ${JSON.stringify(user)}, "msg": ${JSON.stringify(msg)}}`,
  );
  return `{\n"data": [\n${lines.join(',\n')}\n]\n}\n`;
}
