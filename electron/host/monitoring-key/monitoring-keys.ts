/** Adds, lists and revokes the monitoring keys of a cluster. Each node is handled by itself, so one that is down stops no other. */
import { err, messageOf, ok, type Result } from '../../../agent/core/result.ts';
import { withFullStop } from '../../../agent/core/typography.ts';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import { within } from '../../../agent/os/wait.ts';
import type { KeyChange, MonitoringKeys, NodeFailure, OperationView } from '../api.ts';
import { runReading } from '../command-scope.ts';
import type { Fleet } from '../fleet/fleet.ts';
import { HOST_SILENT } from '../read-host/shell-session.ts';
import { readPublicKey, type PublicKey } from './public-key.ts';
import { formatAddScript, formatRevokeScript, LIST_SCRIPT } from './scripts.ts';

const ANSWER_MS = 45_000;

async function runOnHost(fleet: Fleet, hostId: string | null, script: string): Promise<Result<string, string>> {
  if (hostId === null) return err('It is not in the list of hosts.');
  const { simulated, ssh } = fleet.host(hostId);
  if (simulated) return err('A simulated node has no SSH server.');
  if (ssh === null) return err('It is not connected.');
  try {
    const { code, stderr, stdout } = await within(ssh.exec('sh -s', Buffer.from(script)), ANSWER_MS, HOST_SILENT);
    return code === 0 ? ok(stdout) : err(stderr.trim().split('\n').at(-1) || `The script ended with ${code}.`);
  } catch (error) {
    return err(messageOf(error));
  }
}

async function runOnNodes(fleet: Fleet, clusterId: string, script: string) {
  const outputs: { readonly node: string; readonly output: string }[] = [];
  const failures: NodeFailure[] = [];
  const { members } = fleet.cluster(clusterId);
  const results = await Promise.all(
    members.map(async ({ hostId, name }) => ({ node: name, result: await runOnHost(fleet, hostId, script) })),
  );
  for (const { node, result } of results) {
    if (result.ok) outputs.push({ node, output: result.value });
    else failures.push({ node, reason: withFullStop(visibleLine(result.error)) });
  }
  return { outputs, failures };
}

const readKeys = (output: string): PublicKey[] =>
  output.split('\n').flatMap((line) => {
    const key = readPublicKey(line);
    return key.ok ? key.value : [];
  });

export async function listMonitoringKeys(fleet: Fleet, clusterId: string): Promise<MonitoringKeys> {
  const { failures, outputs } = await runOnNodes(fleet, clusterId, LIST_SCRIPT);
  const found = outputs.flatMap(({ node, output }) => readKeys(output).map((key) => ({ key, node })));
  const distinct = new Map(found.map(({ key }) => [key.fingerprint, key]));
  const keys = [...distinct.values()].map(({ fingerprint, text }) => {
    const nodes = new Set(found.flatMap(({ key, node }) => (key.fingerprint === fingerprint ? node : [])));
    const missingOn = outputs.flatMap(({ node }) => (nodes.has(node) ? [] : node));
    return { fingerprint, publicKey: text, nodes: [...nodes], missingOn };
  });
  return { keys, failures };
}

/** Throws an Error for the user. */
export function requirePublicKey(text: string): PublicKey {
  const key = readPublicKey(text);
  if (!key.ok) throw new Error(key.error);
  return key.value;
}

const changeKey =
  (formatScript: (key: PublicKey) => string) =>
  async (fleet: Fleet, clusterId: string, publicKey: string): Promise<KeyChange> => {
    const key = requirePublicKey(publicKey);
    const { failures, outputs } = await runOnNodes(fleet, clusterId, formatScript(key));
    const nodes = outputs.map(({ node, output }) => ({ node, isChanged: output.trim() === 'changed' }));
    return { fingerprint: key.fingerprint, nodes, failures };
  };

export const addMonitoringKey = changeKey(formatAddScript);
export const revokeMonitoringKey = changeKey(formatRevokeScript);

/**
 * After a join, gives the new nodes the keys that all other nodes have. A key that only some have may be one whose revocation has
 * missed a node. Rejects with the failures.
 */
export async function shareMonitoringKeys(
  fleet: Fleet,
  { clusterId, hostIds, kind, state }: OperationView,
): Promise<void> {
  if (kind !== 'join' || state !== 'done' || clusterId === null) return;
  const { keys } = await runReading(() => listMonitoringKeys(fleet, clusterId));
  const { members } = fleet.cluster(clusterId);
  const isNew = (node: string): boolean =>
    members.some(({ hostId, name }) => name === node && hostIds.includes(hostId ?? ''));
  const failures: string[] = [];
  for (const { publicKey } of keys.filter(({ missingOn }) => missingOn.every(isNew)))
    for (const hostId of hostIds) {
      const added = await runOnHost(fleet, hostId, formatAddScript(requirePublicKey(publicKey)));
      if (!added.ok)
        failures.push(`${fleet.host(hostId).entry.name} did not get the monitoring key. ${withFullStop(added.error)}`);
    }
  if (failures.length > 0) throw new Error(visibleLine(failures.join(' ')));
}
