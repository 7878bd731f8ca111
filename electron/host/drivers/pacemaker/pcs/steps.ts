/** Steps that several procedures for pcs have. */
import { messageOf } from '../../../../../agent/core/result.ts';
import { withFullStop } from '../../../../../agent/core/typography.ts';
import { PCS_SHELL, STACK_SHELL } from '../../../node-scripts/scripts.ts';
import { commandStep, type HostAction } from '../../adopted/membership/procedure.ts';
import { restoreOnSurvivors } from '../../adopted/membership/survivors.ts';
import type { TrialHost } from '../../adopted/trial/trial-host.ts';

/** pcs sends up to twenty requests in a row, and waits 60 s for each. */
export const PCS_MS = 600_000;

export const CONF_FILE = '/etc/corosync/corosync.conf';

const listHosts = (hosts: readonly TrialHost[]): string => hosts.map(({ name }) => name).join(', ');

/** Lets every task end before it rejects, so that no command still runs when the rollback begins. */
export async function runAll<T>(tasks: readonly Promise<T>[]): Promise<T[]> {
  const results = await Promise.allSettled(tasks);
  const failures = results.flatMap((result) => (result.status === 'rejected' ? messageOf(result.reason) : []));
  if (failures.length > 0) throw new Error(failures.join('\n'));
  return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
}

type Command = Parameters<typeof commandStep>[1];

/** One step that runs the same command on several hosts at once. */
export const commandOnEach = (hosts: readonly TrialHost[], command: Command): HostAction => ({
  id: command.id,
  title: command.title,
  command: command.command,
  where: listHosts(hosts),
  run: (context) => runAll(hosts.map((host) => commandStep(host, command).run(context))),
});

/** Shows `command`, and runs `script`, which does the same with more checks. It can call the functions of pcs.sh and stack.sh. */
export const scriptOnEach = (
  hosts: readonly TrialHost[],
  { script, ...shown }: Command & { script: string },
): HostAction => ({
  ...commandOnEach(hosts, { ...shown, command: `${STACK_SHELL}\n${PCS_SHELL}\n${script}` }),
  command: shown.command,
});

/** Adds what to do to the error of a step. */
export const withAdvice = (action: HostAction, advice: string): HostAction => ({
  ...action,
  run: (context) =>
    action.run(context).catch((error: unknown) => {
      throw new Error(`${withFullStop(messageOf(error))} ${advice}`, { cause: error });
    }),
});

/**
 * Writes this corosync.conf to all hosts, and reloads it from the first. It does not use pcs, because the failure may be that of
 * a pcsd, and pcs would not bring the comments back.
 */
export const restoreConf = (hosts: readonly TrialHost[], text: string): Promise<void> =>
  restoreOnSurvivors(hosts, async (survivors) => {
    const results = await runAll(
      survivors.map((host) =>
        host.shell(`${PCS_SHELL}\nrestore_corosync_conf ${Buffer.byteLength(text)}`, 60_000, text),
      ),
    );
    if (results.includes('changed')) await survivors[0].shell('limited 60 corosync-cfgtool -R 2>&1', 90_000);
  });

export async function readConf([host]: readonly TrialHost[]): Promise<string> {
  if (host === undefined) throw new Error('No node is responding.');
  return `${await host.shell(`cat ${CONF_FILE}`, 30_000)}\n`;
}
