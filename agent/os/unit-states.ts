/** Reads the state of systemd units with one call of systemctl, and repeats that answer while no unit starts or stops. */
import { statSync } from 'node:fs';
import { ACTIVATING } from '../core/health/node/facts.ts';
import { monotonicMs } from './monotonic.ts';
import type { ServiceState } from './supervisor-control.ts';

type Properties = ReadonlyMap<string, string>;

/** systemd keeps a link here for each unit that is not inactive, so the directory changes at every start and stop. */
const INVOCATIONS = '/run/systemd/units';
const PROPERTIES = '--property=ActiveState,SubState,MainPID,NRestarts,Result,ConditionResult';

const readSign = (): bigint | undefined => statSync(INVOCATIONS, { bigint: true, throwIfNoEntry: false })?.mtimeNs;

/** These states end without a change of the directory. */
const isInTransition = (unit: Properties): boolean => unit.get('ActiveState')?.endsWith('ing') === true;

const parseBlock = (block: string): Properties =>
  new Map(block.split('\n').map((line) => line.split(/=(.*)/s, 2) as [string, string]));

/** The returned function gives the properties of each unit in order, and rejects when systemctl fails. */
export function createUnitReader(
  systemctl: (...args: string[]) => Promise<string>,
  sign: () => unknown = readSign,
): (units: readonly string[], maxAgeMs: number) => Promise<Properties[]> {
  let last: { readonly key: string; readonly sign: unknown; readonly atMs: number; found: Properties[] } | null = null;
  return async (units, maxAgeMs) => {
    const now = { key: units.join(), sign: sign(), atMs: monotonicMs() };
    if (last?.key === now.key && last.sign === now.sign && now.atMs - last.atMs < maxAgeMs) return last.found;
    const found = (await systemctl('show', ...units, PROPERTIES)).trim().split('\n\n').map(parseBlock);
    if (found.length !== units.length) throw new Error(`systemctl show did not report all of ${units.join(' ')}`);
    last = now.sign === undefined || found.some(isInTransition) ? null : { ...now, found };
    return found;
  };
}

export function toServiceState(name: ServiceState['name'], unit: string, property: Properties): ServiceState {
  const active = property.get('ActiveState');
  const restarts = Number(property.get('NRestarts') ?? 0);
  const pid = Number(property.get('MainPID') ?? 0);
  if (active === 'active' || active === 'reloading')
    return { name, state: 'running', pid: pid > 0 ? pid : null, restarts, reason: null };
  if (active !== 'failed' && property.get('SubState') !== 'auto-restart') {
    const reason =
      active === 'activating' ? ACTIVATING : property.get('ConditionResult') === 'no' ? 'not configured' : null;
    return { name, state: 'stopped', pid: null, restarts, reason };
  }
  const reason = `${unit} failed: ${property.get('Result') ?? 'unknown'}; see journalctl -u ${unit}`;
  return { name, state: 'failed', pid: null, restarts, reason };
}
