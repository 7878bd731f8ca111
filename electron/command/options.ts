/** The options that all subcommands share. None takes a secret, because every user sees the arguments of a process. */
import { InvalidArgumentError, type Command } from 'commander';
import { quoteAll } from '../../agent/core/shell-word.ts';

export interface LoginOptions {
  readonly user?: string;
  readonly identity?: string;
  readonly jump?: string;
  readonly hostKey?: readonly string[];
  readonly settings?: string;
  /** Seconds. */
  readonly timeout: number;
}

/** Icinga and Nagios end a plugin after 60 seconds. */
const TIMEOUT_S = 50;

export const repeated = (value: string, earlier: readonly string[] = []): string[] => [...earlier, value];

export const secondsFrom =
  (least: number, most: number) =>
  (text: string): number => {
    if (/^\d+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
    throw new InvalidArgumentError(`Enter a whole number of seconds from ${least} to ${most}.`);
  };

/** Another `ringmaster` command with the same login and settings, ready to paste. */
export function formatCommand(words: readonly string[], { identity, jump, settings, user }: LoginOptions): string {
  const given = Object.entries({ user, identity, jump, settings });
  return quoteAll(['ringmaster', ...words, ...given.flatMap(([name, value]) => (value ? [`--${name}`, value] : []))]);
}

const TARGETS = `A target is [USER@]HOST[:PORT], a host of ~/.ssh/config, or the name of a host, node or cluster that the app
has saved. One node is enough: the others are found from it.`;

export const withLoginOptions = (command: Command, exitCodes: string): Command =>
  command
    .option('-l, --user <name>', 'log in as this user (default: from ~/.ssh/config, else root)')
    .option('-i, --identity <file>', 'log in with this private key')
    .option('-J, --jump <hosts>', 'connect through these jump hosts')
    .option('--host-key <fingerprint>', 'trust and save the unknown host key SHA256:... (repeatable)', repeated)
    .option('--settings <directory>', "use these settings instead of the app's")
    .option('-t, --timeout <seconds>', 'stop reading the cluster after this time', secondsFrom(1, 3600), TIMEOUT_S)
    .addHelpText('after', `\n${TARGETS}\n\nExit codes: ${exitCodes}`);
