/** Writes numbers to a file below /etc/pve on a host. Records on this machine which writes were acknowledged. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Host } from '../lab/host.ts';

export interface Writer {
  /** Its file `last` holds the newest number. */
  readonly folder: string;
  /** The newest number whose write has returned. */
  acknowledged(): number;
  /** Resolves to the error of the first failed write; null without one, and when the host lost its power. */
  stop(): Promise<string | null>;
}

export async function beginWriter(host: Host, name: string): Promise<Writer> {
  const folder = `/etc/pve/${name}`;
  await host.run(`mkdir ${folder}`);
  const [program, ...args] = host.command(
    `i=1; while echo $i > ${folder}/last; do echo $i; i=$((i + 1)); sleep 0.02; done; echo failed`,
  );
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const closed = once(child, 'close');
  let last = 0;
  let rest = '';
  let failed = false;
  let said = '';
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    const lines = (rest + text).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      if (line === 'failed') failed = true;
      else last = Number(line);
    }
  });
  child.stderr.setEncoding('utf8').on('data', (text: string) => (said += text));
  return {
    folder,
    acknowledged: () => last,
    stop: async () => {
      child.kill();
      await closed;
      return failed ? said : null;
    },
  };
}
