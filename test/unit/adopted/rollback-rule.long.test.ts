/**
 * The agent decides a rollback in TypeScript, and a node without it in shell. Both get the same cases, on a virtual clock.
 * A case begins when three nodes have loaded a new corosync.conf, and is seen from the first node.
 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { nextStep, patienceMs, steered, type Course } from '../../../agent/rollout/decide.ts';
import type { ConfChange } from '../../../agent/core/rollout/kinds/conf-change.ts';
import { stageOf, type Rollout } from '../../../agent/core/rollout/record.ts';
import { settingsFile } from '../../../electron/host/drivers/adopted/trial/timer-settings.ts';
import { TIMER_FILES } from '../../../electron/host/node-scripts/scripts.ts';

const ALL = [1, 2, 3];
/** The time that a ring gets to form, the time that a person gets to confirm, and the end of each case. Seconds. */
const FORM_S = 6;
const CONFIRM_S = 15;
const END_S = 30;

interface Case {
  /** The nodes in the ring at this second; all of them unless it is given. */
  readonly ring?: (second: number) => readonly number[];
  readonly confirmsAt?: number;
  readonly revertsAt?: number;
}

/** The file that stays, and the second at which the node decides that. */
type Outcome = `${'new' | 'old'} at ${number}`;

/** A case has `ofShell` only where the shell script is meant to end differently from the agent. */
const CASES: [what: string, story: Case, outcome: Outcome, ofShell?: Outcome][] = [
  ['a person confirms it', { confirmsAt: 5 }, 'new at 5'],
  ['a person confirms it in the last second', { confirmsAt: CONFIRM_S - 1 }, 'new at 14'],
  ['nobody confirms it', {}, 'old at 15'],
  ['the confirmation comes too late', { confirmsAt: CONFIRM_S + 1 }, 'old at 15'],
  ['a person rolls it back', { revertsAt: 3 }, 'old at 3'],
  ['the ring forms anew, and a person confirms', { ring: (at) => (at < 4 ? [1] : ALL), confirmsAt: 18 }, 'new at 18'],
  ['the ring forms anew, and nobody confirms', { ring: (at) => (at < 4 ? [1] : ALL) }, 'old at 19'],
  ['a node is away for a moment', { ring: (at) => (at > 1 && at < 5 ? [1, 2] : ALL), confirmsAt: 10 }, 'new at 10'],
  // The agent lets the time pass whole, and the shell counts whole seconds.
  ['it shuts one node out', { ring: () => [1, 2], confirmsAt: 3 }, 'old at 7', 'old at 6'],
  // The agent waits five seconds more for a decision of the others.
  ['it cuts this node off', { ring: () => [1], confirmsAt: 3 }, 'old at 11', 'old at 6'],
  // Once the ring was whole, the agent leaves the decision to the person. The shell goes on watching the ring.
  ['it cuts this node off later', { ring: (at) => (at < 3 ? ALL : [1]), confirmsAt: 10 }, 'old at 15', 'old at 9'],
  ['a node leaves later', { ring: (at) => (at < 3 ? ALL : [1, 2]), confirmsAt: 12 }, 'new at 12', 'old at 9'],
];

const CHANGE: ConfChange = {
  kind: 'conf',
  fromVersion: 1,
  version: 2,
  before: 'old',
  after: 'new',
  method: 'reload',
  sentences: [],
};

function ofAgent({ confirmsAt, revertsAt, ring: ringAt = () => ALL }: Case): string {
  let rollout: Rollout = {
    id: 'r',
    author: 'root@n1',
    startedOn: 'n1',
    startedMs: 0,
    change: CHANGE,
    nodes: ALL,
    stages: [
      { name: 'load', withinMs: FORM_S * 1000 },
      { name: 'confirm', withinMs: CONFIRM_S * 1000 },
    ],
    stage: 0,
    turn: null,
    undo: null,
    outcome: null,
  };
  let since = 0;
  for (let second = 0; second <= END_S; second++) {
    const now = second * 1000;
    const ring = new Set(ringAt(second));
    const isQuorate = ring.size > 1;
    const take = (course: Course): void => {
      rollout = steered(rollout, course, { by: 'n1', atMs: now });
      since = now;
    };
    const isConfirming = (): boolean => stageOf(rollout).name === 'confirm';
    if (isQuorate && second === revertsAt) take({ kind: 'undo', by: 'root', reason: 'by hand' });
    if (isQuorate && second === confirmsAt && isConfirming())
      take({ kind: 'end', outcome: 'confirmed', by: 'root', reason: 'by hand' });
    const look = (): ReturnType<typeof nextStep> =>
      nextStep({
        self: 1,
        rollout,
        trial: { id: 'r', change: CHANGE, deadlineWallMs: 0, confirming: isConfirming(), loaded: true, undone: false },
        deadline: since + patienceMs(rollout),
        treeConf: 'new',
        steers: isQuorate,
        now,
        since,
        ring,
        answers: new Map(ALL.map((node) => [node, { id: 'r', stage: 0, state: 'done', detail: '' }])),
        arrived: new Set(),
        nameOf: (node) => `n${node}`,
        spares: () => true,
      });
    let step = look();
    for (; step.kind === 'steer'; step = look()) take(step.course);
    if (step.kind === 'undo') return `old at ${second}`;
    if (step.kind === 'end-trial') return `${step.kept ? 'new' : 'old'} at ${second}`;
  }
  return 'undecided';
}

/**
 * Runs the whole timer. It reads its settings after it has defined its functions, so the settings replace the clock, the ring, and all
 * that would reach this machine. `app` does what trial-host.ts does: it sets the deadline when the ring is whole, and confirms only then.
 */
function ofShell({ confirmsAt, revertsAt, ring = () => ALL }: Case): string {
  const folder = mkdtempSync(join(tmpdir(), 'ringmaster-rollback-'));
  const seconds = Array.from({ length: END_S + 1 }, (_, second) => second);
  const wholeAt = seconds.find((second) => ring(second).length === ALL.length) ?? Infinity;
  const rings = seconds.map((at) => `${at}) echo ${ring(at).length > 1 ? 'yes' : 'no'} ${ring(at).join(' ')} ;;`);
  const settings = settingsFile({
    id: 'r',
    proxmox: false,
    method: 'reload',
    after: createHash('sha256').update('new').digest('hex'),
    original: createHash('sha256').update('old').digest('hex'),
    version: 2,
    backVersion: 3,
    earlier: [],
    hasSafeRollback: true,
    votes: 1,
    graceS: FORM_S,
    membershipS: FORM_S,
    changesQDevice: false,
    quorumComesLater: false,
    disarmed: null,
  });
  const standIns = `conf=$dir/conf local=$dir/conf timer_pid=$dir/pid keep=0 clock=0
now() { echo $clock; }
ring() { if [ -e "$dir/decided" ]; then echo yes 1 2 3; else case $clock in ${rings.join(' ')} esac; fi; }
app() {
  [ $clock != ${wholeAt} ] || echo $((clock + ${CONFIRM_S})) > "$dir/deadline"
  [ $clock != ${revertsAt} ] || echo 'By hand.' > "$dir/revert"
  [ $clock != ${confirmsAt} ] || [ "$(ring)" != 'yes 1 2 3' ] || decide "$dir" confirmed
}
sleep() { clock=$((clock + $1)); [ $clock -le ${END_S} ] || exit 1; app; }
durable() { [ "$1" != "$dir" ] || [ -e "$dir/decided-at" ] || echo $clock > "$dir/decided-at"; }
${['limited', 'check_file', 'start_service', 'stop_service', 'runs_version', 'leave_no_trace', 'logger', 'systemctl', 'pidof'].map((name) => `${name}() { :; }`).join('\n')}
app`;
  try {
    const files = {
      ...TIMER_FILES,
      stack: '',
      settings: `${settings}${standIns}\n`,
      conf: 'new',
      'back.conf': 'old',
      ring: 'yes 1 2 3',
      deadline: `${END_S}`,
      installed: '',
      loaded: '',
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    const ran = spawnSync('sh', [join(folder, 'rollback-timer.sh'), folder], { encoding: 'utf8' });
    assert.deepEqual([ran.status, ran.stderr], [0, '']);
    const read = (name: string): string => readFileSync(join(folder, name), 'utf8').trim();
    return `${read('conf')} at ${read('decided-at')}`;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

for (const [what, story, outcome, shell = outcome] of CASES)
  test(`a new corosync.conf: ${what}`, () =>
    assert.deepEqual({ agent: ofAgent(story), shell: ofShell(story) }, { agent: outcome, shell }));
