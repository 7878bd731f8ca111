/** The steps that a join and a removal with crmsh share. */
import { listed } from '../../../../../agent/core/conf/named-node.ts';
import { quote } from '../../../../../agent/core/shell-word.ts';
import { withoutFullStop } from '../../../../../agent/core/typography.ts';
import { backupStep } from '../../adopted/membership/backup.ts';
import type { HostAction, HostStep } from '../../adopted/membership/procedure.ts';
import type { Login } from '../../adopted/membership/ssh-trust.ts';
import { restoreOnSurvivors } from '../../adopted/membership/survivors.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';
import { queryCib } from '../membership/standby-steps.ts';
import type { CrmHost } from './facts.ts';
import { describeChanges, findChanges, readSettings, toCommand, type Setting } from './settings.ts';

export const CONF = '/etc/corosync/corosync.conf';
const STEP_MS = 120_000;

export const listLoginsOf = ({ crm, host: from }: CrmHost, targets: readonly CrmHost[]): Login[] =>
  targets.map(({ host: to }) => ({ from, to, address: to.name, keyFile: crm.keyFile }));

interface CrmCommand {
  readonly id: string;
  readonly title: string;
  readonly command: string;
  readonly timeoutS: number;
}

/** The host ends the command at the timeout, so that it cannot go on during the rollback. crmsh colors its output even in a pipe. */
export const crmStep = (host: TrialHost, { timeoutS, ...step }: CrmCommand): HostAction => ({
  ...step,
  where: host.name,
  async run({ log }) {
    const script = String.raw`output=$(limited ${timeoutS} ${step.command} 2>&1 </dev/null)
code=$?
printf '%s\n' "$output" | sed "s/$(printf '\033')\[[0-9;]*m//g"
echo "$code"`;
    const lines = (await host.shell(script, timeoutS * 1000 + STEP_MS))
      .split('\n')
      .filter((line) => line.trim() !== '');
    const code = lines.pop();
    for (const line of lines) log(line);
    if (code === '0') return;
    // Its progress goes to the buffered standard output, and so appears after the error.
    const output = lines.filter((line) => !/^(?:INFO|WARNING): /.test(line));
    const toolError = output.slice(output.findLastIndex((line) => line.startsWith('ERROR: '))).join(' ');
    const reason =
      code === '124' ? `It did not finish within ${timeoutS} s` : toolError.slice(0, 500) || `exit code ${code}`;
    throw new Error(`crm failed on ${host.name}: ${withoutFullStop(reason)}. See /var/log/crmsh/crmsh.log there.`);
  },
});

interface SavedFiles {
  readonly backup: HostStep;
  /** Restores the saved paths, and deletes those that did not exist. Does nothing unless the backup has succeeded. */
  readonly restore: HostAction;
}

export function saveFiles(host: TrialHost, label: string, paths: readonly string[]): SavedFiles {
  const backup = backupStep(host, label, paths);
  let isSaved = false;
  return {
    backup: {
      ...backup,
      title: 'Back up the files that crmsh may change',
      async run(context) {
        await backup.run(context);
        isSaved = true;
      },
    },
    restore: {
      id: `restore-${label}-${host.name}`,
      title: 'Restore the files that crmsh may have changed',
      where: host.name,
      command: null,
      async run({ log }) {
        if (!isSaved) return;
        const archive = backup.archive();
        const extract = archive === null ? "saved=''" : `saved=$(tar -xvzpf ${quote(archive)} -C /) || exit`;
        const script = `${extract}
for path in ${paths.map(quote).join(' ')}; do
  printf '%s\\n' "$saved" | grep -qxF -e "\${path#/}" -e "\${path#/}/" || rm -rf "$path" || exit
done`;
        await host.shell(script, STEP_MS);
        if (archive !== null) log(`Restored from ${archive}`);
      },
    },
  };
}

/** One rollback step that performs several actions in order on the members that respond, and stops at the first failure. */
export const chainActions = (
  step: Pick<HostAction, 'id' | 'title' | 'where'>,
  members: readonly TrialHost[],
  listActions: (survivors: readonly [TrialHost, ...TrialHost[]]) => readonly HostAction[],
): HostAction => ({
  ...step,
  command: null,
  run: (context) =>
    restoreOnSurvivors(members, async (survivors) => {
      const missing = members.flatMap((host) => (survivors.includes(host) ? [] : host.name));
      for (const action of listActions(survivors).filter(({ where }) => !missing.includes(where))) {
        context.log(`${action.where}: ${action.title}`);
        await action.run(context);
      }
    }),
});

/**
 * crmsh only warns when it cannot copy corosync.conf to a node. A reload would then give the nodes different node lists.
 * The reload is needed because crmsh 5.0 writes two_node after its last one.
 */
export const reloadStep = (id: string, [first, ...others]: readonly [TrialHost, ...TrialHost[]]): HostAction => ({
  id,
  title: 'Check that all nodes have the same corosync.conf, and reload it',
  where: first.name,
  command: 'corosync-cfgtool -R',
  async run() {
    const [digest, ...digests] = await Promise.all(
      [first, ...others].map((host) => host.shell(`digest ${CONF}`, STEP_MS)),
    );
    const different = others.filter((_, index) => digests[index] !== digest).map(({ name }) => name);
    if (different.length > 0)
      throw new Error(`corosync.conf on ${listed(different)} differs from the copy on ${first.name}.`);
    await first.shell('limited 25 corosync-cfgtool -R 2>&1', STEP_MS);
  },
});

export const restoreSettingsStep = (member: TrialHost, before: readonly Setting[]): HostAction => ({
  id: 'restore-settings',
  title: 'Restore the cluster settings that crmsh has changed',
  where: member.name,
  command: null,
  async run({ log }) {
    const changes = findChanges(readSettings(await queryCib(member)), before);
    if (changes.length === 0) return;
    log(describeChanges(changes));
    await member.shell(changes.map((change) => `limited 30 ${toCommand(change)} 2>&1`).join(' &&\n'), STEP_MS);
  },
});
