/** Reads from the journal what a resource agent, a fence agent or a systemd unit said when Pacemaker's action on it failed. Pure. */
import { readScript } from '../../../os/read-script.ts';
import type { AgentLine, FailureLog } from '../../health/observation/pacemaker-facts.ts';
import { chooseLine, FencerReader } from '../../tool-output/agent-output.ts';
import { CRM_MON } from '../../pacemaker/scheduler.ts';
import { defineFunctions, withValues } from '../../shell-word.ts';
import { SECRET_LINES } from '../../tool-output/secret-lines.ts';
import { NO_FILE } from '../../tool-output/sections.ts';

const OF_ACTIONS = String.raw`\)\[[0-9]+\]: ERROR: |controld\[.*(Result of|local execution of) [a-z_]+ operation for |controld\[.*@[^ ]+ output \[`;
const OF_FENCER = String.raw`fenced\[.*(\] stderr: \[|Operation .[a-z]+. \[[0-9]+\] )`;

/** Prints the id and the unit of each systemd resource whose start has failed. */
// shellcheck skip: This is an awk program.
const FAILED_UNITS = String.raw`$2 ~ /^op_key=".*_start_0"$/ { failed[substr($2, 9, length($2) - 17)] }
$1 == "<resource" && sub(/^resource_agent="(systemd|service):/, "", $3) { unit[substr($2, 5, length($2) - 5)] = substr($3, 1, length($3) - 1) }
END { for (id in unit) if ((id in failed) && ++count <= 4) print id, unit[id] }`;

/** Prints the last line that the unit itself wrote before its last failure. */
// shellcheck skip: This is an awk program.
const LAST_WORDS = String.raw`$3 != "systemd[1]:" { if (/^[0-9]/) own = $0; next }
/: Failed with result / { said = own }
/: (Starting|Failed with result|Deactivated|Stopped) / { own = "" }
END { if (said != "") print "unit", id, said }`;

/**
 * A line that may have a secret stays on the host. journald often cannot tell the unit of ocf_log, whose logger has already exited, so
 * the errors of all daemons are read too. A fencing is retried every second, so it gets its own share of the lines.
 */
export const FAILURE_LOG_SHELL =
  defineFunctions({ print_status: CRM_MON }) +
  withValues(readScript('failure-log.sh', import.meta.url), {
    no_file: NO_FILE,
    secret_lines: SECRET_LINES,
    failure_lines: `${OF_ACTIONS}|${OF_FENCER}`,
    failed_units: FAILED_UNITS,
    last_words: LAST_WORDS,
  });

const LINE = /^(?:unit (\S+) )?(\d+)\.\d+ \S+ (\S+?)\[\d+\]: +(.*\S)/gm;
const IS_FINE = /^(?:\d+ \()?(?:ok|promoted|master|cancelled)\b/i;

type Entry<List extends keyof FailureLog> = Omit<FailureLog[List][number], 'line'> & { line?: AgentLine | undefined };

/** An agent writes before Pacemaker logs the result of its action. Only the output of a resource agent follows that result. */
class FailureReader {
  readonly actions = new Map<string, Entry<'actions'>>();
  readonly fencings = new Map<string, Entry<'fencings'>>();
  readonly #ofResource = new Map<string, AgentLine | undefined>();
  readonly #fencer = new FencerReader();

  readAgent(program: string, output: string): void {
    const [, tool, resource] = /^(.+)\((.+?)(?::\d+)?\)$/.exec(program) ?? [];
    if (resource !== undefined) this.#ofResource.set(resource, chooseLine(undefined, tool, output));
  }

  readFencer(atS: number, output: string): void {
    const { device, line, target } = this.#fencer.read(output) ?? {};
    if (device === undefined) return;
    if (target === undefined) this.#ofResource.set(device, line);
    else this.fencings.set(target, { target, atS, line });
  }

  readController(atS: number, output: string): void {
    const [, key, printed = ''] = /^\w+: (\S+) output \[(.*?)\]?$/.exec(output) ?? [];
    if (key !== undefined) {
      const action = this.actions.get(key.replace(/_\d+@/, '@'));
      // Pacemaker 2.1 writes all lines of the output into one.
      if (action !== undefined && atS - action.atS <= 1 && action.line?.tool === undefined)
        action.line = printed.split('\\n').reduce((line, text) => chooseLine(line, undefined, text), action.line);
      return;
    }
    const [, verb, resource, node = '', result] =
      / (\w+) operation for (\S+?)(?::\d+)? on (\S+?)(?:: (.*))?$/.exec(output) ?? [];
    if (verb === undefined || resource === undefined) return;
    const line = this.#ofResource.get(resource);
    this.#ofResource.delete(resource);
    if (result === undefined || IS_FINE.test(result) || (verb === 'probe' && /not running/i.test(result))) return;
    const operation = verb === 'probe' ? 'monitor' : verb;
    this.actions.set(`${resource}_${operation}@${node}`, { resource, operation, node, atS, line });
  }

  readUnit(id: string, program: string, output: string): void {
    for (const action of this.actions.values())
      if (action.resource === id && action.operation === 'start') action.line = chooseLine(undefined, program, output);
  }
}

export function readFailureLog(text: string): FailureLog {
  const reader = new FailureReader();
  for (const [, id, seconds, program = '', output = ''] of text.matchAll(LINE)) {
    if (id !== undefined) reader.readUnit(id, program, output);
    else if (program === 'pacemaker-fenced') reader.readFencer(Number(seconds), output);
    else if (program === 'pacemaker-controld') reader.readController(Number(seconds), output);
    else reader.readAgent(program, output);
  }
  return {
    actions: [...reader.actions.values()].flatMap(({ line, ...action }) => (line ? { ...action, line } : [])),
    fencings: [...reader.fencings.values()].map(({ line = null, ...fencing }) => ({ ...fencing, line })),
  };
}
