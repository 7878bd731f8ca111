/** The commands that change the settings of sbd and its timers, and that restart it in a safe order. */
import { describeSteps, SBD_DROP_IN, type TimerEdit, type TimerStep } from '../../conf/watchdogs/timer-advice.ts';
import { LOAD_SOFTDOG, SOFTDOG_DROP_IN } from '../../conf/watchdogs/softdog.ts';
import { quote, quoteAll } from '../../shell-word.ts';
import type { Facts, HostFacts } from '../cluster/facts.ts';
import type { FixStep, Remedy } from '../finding.ts';
import { runsCorosync, runsPacemaker } from '../observation/host-state.ts';
import { valueOf } from '../observation/observation.ts';
import { confOf } from './on-demand.ts';
import { adviseOnTimers, listAdopted, listSbdNodes } from './sbd-timers.ts';

export const setProperty = (node: string, name: string, value: string | number | null): FixStep => ({
  node,
  title: value === null ? `Delete ${name}` : `Set ${name} to ${value}`,
  command: `crm_attribute --name ${quote(name)} ${value === null ? '--delete' : `--update ${value}`}`,
});

/** Undefined deletes a variable. The variables that already have their value are left alone. */
export function editSettings(host: HostFacts, wanted: Readonly<Record<string, string | undefined>>): FixStep[] {
  const { file = '/etc/default/sbd', settings = {} } = valueOf(host.observation.sbdDetails) ?? {};
  const changed = Object.entries(wanted).filter(([name, value]) => settings[name] !== value);
  const scripts = changed.flatMap(([name, value]) => {
    // shellcheck skip: This is an address of sed.
    const present = `^\\s*${name}\\s*=`;
    if (value === undefined) return ['-e', `/${present}/d`];
    const line = `${name}=${/^[\w/.,:-]*$/.test(value) ? value : `"${value}"`}`.replaceAll(/[\\&|]/g, '\\$&');
    // shellcheck skip: These are programs of sed.
    return ['-e', name in settings ? `s|${present}.*|${line}|` : `$a ${line}`];
  });
  const title = `Change ${changed.map(([name]) => name).join(', ')}`;
  const command = `sed -i --follow-symlinks ${quoteAll([...scripts, file])}`;
  return changed.length === 0 ? [] : [{ node: host.name, title, command }];
}

const writeDropIn = (node: string, title: string, path: string, line: string): FixStep => ({
  node,
  title,
  command: `mkdir -p /etc/systemd/system/sbd.service.d && printf '%s\\n' '[Service]' "${line}" > ${path} && systemctl daemon-reload`,
});

export const setStartTimeout = (node: string, seconds: number): FixStep =>
  writeDropIn(node, 'Raise the start timeout of sbd', SBD_DROP_IN, `TimeoutStartSec=${seconds}`);

export const loadSoftdogWithSbd = (node: string): FixStep =>
  writeDropIn(node, 'Load softdog before sbd starts', SOFTDOG_DROP_IN, LOAD_SOFTDOG);

/** systemctl returns before Pacemaker has joined, and the next node must not stop until then. */
const WAIT_FOR_JOIN = `timeout 300 sh -c 'until crmadmin --status "$(crm_node --name)" 2>&1 | grep -qE "S_IDLE|S_NOT_DC"; do sleep 2; done'`;

/** systemd refuses to restart sbd by itself, and restarts it with Corosync. */
const restart = ({ name, observation }: HostFacts): FixStep => ({
  node: name,
  title: 'Restart Corosync and sbd',
  command: runsPacemaker(observation)
    ? `systemctl restart corosync pacemaker && ${WAIT_FOR_JOIN} && crm_resource --wait`
    : 'systemctl restart corosync',
});

/** sbd reads a header only at its start, and resets its node if the header changes while it runs. */
function rewriteHeaders(hosts: readonly HostFacts[], node: string, command: string): FixStep[] {
  const managed = hosts.filter(({ observation }) => runsPacemaker(observation));
  const pauses = managed.slice(0, 1).filter(({ observation }) => valueOf(observation.pacemaker)?.isPaused !== true);
  const onEach = (some: readonly HostFacts[], title: string, line: string): FixStep[] =>
    some.map(({ name }) => ({ node: name, title, command: line }));
  const hasQDevice = hosts.some((host) => confOf(host).quorum.device !== null);
  return [
    ...pauses.map(({ name }) => setProperty(name, 'maintenance-mode', 'true')),
    ...onEach(managed, 'Stop Pacemaker', 'systemctl stop pacemaker'),
    ...onEach(hosts, 'Stop Corosync and sbd', 'systemctl stop corosync'),
    { node, title: 'Write new headers', command },
    ...onEach(hosts, 'Start Corosync and sbd', `systemctl start corosync${hasQDevice ? ' corosync-qdevice' : ''}`),
    ...onEach(managed, 'Start Pacemaker', 'systemctl start pacemaker'),
    ...onEach(managed.slice(-1), 'Wait for Pacemaker', WAIT_FOR_JOIN),
    ...pauses.map(({ name }) => setProperty(name, 'maintenance-mode', 'false')),
  ];
}

interface Change {
  /** The edits that follow those of the timers. */
  readonly edits?: readonly FixStep[];
  /** The nodes whose sbd must restart for them. */
  readonly restarted?: readonly HostFacts[];
}

function editTimer(facts: Facts, edit: TimerEdit): FixStep[] {
  const nodes = listSbdNodes(facts);
  if (edit.kind === 'headers') return [];
  if (edit.kind === 'property') {
    const host = listAdopted(facts).find(({ observation }) => runsPacemaker(observation));
    return host === undefined ? [] : [setProperty(host.name, edit.name, edit.value)];
  }
  if (edit.kind === 'start-timeout') return nodes.map(({ name }) => setStartTimeout(name, edit.seconds));
  if (edit.kind === 'start-delay')
    return nodes.flatMap((node) => editSettings(node, { SBD_DELAY_START: `${edit.seconds}` }));
  return nodes.flatMap((node) =>
    editSettings(node, {
      SBD_WATCHDOG_TIMEOUT: `${edit.seconds}`,
      SBD_OPTS: node.details.settings['SBD_OPTS']?.replace(/(?:^|\s)-1\s*\d+/, ''),
    }),
  );
}

/** Repair runs only the fixes that restart nothing. */
export function fixSbd(facts: Facts, text: string, timers: readonly TimerStep[], change: Change = {}): Remedy {
  const { edits = [], restarted = [] } = change;
  const timerEdits = timers.flatMap(({ edit }) => edit ?? []);
  if (timerEdits.length < timers.length) return { text: `${describeSteps(timers)} ${text}` };
  const steps = [...timerEdits.flatMap((edit) => editTimer(facts, edit)), ...edits];
  const running = listAdopted(facts).filter(({ observation }) => runsCorosync(observation));
  const headers = timerEdits.find((edit) => edit.kind === 'headers');
  const offline = facts.nodes.some(({ name }) => !running.some((host) => host.name === name))
    ? ' These steps cover only the nodes that are online and connected, so start and connect the others first.'
    : '';
  if (headers !== undefined)
    return {
      text: `${text} The cluster stops on all nodes while its resources keep running. Stop DLM and its file systems first, if there are any.${offline}`,
      steps: [...steps, ...rewriteHeaders(running, headers.node, headers.command)],
      isManual: true,
    };
  const inTurn = timerEdits.some(({ kind }) => kind === 'watchdog') ? running : restarted;
  if (inTurn.length === 0) return { text, ...(steps.length > 0 && { steps }) };
  return {
    text: `${text} Each restart moves the resources off that node, and the other nodes must keep quorum meanwhile.${offline}`,
    steps: [...steps, ...inTurn.map(restart)],
    isManual: true,
  };
}

/** A restart must not meet timers with which sbd fails to start, or resets its node. */
export function fixSettings(
  facts: Facts,
  text: string,
  edits: readonly FixStep[],
  timers = adviseOnTimers(facts).beforeRestart,
): Remedy {
  const restarted = listSbdNodes(facts).filter(({ name }) => edits.some(({ node }) => node === name));
  return fixSbd(facts, text, timers, { edits, restarted });
}

export const fixTimers = (facts: Facts, part: keyof ReturnType<typeof adviseOnTimers>, text: string): Remedy =>
  fixSbd(facts, text, adviseOnTimers(facts)[part]);
