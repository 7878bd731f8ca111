/** The commands of pvecm for keys: those of the ring, and those with which the nodes log in to each other. */
import { mkdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { Option, type Command } from 'commander';
import { writeNewFile } from '../../os/durable-file.ts';
import { answerLines } from '../../core/changes/dependents/answer-words.ts';
import { cancelKey, planKey, replaceKey } from '../../changes/replace-key/replace-key.ts';
import { enterKeys } from '../../node/ssh/introduce.ts';
import { authorOf } from '../../node/node.ts';
import { answer, jsonOption, type JsonOption, type PvecmContext } from '../pvecm-context.ts';

interface RekeyOptions extends JsonOption {
  readonly without?: string[];
  readonly cancel?: boolean;
  readonly dryRun?: boolean;
}

export function addKeyCommands(program: Command, context: PvecmContext): void {
  const { node } = context;
  addUpdatecerts(program, context);
  program
    .command('keygen [file]')
    .description('generate a cluster key in a new file (default: /etc/corosync/authkey)')
    .addOption(jsonOption)
    .action((file: string | undefined, options: JsonOption) => {
      const path = file ?? node.paths.authkey;
      const key = Buffer.from(node.newAuthkey(), 'base64');
      writeNewKey(path, key);
      const bits = key.length * 8;
      answer(options, { file: path, bits }, `Wrote a ${bits}-bit key to ${path}.\n`);
    });

  program
    .command('rekey')
    .description('rotate the cluster key on all nodes without downtime')
    .option('--without <node...>', 'do not wait for these nodes; copy the key to them manually')
    .option('--cancel', 'cancel a key rotation in progress, provided that no node is encrypting with the new key yet')
    .addOption(
      new Option('--dry-run', 'show the effects on guests and HA without changing anything').conflicts('cancel'),
    )
    .addOption(jsonOption)
    .action(async (options: RekeyOptions) => {
      await context.clusterStatus();
      if (options.dryRun === true) {
        const dependents = await planKey(node);
        return answer(options, { changed: false, dependents }, `${answerLines(dependents).join('\n')}\n`);
      }
      if (options.cancel === true)
        return answer(options, { outcome: 'cancelled' }, `${await cancelKey(node, authorOf(node))}\n`);
      const request = { without: options.without ?? [], author: authorOf(node) };
      const replaced = await replaceKey(node, request, context.watcher(options));
      const { without, fingerprint } = replaced;
      const left = without.length === 0 ? '' : ` Copy ${node.paths.authkey} to ${without.join(', ')} manually.`;
      answer(options, replaced, `The cluster key was replaced. New key: ${fingerprint}.${left}\n`);
    });
}

function addUpdatecerts(program: Command, { clusterStatus, node }: PvecmContext): void {
  program
    .command('updatecerts')
    .description("update this node's SSH keys in /etc/pve/priv, so that the nodes can log in to each other")
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      await clusterStatus();
      const changed = await enterKeys(node);
      answer(options, { changed }, changed ? `Updated the SSH keys of ${node.hostname} on all nodes.\n` : '');
    });
}

/** With mode 0400 from the first byte on. Never overwrites a file, so that a cluster's key is not lost by mistake. */
function writeNewKey(file: string, key: Uint8Array): void {
  mkdirSync(dirname(file), { recursive: true });
  try {
    writeNewFile(file, key, 0o400);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST')
      throw new Error(`${file} already exists and was not overwritten`, { cause: error });
    throw error;
  }
}
