/** Decides whether HA of Proxmox VE is disarmed for a repair, and says what happens where it cannot be. */
import { listed } from '../conf/named-node.ts';
import { isOrAre } from '../counted.ts';
import { quote } from '../shell-word.ts';
import type { ClusterEvidence } from './evidence.ts';
import { bootOf, isActive, isWatchdogArmed, isQuorate, UNITS } from './host.ts';
import { nodeNames, type Member } from './roster.ts';
import type { Findings } from './plan-types.ts';
import type { Restarts } from './restarts.ts';
import { stepOn, type Step } from './step.ts';

export interface Disarming extends Findings {
  readonly before: readonly Step[];
  readonly after: readonly Step[];
}

/** The manager finishes migrations and recoveries first, and a new manager waits 120 s for the lock of a dead one. */
const WAIT_UNTIL_CLOSED = `for _ in $(seq 200); do
  [ -d /run/watchdog-mux.active ] || exit 0
  sleep 1
done
echo 'The watchdog is still armed.'; exit 1`;

const isArmed = ({ node }: Member): boolean => isWatchdogArmed(node);

const describeResets = (names: readonly string[]): string =>
  `The HA watchdog is armed on ${listed(names)}, which ${isOrAre(names)} without quorum, so HA cannot be disarmed there. The watchdog resets a node about 60 s after it lost quorum, unless quorum returns first. A reset stops the guests on that node and interrupts the repair: start it again after the boot.`;

/** The fix of pmxcfs-local-ha has stopped these services. They start last, when every node is back in the cluster. */
function listHaStarts(members: readonly Member[]): Step[] {
  const local = members.filter(({ node }) => node.isLocalMode);
  const start = (service: 'ha-crm' | 'ha-lrm', some: readonly Member[]): Step[] =>
    some
      .filter(({ node }) => isActive(node, service) === false && bootOf(node, service) === 'enabled')
      .map((member) =>
        stepOn(
          member,
          { kind: 'start', service },
          `Start ${UNITS[service]}`,
          `systemctl start ${quote(UNITS[service])}`,
        ),
      );
  return local.length === 0 ? [] : [...start('ha-crm', members), ...start('ha-lrm', local)];
}

export function planDisarming(
  members: readonly Member[],
  { starting }: Restarts,
  { disarming }: ClusterEvidence,
): Disarming {
  // In local mode, the lock of HA does not depend on the quorum.
  const doomed = nodeNames(
    members.filter(({ node }) => isWatchdogArmed(node) && !isQuorate(node) && !node.isLocalMode),
  );
  const warnings = doomed.length === 0 ? [] : [describeResets(doomed)];
  const held = starting.filter(({ node }) => isQuorate(node));
  const [first] = held;
  const starts = listHaStarts(members);
  if (disarming === null || first === undefined || !held.some(isArmed)) return { before: [], after: starts, warnings };
  const runners = disarming.isPerNode ? held : [first];
  const on = (some: readonly Member[], command: string) =>
    some.map(({ name, node }) => ({ where: name, hostId: node.id, command }));
  const step = { where: listed(nodeNames(runners)), hostId: first.node.id, input: null };
  return {
    before: [
      {
        ...step,
        title: 'Disarm HA',
        command: disarming.disarm,
        action: { kind: 'disarm-ha', hostIds: held.map(({ node }) => node.id) },
        // Each command ends on all nodes before the next begins.
        parts: [
          ...disarming.disarm.split('; ').flatMap((command) => on(runners, command)),
          ...on(held, WAIT_UNTIL_CLOSED),
        ],
      },
    ],
    after: [
      ...starts,
      {
        ...step,
        title: 'Arm HA again',
        command: disarming.arm,
        action: { kind: 'arm-ha' },
        parts: on(runners, disarming.arm),
      },
    ],
    warnings: [
      `HA is disarmed while Corosync restarts, and the guests keep running. ${disarming.warning}`,
      ...warnings,
    ],
  };
}
