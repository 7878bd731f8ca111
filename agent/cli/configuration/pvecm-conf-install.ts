/** `pvecm conf install`, `publish` and `discard`: change corosync.conf node by node, where an apply is not possible. */
import type { Command } from 'commander';
import {
  checkInstall,
  discardConf,
  installConf,
  openInstallPorts,
  publishConf,
} from '../../changes/edit-conf/install-conf.ts';
import { authorOf } from '../../node/node.ts';
import { nodeLayout } from '../../os/layout.ts';
import { answer, jsonOption, wholeNumberFrom, type JsonOption, type PvecmContext } from '../pvecm-context.ts';
import { readConfFile } from './conf-file.ts';

interface InstallOptions extends JsonOption {
  readonly force?: boolean;
  readonly clusterVersion?: number;
  readonly temporary?: boolean;
  readonly restart?: boolean;
  readonly dryRun?: boolean;
}

export function addInstallCommands(conf: Command, context: PvecmContext): void {
  const { node } = context;
  const openPorts = (): ReturnType<typeof openInstallPorts> => openInstallPorts(nodeLayout(), node);

  conf
    .command('install <file>')
    .description('install a corosync.conf on this node only, when the cluster has no quorum or does not start')
    .option('--restart', 'restart the cluster engine afterwards')
    .option('--force', 'install the file even if this node has quorum, and skip the warnings about guests and HA')
    .option(
      '--cluster-version <number>',
      "the config_version that the cluster is running (default: that of this node's last working file)",
      wholeNumberFrom(1),
    )
    .option('--temporary', 'never write this file to /etc/pve, because another one follows')
    .option('--dry-run', 'check the file without changing anything')
    .addOption(jsonOption)
    .action(async (file: string, options: InstallOptions) => {
      const request = { ...options, text: readConfFile(file), author: authorOf(node) };
      if (options.dryRun === true) {
        await checkInstall(node, openPorts(), request);
        return answer(options, { accepted: true }, 'This node accepts the file.\n');
      }
      const installed = await installConf(node, openPorts(), request, context.watcher(options));
      const load = options.restart === true ? '' : ' The cluster engine has not loaded it yet.';
      answer(
        options,
        installed,
        `The file is installed as version ${installed.version}.${load} It is written to /etc/pve when the cluster has quorum and all online nodes have it.\n`,
      );
    });

  conf
    .command('publish')
    .description("wait for quorum, and write this node's installed corosync.conf to /etc/pve")
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const version = await publishConf(node, openPorts().repaired, context.watcher(options));
      answer(options, { version }, `Version ${version} is in /etc/pve, and is running on all online nodes.\n`);
    });

  conf
    .command('discard')
    .description("replace this node's installed corosync.conf with the one in /etc/pve")
    .addOption(jsonOption)
    .action(async (options: JsonOption) => {
      const discarded = await discardConf(node, openPorts().repaired, context.watcher(options));
      const text = discarded ? 'This node has the corosync.conf of /etc/pve again.' : 'There is nothing to discard.';
      answer(options, { discarded }, `${text}\n`);
    });
}
