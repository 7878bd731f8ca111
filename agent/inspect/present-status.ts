/** The status of the engine without its last words, where it does not answer. */
import type { EngineStatus } from '../core/engine/engine.ts';
import type { HealthProblem } from '../core/health/node/reported.ts';

export function presentStatus(status: EngineStatus, trouble: HealthProblem | null): EngineStatus {
  if (trouble?.part !== 'engine') return status;
  const { members, quorum } = status;
  return {
    ...status,
    state: { kind: 'down', reason: trouble.reason },
    ringId: null,
    members: members.map((one) => ({ ...one, state: 'absent' })),
    links: [],
    quorum: { ...quorum, quorate: false, totalVotes: 0, flags: quorum.flags.filter((flag) => flag !== 'Quorate') },
  };
}
