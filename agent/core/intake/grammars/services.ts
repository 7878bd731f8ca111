/** The text of `ha-manager status` and `systemctl status`, and the errors of the cluster's commands. Pure. */
import { explainExit, UNITS } from '../../tool-output/unit-status.ts';
import { ERRORS, NO_CLUSTER, type Daemon } from '../known-errors.ts';
import { LOGGED_ERROR } from '../log-lines.ts';
import { DATE, MESSAGE, pickTopic, type Grammar, type Groups, type ReadLine, type Trouble } from './grammar.ts';

const NODE = String.raw`(?<node>[^\s(),']+)`;
const MODE = '(?:maintenance|restart|shutdown|disarm) mode';
const AGENT_STATE = String.raw`(?<state>active|idle|old timestamp - dead\?|detected time drift!|unable to read lrm status|wait_for_agent_lock|lost_agent_lock|${MODE}|[^,()]+)`;

/** Only a node without quorum has named itself above. */
const rateAgent = ({ state = '' }: Groups, { host }: Groups) =>
  pickTopic(state, {
    [host === undefined ? 'ha-silent' : 'ha-stale']: /^old timestamp/,
    'node-maintenance': /^maintenance/,
    paused: /^disarm/,
    'ha-agent': /^(?!active$|idle$)/,
  });

/** The master comes between the quorum and the resources, so its line cannot have been cut off an end. */
function findNoMaster(lines: readonly ReadLine[], isFragment: boolean): Trouble[] {
  const [quorum, master, service] = ['quorum OK', 'master ', 'service '].map((start) =>
    lines.find(({ text }) => text.startsWith(start)),
  );
  return quorum && service && !master && !isFragment ? [{ topic: 'ha-no-master', line: service.text, nodes: [] }] : [];
}

/** src/PVE/API2/HA/Status.pm of pve-ha-manager prints these lines. */
export const HA: Grammar = {
  kind: 'ha',
  tool: 'ha-manager',
  command: /ha-manager/,
  forms: [
    { pattern: 'quorum OK', place: 0, begins: true, isSingle: true },
    {
      pattern: `quorum No quorum on node '(?<host>${NODE})'!?`,
      place: 0,
      begins: true,
      isSingle: true,
      trouble: 'no-quorum',
    },
    {
      pattern: String.raw`(?<kind>master|lrm) ${NODE} \(${AGENT_STATE}(?:, watchdog (?:active|standby|released))?(?:, (?:${DATE}|[^()]*))?\)(?: - (?:disarm\w+, resource mode: \w+|\w+ load CRS(?: \([^()]*\))?))*`,
      place: 1,
      begins: true,
      isSingle: true,
      trouble: rateAgent,
    },
    {
      pattern: String.raw`fencing (?<state>armed|standby|disarm\w+)(?:, resource mode: \w+)? \(CRM watchdog \w+\)`,
      place: 1,
      begins: true,
      trouble: ({ state }) => (state?.startsWith('disarm') ? 'paused' : undefined),
    },
    {
      pattern: String.raw`service (?<toolGuest>(?:vm|ct):\d+) \(${NODE}, (?<state>[a-z_ ]*[a-z])\)?`,
      place: 2,
      begins: true,
      // The other states are what an administrator has asked for.
      trouble: ({ state = '' }) =>
        pickTopic(state, { 'ha-error': /^error$/, 'ha-guest': /^(?!(?:started|stopped|disabled|ignored?)$)/ }),
    },
  ],
  findTrouble: findNoMaster,
};

export const CLUSTER_UNIT = /^(?:corosync|pacemaker|pve|sbd$|pcsd$|dlm$|watchdog-mux$)/;

const rateLogged = ({ output = '' }: Groups) => (LOGGED_ERROR.test(output) ? 'logged' : undefined);

/** Pacemaker starts and stops other units, so only their failure is trouble. */
function findStoppedUnit(lines: readonly ReadLine[]): Trouble[] {
  const subject = lines[0]?.groups['toolUnit'] ?? '';
  const active = lines.find(({ text }) => text.startsWith('Active: '));
  const loaded = lines.find(({ text }) =>
    /^Loaded: (?:masked|not-found|bad|error|loaded \([^;]*; disabled)/.test(text),
  );
  const { state } = active?.groups ?? {};
  if (
    active === undefined ||
    state === 'active' ||
    state === 'reloading' ||
    (state !== 'failed' && !CLUSTER_UNIT.test(subject))
  )
    return [];
  // pcs leaves Corosync and Pacemaker disabled on purpose.
  const isDisabled = loaded !== undefined && (subject.startsWith('pve') || !loaded.text.includes('; disabled'));
  const topic = isDisabled ? 'service-disabled' : 'service-down';
  const exit = lines.find(({ groups }) => groups['status'] !== undefined);
  const meaning = exit && explainExit(subject, exit.groups['status'] ?? '');
  return [...(isDisabled ? [loaded] : []), active, ...(exit ? [exit] : [])].map(({ text }) => ({
    topic,
    subject,
    line: text,
    nodes: [],
    ...(meaning && { meaning }),
  }));
}

export const UNIT: Grammar = {
  kind: 'unit',
  tool: 'systemd',
  command: /systemctl|service /,
  forms: [
    {
      pattern: String.raw`(?:\S{1,3} )?(?<toolUnit>[\w@.-]+)\.service - `,
      isOpen: true,
      place: 0,
      begins: true,
      isSingle: true,
    },
    {
      pattern: String.raw`Loaded: (?:loaded \([^;()]*(?:; (?:(?:enabled|disabled)\b)?[^()]*)?\)|(?:masked|not-found|bad-setting|error)(?: \([^()]*\))?)`,
      place: 1,
    },
    { pattern: 'Loaded: ', isOpen: true, place: 1 },
    {
      pattern: String.raw`Active: (?<state>active|inactive|failed|activating|deactivating|reloading)\b`,
      isOpen: true,
      end: ' ago',
      place: 1,
    },
    {
      pattern: String.raw`(?:Process|Main PID): \d+ (?:ExecStart=(?<command>[^()]*) )?\(code=exited, status=(?<status>[1-9]\d*)(?<name>/[^\s()]+)?\)`,
    },
    { pattern: 'Condition: (?<output>.*)', trouble: rateLogged },
    { pattern: String.raw`[└├─│|+ -]*(?<output>Condition\w+=.* not met)`, trouble: rateLogged },
    {
      pattern:
        '(?:Docs|Process|Main PID|Tasks|Memory|Mem peak|CPU|CGroup|Duration|Invocation|Drop-In|Status|Job|IP|IO|TriggeredBy): |[└├│|]|-\\d|man:|https?:',
      isOpen: true,
    },
    {
      pattern: String.raw`(?<month>\S+) \d\d? \d\d:\d\d:\d\d (?<host>\S+) (?<program>[^\s:]+):(?<output>.*)`,
      isOpen: true,
      place: 2,
      isUnused: true,
      trouble: rateLogged,
    },
    {
      pattern: String.raw`Hint: Some lines were ellipsized|lines \d+-\d+|(?:Warning|Notice): (?:some )?journal `,
      isOpen: true,
    },
  ],
  content: /^(?:\S{1,3} )?(?:corosync|pacemaker|pve-cluster|pve-ha-(?:lrm|crm))\.service - /,
  findTrouble: findStoppedUnit,
};

/** A tool repeats its error in several lines. */
export const FAILURES: readonly Grammar[] = (Object.keys(ERRORS) as Daemon[]).map((daemon) => ({
  kind: 'failure',
  tool: 'The command',
  command: /./,
  forms: [{ pattern: ERRORS[daemon], begins: true, trouble: 'service-down', subject: UNITS[daemon] }],
}));

export const STANDALONE: Grammar = {
  kind: 'standalone',
  tool: 'pvecm',
  command: /pvecm/,
  forms: [{ pattern: NO_CLUSTER, isOpen: true, end: String.raw`cluster\?`, begins: true }],
};

export const MESSAGES: Grammar = {
  kind: 'message',
  tool: 'The command',
  command: /./,
  forms: [
    {
      pattern: String.raw`Warning: The unit file, source configuration file or drop-ins of |Warning: \S+ changed on disk`,
      isOpen: true,
      end: String.raw`reload units\.`,
      begins: true,
      isUnused: true,
    },
    {
      pattern: String.raw`corosync-qdevice-tool: Can't connect to QDevice socket \(is QDevice running\?\): (?:No such file or directory|Connection refused)`,
      begins: true,
      trouble: 'service-down',
      subject: 'corosync-qdevice',
    },
    // Without its heading, this line of `corosync-cfgtool -n` tells nothing but its trouble.
    {
      pattern: String.raw`LINK: \d+(?: (?:udp|sctp))? \((?<addresses>\S+)\) enabled mtu: \d+`,
      begins: true,
      trouble: 'link',
    },
    // ssh, the shell and apt print these between the outputs.
    {
      pattern: '(?:Warning: Permanently added|WARNING: apt does not have|warning: (?:setlocale|Setting locale))',
      isOpen: true,
      begins: true,
      isUnused: true,
    },
    {
      pattern: String.raw`(?:TASK ERROR: |Error: )?cluster not ready - no quorum\?(?: \(500\))?`,
      begins: true,
      trouble: 'no-quorum',
    },
    {
      pattern: String.raw`Job for (?<toolUnit>corosync|pacemaker|pve[\w-]*|sbd)\.service failed`,
      isOpen: true,
      begins: true,
      trouble: 'message',
    },
    { ...MESSAGE, begins: true },
  ],
  content: /(?!)/,
};
