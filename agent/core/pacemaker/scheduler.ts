/**
 * Asks crm_simulate(8) what Pacemaker does next, and what it would do if a node failed. It reads the text of the transition summary,
 * because Pacemaker 2.0 has no XML there, and because only the text has the scheduler's reasons. Pure.
 */
import { readScript } from '../../os/read-script.ts';
import type {
  FailedProbe,
  PlannedAction,
  SchedulerForecast,
  Transition,
} from '../health/observation/pacemaker-facts.ts';
import { NO_FILE } from '../tool-output/sections.ts';
import { defineFunctions, quote, withValues } from '../shell-word.ts';

/**
 * The history of the operations is most of the output, and it hides the fail count of a resource that has none on a node. Versions
 * before 2.0.4 cannot leave it out, and print an error in XML for the option.
 */
export const CRM_MON = `if status=$(crm_mon --one-shot --inactive --output-as=xml --exclude=operations 2>/dev/null); then printf '%s\\n' "$status"; else crm_mon --inactive --as-xml; fi`;

const FOLDER = '/var/lib/pacemaker/cib';
const PRIVATE_MOUNTS = 'unshare --mount --propagation private';

/**
 * Runs `script` with the CIB from its standard input in $CIB_file. crm_simulate always writes its input to a file, even from a pipe, and leaves it
 * behind when it is killed. That file has the passwords of the fence devices. So it goes to a tmpfs that only these processes see.
 */
export const withPipedCib = (script: string): string =>
  `${PRIVATE_MOUNTS} sh -c ${quote(`mount -n -t tmpfs -o mode=700 tmpfs ${FOLDER} || exit
export CIB_shadow_dir=${FOLDER} CIB_file=${FOLDER}/copy
cat > "$CIB_file" && [ -s "$CIB_file" ] || exit
${script}`)}`;

export const withCibCopy = (script: string, copyS = 6): string =>
  `timeout -k 1 ${copyS} cibadmin --query | ${withPipedCib(script)}`;

/** No simulation begins after this many seconds, so a large cluster gets an answer for some of its nodes only. */
const BUDGET_S = 9;
export const SCHEDULER_S = 23;

const VERBS = 'Start|Stop|Move|Migrate|Recover|Restart|Promote|Demote|Re-promote|Fence';

/**
 * Prints the summary, and the scores of each resource that no node accepts. For the resources that go to a new node, it also prints all
 * nodes whose score is no lower. Pacemaker 3 has a bullet before each line.
 */
// shellcheck skip: This is an awk program.
const SUMMARIZE = String.raw`function note(key, node, text) {
  sub(/:$/, "", node)
  if (!(node in seen)) nodes[seen[node] = ++count] = node
  score[key, node] = text ~ /^-/ ? -1 : text ~ /INFINITY/ ? 1000000 : text + 0
}
function tie(key, id, target,   i, equal) {
  if (!((key, target) in score) || score[key, target] < 0) return
  for (i = 1; i <= count; i++)
    if ((key, nodes[i]) in score && score[key, nodes[i]] >= score[key, target]) equal = equal "," nodes[i]
  if (equal != "," target) tied[equal] = tied[equal] " " id
}
{ sub(/^[ *]*/, "") }
/^(native_color|pcmk__(native_allocate|primitive_assign)): / {
  if ($7 ~ /^-/) scores[$2] = scores[$2] ", " $6 " " $7; else fits[$2] = 1
  note($2, $6, $7)
  next
}
/^[^ ]+ promotion score on / { sub(/:[0-9]+$/, "", $1); note("promoted " $1, $5, $6) }
/^(${VERBS}) / {
  print
  sub(/ *[)].*/, "")
  id = $2; sub(/:[0-9]+$/, "", id)
  if ($1 == "Promote") tie("promoted " id, id, $NF); else if ($1 ~ /^(Start|Move|Migrate|Recover)$/) tie($2, id, $NF)
}
END {
  for (id in scores) if (!(id in fits)) print "refused " id " " substr(scores[id], 3)
  if (count) print "scored"
  for (equal in tied) print "tied " substr(equal, 2) tied[equal]
}`;

/** Shortens the output of "crm_simulate --run --show-scores" in $printed. */
export const PRINT_SUMMARY = `printf '%s\\n' "$printed" | awk ${quote(SUMMARIZE)}`;

/** Since Pacemaker 2.1.3, the XML of crm_mon leaves out the probes that have ended with "invalid parameter" or "not installed". */
// shellcheck skip: This is an awk program.
const FAILED_PROBES = String.raw`function get(name) {
  return match($0, " " name "=\"[^\"]*") ? substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3) : ""
}
/<node_state / { node = get("uname") }
/<lrm_resource / { id = get("id") }
/ rc-code="[25]"/ && / operation="monitor"/ && / interval="0"/ && !seen[id, node]++ {
  print "probe", id, node, get("rc-code"), get("exit-reason")
}`;

/** Prints the type and the name of each online node that runs something. A guest node fails with its host. */
// shellcheck skip: This is a sed program.
const BUSY_NODES = String.raw`/ id_as_resource=/d; / online="true"/s/.*<node name="\([^"]*\)".* resources_running="[1-9][0-9]*".* type="\([a-z]*\)".*/\2 \1/p`;

const SIMULATE_LOSSES =
  defineFunctions({ print_summary: PRINT_SUMMARY, print_status: CRM_MON }) +
  withValues(readScript('simulate-losses.sh', import.meta.url), {
    budget_s: BUDGET_S,
    failed_probes: FAILED_PROBES,
    busy_nodes: BUSY_NODES,
  });

export const ASK_SCHEDULER = `{ command -v crm_simulate && pidof pacemakerd; } >/dev/null || exit ${NO_FILE}
${withCibCopy(SIMULATE_LOSSES)}`;

const ROLE = /^(Started|Stopped|Promoted|Unpromoted|Master|Slave)$/;
const ACTION = new RegExp(
  String.raw`^[ *]*(${VERBS}) +(\S+) +\( *([^()]*?) *\)(?: +due to (.*?))?( +\(?blocked\)?)?\s*$`,
);

function readSide(text: string) {
  const words = text.split(/ +/);
  return { role: words.find((word) => ROLE.test(word)), node: words.find((word) => !ROLE.test(word)) };
}

/** The details are `n1`, `n1 -> n2`, `Promoted n1`, `Unpromoted -> Promoted n2` or `Unpromoted n1 -> Promoted n2`. */
function readAction(line: string): PlannedAction | [] {
  const [, verb, copy, details = '', reason = '', blocked] = ACTION.exec(line) ?? [];
  if (verb === undefined || copy === undefined || verb === 'Fence') return [];
  const [first = '', second = first] = details.split(/ *-> */);
  const before = readSide(first);
  const after = readSide(second);
  return {
    verb,
    resource: copy.replace(/:\d+$/, ''),
    from: before.node ?? after.node ?? '',
    to: after.node ?? before.node ?? '',
    isPromoted: verb !== 'Stop' && /^(Promoted|Master)$/.test(after.role ?? before.role ?? ''),
    isBlocked: blocked !== undefined,
    reason,
  };
}

/** `printed`: the text of "crm_simulate --run". With --show-scores it has neither headings nor bullets. */
export function readTransition(printed: string): Transition {
  const lines = printed.split('\n');
  const ties = [...printed.matchAll(/^tied (\S+) (.+)$/gm)].flatMap(([, names = '', ids = '']) => {
    const nodes = names.split(',');
    return ids.split(' ').map((resource) => ({ resource, nodes }));
  });
  return {
    ...(lines.includes('scored') && { ties }),
    actions: lines.flatMap(readAction),
    fenced: lines.flatMap((line) => /^[ *]*Fence \(\w+\) (\S+)/.exec(line)?.[1] ?? []),
  };
}

const ENTITIES: Readonly<Record<string, string>> = { quot: '"', apos: "'", lt: '<', gt: '>', amp: '&' };

const readFailedProbes = (section: string): FailedProbe[] =>
  [...section.matchAll(/^probe (\S+) (\S+) (\d) ?(.*)$/gm)].map(([, id = '', node = '', code, words = '']) => {
    const said = words.replaceAll(/&(\w+);/g, (entity, name: string) => ENTITIES[name] ?? entity);
    const reason = `${code === '5' ? 'not installed' : 'invalid parameter'}${said && ` (${said})`}`;
    return { resource: id.replace(/:\d+$/, ''), node, reason };
  });

/** Throws when the scheduler has not answered. */
export function readSchedulerForecast(printed: string): SchedulerForecast {
  const sections = printed.split(/^= /m).slice(1);
  const next = sections.find((section) => section.startsWith('next\n'));
  if (next === undefined) throw new Error('crm_simulate returned no result');
  const refused = [...next.matchAll(/^refused (\S+) (.*)$/gm)].flatMap(([, id = '', scores = '']) =>
    // A clone has more instances than nodes that take one, so that is no fault.
    id.includes(':') ? [] : [[id, scores] as const],
  );
  const losses = sections.flatMap((section) => {
    const node = /^loss (\S+)/.exec(section)?.[1];
    return node === undefined ? [] : [[node, readTransition(section)] as const];
  });
  const failedProbes = readFailedProbes(next);
  return {
    ...(failedProbes.length > 0 && { failedProbes }),
    next: readTransition(next),
    refused: Object.fromEntries(refused.toSorted(([a], [b]) => a.localeCompare(b))),
    losses: Object.fromEntries(losses),
  };
}

/** The processor time that the answer has cost, in seconds. */
export const readCostS = (printed: string): number =>
  [...(printed.split(/^= times$/m)[1] ?? '').matchAll(/(\d+)m([\d.]+)s/g)].reduce(
    (sum, [, minutes, seconds]) => sum + Number(minutes) * 60 + Number(seconds),
    0,
  );

/** `text` begins with the root element of a CIB, or with an answer of the scheduler. */
export const readCibVersion = (text: string): string =>
  ['admin_epoch', 'epoch', 'num_updates'].map((name) => new RegExp(` ${name}="(\\d+)"`).exec(text)?.[1]).join('.');
