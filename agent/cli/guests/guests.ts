/**
 * `ringmaster-agent guests`: the service that looks after the virtual machines and containers of this node. They go on running
 * when the service ends. `ringmaster-agent guests shutdown` shuts them down; with `--with-machine` it does so only while the
 * machine shuts down.
 */
import { backupSchedule } from '../../guests/backup/scheduled-backups.ts';
import { releaseAbandonedFiles } from '../../guests/container/container-files.ts';
import { FirewallFollower } from '../../guests/firewall/follow-files.ts';
import { openFirewalls } from '../../guests/firewall/open-firewalls.ts';
import { thawAbandoned } from '../../guests/backup/frozen-guests.ts';
import { openGuests } from '../../guests/open-guests.ts';
import { resumeMigrations } from '../../guests/migration/resume-migrations.ts';
import { GuestCare } from '../../guests/service/look-after-guests.ts';
import { UnreadableFiles } from '../../guests/service/report-unreadable.ts';
import { shutDownGuests } from '../../guests/service/shut-down.ts';
import { haGuests } from '../../guests/ha/ha-guests.ts';
import { lookAfterHolds } from '../../guests/ha/look-after-holds.ts';
import { reportGuestSupport } from '../../guests/ha/report-support.ts';
import { installResourceAgent } from '../../guests/ha/resource-agent.ts';
import { prepareLibvirt } from '../../guests/vm/libvirt-daemon.ts';
import { bootId } from '../../os/boot-id.ts';
import { consoleNotice } from '../../os/console-notice.ts';
import { readGuestsNote } from '../../os/guests-note.ts';
import type { NodeLayout } from '../../os/layout.ts';
import { returnSpareMemory } from '../../os/spare-memory.ts';
import { systemctl, underSystemd } from '../../os/services.ts';
import { messageOf } from '../../core/result.ts';
import { openTrial } from '../../rollout/trial-disk.ts';
import { joinDisk } from '../../node/join-note.ts';
import { readLeftCluster } from '../../node/left-cluster/left-cluster.ts';
import { NodeEngine } from '../../node/node-engine.ts';
import { thisNode } from '../../node/this-node.ts';
import { TreeClient } from '../../node/tree/tree-client.ts';
import type { GuestPorts } from '../../guests/guest-ports.ts';

const EVERY_MS = 1_000;
const HOLDS_MS = 3_000;
/** Backups start at whole minutes, so this is often enough. */
const BACKUPS_MS = 20_000;
const FILES_MS = 5_000;

export async function run(args: string[], layout: NodeLayout): Promise<number> {
  const [verb, option] = args;
  const isShutdown = verb === 'shutdown' && (option === undefined || option === '--with-machine') && args.length <= 2;
  if (args.length > 0 && !isShutdown) {
    process.stderr.write('usage: ringmaster-agent guests [shutdown [--with-machine]]\n');
    return 2;
  }
  if (layout.root !== '') {
    process.stderr.write('guests: a lab node without root privileges cannot run guests\n');
    return 1;
  }
  if (option === '--with-machine' && !(await isMachineStopping(layout))) return 0;
  const tree = new TreeClient(layout);
  const engine = new NodeEngine(layout);
  const node = thisNode(layout, engine, tree, { onTrial: () => openTrial(layout) });
  const ports = openGuests(layout, node);
  try {
    if (isShutdown) await shutDownGuests(ports, (line) => process.stdout.write(`${line}\n`));
    else await serve(layout, ports, engine, tree, new FirewallFollower(openFirewalls(layout, node), ports));
    return 0;
  } finally {
    tree.close();
    await engine.close();
  }
}

const isMachineStopping = async (layout: NodeLayout): Promise<boolean> =>
  underSystemd(layout) && (await systemctl('show', '--property=SystemState')).trim() === 'SystemState=stopping';

async function serve(
  layout: NodeLayout,
  ports: GuestPorts,
  engine: NodeEngine,
  tree: TreeClient,
  firewalls: FirewallFollower,
): Promise<void> {
  await prepareLibvirt().catch((error: unknown) => ports.log('warning', `libvirt: ${messageOf(error)}`));
  // Install the resource agent again, because this agent may be newer than the one that set Pacemaker up.
  if (haGuests().length > 0 && installResourceAgent(underSystemd(layout))) await systemctl('daemon-reload');
  const notice = consoleNotice(layout, 'ringmaster-guests');
  const note = readGuestsNote(layout);
  const care = new GuestCare({
    ...ports,
    get node() {
      return ports.node;
    },
    engine: () => engine.status(),
    startsGuests: note !== null && note.boot !== bootId(layout),
    isBetweenClusters: () => joinDisk(layout).read() !== null || readLeftCluster(layout) !== null,
    showWaiting: (sentence) => notice.show(sentence === null ? null : `${layout.hostname}: ${sentence}`),
  });
  const unreadable = new UnreadableFiles(ports);
  const support = reportGuestSupport(ports);
  tree.watch(
    {
      changed: (path) => {
        care.noteChange(path);
        firewalls.noteChange(path);
        unreadable.noteChange(path);
        support.noteChange(path);
      },
      statusChanged: () => undefined,
    },
    () => undefined,
  );
  const stops = [
    returnSpareMemory(),
    repeat('guests', ports, () => care.look()),
    repeat('firewalls', ports, () => firewalls.look()),
    repeat('thawing', ports, () => thawAbandoned(ports)),
    repeat('mounts', ports, releaseAbandonedFiles),
    repeat('moves', ports, () => resumeMigrations(ports)),
    repeat('HA', ports, lookAfterHolds(ports), HOLDS_MS),
    repeat('failover check', ports, support.look, HOLDS_MS),
    repeat('backups', ports, backupSchedule(ports, layout.home), BACKUPS_MS),
    repeat('files', ports, () => unreadable.look(), FILES_MS),
  ];
  await new Promise<void>((resolve) => {
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => resolve());
  });
  for (const stop of stops) stop();
  notice.show(null);
}

/** Calls `work` again and again, each time after the last call has ended. Logs a repeated failure once. */
function repeat(what: string, { log }: GuestPorts, work: () => Promise<void>, everyMs = EVERY_MS): () => void {
  let isBusy = false;
  let said: string | null = null;
  const timer = setInterval(() => {
    if (isBusy) return;
    isBusy = true;
    work()
      .then(() => (said = null))
      .catch((error: unknown) => {
        const message = messageOf(error);
        if (message !== said) log('warning', `guest service (${what}): ${message}`);
        said = message;
      })
      .finally(() => (isBusy = false));
  }, everyMs);
  return () => clearInterval(timer);
}
