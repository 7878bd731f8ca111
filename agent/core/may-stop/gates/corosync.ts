/** The node rejoins with the Corosync that it starts next: one that is installed already, or one that its update would bring. */
import type { CorosyncBuild } from '../../conf/builds.ts';
import { findUpgradeObstacle, MOVE_FIRST } from '../../conf/upgrade.ts';
import { BUILDS_SHELL, PENDING_SHELL, readBuilds, readPending } from '../../updates/corosync-builds.ts';
import { prevents } from '../reasons.ts';
import { wholeOutput, type AskedNode, type Gate } from './gate.ts';

const CONF_MARK = 'conf-follows';

/** The package may also be installed beside the bundled engine, which does not use it. */
const RUNNING_SHELL = `pidof corosync >/dev/null 2>&1 || exit 0
(${BUILDS_SHELL}) 2>/dev/null
echo ${CONF_MARK}
cat "$RINGMASTER_ROOT/etc/corosync/corosync.conf" 2>/dev/null
exit 0`;

/** Null unless Corosync runs on the node. */
async function askRunning(node: AskedNode) {
  const [versions = '', conf = ''] = (await wholeOutput(node, RUNNING_SHELL)).split(`${CONF_MARK}\n`);
  const builds = readBuilds(versions);
  return builds && { conf, installed: builds.installed, running: builds.replaced ?? builds.installed };
}

function describeObstacle(conf: string, running: CorosyncBuild, next: CorosyncBuild): string | null {
  const obstacle = next === running ? null : findUpgradeObstacle(conf, [running], next);
  return obstacle && `${obstacle.message} See line ${obstacle.line} of corosync.conf.`;
}

interface Update {
  /** The version of the package; null when none is pending. */
  readonly version: string | null;
  /** Sentences on why the node would not rejoin with it. */
  readonly obstacle: string | null;
}

/** Null where Corosync does not run. */
export async function askCorosyncUpdate(node: AskedNode): Promise<Update | null> {
  const present = await askRunning(node);
  if (present === null) return null;
  const pending = readPending(await wholeOutput(node, PENDING_SHELL));
  return {
    version: pending?.version ?? null,
    obstacle: pending && describeObstacle(present.conf, present.running, pending),
  };
}

export const corosyncUpdate: Gate<Update | null> = {
  before: 'update',
  unknown: (name) => `It is unknown whether ${name} would rejoin after an update of Corosync`,
  ask: ({ node }) => askCorosyncUpdate(node),

  judge: (update, { name }) => {
    if (!update?.obstacle) return [];
    const message = `${name} would not rejoin the cluster after the update. ${update.obstacle}`;
    const remedy = `${MOVE_FIRST} To install only the other updates, hold the corosync package on all nodes.`;
    return [{ ...prevents('corosync', 'the new Corosync would not rejoin', message, remedy), ends: 'never' }];
  },
};

export const corosyncRestart: Gate<string | null> = {
  before: 'stop',
  unknown: (name) => `It is unknown whether ${name} would rejoin with its installed Corosync`,

  ask: async ({ node }) => {
    const present = await askRunning(node);
    return present && describeObstacle(present.conf, present.running, present.installed);
  },

  judge: (obstacle, { name }) => {
    if (obstacle === null) return [];
    const message = `${name} would not rejoin the cluster, because another Corosync is installed than the one that runs. ${obstacle}`;
    return [{ ...prevents('corosync', 'it would not rejoin', message, MOVE_FIRST), ends: 'never' }];
  },
};
