/** A login with a monitoring key. sshd answers every command with a capture, so the connection can do nothing else. */
import { MONITORING_KEY_READS } from '../../../agent/core/guard/monitoring-key.ts';
import type { Executed } from './command.ts';

/** The first line of each answer. Scripts that earlier releases have installed on nodes print it too. */
export const MONITORING_BANNER = 'ringmaster monitoring key';

export const isMonitoringAnswer = ({ stdout }: Executed): boolean => stdout.startsWith(`${MONITORING_BANNER}\n`);

const refuse = (): Promise<never> => Promise.reject(new Error(MONITORING_KEY_READS));

/** `first`: the answer that has shown the kind of the key. It serves as the first capture, because each takes seconds. */
export function readCapturesOnly(first: Executed, ask: () => Promise<Executed>) {
  const unread = [first];
  return {
    exec: refuse,
    open: refuse,
    terminal: refuse,
    readCapture: async (): Promise<string> => {
      const { code, stderr, stdout } = unread.pop() ?? (await ask());
      if (code !== 0) throw new Error(stderr.trim() || `The capture script ended with ${code}.`);
      return stdout;
    },
  };
}
