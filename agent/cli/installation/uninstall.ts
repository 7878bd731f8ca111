/**
 * `ringmaster-agent uninstall [--keep-data]`: stops the agent and removes all of its files, and no others. With --keep-data
 * the tree's database and the cluster's configuration stay.
 */
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { removeUnit, removeCorosyncOverride, systemctl, underSystemd } from '../../os/services.ts';
import { preferredEngine, hasEnginePreference } from '../../os/engine-preference.ts';
import { qdeviceKeyFile } from '../../engine/qdevice/wire.ts';
import { forgetCertificates } from '../../node/qdevice/certificates.ts';
import { removeFirewall } from '../../changes/firewall/open-firewall.ts';
import { unmountAllOfOurs } from '../../pmxcfs/fuse/mountpoint.ts';
import { TASKS } from '../../os/task-files.ts';
import { removeResourceAgent } from '../../guests/ha/resource-agent.ts';
import { removeMigrationRule } from '../../guests/vm/apparmor.ts';
import { removeStartHook } from '../../guests/vm/start-hook.ts';
import { removeFormer } from '../../migrations/move-database.ts';
import { restoreSshFiles } from '../../node/ssh/own-ssh.ts';
import { isPackaged } from '../../os/program.ts';
import { whyForeign } from '../../os/check-owner.ts';
import { acceptedKeyFile, previousKeyFile, type NodeLayout } from '../../os/layout.ts';
import { endSupervisor, GENERATOR, UNITS } from './install.ts';
import { removeIfEmpty, removeInstalledFiles } from './installed-files.ts';
import { greet } from './supervise.ts';
import { REPAIRED_CONF_FILE } from '../../node/repaired-conf.ts';
import { endGuard } from './upgrade-guard.ts';

/** Kept with --keep-data: what a node needs to continue in its cluster. */
const DATA = [
  'tree',
  'engine',
  'guests.json',
  'runs-pacemaker',
  'moves',
  'took-part',
  'last-good-conf.json',
  REPAIRED_CONF_FILE,
  'root-ssh-key',
  TASKS,
];

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const unknown = args.filter((arg) => arg !== '--keep-data');
  if (unknown.length > 0) {
    process.stderr.write(`uninstall: unknown argument ${unknown.join(' ')}; the only valid option is --keep-data\n`);
    return 2;
  }
  if (isPackaged() && process.env['DPKG_MAINTSCRIPT_PACKAGE'] === undefined) {
    process.stderr.write(
      'uninstall: the agent was installed by a package; remove it with "apt-get remove ringmaster-agent"\n',
    );
    return 1;
  }
  const keepData = args.includes('--keep-data');
  const isForeign = whyForeign(layout) !== null;
  await endGuard(layout);
  if (underSystemd(layout)) {
    await removeUnits();
    // The agent had enabled it, and it cannot run without the configuration that is removed below.
    if (!keepData && !isForeign && preferredEngine(layout) === 'corosync') {
      await systemctl('disable', '--now', '--quiet', 'corosync.service');
      await systemctl('disable', '--now', '--quiet', 'corosync-qdevice.service').catch(() => undefined);
    }
  }
  const running = await greet(layout);
  if (running !== null) await endSupervisor(layout, running.pid);
  await removeFirewall(layout);
  if (layout.root === '') {
    removeStartHook();
    removeMigrationRule();
    removeResourceAgent();
  }
  unmountAllOfOurs(layout.mountPoint);
  removeInstalledFiles(layout);
  restoreSshFiles(layout, keepData);
  for (const folder of [layout.run, layout.log]) rmSync(folder, { recursive: true, force: true });
  if (!keepData) removeData(layout, isForeign);
  // Last, because this program is in it.
  removeHome(layout, keepData ? DATA : []);
  return 0;
}

async function removeUnits(): Promise<void> {
  for (const unit of [...UNITS].reverse()) {
    if (isPackaged()) await systemctl('disable', '--now', '--quiet', unit);
    else await removeUnit(unit);
  }
  removeCorosyncOverride();
  rmSync(GENERATOR, { force: true });
  removeIfEmpty(dirname(GENERATOR));
  await systemctl('daemon-reload');
}

/** Removes the cluster's files outside the agent's own folders, and folders that are empty then. */
function removeData(layout: NodeLayout, isForeign: boolean): void {
  removeFiles(layout.ringState, /^ringmaster-(ring|votes)-/);
  if (isForeign) return;
  removeFormer(layout.formerTreeState);
  // Without this preference the agent neither created nor joined the cluster: its configuration belongs to others.
  if (hasEnginePreference(layout)) {
    for (const file of [layout.corosyncConf, `${layout.corosyncConf}.bak`]) rmSync(file, { force: true });
    forgetCertificates();
    for (const file of [layout.authkey, acceptedKeyFile(layout), previousKeyFile(layout), qdeviceKeyFile(layout)])
      rmSync(file, { force: true });
    removeFiles(layout.ringState, /^ringid_/);
  }
  removeIfEmpty(layout.mountPoint);
  // The package of Corosync owns these folders, and Corosync does not start without them.
  const isInstalled = existsSync('/usr/sbin/corosync') && layout.root === '';
  if (!isInstalled) for (const folder of [dirname(layout.corosyncConf), layout.ringState]) removeIfEmpty(folder);
}

function removeHome({ home }: NodeLayout, kept: readonly string[]): void {
  if (!existsSync(home)) return;
  for (const name of readdirSync(home))
    if (!kept.includes(name)) rmSync(join(home, name), { recursive: true, force: true });
  removeIfEmpty(home);
}

function removeFiles(folder: string, named: RegExp): void {
  if (!existsSync(folder)) return;
  for (const name of readdirSync(folder)) if (named.test(name)) rmSync(join(folder, name), { force: true });
}
