/** The fixes for Pacemaker's resources and nodes. They use pcs where the cluster has it, and otherwise Pacemaker's own tools. Pure. */
import { listed } from '../../conf/named-node.ts';
import { quote } from '../../shell-word.ts';
import type { Facts } from '../cluster/facts.ts';
import { findPacemaker, type PacemakerCluster } from '../cluster/pacemaker.ts';
import type { FixStep, Remedy } from '../finding.ts';
import type { Switch } from '../observation/pacemaker-settings.ts';
import { ofResources, withId } from '../pacemaker/lookup.ts';
import { OPT_IN, type Obstacle } from '../pacemaker/why-stopped.ts';
import { referredToBy, type Workload } from '../pacemaker/workloads.ts';
import { distinct, listSome, pointToLog, SHOW_SCORES, SHOW_STATUS } from './pacemaker-words.ts';

/** Builds a step that any node of the cluster can run. */
export const clusterStep = (cluster: PacemakerCluster, title: string, pcs: string, plain: string): FixStep => ({
  node: cluster.runner,
  title,
  command: cluster.usesPcs ? pcs : plain,
});

export const cleanUp = (cluster: PacemakerCluster, ids: readonly string[], kind = 'resource'): FixStep[] =>
  distinct(ids).map((id) =>
    clusterStep(
      cluster,
      `Clear the failures of ${id}`,
      `pcs ${kind} cleanup ${quote(id)}`,
      `crm_resource --cleanup --resource ${quote(id)}`,
    ),
  );

export const refresh = (cluster: PacemakerCluster, id: string): FixStep =>
  clusterStep(
    cluster,
    `Detect the current state of ${id}`,
    `pcs resource refresh ${quote(id)}`,
    `crm_resource --refresh --resource ${quote(id)}`,
  );

const waitForIdle = ({ runner }: PacemakerCluster): FixStep => ({
  node: runner,
  title: 'Wait until Pacemaker has finished',
  command: 'crm_resource --wait --timeout 120s',
});

export const retryResource = (cluster: PacemakerCluster, id: string): Remedy => ({
  text: `Fix the cause of the failure.${pointToLog(cluster, [id])} Pacemaker tries again when the failures are cleared.`,
  command: SHOW_STATUS,
  steps: cleanUp(cluster, [id]),
});

export const setProperty = (cluster: PacemakerCluster, title: string, name: string, value: boolean): FixStep =>
  clusterStep(
    cluster,
    title,
    `pcs property set ${quote(name)}=${value}`,
    `crm_attribute --name ${quote(name)} --update ${value}`,
  );

/** Without --force, crm_resource looks for the attribute in the clone or its member instead. */
export function removeMeta(cluster: PacemakerCluster, owner: string, name: string, isBundle = false): FixStep {
  const plain = `crm_resource --resource ${quote(owner)} --meta --delete-parameter ${quote(name)} --force`;
  const pcs = isBundle ? plain : `pcs resource meta ${quote(owner)} ${quote(name)}=`;
  return clusterStep(cluster, `Remove the meta attribute ${name} from ${owner}`, pcs, plain);
}

/** The nearest value of an attribute applies, so the step must remove it from the element that sets it. */
function removeSwitch(cluster: PacemakerCluster, { name, owner, scope }: Switch): FixStep {
  const id = quote(owner);
  if (scope === 'defaults') {
    const command = `crm_attribute --type rsc_defaults --name ${name} --delete`;
    return clusterStep(cluster, `Remove ${name} from the resource defaults`, command, command);
  }
  if (scope === 'resource' || scope === 'bundle') return removeMeta(cluster, owner, name, scope === 'bundle');
  const isTransient = scope === 'transient';
  const plain = `crm_attribute --node ${id} --name ${name}${isTransient ? ' --lifetime reboot' : ''} --delete`;
  return clusterStep(cluster, `Take ${owner} out of ${name}`, isTransient ? plain : `pcs node un${name} ${id}`, plain);
}

/** Returns no steps for a standby that the app has set, because only the app ends all of it. */
export function resumeNode(cluster: PacemakerCluster, node: string, only?: Switch['name']): FixStep[] {
  const own = (cluster.cib?.options.switches ?? []).filter(
    ({ name, owner, scope }) =>
      owner === node && name === (only ?? name) && (scope === 'node' || scope === 'transient'),
  );
  const isOurs = own.some(({ name }) => name === 'standby') && cluster.hasOwnStandby(node);
  return isOurs ? [] : own.map((found) => removeSwitch(cluster, found));
}

/** Lets a node run resources again. The steps reset a red health attribute, because Pacemaker has stopped the agent that would. */
export function readmitNode(cluster: PacemakerCluster, node: string): FixStep[] {
  const word = quote(node);
  if (cluster.status.excluded?.[node] === 'on-fail') {
    const plain = `crm_resource --cleanup --node ${word}`;
    return [clusterStep(cluster, `Clear the failures on ${node}`, `pcs resource cleanup node=${word}`, plain)];
  }
  return (cluster.cib?.options.limits?.health ?? [])
    .filter((attribute) => attribute.node === node)
    .map(({ isTransient, name }) => {
      const command = `crm_attribute --node ${word} --name ${quote(name)}${isTransient ? ' --lifetime reboot' : ''} --delete`;
      return clusterStep(cluster, `Delete the attribute ${name} of ${node}`, command, command);
    });
}

export const mayActOn = (what: string): string =>
  `The maintenance is finished. Pacemaker may start, stop and move ${what} again.`;

const listUnmonitored = ({ cib }: PacemakerCluster, workloads: readonly Workload[]) =>
  ofResources(
    cib?.options.disabledMonitors,
    workloads.flatMap(({ ids }) => ids),
  );

export const enableMonitors = (cluster: PacemakerCluster, workloads: readonly Workload[]): FixStep[] =>
  listUnmonitored(cluster, workloads).map(({ operations, resource }) =>
    clusterStep(
      cluster,
      `Enable the monitoring of ${resource}`,
      `pcs resource manage --monitor ${quote(resource)}`,
      operations.map((id) => `cibadmin --modify --xml-text ${quote(`<op id="${id}" enabled="true"/>`)}`).join(' && '),
    ),
  );

export function manageResources(cluster: PacemakerCluster, workloads: readonly Workload[]): Remedy {
  const switches = (cluster.cib?.options.switches ?? []).filter(
    ({ owner, scope }) =>
      scope === 'defaults' ||
      ((scope === 'resource' || scope === 'bundle') && referredToBy(workloads, [owner]).length > 0),
  );
  if (switches.length === 0)
    return { text: 'To end this, remove the meta attribute is-managed or maintenance, or the rule that sets it.' };
  // Pacemaker has not monitored these resources, and would treat each change since then as a failure.
  const stale = distinct([
    ...switches.flatMap(({ name, owner, scope }) => (name === 'maintenance' && scope !== 'defaults' ? owner : [])),
    ...listUnmonitored(cluster, workloads).map(({ resource }) => resource),
  ]);
  return {
    text: 'When the maintenance is finished, let Pacemaker manage the resources again.',
    confirmation: mayActOn(listSome(workloads.map(({ id }) => id))),
    steps: [
      ...stale.map((id) => refresh(cluster, id)),
      ...(stale.length === 0 ? [] : [waitForIdle(cluster)]),
      ...switches.map((found) => removeSwitch(cluster, found)),
      ...enableMonitors(cluster, workloads),
    ],
  };
}

const clearBans = (cluster: PacemakerCluster, id: string): FixStep =>
  clusterStep(
    cluster,
    `Remove the bans of ${id}`,
    `pcs resource clear ${quote(id)}`,
    `crm_resource --clear --resource ${quote(id)}`,
  );

export const deleteConstraint = (cluster: PacemakerCluster, id: string, tag = 'rsc_location'): FixStep =>
  clusterStep(
    cluster,
    `Delete the constraint ${id}`,
    `pcs constraint remove ${quote(id)}`,
    `cibadmin --delete --xml-text ${quote(`<${tag} id="${id}"/>`)}`,
  );

/** Returns the obstacles of each node on which all of them are removable. Removing only some obstacles of a node would change nothing. */
const selectNodes = (obstacles: readonly Obstacle[], isRemovable: (obstacle: Obstacle) => boolean): Obstacle[][] =>
  obstacles.map((first) => [first, ...(first.others ?? [])]).filter((all) => all.every(isRemovable));

function adviseOn(cluster: PacemakerCluster, obstacles: readonly Obstacle[]): string {
  const of = (wanted: Obstacle['kind']): Obstacle[] => obstacles.filter(({ kind }) => kind === wanted);
  const attributes = distinct(
    of('condition').flatMap(({ detail }) => cluster.cib?.options.exclusions?.[detail]?.attributes ?? []),
  );
  const agents = distinct(
    of('probe').map(({ resource }) => withId(cluster.status.resources, [resource])[0]?.agent ?? resource),
  );
  const advice: readonly (readonly [Obstacle['kind'], string])[] = [
    [
      'fail-count',
      `Fix the cause of the failures, then reset the fail counts. Pacemaker may then move resources back.${pointToLog(
        cluster,
        of('fail-count').map(({ resource }) => resource),
      )}`,
    ],
    [
      'probe',
      `Install ${listed(agents)} and the programs that it needs on ${listSome(distinct(of('probe').map(({ node }) => node)))}, or correct the parameters of the resource. Pacemaker uses the node only after a new probe.`,
    ],
    ['ban', 'Remove the bans if they are no longer needed.'],
    [
      'condition',
      attributes.length === 0
        ? 'Check the date or the node attribute that the rule tests.'
        : `The rule tests the node attribute ${listed(attributes)}. Compare its values in "crm_mon --one-shot --show-node-attributes", and repair whatever sets it.`,
    ],
    ['unavailable', `Make ${listSome(distinct(of('unavailable').map(({ node }) => node)))} available again.`],
  ];
  const known = advice.flatMap(([kind, text]) => (of(kind).length > 0 ? text : []));
  return known.join(' ') || 'Change the constraints so that they allow a node.';
}

/** Only the administrator knows which nodes can run the resource. If no constraint allows any node, the fix turns symmetric-cluster on again. */
function optIn(cluster: PacemakerCluster, obstacles: readonly Obstacle[]): Remedy {
  if (cluster.cib?.constraints?.allowed.length === 0)
    return {
      text: `With ${OPT_IN}, a resource runs only where a location constraint allows it, and this cluster has none. Add them, or turn the property on again.`,
      steps: [setProperty(cluster, 'Allow resources on all nodes', 'symmetric-cluster', true)],
      confirmation: 'Pacemaker may start each resource on any node.',
    };
  const steps = obstacles.map(({ node, resource }) =>
    clusterStep(
      cluster,
      `Allow ${resource} on ${node}`,
      `pcs constraint location ${quote(resource)} prefers ${quote(node)}=0`,
      `cibadmin --create --scope constraints --xml-text ${quote(`<rsc_location id="allow-${resource}-${node}" rsc="${resource}" node="${node}" score="0"/>`)}`,
    ),
  );
  return { text: 'Add a location constraint for each node that can run the resource.', steps, isManual: true };
}

/** A cleanup does not remove a ban, and "clear" does not reset a fail count. The fix prefers the nodes that nobody has set aside. */
export function removeObstacles(cluster: PacemakerCluster, obstacles: readonly Obstacle[]): Remedy {
  const locations = cluster.cib?.options.exclusions ?? {};
  const isLeftover = ({ kind }: Obstacle): boolean => kind === 'fail-count' || kind === 'probe' || kind === 'ban';
  const isExcluded = (node: string): boolean => cluster.status.excluded?.[node] !== undefined;
  const resume = (node: string): FixStep[] => [
    ...(isExcluded(node) ? readmitNode(cluster, node) : []),
    ...resumeNode(cluster, node),
  ];
  const isPaused = ({ detail, kind, node }: Obstacle): boolean =>
    kind === 'unavailable' &&
    (detail === 'standby' || detail === 'maintenance' || isExcluded(node)) &&
    resume(node).length > 0;
  const isLocation = ({ detail, kind }: Obstacle): boolean => kind === 'constraint' && Object.hasOwn(locations, detail);
  const isColocation = ({ detail, kind }: Obstacle): boolean =>
    kind === 'constraint' && withId(cluster.cib?.constraints?.dependencies, [detail]).length > 0;
  const isPermanent = obstacles.length > 0 && obstacles.every(({ kind }) => kind === 'constraint');
  const chosen = [
    selectNodes(obstacles, isLeftover),
    selectNodes(obstacles, (obstacle) => isLeftover(obstacle) || isPaused(obstacle)),
    ...(isPermanent ? [isLocation, isColocation] : []).map((isChosen) =>
      selectNodes(obstacles, (obstacle) => isLeftover(obstacle) || isLocation(obstacle) || isChosen(obstacle)).slice(
        0,
        1,
      ),
    ),
  ]
    .find(({ length }) => length > 0)
    ?.flat();
  const unlisted = selectNodes(obstacles, ({ detail }) => detail === OPT_IN).flat();
  if (chosen === undefined && unlisted.length > 0) return optIn(cluster, unlisted);
  if (chosen === undefined) {
    const needsNode = obstacles.some(({ kind }) => kind === 'unavailable');
    return { text: adviseOn(cluster, obstacles), command: SHOW_STATUS, ...(needsNode && { needsAbsentNodes: true }) };
  }

  const pick = (wanted: Obstacle['kind'], field: 'detail' | 'node' | 'resource'): string[] =>
    distinct(chosen.flatMap((obstacle) => (obstacle.kind === wanted ? obstacle[field] : [])));
  const banned = pick('ban', 'resource');
  const paused = pick('unavailable', 'node');
  const constraints = distinct(pick('constraint', 'detail').flatMap((id) => locations[id]?.constraint ?? []));
  const colocations = distinct(chosen.filter(isColocation).map(({ detail }) => detail));
  const statements = [
    ...(banned.length === 0 ? [] : [`The bans and moves of ${listed(banned)} are no longer needed.`]),
    ...(paused.length === 0
      ? []
      : [
          paused.some(isExcluded)
            ? `${listed(paused)} can run resources again.`
            : `The maintenance of ${listed(paused)} is finished.`,
        ]),
  ];
  return {
    text: isPermanent
      ? `To run it on another node, change the constraints. These commands allow ${listed(pick('constraint', 'node'))}.`
      : adviseOn(cluster, chosen),
    command: SHOW_STATUS,
    steps: [
      ...banned.map((id) => clearBans(cluster, id)),
      ...constraints.map((id) => deleteConstraint(cluster, id)),
      ...colocations.map((id) => deleteConstraint(cluster, id, 'rsc_colocation')),
      ...paused.flatMap(resume),
      ...pick('probe', 'resource').map((id) => refresh(cluster, id)),
      ...cleanUp(cluster, pick('fail-count', 'resource')),
    ],
    // Only the administrator knows which node can run the resource.
    ...(isPermanent && { isManual: true }),
    ...(statements.length > 0 && { confirmation: `${statements.join(' ')} Pacemaker may then move resources.` }),
  };
}

/** The app cannot tell which copy has the newest data, so it sets no promotion score. */
export function restartClone(cluster: PacemakerCluster, { cibId, id, parents = [] }: Workload): Remedy {
  const clone = quote(parents.at(-1) ?? cibId);
  const setRole = `crm_resource --resource ${clone} --meta --set-parameter target-role --parameter-value`;
  return {
    text: `The resource agent sets a promotion score only for an instance whose data is current. Check the replication of ${id}. If it is in sync, a restart makes the agent set the scores again.`,
    doNot: `Do not restart ${id} while clients depend on it: the restart stops all of its instances.`,
    command: SHOW_SCORES,
    steps: [
      clusterStep(cluster, `Stop ${id}`, `pcs resource disable ${clone}`, `${setRole} Stopped`),
      waitForIdle(cluster),
      clusterStep(cluster, `Start ${id}`, `pcs resource enable ${clone}`, `${setRole} Started`),
    ],
    isManual: true,
  };
}

/** Pacemaker starts the daemon itself in the container of a bundle. */
export function reconnect(cluster: PacemakerCluster, { bundle, cibId }: Workload, container?: Workload): Remedy {
  const start = { node: cibId, title: 'Start Pacemaker Remote', command: 'systemctl enable --now pacemaker_remote' };
  return {
    text: `Pacemaker Remote must run on ${cibId} with the cluster's /etc/pacemaker/authkey, and the nodes must reach its port (3121 by default).`,
    command: SHOW_STATUS,
    steps: [...(bundle === undefined ? [start] : []), ...cleanUp(cluster, [container?.cibId ?? [], cibId].flat())],
  };
}

/** Pacemaker ends a double start by itself, unless the resource is blocked or unmanaged. The fix then has to tell it which copy is left. */
export function stopSecondCopies(facts: Facts, starts: readonly { readonly id: string }[]): Remedy | null {
  const cluster = facts.partitions.length === 1 ? findPacemaker(facts) : null;
  if (cluster === null) return null;
  const ids = starts.map(({ id }) => id);
  const stuck = cluster.workloads.filter(
    ({ id, isManaged, nodes, state }) => ids.includes(id) && nodes.length > 1 && (!isManaged || state === 'blocked'),
  );
  if (stuck.length < ids.length) return null;
  const kept = stuck.map(({ id, nodes }) => `${id} on ${nodes.toSorted()[0]}`);
  return {
    text: 'Two copies can corrupt shared data. To keep another copy instead, run the stop on the other node.',
    confirmation: `Keep ${listed(kept)}, and stop the other copies.`,
    steps: stuck.flatMap(({ cibId, id, nodes }) => [
      ...nodes
        .toSorted()
        .slice(1)
        .map((node) => ({
          node: cluster.nameOf(node),
          title: `Stop the second copy of ${id}`,
          command: `crm_resource --resource ${quote(cibId)} --force-stop`,
        })),
      refresh(cluster, cibId),
    ]),
  };
}
