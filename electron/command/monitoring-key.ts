/** `ringmaster monitoring-key`: adds, lists and revokes SSH keys that can only read a capture. */
import { listed } from '../../agent/core/conf/named-node.ts';
import type { NodeFailure } from '../host/api.ts';
import { requirePublicKey } from '../host/monitoring-key/monitoring-keys.ts';
import { formatAddScript } from '../host/monitoring-key/scripts.ts';
import type { LoginOptions } from './options.ts';
import { EXIT, print, printJson, progress } from './output.ts';
import { readInput } from './read-input.ts';
import { Session } from './session.ts';

interface KeyOptions extends LoginOptions {
  readonly yes?: boolean;
  readonly json?: boolean;
}

const CHANGES = {
  add: { call: 'addMonitoringKey', done: 'added' },
  revoke: { call: 'revokeMonitoringKey', done: 'revoked' },
} as const;

export const printKeyScript = async (file: string): Promise<void> =>
  void process.stdout.write(formatAddScript(await readKey(file)));

const readKey = async (file: string) => requirePublicKey(new TextDecoder().decode(await readInput(file, 2 ** 20)));

function report(result: { readonly failures: readonly NodeFailure[] }, lines: string[], { json }: KeyOptions): void {
  const failed = result.failures.map(({ node, reason }) => `${node}: failed. ${reason}`);
  if (json === true) printJson(result);
  else print(`${[...lines, ...failed].join('\n')}\n`);
  process.exitCode = failed.length === 0 ? EXIT.ok : EXIT.warning;
}

function refuse(reason: string): void {
  progress(`Nothing was changed. ${reason}`);
  process.exitCode = EXIT.critical;
}

export async function changeKey(
  change: keyof typeof CHANGES,
  file: string,
  targets: readonly string[],
  options: KeyOptions,
): Promise<void> {
  const { call, done } = CHANGES[change];
  const key = await readKey(file);
  const session = new Session(targets, options, 'change');
  try {
    await session.connect();
    const { cluster } = session.requireCluster(true);
    const refusal = await session.whyRefused('change-monitoring-keys', cluster);
    if (refusal !== null) return refuse(refusal);
    const names = listed(cluster.members.map(({ name }) => name));
    if (options.yes !== true) return refuse(`With --yes, the key ${key.fingerprint} is ${done} on ${names}.`);
    const result = await session.api[call](cluster.id, key.text);
    report(
      result,
      result.nodes.map(({ isChanged, node }) => `${node}: ${isChanged ? done : 'unchanged'}`),
      options,
    );
  } finally {
    session.close();
  }
}

export async function listKeys(targets: readonly string[], options: KeyOptions): Promise<void> {
  const session = new Session(targets, options);
  try {
    await session.connect();
    const result = await session.api.listMonitoringKeys(session.requireCluster(true).cluster.id);
    const lines = result.keys.map(
      ({ fingerprint, missingOn, nodes }) =>
        `${fingerprint} on ${listed(nodes)}${missingOn.length > 0 ? `, missing on ${listed(missingOn)}` : ''}`,
    );
    report(result, lines.length + result.failures.length === 0 ? ['No node has a monitoring key.'] : lines, options);
  } finally {
    session.close();
  }
}
