/** `ringmaster monitoring-key`: adds, lists and revokes SSH keys that can only read a capture. */
import type { Command } from 'commander';
import { listed } from '../../agent/core/conf/named-node.ts';
import type { NodeFailure } from '../host/api.ts';
import { requirePublicKey } from '../host/monitoring-key/monitoring-keys.ts';
import { formatAddScript } from '../host/monitoring-key/scripts.ts';
import { withLoginOptions, type LoginOptions } from './options.ts';
import { EXIT, print, printJson, progress } from './output.ts';
import { readInput } from './read-input.ts';
import { Session } from './session.ts';

interface KeyOptions extends LoginOptions {
  readonly yes?: boolean;
  readonly json?: boolean;
}

const KEY_FILE = 'the public key, a file that ends in .pub (- is stdin)';
const EXIT_CODES = '0 done on all nodes, 1 not on all, 2 refused, 3 unknown.';

const CHANGES = {
  add: { call: 'addMonitoringKey', description: 'allow a key to read a capture of each node', done: 'added' },
  revoke: { call: 'revokeMonitoringKey', description: 'remove a key from each node', done: 'revoked' },
} as const;

export function addMonitoringKeyCommand(program: Command): void {
  const parent = program
    .command('monitoring-key')
    .description('manage SSH keys that can only read the state of a cluster')
    .addHelpText('after', `\nExit codes: ${EXIT_CODES}`);
  for (const [name, change] of Object.entries(CHANGES)) {
    const command = parent
      .command(name)
      .description(change.description)
      .argument('<key>', KEY_FILE)
      .argument('<target...>', 'the cluster')
      .option('--yes', 'make the change; without it, only the nodes are printed')
      .option('--json', 'print JSON');
    withLoginOptions(command, EXIT_CODES).action((file: string, targets: readonly string[], options: KeyOptions) =>
      changeKey(change, file, targets, options),
    );
  }
  const list = parent
    .command('list')
    .description('print the keys, and the nodes that have them')
    .argument('<target...>', 'the cluster')
    .option('--json', 'print JSON');
  withLoginOptions(list, EXIT_CODES).action(listKeys);
  parent
    .command('script')
    .description('print the script that adds a key on one node, for Ansible')
    .argument('<key>', KEY_FILE)
    .action(async (file: string) => void process.stdout.write(formatAddScript(await readKey(file))));
}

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

async function changeKey(
  { call, done }: (typeof CHANGES)[keyof typeof CHANGES],
  file: string,
  targets: readonly string[],
  options: KeyOptions,
): Promise<void> {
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

async function listKeys(targets: readonly string[], options: KeyOptions): Promise<void> {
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
