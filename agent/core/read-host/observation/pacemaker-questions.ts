/** The costly questions about Pacemaker, and when each is worth its cost. Pure. */
import { runsPacemaker } from '../../health/observation/host-state.ts';
import { valueOf, type Observation } from '../../health/observation/observation.ts';
import type { PcsdStates } from '../../health/observation/pacemaker-settings.ts';
import { NO_FILE, textOf, type Answer, type Question } from '../../tool-output/sections.ts';
import { quote } from '../../shell-word.ts';
import { ASK_SCHEDULER, readCibVersion, readCostS, SCHEDULER_S } from '../../pacemaker/scheduler.ts';
import { FAILURE_LOG_SHELL } from './failure-log.ts';
import { FENCING_LOG_SHELL } from './fencing-log.ts';
import { START_CHECKS_S, START_CHECKS_SHELL } from './start-checks.ts';

interface Schedule {
  readonly answers: ReadonlyMap<string, Answer & { readonly atMs?: number }>;
  /** Null at the first contact. */
  readonly last: Observation | null;
  readonly nowMs: number;
}

export interface ScheduledQuestion extends Question {
  /** It alone decides when the question is asked. */
  isDue(schedule: Schedule): boolean;
}

const isDc = ({ engine, pacemaker }: Observation): boolean => {
  const status = valueOf(pacemaker);
  return status?.nodes.find(({ name }) => name === status.dc)?.nodeId === valueOf(engine)?.localNode;
};

/** A busy node ends its simulations early. */
function lacksLosses({ pacemaker, scheduler }: Observation): boolean {
  const { containers = {}, resources = [] } = valueOf(pacemaker) ?? {};
  const { losses = {} } = valueOf(scheduler) ?? {};
  return resources.some(({ nodes }) => nodes.some((node) => !(node in containers || node in losses)));
}

/**
 * The DC simulates after each change of the CIB. The other nodes follow later, and only when the status or the constraints differ,
 * because the app may have no connection to the DC. The pauses grow with the cost, so a CIB whose attributes change all the time
 * takes half a percent of a core.
 */
function isSchedulerDue({ answers, last, nowMs }: Schedule): boolean {
  const askedMs = answers.get('scheduler')?.atMs;
  if (last === null) return true;
  const { cib, pacemaker, scheduler } = last;
  if (pacemaker.state !== 'known' || pacemaker.value.dc === null) return false;
  if (askedMs === undefined || scheduler?.state === 'absent') return true;
  const ageS = (nowMs - askedMs) / 1000;
  const printed = textOf(answers, 'scheduler');
  const hasChanged = Math.max(pacemaker.sinceMs, cib.state === 'known' ? cib.sinceMs : 0) > askedMs;
  if (printed === null) return ageS >= (hasChanged ? 30 : 240);
  const costS = readCostS(printed);
  if (hasChanged) return ageS >= (isDc(last) ? Math.max(3, 10 * costS) : Math.max(20, 50 * costS));
  if (lacksLosses(last) && ageS >= Math.max(60, 200 * costS)) return true;
  const isOld = readCibVersion(printed) !== readCibVersion(textOf(answers, 'cib') ?? '');
  return isOld && ageS >= (isDc(last) ? Math.max(15, 200 * costS) : Math.max(240, 2000 * costS));
}

/**
 * Sends the request of "pcs pcsd status" with the same tokens, and prints the same words. pcs itself needs a second of processor time
 * for that. Like pcs, it accepts the self-signed certificates of pcsd. If the stored address is silent, it tries the name and the ring
 * addresses of the node, without the token.
 */
// shellcheck skip: This is a Python program.
const CHECK_AUTH = String.raw`import http.client, json, os, re, ssl, threading
path = "/var/lib/pcsd/known-hosts"
known = json.load(open(path))["known_hosts"] if os.path.exists(path) else {}
entries = re.findall(r"\bnode\s*\{([^}]*)", open("/etc/corosync/corosync.conf").read())
def values(key, entry): return re.findall(r"^\s*%s:\s*(\S+)" % key, entry, re.M)
nodes = {name: values(r"ring\d_addr", entry) for entry in entries for name in values("name", entry)}
context = ssl._create_unverified_context()
states = {}
def ask(addr, port, token, timeout):
    try:
        link = http.client.HTTPSConnection(addr, port, timeout=timeout, context=context)
        link.request("GET", "/remote/check_auth", headers={"Cookie": "token=" + token})
        return {200: "Online", 401: "Unable to authenticate"}.get(link.getresponse().status)
    except (OSError, http.client.HTTPException):
        return None
def check(node):
    host = known.get(node, {})
    dest = (host.get("dest_list") or [{"addr": node, "port": 2224}])[0]
    addr, port = dest["addr"], dest["port"]
    state = ask(addr, port, host.get("token", ""), 8)
    if not state:
        others = [other for other in [node] + nodes[node] if other != addr][:3]
        addr = next((other for other in others if ask(other, port, "", 3)), None)
    place = " (responds at %s:%s)" % ("[%s]" % addr if ":" in addr else addr, port) if addr else ""
    states[node] = (state or "Offline") + place
threads = [threading.Thread(target=check, args=(node,)) for node in nodes]
for thread in threads: thread.start()
for thread in threads: thread.join()
for node in states: print("  %s: %s" % (node, states[node]))`;

/** Red Hat 8 has no python3 by default, but the interpreter of pcs. */
const ASK_PCSD = `command -v pcs >/dev/null || exit ${NO_FILE}
grep -qs '"token"' /var/lib/pcsd/known-hosts || grep -qs '^[[:space:]]*cluster_uuid:' /etc/corosync/corosync.conf || exit ${NO_FILE}
"$(command -v python3 || echo /usr/libexec/platform-python)" -BIS -c ${quote(CHECK_AUTH)}`;

const PCSD_STATES = { Online: 'online', Offline: 'offline', 'Unable to authenticate': 'unauthenticated' } as const;

export function readPcsdStates(text: string): PcsdStates {
  const states = text.split('\n').flatMap((line) => {
    const [, node = '', words = ''] = /^\s+(\S+): (.*)$/.exec(line) ?? [];
    const respondsAt = /\(responds at (\S+)\)$/.exec(words)?.[1];
    return Object.entries(PCSD_STATES).flatMap(([said, state]) =>
      words.startsWith(said) ? [[node, { state, ...(respondsAt && { respondsAt }) }] as const] : [],
    );
  });
  if (states.length === 0) throw new Error(text.trim().split('\n').at(-1) || 'corosync.conf names no node');
  return Object.fromEntries(states.toSorted(([a], [b]) => a.localeCompare(b)));
}

/** A fault is checked more often, so that its finding soon follows the fix. */
function isPcsdDue({ answers, last, nowMs }: Schedule): boolean {
  // pcsd also runs on a node whose cluster services are stopped.
  if (last === null || (!runsPacemaker(last) && last.cib.state !== 'known')) return false;
  const hasFault = Object.values(valueOf(last.pcsd) ?? {}).some(({ state }) => state !== 'online');
  return nowMs - (answers.get('pcsd')?.atMs ?? -Infinity) >= (hasFault ? 60_000 : 240_000);
}

/**
 * The journal is read only while Pacemaker lists a failure that this node may have logged. That of a remote node is logged by the node
 * that connects to it. The status does not show each new attempt to fence a node.
 */
function isFailureLogDue({ answers, last, nowMs }: Schedule): boolean {
  if (last?.pacemaker.state !== 'known') return false;
  const { sinceMs, value: status } = last.pacemaker;
  const localNode = valueOf(last.engine)?.localNode;
  const near = status.nodes.flatMap(({ name, nodeId }) => (nodeId === null || nodeId === localNode ? name : []));
  const { confirmedByHand = [], failedActions = [], unfenced = [] } = status;
  if (unfenced.length + confirmedByHand.length === 0 && !failedActions.some(({ node }) => near.includes(node)))
    return false;
  const askedMs = answers.get('failure-log')?.atMs ?? -Infinity;
  const isRetrying = status.nodes.some(({ state }) => state === 'unclean');
  return nowMs - askedMs >= (askedMs <= sinceMs ? 5000 : isRetrying ? 30_000 : 600_000);
}

/** A fencing changes Pacemaker's status. The journal is then read soon, because somebody may clean up the history. */
function isFencingLogDue({ answers, last, nowMs }: Schedule): boolean {
  if (last === null) return true;
  if (last.pacemaker.state !== 'known') return false;
  const { sinceMs, value: status } = last.pacemaker;
  const askedMs = answers.get('fencing-log')?.atMs ?? -Infinity;
  return nowMs - askedMs >= (askedMs > sinceMs ? 900_000 : status.fencings === undefined ? 60_000 : 10_000);
}

/** An edit of a service's files gives no sign. The tests are rare while they would delay the news of a recovery or of a trial. */
function isStartCheckDue({ answers, last, nowMs }: Schedule): boolean {
  if (last === null) return true;
  const { cib, pacemaker, startChecks, trial } = last;
  const askedMs = answers.get('start-checks')?.atMs ?? -Infinity;
  const checks = Object.values(valueOf(startChecks) ?? {});
  if (nowMs - askedMs >= 240_000) return pacemaker.state === 'known' || checks.length > 0;
  if (pacemaker.state !== 'known' || trial.state === 'known') return false;
  if (pacemaker.value.nodes.some(({ state }) => state === 'unclean')) return false;
  if (Math.max(pacemaker.sinceMs, cib.state === 'known' ? cib.sinceMs : 0) > askedMs) return nowMs - askedMs >= 30_000;
  return nowMs - askedMs >= 60_000 && checks.some(({ isCustom, state }) => state !== 'passed' && !isCustom);
}

export const PACEMAKER_QUESTIONS: readonly (ScheduledQuestion & {
  readonly after: readonly [];
  readonly needs: 'pacemaker';
})[] = [
  {
    name: 'scheduler',
    command: ASK_SCHEDULER,
    seconds: SCHEDULER_S,
    after: [],
    needs: 'pacemaker',
    isDue: isSchedulerDue,
  },
  { name: 'pcsd', command: ASK_PCSD, seconds: 20, after: [], needs: 'pacemaker', isDue: isPcsdDue },
  {
    name: 'start-checks',
    command: START_CHECKS_SHELL,
    seconds: START_CHECKS_S,
    after: [],
    needs: 'pacemaker',
    isDue: isStartCheckDue,
  },
  // The capture filters the sections whose names end in "log" once more.
  {
    name: 'failure-log',
    command: FAILURE_LOG_SHELL,
    seconds: 25,
    after: [],
    needs: 'pacemaker',
    isDue: isFailureLogDue,
  },
  {
    name: 'fencing-log',
    command: FENCING_LOG_SHELL,
    seconds: 12,
    after: [],
    needs: 'pacemaker',
    isDue: isFencingLogDue,
  },
];
