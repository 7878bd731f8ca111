/** Ceph can do without the node's daemons. */
import { cephMayStop, mayRunCeph, type StoppingDaemons } from '../../ceph/gates.ts';
import type { CephAnswer } from '../../ceph/script.ts';
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import { costs, fact, prevents } from '../reasons.ts';
import type { Gate, GateFinding } from './gate.ts';

/** With these flags Ceph does not notice a stopped OSD, does not take it back, or serves nobody. */
const NEVER = /^(nodown|noup|pause(rd|wr)?|full)$/;

function flagFinding({ flag, on }: StoppingDaemons['flags'][number]): GateFinding {
  const message = `Ceph has the ${flag} flag set${on === null ? '' : ` on ${on}`}, which interferes with restarting an OSD.`;
  const name = flag.replace(/^pause..$/, 'pause');
  const remedy = {
    text: 'Clear the flag.',
    commands: [`ceph osd ${on === null ? `unset ${quote(name)}` : `unset-group ${quote(name)} ${quote(on)}`}`],
  };
  return NEVER.test(flag)
    ? prevents('ceph', `Ceph has ${flag} set`, message, remedy)
    : { ...costs('ceph', `Ceph has ${flag} set`, message, remedy), key: `ceph-flag:${flag}` };
}

export const ceph: Gate<CephAnswer<StoppingDaemons>> = {
  before: 'stop',
  outlivesRing: true,
  unknown: (name) => `Ceph's state on ${name} is unknown`,

  /** A node that cannot be asked counts as one with Ceph only if Ceph has daemons up that no other node has. */
  ask: async ({ node: { isInRing, shell }, others }) => {
    const isPossible = (): Promise<boolean> => mayRunCeph(others.map((one) => one.shell));
    // A login to a node that is off fails only after seconds.
    if (!isInRing) return (await isPossible()) ? cephMayStop(shell) : { kind: 'none' };
    const seen = { hasAnswered: false };
    const answer = await cephMayStop(async (script) => {
      const printed = await shell(script);
      seen.hasAnswered ||= printed.includes('\fdaemons');
      return printed;
    });
    return seen.hasAnswered || (await isPossible()) ? answer : { kind: 'none' };
  },

  judge: (answer) => {
    if (answer.kind === 'none') return [];
    if (answer.kind !== 'yes')
      return [
        prevents('ceph', answer.kind === 'no' ? 'Ceph needs the node' : "Ceph's state is unknown", answer.reason),
      ];
    const { degraded, errors, flags, running, uncleanGroups } = answer;
    const against = [
      ...flags.map(flagFinding),
      ...errors.map(({ code, message }) =>
        prevents('ceph', 'Ceph reports an error', `Ceph reports HEALTH_ERR: ${message} (${code}).`, {
          text: 'Fix the error, or mute it.',
          commands: [`ceph health mute ${quote(code)}`],
        }),
      ),
      ...(degraded === null ? [] : [{ ...costs('ceph', 'Ceph is not clean', degraded), progress: -uncleanGroups }]),
    ];
    if (against.some(({ severity }) => severity === 'error')) return against;
    const daemons = listed(running) || "the node's daemons, which are already down";
    return [...against, fact('ceph', `Ceph can run without ${daemons}.`)];
  },
};
