/** Reads how a person types the fencing: watchdog, or an agent with its options. Pure. */
import { err, ok, type Result } from '../../core/result.ts';
import type { FencingRequest } from './ha-requests.ts';

/**
 * Reads the words after `--fence`: `watchdog`, `softdog`, or a fence agent with its options, as in `fence_ipmilan username=admin
 * pve1:ip=10.0.0.11`. An option that begins with a node's name applies to that node alone.
 */
export function readFencing(words: readonly string[]): Result<FencingRequest, string> {
  const [agent = '', ...pairs] = words;
  if (agent === 'watchdog' || agent === 'softdog') return readWatchdog(pairs, agent === 'softdog');
  if (!/^fence_[a-z0-9_]+$/.test(agent))
    return err(`"${agent}" is neither watchdog, softdog nor an agent such as fence_ipmilan`);
  const options: Record<string, string> = {};
  const nodeOptions = new Map<string, Record<string, string>>();
  for (const pair of pairs) {
    const [, node, name, value = ''] = /^(?:([A-Za-z0-9][A-Za-z0-9.-]*):)?([a-z][a-z0-9_-]*)=(.*)$/s.exec(pair) ?? [];
    if (name === undefined)
      return err(`"${pair}" is not a valid option: use NAME=VALUE, or pve1:NAME=VALUE for one node`);
    if (OURS.includes(name)) return err(`${name} is set automatically, because each fence device controls one node`);
    const own = node === undefined ? options : (nodeOptions.get(node) ?? {});
    if (node !== undefined) nodeOptions.set(node, own);
    if (Object.hasOwn(own, name)) return err(`${pair.slice(0, pair.indexOf('='))} is given twice`);
    own[name] = value;
  }
  return ok({ kind: 'agent', agent, options, nodeOptions: Object.fromEntries(nodeOptions) });
}

function readWatchdog([first, ...more]: readonly string[], softdog: boolean): Result<FencingRequest, string> {
  const request = { kind: 'watchdog', ...(softdog && { softdog }) } as const;
  if (first === undefined) return ok(request);
  const seconds = /^timeout=([1-9][0-9]{0,2})$/.exec(first)?.[1];
  return seconds === undefined || more.length > 0
    ? err(`a watchdog accepts only timeout=SECONDS (1 to 999), not ${seconds === undefined ? first : more.join(' ')}`)
    : ok({ ...request, timeoutS: Number(seconds) });
}

const OURS = ['action', 'pcmk_host_list', 'pcmk_host_check', 'pcmk_host_map'];
