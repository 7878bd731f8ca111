/** Makes an episode of the resources that have failed on a node, under Pacemaker or the HA of Proxmox VE. */
import type { Entry } from '../log-file.ts';
import type { Timeline } from '../timeline/timeline.ts';
import { listed } from '../../conf/named-node.ts';
import { episodeOf, hasLines, runsOf, type Episode, type Reason } from './episode.ts';
import { withTriggers } from './triggers.ts';

/** Failures with less time between them are one episode. */
const GAP_MS = 300_000;

export function resourceFailures(timeline: Timeline, isFree: (line: Entry) => boolean): Episode[] {
  const told = new Set<string>();
  const lines = timeline.all('resource').flatMap((line) => {
    const on = timeline.nameOf(line.sign.on ?? line.node);
    const key = `${on} ${line.sign.name} ${line.sign.action}`;
    const isOld = line.sign.isRecalled && told.has(key);
    told.add(key);
    // The executor does not name the node, and the node's name need not be that of its host.
    const isRepeated =
      line.sign.on === null &&
      timeline
        .find('resource', line.node, line.timeMs, line.timeMs + 2_000)
        .some(({ sign }) => sign.on !== null && !sign.isRecalled && sign.name === line.sign.name);
    return isOld || isRepeated || !isFree({ ...line, node: on }) ? [] : line;
  });
  return runsOf(lines, GAP_MS, (line) => timeline.nameOf(line.sign.on ?? line.node)).map(
    ({ node, beginMs, endMs, lines: all }) => {
      // The line on a ban may name the clone of the resource, and does not say what has failed.
      const actions = all.filter(({ sign }) => sign.action !== '');
      const own = hasLines(actions) ? actions : all;
      const stops = own.filter(({ sign }) => sign.action === 'stop');
      const worst = hasLines(stops) ? stops : own;
      const { action, name, result } = (worst.find(({ sign }) => sign.result !== '') ?? worst[0]).sign;
      const [said] = timeline
        .find('agent-error', node, beginMs - 60_000, endMs + 1_000)
        .filter(({ sign }) => sign.name === name);
      const isTimeout = /time/i.test(result);
      const names = [...new Set(own.map(({ sign }) => sign.name))];
      const isOfProxmox = own[0].program.startsWith('pve-ha');
      const reason: Reason = {
        causes: ['resource-failure'],
        text: isOfProxmox
          ? `HA could not ${action} it`
          : action === ''
            ? `Pacemaker no longer runs ${names.length > 1 ? 'them' : 'it'} there, because the fail count has reached the limit (migration-threshold)`
            : `Pacemaker ${own.every(({ sign }) => sign.isRecalled) ? 'had recorded' : 'logged'} that the ${action} of ${name} ${result === '' ? 'failed' : `ended with "${result}"`}${said === undefined ? '' : `, and its agent reported "${said.sign.why}"`}`,
        remedy: isOfProxmox
          ? `The task log on ${node} shows the cause. If HA has put the guest into the error state, disable the HA resource and enable it again.`
          : `${isTimeout ? `Find out what delayed the ${action} on ${node}, such as load or storage, and set a suitable timeout.` : `The resource agent’s log on ${node} shows the cause.`}${action === 'stop' ? ' Pacemaker responds to a failed stop with fencing, or blocks the resource.' : ''} Clear the failure afterwards with crm_resource --cleanup.`,
        evidence: said === undefined ? own : [...own, said],
      };
      const effect = `${listed(names.length > 3 ? [`${names.length} resources`] : names)} failed on ${node}`;
      const episode = episodeOf([node], { beginMs, endMs }, effect, reason);
      return isTimeout ? withTriggers(timeline, episode) : episode;
    },
  );
}
