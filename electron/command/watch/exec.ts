/** Runs the command of `watch --exec` for each notification. */
import { once } from 'node:events';
import { finished } from 'node:stream/promises';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import { failureOf } from '../../../agent/os/run-program.ts';
import { within, withinOr } from '../../../agent/os/wait.ts';
import { startUserCommand } from '../../host/user-command.ts';
import { nameOf } from '../report.ts';
import { DELIVERY_MS, Receiver, type Notification } from './receiver.ts';
import { shorten } from './webhook-request.ts';

/** A longer variable would keep the command from starting: Windows takes 32767 UTF-16 units, and Linux 128 KiB. */
const MAX_VARIABLE = 16_000;
const MAX_STDERR = 2000;
/** A job that the command has left in the background may keep the pipe open. */
const LAST_WORDS_MS = 200;

/** The words of the cluster reach the command only as data: in variables, and on its standard input. */
async function run(command: string, notification: Notification): Promise<void> {
  const { child, end } = startUserCommand('sh', command, {
    RINGMASTER_EVENT: notification.event,
    RINGMASTER_STATE: notification.state,
    RINGMASTER_CLUSTER: shorten(visibleLine(nameOf(notification)), MAX_VARIABLE),
    RINGMASTER_TEXT: shorten(notification.text, MAX_VARIABLE),
  });
  // Without a listener, a failed start would end this process.
  child.on('error', () => undefined);
  let stderr = '';
  child.stdout.resume();
  child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr = (stderr + text).slice(-MAX_STDERR)));
  // The command need not read its input.
  child.stdin.on('error', () => undefined).end(`${JSON.stringify(notification)}\n`);
  await within(once(child, 'exit'), DELIVERY_MS, `it has not ended within ${DELIVERY_MS / 1000} s`).catch(
    (error: unknown) => {
      end();
      throw error;
    },
  );
  if (child.exitCode === 0) return;
  await withinOr(finished(child.stderr), LAST_WORDS_MS, undefined);
  throw failureOf('sh', { code: child.exitCode, stderr });
}

export const openCommand = (command: string): Receiver =>
  new Receiver('The command of --exec', (notification) => run(command, notification));
