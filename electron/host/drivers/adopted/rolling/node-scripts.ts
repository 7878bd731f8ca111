/** The scripts of a rolling update or reboot that are the same on every node without our agent. They write to /run only. Pure. */
import { readScript } from '../../../../../agent/os/read-script.ts';
import { textOf, type Answers, type Question } from '../../../../../agent/core/tool-output/sections.ts';
import { withoutFullStop } from '../../../../../agent/core/typography.ts';
import { CANNOT_REBOOT, REBOOT_PROGRAM } from '../../../../../agent/os/reboot-program.ts';
import { err, ok, type Result } from '../../../../../agent/core/result.ts';
import type { SeenNode } from '../../../../../agent/core/rolling/facts.ts';
import type { Run } from '../../../../../agent/core/rolling/run.ts';
import { rebootLine } from '../../../../../agent/core/rolling/scripts.ts';
import { defineFunctions, withValues } from '../../../../../agent/core/shell-word.ts';
import { visibleLine } from '../../../../../agent/core/visible-text.ts';
import { BOOT_ID_SCRIPT, INSTALLERS_SHELL } from '../../../../../agent/core/updates/node-shell.ts';

const READ_MARKS_SCRIPT = readScript('read-marks.sh', import.meta.url);
const RUN_LOCKED_SCRIPT = readScript('run-locked.sh', import.meta.url);
const REBOOT_SCRIPT = readScript('reboot.sh', import.meta.url);

const FOLDER = '/run/ringmaster-rolling';

/** These scripts only read. */
export const NODE_QUESTIONS: readonly Question[] = [
  // The lock is read first: an action that ends during the look then still counts as running.
  { name: 'marks', command: withValues(READ_MARKS_SCRIPT, { run_folder: FOLDER, reboot_program: REBOOT_PROGRAM }) },
  { name: 'boot', command: BOOT_ID_SCRIPT },
  { name: 'memory', command: 'grep ^MemAvailable: /proc/meminfo' },
  { name: 'processor', command: "sed -n 's/^model name[^:]*: //p' /proc/cpuinfo | head -n 1" },
];

export interface NodeLook {
  /** It describes a node on which nothing runs. */
  readonly node: SeenNode;
  readonly answers: Answers;
}

/** The error is a sentence. */
export function readNode(name: string, answers: Answers, asked: readonly Question[]): Result<NodeLook, string> {
  const open = asked.find((question) => textOf(answers, question.name) === null);
  if (open !== undefined) {
    const answer = answers.get(open.name);
    const why = answer?.kind === 'said' ? answer.text.trim().split('\n').at(-1) || 'it failed' : 'no response';
    return err(`${name} did not report its ${open.name}: ${withoutFullStop(visibleLine(why).slice(0, 300))}.`);
  }
  const text = (question: string): string => textOf(answers, question)?.trim() ?? '';
  const marks = text('marks').split('\n');
  // A migration prints a line whenever it has sent more.
  const [acting, printedBytes] = /^acting ?(\d*)$/m.exec(text('marks')) ?? [];
  const node: SeenNode = {
    boot: text('boot'),
    isRebooting: marks.includes('rebooting'),
    rebootByHand: marks.includes('by-hand') ? CANNOT_REBOOT : null,
    isActing: acting !== undefined,
    actionProgress: Number(printedBytes ?? 0),
    isStarting: false,
    keepsGuestsOff: false,
    busyWith: null,
    freeMemory: Number(/\d+/.exec(text('memory'))?.[0] ?? 0) * 1024,
    processor: text('processor'),
    storagesDown: [],
  };
  return ok({ node, answers });
}

/** The exit code of `lockedScript` while another action runs: EX_TEMPFAIL of sysexits(3). */
export const BUSY = 75;

/**
 * Runs one action at a time on a node. The output goes into a file, so a lost connection does not abort a migration. A daemon that
 * the action starts must not inherit the lock.
 */
export const lockedScript = (action: string): string =>
  defineFunctions({ locked_action: action }) + withValues(RUN_LOCKED_SCRIPT, { run_folder: FOLDER, busy_code: BUSY });

interface Reboot {
  readonly node: string;
  readonly boot: string;
  readonly nodeIds: readonly number[];
  /** Shell that prints something for each guest that runs on the node. */
  readonly listsGuests: string;
}

/** The leader saw the node empty some seconds ago, so the node checks its guests, its packages and the ring again. It needs NODE_SHELL. */
export const rebootScript = ({ boot, listsGuests, node, nodeIds }: Reboot, run: Run): string =>
  defineFunctions({ print_boot_id: BOOT_ID_SCRIPT, list_guests: listsGuests, list_installers: INSTALLERS_SHELL }) +
  withValues(REBOOT_SCRIPT, {
    expected_boot: boot,
    run_folder: FOLDER,
    reboot_program: REBOOT_PROGRAM,
    node_ids: nodeIds.join(' '),
    log_line: `cluster: notice: ${rebootLine(node, run)}`,
  });
