/** Keeps the causes of a plan and the findings of the assessment in agreement, and has the commands for findings without steps. */
import { USE_REPAIR } from '../conf/repair-advice.ts';
import type { Finding } from '../health/finding.ts';
import { valueOf } from '../health/observation/observation.ts';
import { quote } from '../shell-word.ts';
import { isStray, type ClusterEvidence, type RepairHost } from './evidence.ts';
import { nameOf, UNITS, isActive, bootOf, isQuorate, memberIdsOf } from './host.ts';
import type { ManualCommand, RepairCause, RepairPlan } from './plan-types.ts';
import { listSecondCopyStops } from './second-copies.ts';

/** `source`: a node with quorum, or else any. */
type Commands = (
  finding: Finding,
  source: RepairHost,
  evidence: ClusterEvidence,
  plan: RepairPlan,
) => readonly ManualCommand[];

const on = (host: RepairHost, commands: readonly string[]): ManualCommand[] =>
  commands.map((command) => ({ where: nameOf(host), command }));

const listWords = (text: string): string[] => text.split(/[\s,]+/);

/** Compares whole words, because vm:10 is a prefix of vm:101. */
const mentions = (text: string, id: string): boolean => listWords(text).includes(id);

const resumePacemaker: Commands = ({ summary = '' }, source) => {
  const { isPaused = false, nodes = [], resources = [] } = valueOf(source.observation.pacemaker) ?? {};
  if (isPaused) return on(source, ['crm_attribute --name maintenance-mode --delete']);
  const paused = nodes.flatMap(({ name, state }) =>
    state === 'maintenance' ? `crm_attribute --node ${quote(name)} --name maintenance --delete` : [],
  );
  const unmanaged = resources.flatMap(({ id, isManaged }) =>
    !isManaged && mentions(summary, id)
      ? `crm_resource --resource ${quote(id)} --meta --set-parameter is-managed --parameter-value true`
      : [],
  );
  return on(source, paused.length > 0 ? paused : unmanaged);
};

/** HA of Proxmox VE accepts only "disabled" for a resource in the error state. */
const retryGuest = (sid: string): string =>
  `ha-manager set ${sid} --state disabled && until ha-manager status | grep -q ${quote(`${sid} (.*, disabled)`)}; do sleep 2; done && ha-manager set ${sid} --state started`;

const retryResources: Commands = (_finding, source) => {
  const manager = valueOf(source.observation.proxmoxHa)?.manager ?? null;
  const guests = (manager?.services ?? []).flatMap(({ sid, state }) =>
    state === 'error' ? retryGuest(quote(sid)) : [],
  );
  if (manager !== null) return on(source, guests.length > 0 ? guests : ['ha-manager status']);
  if (source.ha?.stopsAll === true) return on(source, ['crm_attribute --name stop-all-resources --delete']);
  return on(source, ['crm_mon --one-shot --inactive --failcounts', 'crm_resource --cleanup']);
};

const stopSecondCopies: Commands = ({ message }, _source, evidence, plan) =>
  listSecondCopyStops(listWords(message), evidence, plan) ?? [];

/** An administrator may have stopped them on purpose, to keep the watchdogs closed. So they are no step of a repair. */
const startHaServices: Commands = (_finding, _source, { hosts }) =>
  hosts.flatMap((node) =>
    on(
      node,
      (['ha-crm', 'ha-lrm'] as const).flatMap((name) => {
        const unmask = `systemctl unmask ${UNITS[name]} && systemctl unmask --runtime ${UNITS[name]} && `;
        return isActive(node, name) !== false
          ? []
          : `${bootOf(node, name) === 'masked' ? unmask : ''}systemctl start ${UNITS[name]}`;
      }),
    ),
  );

const restartHa: Commands = (finding, source, evidence, plan) => {
  const starts = startHaServices(finding, source, evidence, plan);
  const command = `systemctl restart ${evidence.kind === 'proxmox' ? 'pve-ha-lrm' : 'pacemaker'}`;
  return starts.length > 0 ? starts : finding.nodes.map((where) => ({ where, command }));
};

const armHa: Commands = (finding, source, evidence, plan) => [
  ...startHaServices(finding, source, evidence, plan),
  ...on(source, valueOf(source.observation.proxmoxHa)?.manager?.disarm ? ['ha-manager crm-command arm-ha'] : []),
];

const startPveCluster: Commands = ({ nodes: names }, _source, { hosts }) =>
  names
    .filter((name) => !hosts.some((host) => nameOf(host) === name))
    .map((where) => ({ where, command: 'systemctl unmask --runtime pve-cluster; systemctl restart pve-cluster' }));

const COMMANDS: ReadonlyMap<string, Commands> = new Map(
  Object.entries({
    'ha-failed': retryResources,
    'ha-not-running': retryResources,
    'ha-paused': resumePacemaker,
    'ha-frozen': startHaServices,
    'ha-stopped': restartHa,
    'no-ha-manager': startHaServices,
    'no-fencing': armHa,
    'no-tree': startPveCluster,
    'ring-faulty': ({ nodes }) => nodes.map((where) => ({ where, command: 'corosync-cfgtool -r' })),
    'running-twice': stopSecondCopies,
  } satisfies Record<string, Commands>),
);

/** The planner sees only the symptoms of these. */
const ROOT_CAUSES = new Set(['split-brain', 'forked-nodelist', 'running-twice', 'no-quorum-provider']);

/** The repair then never contradicts the alarm. */
export function withAssessedCauses(
  plan: RepairPlan,
  findings: readonly Finding[],
  evidence: ClusterEvidence,
): RepairPlan {
  const [source] = evidence.hosts
    .filter((host) => !isStray(host, evidence))
    .sort((a, b) => Number(isQuorate(b)) - Number(isQuorate(a)) || memberIdsOf(b).length - memberIdsOf(a).length);
  const hasSteps = plan.steps.length > 0;
  const isExplained = hasSteps || plan.causes.some(({ kind }) => kind !== 'unknown' && kind !== 'unreachable');
  // Other faults come first, because they make resources stop and fail.
  const mustWait = hasSteps || plan.causes.some(({ kind }) => kind === 'service-hung' || kind === 'network');
  const shown = new Set<string>();
  const isShown = ({ command, where }: ManualCommand): boolean => shown.size === shown.add(`${where} ${command}`).size;
  const causes = findings.flatMap((finding): RepairCause | [] => {
    const { evidence: lines, id, message, nodes, remedy, severity } = finding;
    if (remedy?.steps?.length) return [];
    const isRoot = ROOT_CAUSES.has(id);
    const commands = source === undefined ? [] : (COMMANDS.get(id)?.(finding, source, evidence, plan) ?? []);
    const isUrgent = isRoot || (id === 'no-tree' && commands.length > 0);
    // Resources wait for the fencing of a missing node, and no cleanup changes that.
    if (id === 'ha-not-running' && plan.causes.some(({ kind }) => kind === 'unreachable')) return [];
    if (severity === 'info' || !(isUrgent || (commands.length > 0 ? !mustWait : !isExplained))) return [];
    const cause = {
      kind: 'finding',
      nodes,
      title: message.replace(/\.$/, ''),
      details: lines.map(({ node, text }) => `${node}: ${text}`),
    } as const;
    const endsWithSteps =
      id === 'running-twice' ? listSecondCopyStops(listWords(message), evidence, plan) === null : isRoot && hasSteps;
    if (endsWithSteps) return { ...cause, advice: null };
    const advice =
      remedy?.text.replace(USE_REPAIR, '').replace(/ +/g, ' ').trim() || 'The repair has no steps for this.';
    return { ...cause, advice, finding, commands: commands.filter((command) => !isShown(command)) };
  });
  const hasRootCause = findings.some(({ id }) => id === 'no-quorum-provider' || id === 'forked-nodelist');
  return { ...plan, causes: [...causes, ...plan.causes.filter(({ kind }) => kind !== 'unknown' || !hasRootCause)] };
}
