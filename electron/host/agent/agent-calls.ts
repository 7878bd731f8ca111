/** The calls that an agent answers: the list in its greeting, or that of its release. Pure. */
import type { AgentApi, AgentHello, NodeReport } from '../../../agent/rpc/api.ts';

/** agent/rpc/api.ts of release 8b31de8. */
const FIRST_RELEASE: readonly (keyof AgentApi)[] = [
  'hello',
  'watch',
  'events',
  'readConf',
  'planConf',
  'applyConf',
  'confirmConf',
  'revertConf',
  'expectVotes',
  'restartEngine',
  'installLocalConf',
  'publishLocalConf',
  'planMove',
  'moveEngine',
  'planQDevice',
  'greetQDevice',
  'addQDevice',
  'removeQDevice',
  'planLiveChange',
  'changeLive',
  'confHistory',
  'list',
  'read',
  'writeFile',
  'removeFile',
  'renameFile',
  'makeFolder',
  'fileHistory',
  'fileVersion',
  'createCluster',
  'preflightJoin',
  'preflightAdd',
  'addNode',
  'undoAddNode',
  'belongings',
  'planArrival',
  'planRemoval',
  'removeNode',
  'standAlone',
  'dissolveCluster',
  'probeNetwork',
  'probeReports',
  'installCorosync',
  'joinCluster',
  'cancel',
];

/** The same of release 4ab355c8, the last one whose greeting has no list. */
const SECOND_RELEASE: readonly (keyof AgentApi)[] = [
  ...FIRST_RELEASE,
  'listPage',
  'guests',
  'guestMaterial',
  'changeGuest',
  'firewall',
  'applyFirewall',
  'confirmFirewall',
  'undoFirewall',
  'reaches',
  'tasks',
  'haState',
  'planHa',
  'addToHa',
  'removeFromHa',
  'setHaRule',
  'standbyHa',
  'pauseHa',
];

/**
 * The version of an agent does not tell the two releases apart: both are 0.1.0 with a hash of the build. Every report of the second
 * has `guestsWaiting`, and none of the first. Without a report, only the calls of both count.
 */
export function callsOf(
  { calls }: Pick<AgentHello, 'calls'>,
  report: Pick<NodeReport, 'guestsWaiting'> | null,
): readonly string[] {
  if (Array.isArray(calls)) return calls;
  return report?.guestsWaiting === undefined ? FIRST_RELEASE : SECOND_RELEASE;
}
