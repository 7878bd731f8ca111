/** The sixth check: each node would come back after a reboot. Its files, its host name and its units answer it. */
import { namesOf } from '../cluster/hosts.ts';
import { answerFor, type Probe } from './check.ts';
import type { Observation } from '../observation/observation.ts';

/** The faults in faults/conf-files.ts, keys.ts and services.ts read these facts. Our agent checks its own node. */
const isVerified = ({ agent, diskConf, keyDigest, units }: Observation): boolean =>
  agent.state === 'known' || [diskConf, keyDigest, units].every(({ state }) => state !== 'unreadable');

export const probeReboot: Probe = ({ nodes }) => {
  const { known = [], unknown = [] } = Object.groupBy(nodes, ({ host }) =>
    host?.isLive === true && isVerified(host.observation) ? 'known' : 'unknown',
  );
  return [...answerFor('reboot', 'yes', namesOf(known)), ...answerFor('reboot', 'unknown', namesOf(unknown))];
};
