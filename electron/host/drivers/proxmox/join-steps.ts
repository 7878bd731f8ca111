/** The steps that join one standalone Proxmox VE host with "pvecm add", and their rollback. */
import type { LinkAddress } from '../../../../agent/core/changes/join/new-node.ts';
import { model, parse } from '../../../../agent/core/conf/index.ts';
import { proxmoxName } from '../../../../agent/core/conf/named-node.ts';
import { valueOf } from '../../../../agent/core/health/observation/observation.ts';
import { hintAtBan } from '../../../../agent/os/ssh-ban.ts';
import { fullSentence } from '../../../../agent/core/procedure.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import { quote } from '../../../../agent/core/shell-word.ts';
import { TREE_CONF } from '../../../../agent/core/read-host/observation/questions.ts';
import type { RemoteHost } from '../../fleet/remote-host.ts';
import { PROXMOX_DATABASE_SHELL } from '../../node-scripts/scripts.ts';
import { backupStep, type Backup } from '../adopted/membership/backup.ts';
import { connectTo } from '../adopted/membership/node-job.ts';
import { commandStep, withBufferedOutput, type HostAction, type HostStep } from '../adopted/membership/procedure.ts';
import type { TrialHost } from '../adopted/trial/trial-host.ts';
import { notSeen, until } from '../adopted/wait.ts';
import { backupDatabaseStep } from './database-backup.ts';
import type { GuestImport } from './join-import.ts';
import { findPvecmError } from './pvecm-output.ts';
import { deleteNode, deleteNodeCommand, SETTLE_MS, waitForWritable, type Member } from './pvecm-steps.ts';

interface HostJoin {
  readonly host: TrialHost;
  /** A host that imports guests may reboot during the join, and then has a new connection. */
  readonly link: RemoteHost;
  /** Given explicitly, because pvecm would take the lowest free number, which may have been that of a removed node. */
  readonly nodeId: number;
  readonly addresses: readonly LinkAddress[];
  /** The version of Proxmox VE on the host. */
  readonly version: string | null;
  readonly isCorosyncMasked: boolean;
  /** The cluster has /etc/pve/nodes/NAME already, so a rollback keeps it. */
  readonly hasFolder: boolean;
  /** The member at which pvecm logs in, and the address for that. */
  readonly member: Member;
  readonly memberAddress: string;
  /** All members that the app reaches, including the hosts that have joined before this one. */
  readonly members: readonly Member[];
  /** These delete stale files. They run between the two backups, so that a rollback does not bring the files back. */
  readonly cleanup: readonly HostStep[];
  /** Steps that run after the backups and before pvecm, such as those for SSH trust. */
  readonly preparation: readonly HostStep[];
  /** Null for a host without guests. */
  readonly guests: GuestImport | null;
}

/** pvecm waits for quorum without a limit. */
const PVECM_S = 180;
const ASK_MS = 20_000;
const RESTORE_MS = 420_000;

/** Since Proxmox VE 6 a link is `--link0`; before it was `-ring0_addr`. Never `--force`: it would skip the checks of pvecm. */
export function formatAddCommand(join: Pick<HostJoin, 'addresses' | 'memberAddress' | 'nodeId' | 'version'>): string {
  const isOld = Number.parseInt(join.version ?? '6', 10) < 6;
  const links = join.addresses.map(
    ({ address, link }) => `${isOld ? `-ring${link}_addr` : `--link${link}`} ${quote(address)}`,
  );
  return ['pvecm add', quote(join.memberAddress), `--nodeid ${join.nodeId}`, ...links, '--use_ssh 1'].join(' ');
}

/** "Clean up" masks Corosync on a removed node. pvecm would list such a host in the cluster, and then fail to start it. */
const unmaskStep = (host: TrialHost): HostStep => ({
  ...commandStep(host, { id: `unmask-${host.name}`, title: 'Unmask Corosync', command: 'systemctl unmask corosync' }),
  undo: commandStep(host, {
    id: `undo-unmask-${host.name}`,
    title: 'Mask Corosync again',
    command: 'systemctl mask corosync',
  }),
});

function unlistStep(
  { addresses, hasFolder, host: { name }, member, members, nodeId }: HostJoin,
  votesBefore: () => number | null,
): HostAction {
  const folder = quote(`/etc/pve/nodes/${name}`);
  return {
    id: `undo-list-${name}`,
    title: `Remove ${name} from corosync.conf`,
    where: member.name,
    command: deleteNodeCommand(name),
    async run({ log }) {
      const conf = await member.host.shell(`limited 10 cat ${TREE_CONF}`, ASK_MS);
      const entry = model(parse(conf)).nodelist.find((node) => proxmoxName(node) === name);
      if (entry === undefined) return log(`The cluster does not list ${name}.`);
      const hasAddress = ({ address }: LinkAddress): boolean => entry.addresses.some((own) => own.address === address);
      if (entry.nodeId !== nodeId || !addresses.every(hasAddress))
        return log(`Another host has joined as ${name}, so that node stays.`);
      try {
        // The new entry costs a cluster of one node its quorum. With all former votes present, no other part can have one.
        const quorum = valueOf((await member.link.inspect())?.observation.engine)?.quorum;
        const votes = votesBefore();
        if (quorum?.quorate === false && votes !== null && quorum.totalVotes === votes) {
          log(`Restoring quorum: pvecm expected ${votes}`);
          await member.host.shell(`limited 15 pvecm expected ${votes} 2>&1`, ASK_MS);
        }
        await deleteNode(member, members, name, log);
      } catch (error) {
        const advice = `Once Corosync is stopped on ${name}, run on a member: ${deleteNodeCommand(name)}`;
        throw new Error(`${fullSentence(error)} corosync.conf may still list ${name}. ${advice}`, { cause: error });
      }
      log('The previous node list was restored in corosync.conf, with a higher config_version and without comments.');
      if (hasFolder) return;
      await waitForWritable(member.host);
      // The pattern leaves the configuration of a guest alone, and with it the folder.
      const removal = `find ${folder} -depth ! -name '[0-9]*.conf' -delete`;
      await member.host.shell(`[ ! -e ${folder} ] || limited 15 ${removal} 2>&1`, ASK_MS);
    },
  };
}

function waitStep(join: HostJoin): HostStep {
  const { host, member } = join;
  let votes: number | null = null;
  return {
    id: `quorum-${host.name}`,
    title: 'Check that the cluster has quorum',
    where: member.name,
    command: 'pvecm status',
    async run() {
      await waitForWritable(member.host);
      const counted = valueOf((await member.link.inspect())?.observation.engine)?.quorum;
      votes = counted?.totalVotes === counted?.expectedVotes ? (counted?.totalVotes ?? null) : null;
    },
    undo: unlistStep(join, () => votes),
  };
}

/** pvecm installs the cluster's key before it changes anything else on the host (finish_join in PVE/Cluster/Setup.pm). */
function restoreStep({ host, link, member }: HostJoin, database: Backup): HostAction {
  return {
    id: `undo-pvecm-${host.name}`,
    title: `Make ${host.name} a standalone host again`,
    where: host.name,
    command: null,
    async run({ log }) {
      const archive = database.archive() ?? '';
      try {
        const readKey = (node: TrialHost): Promise<string> => node.shell('digest /etc/corosync/authkey', ASK_MS);
        const key = await readKey(connectTo(link));
        if (key === '' || key !== (await readKey(member.host)))
          return log('pvecm did not replace /etc/pve on the host, so there is nothing to restore.');
        const output = await connectTo(link).shell(
          `${PROXMOX_DATABASE_SHELL}\nrestore_standalone ${quote(archive)} 2>&1`,
          RESTORE_MS,
        );
        log(`Its /etc/pve is restored from ${archive}. ${output}`.trim());
      } catch (error) {
        const commands = `systemctl stop corosync pve-cluster; rm /etc/corosync/authkey /etc/corosync/corosync.conf; tar -xzf ${quote(archive)} -C /; systemctl start pve-cluster`;
        const advice = `${host.name} may have partially joined the cluster. To make it a standalone host again, run the following on its console: ${commands}`;
        throw new Error(`${fullSentence(error)} ${advice}`, { cause: error });
      }
    },
  };
}

/** A host has the folders of the other nodes only when it has received the cluster's database. */
async function hasClusterFiles({ host, member }: HostJoin): Promise<boolean> {
  const script = `limited 5 grep -q '"quorate": 1' /etc/pve/.members && [ -s ${TREE_CONF} ] && [ -d ${quote(`/etc/pve/nodes/${member.name}`)} ] && echo yes; exit 0`;
  return (await host.shell(script, ASK_MS)) === 'yes';
}

/** Resolves to the reason why pvecm has failed, or null. */
async function runPvecm(join: HostJoin, log: (line: string) => void): Promise<string | null> {
  const script = `limited ${PVECM_S} ${formatAddCommand(join)} </dev/null
case $? in 124 | 137) echo 'error: pvecm did not finish within ${PVECM_S} s' ;; esac`;
  const output = await join.host.shell(withBufferedOutput(script), (PVECM_S + 20) * 1000);
  const lines = output.split('\n').filter((line) => line.trim() !== '');
  for (const line of lines) log(line);
  if (/successfully added node/.test(output)) return null;
  const reason = findPvecmError(output) ?? lines.at(-1) ?? 'no output';
  const ban = hintAtBan(output);
  return ban === null ? reason : `${fullSentence(reason)} ${ban}`;
}

/** The host stays in the cluster once it has the cluster's files, because HA may use it from then on. */
export function planHostJoin(join: HostJoin): HostStep[] {
  const { host, member, members, nodeId } = join;
  const { name } = host;
  const database = backupDatabaseStep(host, 'before-join');
  const imported = join.guests?.planSteps(formatAddCommand(join), join.memberAddress, join);
  let failure: string | null = null;
  const add: HostStep = {
    id: `pvecm-${name}`,
    title: `Join ${name} with pvecm`,
    where: name,
    command: formatAddCommand(join),
    commits: true,
    async run({ log }) {
      failure = await runPvecm(join, log).catch(messageOf);
      if (failure !== null && !(await hasClusterFiles(join).catch(() => false)))
        throw new Error(`pvecm could not join ${name}: ${failure}`);
    },
    undo: restoreStep(join, database),
  };
  const verify: HostStep = {
    id: `verify-${name}`,
    title: `Check that every member reports ${name} as online`,
    where: member.name,
    command: 'pvecm nodes',
    ignoresCancel: true,
    async run() {
      if (failure !== null)
        throw new Error(
          `${name} has joined, but pvecm did not finish: ${fullSentence(failure)} Once the cause is fixed, run on that node: pvecm updatecerts --force; systemctl restart pvedaemon pveproxy`,
        );
      const findMissing = async (): Promise<string | null> =>
        (await notSeen(members, nodeId, name)) ??
        ((await hasClusterFiles({ ...join, host: connectTo(join.link) }))
          ? null
          : `/etc/pve on ${name} does not contain the cluster's files`);
      await until(SETTLE_MS, findMissing).catch((error: unknown) => {
        const advice = `See "journalctl -u corosync -u pve-cluster" on the new node. To remove that node, power it off and run this command on a cluster member: ${deleteNodeCommand(name)}`;
        throw new Error(`pvecm has added ${name}, but ${messageOf(error)}. ${advice}`, { cause: error });
      });
    },
  };
  return [
    backupStep(host, 'before-join', ['/etc/pve', '/etc/corosync']),
    ...join.cleanup,
    database,
    ...join.preparation,
    ...(join.isCorosyncMasked ? [unmaskStep(host)] : []),
    ...(imported === undefined
      ? [waitStep(join), add, verify]
      : [imported.upload, waitStep(join), { ...add, ...imported.add }, verify, imported.verify]),
  ];
}
