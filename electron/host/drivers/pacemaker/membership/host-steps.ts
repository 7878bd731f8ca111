/** The steps of a join that run on the new host, whichever tool adds it. */
import { readScript } from '../../../../../agent/os/read-script.ts';
import { configVersionOf, model, parse } from '../../../../../agent/core/conf/index.ts';
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { quote, quoteAll, withValues } from '../../../../../agent/core/shell-word.ts';
import { LOCAL_CONF } from '../../../../../agent/core/read-host/observation/questions.ts';
import { MEMBERSHIP_SHELL, PCS_SHELL } from '../../../node-scripts/scripts.ts';
import { backupStep } from '../../adopted/membership/backup.ts';
import type { HostAction, HostStep } from '../../adopted/membership/procedure.ts';
import { findSurvivors } from '../../adopted/membership/survivors.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { PACEMAKER_STOP_S } from '../stop-shell.ts';

export const STACK_UNITS = ['corosync', 'corosync-qdevice', 'pacemaker'] as const;
export const CIB_DIRECTORY = '/var/lib/pacemaker/cib';
export const QDEVICE_CERTIFICATES = '/etc/corosync/qdevice/net/nssdb';
const COROSYNC_FILES = ['/etc/corosync/corosync.conf', '/etc/corosync/authkey'];
const PACEMAKER_KEY = '/etc/pacemaker/authkey';
/** The files that make a host a member, besides its CIB. */
export const CLUSTER_FILES = [...COROSYNC_FILES, QDEVICE_CERTIFICATES, PACEMAKER_KEY];

export const STOP_MS = (PACEMAKER_STOP_S + 240) * 1000;
const STEP_MS = 180_000;

interface Script {
  readonly id: string;
  readonly title: string;
  /** The command that does the same by hand. */
  readonly command: string | null;
  /** It may call the functions of membership.sh. */
  readonly script: string;
  readonly timeoutMs?: number;
}

export const scriptStep = (host: TrialHost, { script, timeoutMs = STEP_MS, ...step }: Script): HostAction => ({
  ...step,
  where: host.name,
  run: () => host.shell(`${MEMBERSHIP_SHELL}\n${script}`, timeoutMs),
});

export const stopStackStep = (host: TrialHost, id: string): HostAction =>
  scriptStep(host, {
    id,
    title: `Stop the cluster services on ${host.name}`,
    command: 'systemctl stop pacemaker corosync-qdevice corosync',
    script: 'stop_stack',
    timeoutMs: STOP_MS,
  });

const setBootScript = (enabled: readonly string[]): string =>
  `set_boot disable ${STACK_UNITS.filter((unit) => !enabled.includes(unit)).join(' ')} && set_boot enable ${quoteAll(enabled)}`;

/** `enabled`: the units that start at boot there now. */
export function clearHostSteps(host: TrialHost, enabled: readonly string[], label = 'before-join'): HostStep[] {
  const { name } = host;
  const backup = backupStep(host, label, [CIB_DIRECTORY, ...CLUSTER_FILES]);
  const undo: HostAction = {
    id: `restore-${name}`,
    title: `Restore the files and boot settings of ${name}, and leave its cluster services stopped`,
    where: name,
    command: null,
    async run({ log }) {
      const archive = backup.archive();
      const extract = archive === null ? ':' : `tar -xzpf ${quote(archive)} -C / 2>&1`;
      const script = `stop_stack && remove_cib && rm -rf ${CLUSTER_FILES.join(' ')} && ${extract} && ${setBootScript(enabled)}`;
      await host.shell(`${MEMBERSHIP_SHELL}\n${script}`, STOP_MS);
      if (archive !== null) log(`Restored from ${archive}`);
    },
  };
  const remove = scriptStep(host, {
    id: `clear-${name}`,
    title: `Remove the old CIB and Corosync files of ${name}`,
    command: `rm -f ${CIB_DIRECTORY}/cib* ${COROSYNC_FILES.join(' ')}`,
    script: `remove_cib && rm -f ${COROSYNC_FILES.join(' ')}`,
  });
  return [stopStackStep(host, `stop-own-${name}`), backup, { ...remove, undo }];
}

const INSTALL_PACEMAKER_KEY_SCRIPT = readScript('install-pacemaker-key.sh', import.meta.url);

/** The key passes through the app's memory and the host's standard input only. */
export const copyPacemakerKeyStep = (member: TrialHost, host: TrialHost): HostStep => ({
  id: `pacemaker-key-${host.name}`,
  title: `Copy ${PACEMAKER_KEY} to ${host.name}`,
  where: host.name,
  command: `scp -p ${quote(member.name)}:${PACEMAKER_KEY} ${PACEMAKER_KEY}`,
  async run() {
    const key = await member.shell(`base64 ${PACEMAKER_KEY}`, STEP_MS);
    const script = withValues(INSTALL_PACEMAKER_KEY_SCRIPT, { key_file: PACEMAKER_KEY });
    await host.shell(script, STEP_MS, `${key.replaceAll('\n', '')}\n`);
  },
});

export const HAS_PACEMAKER_KEY = `[ ! -s ${PACEMAKER_KEY} ] || echo pacemaker-key`;

/** `enabled`: the units that start at boot on the members. */
export function setBootStep(host: TrialHost, enabled: readonly string[]): HostStep {
  const disabled = ['corosync', 'pacemaker'].filter((unit) => !enabled.includes(unit));
  const commands = [
    ...(enabled.length === 0 ? [] : [`systemctl enable ${enabled.join(' ')}`]),
    ...(disabled.length === 0 ? [] : [`systemctl disable ${disabled.join(' ')}`]),
  ];
  return scriptStep(host, {
    id: `boot-${host.name}`,
    title: `Start ${enabled.length === 0 ? 'no cluster service' : listed(enabled)} at boot, as on the members`,
    command: commands.join(' && '),
    script: setBootScript(enabled),
  });
}

/** In base64, because the output of a script loses the white space at its ends. */
const readConf = async (host: Pick<TrialHost, 'shell'>): Promise<string> =>
  Buffer.from(await host.shell(`base64 ${LOCAL_CONF}`, STEP_MS), 'base64').toString();

/**
 * For the rollback of a removal. The members' file may have a higher config_version by now. Corosync would exit with the older
 * one, and could leave a ghost member behind. So the node gets the members' file first, and stays stopped if that does not list it.
 */
export async function refreshConf(
  host: Pick<TrialHost, 'name' | 'nodeId' | 'shell'>,
  members: readonly Pick<TrialHost, 'name' | 'shell'>[],
): Promise<void> {
  const [member] = await findSurvivors(members);
  const [current = '', own = ''] = await Promise.all([member, host].map((node) => readConf(node)));
  if (!model(parse(current)).nodelist.some(({ nodeId }) => nodeId === host.nodeId))
    throw new Error(
      `corosync.conf on ${member.name} no longer lists ${host.name}, so ${host.name} stays stopped. Run the removal again, or join it again.`,
    );
  if ((configVersionOf(own) ?? 0) < (configVersionOf(current) ?? 0))
    await host.shell(`${PCS_SHELL}\nrestore_corosync_conf ${Buffer.byteLength(current)}`, STEP_MS, current);
}
