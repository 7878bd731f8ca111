/** Asks the nodes what the first step of a trial would refuse. Writes nothing on them. */
import type { Survey } from './survey.ts';
import { corosyncCheck, OTHER_TRIAL_CHECK } from './trial/trial-host.ts';

const ASK_MS = 20_000;

/** Rejects with the sentence with which the first step of a trial would end. */
export async function askCorosync({ nodes }: Pick<Survey, 'nodes'>, text: string): Promise<void> {
  // `cat` makes a pipe: the input of a command over SSH may be a socket, which cannot be opened by its name.
  const script = `give_up() { echo "$2"; exit "$1"; }\ncat | {\n${corosyncCheck('/dev/stdin')}\n}`;
  const running = nodes.filter(({ facts }) => facts.running.corosync);
  await Promise.all(running.map(({ host }) => host.shell(script, ASK_MS, text)));
}

/** Rejects while another change is on trial on a node. Resolves to a warning for each trial that has lost its rollback timer. */
export async function askOtherTrials({ nodes }: Pick<Survey, 'nodes'>): Promise<string[]> {
  const running = nodes.filter(({ facts }) => facts.running.corosync);
  const answers = await Promise.all(running.map(({ host }) => host.shell(OTHER_TRIAL_CHECK, ASK_MS)));
  return running.flatMap(({ name }, at) =>
    answers[at]?.endsWith('left') === true
      ? [
          `${name} has an earlier trial without a rollback timer. Apply starts that timer again, and refuses this change.`,
        ]
      : [],
  );
}
