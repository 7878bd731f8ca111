/** Puts one node into standby: high availability (HA) migrates what it runs there to other nodes, and lets it return afterwards. */
import { SEE_HEALTH } from '../../../../agent/core/conf/repair-advice.ts';
import { messageOf } from '../../../../agent/core/result.ts';
import type { Fleet } from '../../fleet/fleet.ts';
import type { ClusterDriver, StandbyNode } from '../driver.ts';
import { surveyCluster, type Survey } from './survey.ts';
import { untilSeen, type Progress } from './until-seen.ts';

const WITHIN_MS = 60_000;

/** The last line of a script is one of these words when it has changed nothing. */
export const ABSENT = 'absent';

export const SILENT = 'silent';

export const ALONE = 'alone';

export const NOT_OURS = 'not-ours';

/** Looks at how far the request has come. Null when there is nothing to wait for. */
export type Look = (() => Promise<Progress>) | null;

/** Hands the request to HA. */
type StandbyRequest = (fleet: Fleet, survey: Survey, node: StandbyNode, begins: boolean) => Promise<Look>;

/** The wait is an operation, because a migration may take long. `mode`: the name that the HA software has for standby. */
export const standbyThrough =
  (request: StandbyRequest, mode = 'standby'): ClusterDriver['standby'] =>
  async ({ fleet, operations }, clusterId, node, begins) => {
    const look = await request(fleet, await surveyCluster(fleet, clusterId), node, begins);
    if (look === null) return;
    // The request stands even if its result does not come, and the menu must offer to end it.
    if (begins) fleet.setStandby(node.hostId, true);
    const { hostId, name } = node;
    const plan = {
      kind: 'keep-running',
      title: begins ? `Put ${name} in ${mode}` : `Take ${name} out of ${mode}`,
      result: begins ? `HA is no longer running any resources on ${name}.` : `HA can place resources on ${name} again.`,
      cancellable: false,
      locks: [],
      clusterId,
    } as const;
    await new Promise<void>((resolve, reject) => {
      operations.start(plan, ({ step }) => {
        const shown = {
          id: 'seen',
          title: 'Wait until the HA status shows the change',
          command: null,
          where: name,
          hostId,
        } as const;
        const seen = untilSeen(look, ({ why }) => step({ ...shown, state: 'running', output: [why] })).then(
          () => step({ ...shown, state: 'done', output: [] }),
          (error: unknown) => {
            throw begins
              ? new Error(`${messageOf(error)} ${name} remains in ${mode} until you take it out of ${mode}.`, {
                  cause: error,
                })
              : error;
          },
        );
        seen.then(resolve, reject);
        return seen;
      });
    });
  };

/** Asks one node after the other until HA takes the request, and returns the lines. Null where HA runs on none of them. */
export async function requestOnAnyNode({ nodes }: Survey, node: StandbyNode, script: string): Promise<string[] | null> {
  // The node itself may be about to end, or not be back yet.
  const others = nodes.filter(({ nodeId }) => nodeId !== node.nodeId);
  const itself = nodes.filter(({ nodeId }) => nodeId === node.nodeId);
  const reasons: string[] = [];
  for (const { name, host } of [...others, ...itself]) {
    const lines = await host.shell(script, WITHIN_MS).then(
      (said) => said.split('\n'),
      (error: unknown) => void reasons.push(messageOf(error)),
    );
    const last = lines?.at(-1);
    if (last === ALONE)
      throw new Error(
        `No other node can run the resources on ${node.name}, so Pacemaker would stop them. Wait for another node, or put ${node.name} in standby with Pacemaker's own tools. ${SEE_HEALTH}`,
      );
    if (last === SILENT) reasons.push(`Pacemaker is not responding on ${name}.`);
    else if (lines !== undefined && last !== ABSENT) return lines;
  }
  if (reasons.length > 0) throw new Error(reasons.join(' '));
  return null;
}

export const haMigratesAway = (names: readonly string[], node: string): string =>
  `HA is migrating ${names.join(', ')} away from ${node}.`;

export const haLeftOn = (names: readonly string[], node: string): string =>
  `HA has not migrated ${names.join(', ')} away from ${node}.`;
