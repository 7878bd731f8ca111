/** Combines the status of Pacemaker with its configuration, for the HA page and our agent. Pure. */
import { fenceDevices, fencingKind, isDevice, nameOfResource, guestOf, type Configuration } from './configuration.ts';
import type { HaResource, HaState } from './ha-state.ts';
import { listPossibleNodes, readSummary } from './status.ts';

export type SeenState = Pick<HaState, 'isPaused' | 'isQuorate' | 'nodes' | 'resources' | 'rules' | 'fencing'>;

export function readMonitor(text: string, configuration: Configuration): SeenState {
  const { failures, isPaused, isQuorate, nodes, resets, resources } = readSummary(text);
  const seen = new Map(resources.map((resource) => [resource.id, resource]));
  const devices = fenceDevices(configuration).map((device) => ({
    ...device,
    runsOn: seen.get(device.id)?.nodes[0] ?? null,
  }));
  return {
    isPaused,
    isQuorate,
    nodes: nodes.map(({ name, state }) => ({ name, state })),
    resources: configuration.primitives
      .filter((one) => !isDevice(one))
      .map((primitive): HaResource => {
        const found = seen.get(primitive.id);
        const { isManaged = true, isWanted = true, lostOn = [], promotedOn = [], state = 'stopped' } = found ?? {};
        const isLost = state === 'stopped' && lostOn.length > 0;
        const own = failures.filter(({ resource }) => resource === primitive.id).map(({ failure }) => failure);
        return {
          id: primitive.id,
          name: nameOfResource(primitive),
          vmid: guestOf(primitive)?.vmid ?? null,
          group: primitive.group,
          nodes: found === undefined ? [] : listPossibleNodes(found),
          ...(promotedOn.length > 0 && { promotedOn }),
          ...(isLost && { doubt: 'unknown' }),
          isManaged,
          isWanted,
          state: isLost ? 'running' : state === 'stopped' && isWanted && own.length > 0 ? 'failed' : state,
          onlyOn:
            configuration.rules.find(
              ({ kind, resources: [id] }) => kind === 'only' && (id === primitive.id || id === primitive.group),
            )?.nodes ?? null,
          failures: own,
        };
      }),
    rules: configuration.rules,
    fencing: { kind: fencingKind(configuration), devices, resets },
  };
}

export const hasError = ({ failures, state }: HaResource): boolean =>
  failures.length > 0 || state === 'failed' || state === 'blocked';

/** A failure that has happened since does not count: Pacemaker may have tried again already. */
export const isCleared = (before: HaResource, now: HaResource): boolean =>
  !before.failures.some((one) => now.failures.some(({ atMs, node }) => node === one.node && atMs === one.atMs));

/** Says what follows after the failures of a resource were cleared. */
export function clearedWords({ failures: [again], isManaged, isWanted, name }: HaResource, isPaused: boolean): string {
  const cleared = `The error state of ${name} is cleared`;
  if (again !== undefined)
    return `${cleared}, but ${again.operation} has failed again on ${again.node}: ${again.reason}`;
  if (isPaused || !isManaged)
    return `${cleared}. HA is not currently managing the resource and will not start or stop it.`;
  return `${cleared}. ${isWanted ? 'HA starts it if it is not running.' : 'It remains stopped until you start it.'}`;
}
