/**
 * Holds each long operation on a guest midway, with and without HA, and meets it with each move, a stop, a deletion and the death of its
 * node. Afterwards the guest runs once or was meant to stop, no lock is left, its data is whole, and every exit code was true.
 * A run has each meeting once. The commit chooses its operation, and whether it has HA. MEETINGS=. runs all combinations, and a pattern some of them:
 * MEETINGS='HA: backup .* standby' npm run test:long -- guest-meetings
 */
import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import { COMMIT } from '../../../../build/test-run/environment.ts';
import { lotOf } from '../../../../build/test-run/turns.ts';
import { inTurn } from '../../../turns.ts';
import { whyNoFencedLab } from '../../fenced-nodes.ts';
import { CLONE, GUEST, HeldNodes, MARK, NODES, OUTPUTS } from '../../held-nodes.ts';
import { until, type Outcome } from '../../lab-nodes.ts';

interface Scene {
  readonly lab: HeldNodes;
  readonly hasHa: boolean;
  /** The node that has the guest, the one to which the operation migrates it, and the one to which the meeting moves it. */
  readonly source: string;
  readonly second: string;
  readonly third: string;
}

interface Operation {
  command(scene: Scene): string;
  /** It is held at the first call of virsh or qemu-img with these words after it has locked the guest. */
  readonly heldAt: string;
  /** The guest is off meanwhile, and the operation starts it at its end. */
  readonly restarts?: true;
  /** Whether its result is there and whole. */
  hasWorked(scene: Scene): boolean;
}

const hasBackup = ({ lab }: Scene): boolean => lab.on(lab.anyNode(), `grep -qa ${MARK} ${OUTPUTS}/*.vma`).code === 0;

const OPERATIONS: Readonly<Record<string, Operation>> = {
  backup: {
    command: () => `vzdump ${GUEST} --dumpdir ${OUTPUTS} --compress 0`,
    heldAt: 'domjobinfo',
    hasWorked: hasBackup,
  },
  snapshot: {
    command: () => `qm snapshot ${GUEST} met`,
    heldAt: 'transaction',
    hasWorked: ({ lab }) => /^\[met\]$/m.test(lab.fileOf(GUEST)?.text ?? '') && lab.snapshotsOnDisk().includes('met'),
  },
  clone: {
    command: () => `qm clone ${GUEST} ${CLONE} --full`,
    heldAt: 'domjobinfo',
    hasWorked: ({ lab }) => lab.diskOf(CLONE)?.hasMark === true,
  },
  migration: {
    command: ({ second }) => `qm migrate ${GUEST} ${second} --online`,
    heldAt: 'migrateuri',
    hasWorked: ({ lab, second }) => lab.hasMigratedTo(second),
  },
  restore: {
    command: ({ lab }) => `qmrestore ${lab.firstBackup} ${GUEST} --force --start --storage common`,
    heldAt: 'qcow2',
    restarts: true,
    hasWorked: ({ lab }) => lab.hasNewDisk(),
  },
};

interface Meeting {
  /** The node on which it is typed, and the command. Null for a death. */
  command(scene: Scene): readonly [node: string, script: string] | null;
  /** Asserts the state right after the command has exited with 0. */
  onSuccess?(scene: Scene): void;
  /** The error of a refused command must match this. Without it, any reason about the guest passes. */
  readonly refusal?: RegExp;
  readonly endsNode?: true;
}

const runsOnlyOn = ({ lab }: Scene, node: string): void =>
  assert.deepEqual(
    lab.runsOn().filter((one) => one !== node),
    [],
  );

const MEETINGS: Readonly<Record<string, Meeting>> = {
  migration: {
    command: ({ source, third }) => [source, `qm migrate ${GUEST} ${third} --online`],
    onSuccess: ({ lab, third }) => assert.deepEqual([lab.fileOf(GUEST)?.node, lab.runsOn()], [third, [third]]),
  },
  standby: {
    command: ({ source, third }) => [third, `pvecm ha standby ${source}`],
    onSuccess: ({ hasHa, lab, source }) => assert.ok(!hasHa || !lab.runsOn().includes(source)),
  },
  preference: {
    command: ({ second, third }) => [second, `pvecm ha prefer ${GUEST} ${third}`],
    onSuccess: (scene) => runsOnlyOn(scene, scene.third),
  },
  // systemd runs this before a reboot.
  reboot: {
    command: ({ source }) => [source, '/var/lib/ringmaster/current/ringmaster-agent guests shutdown'],
    onSuccess: ({ lab, source }) => assert.ok(!lab.runsOn().includes(source)),
    endsNode: true,
  },
  removal: {
    command: ({ source, third }) => [third, `pvecm delnode ${source} --yes`],
    onSuccess: () => assert.fail('the node was removed under the operation'),
    refusal: /Guest \d+ is locked/,
  },
  stop: {
    command: ({ source }) => [source, `qm stop ${GUEST} && echo stopped`],
    onSuccess: ({ lab }) => assert.deepEqual(lab.runsOn(), []),
  },
  deletion: {
    command: ({ source }) => [
      source,
      `qm destroy ${GUEST} || { qm stop ${GUEST} && echo stopped && qm destroy ${GUEST}; }`,
    ],
    onSuccess: ({ lab }) => assert.deepEqual([lab.fileOf(GUEST), lab.runsOn(), lab.disksLeft()], [null, [], []]),
  },
  death: { command: () => null, endsNode: true },
};

const said = ({ code, err, out }: Outcome): string =>
  `exit ${code}: ${(out + err).trim().split('\n').slice(-3).join(' | ')}`;

/** Lets the operation go on when the meeting has ended, or says that it waits. */
async function meet(scene: Scene, meeting: Meeting): Promise<Outcome | null> {
  const { lab, source } = scene;
  const typed = meeting.command(scene);
  if (typed === null) return null;
  const { child, ended } = lab.begin(...typed);
  const waits = new Promise<void>((resolve) => {
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (text: string) => text.includes('Waiting') && resolve());
  });
  if ((await Promise.race([ended, waits])) === undefined) lab.letGo(source);
  const outcome = await ended;
  if (outcome.code === 0) meeting.onSuccess?.(scene);
  else
    assert.match(
      outcome.out + outcome.err,
      meeting.refusal ?? /locked|busy|migrat|Pacemaker|HA|running|snapshot|does not exist/,
    );
  return outcome;
}

async function play(lab: HeldNodes, hasHa: boolean, operation: Operation, meeting: Meeting): Promise<string> {
  const source = await lab.reset(hasHa);
  const [second = '', third = ''] = NODES.filter((node) => node !== source);
  const scene = { lab, hasHa, source, second, third };
  const boots = lab.diskOf(GUEST)?.boots;
  if (operation.restarts) lab.run(source, `qm stop ${GUEST}`);
  const working = await lab.holdMidway(source, operation.command(scene), operation.heldAt);

  const met = await meet(scene, meeting);
  // An operation for which the shutdown has waited is over by now, or ends in a moment.
  if (met !== null && meeting.endsNode && hasHa && !operation.restarts) await working.ended;
  if (meeting.endsNode) await lab.switchOff(source, met === null ? 'at once' : 'in order');
  else lab.letGo(source);
  const worked = await working.ended;
  const story = `operation ${said(worked)}; meeting ${met === null ? 'death' : said(met)}`;
  const isDeleted = meeting === MEETINGS['deletion'] && met?.code === 0;
  const isStopped = met?.out.includes('stopped\n') === true;
  const mustRun = !isDeleted && !isStopped && (!operation.restarts || worked.code === 0);

  if (meeting.endsNode) {
    if (hasHa && mustRun) await until(`the failover. ${story}`, 120_000, () => lab.runsOn().length === 1);
    await lab.switchOn(source);
  }
  await lab.untilAtRest(story, mustRun);
  if (isStopped) assert.deepEqual(lab.runsOn(), [], story);
  assert.ok(lab.mostCopies(GUEST) <= 1 && lab.runsOn().length <= 1, story);
  assert.equal(lab.fileOf(GUEST) === null, isDeleted, story);
  if (!isDeleted) assert.equal(lab.diskOf(GUEST)?.hasMark, true, story);
  const losesMemory = operation.restarts || (meeting.endsNode && (met === null || !hasHa));
  if (!losesMemory && !isDeleted) assert.equal(lab.diskOf(GUEST)?.boots, boots, `it was restarted. ${story}`);
  const isDone = worked.code === 0 || (isStopped && worked.err.includes('was restored, but did not start'));
  assert.ok(isDone || meeting.endsNode, story);
  if (!isDeleted) assert.equal(operation.hasWorked(scene), isDone, story);
  if (met !== null && met.code !== 0) assert.deepEqual(lab.ordersInForce(), [], story);
  return story;
}

const operations = Object.entries(OPERATIONS);
const rows = [false, true].flatMap((hasHa) =>
  Object.entries(MEETINGS).map(([meets, meeting]) =>
    operations.map(([name, operation]) => ({
      name: `${hasHa ? 'HA' : 'plain'}: ${name} meets ${meets}`,
      play: (lab: HeldNodes) => play(lab, hasHa, operation, meeting),
    })),
  ),
);
const pattern = process.env['MEETINGS'];
const lot = lotOf(process.env[COMMIT] ?? '', 'operations');
const meetingCount = Object.keys(MEETINGS).length;
/** Every second meeting has HA. */
const isInRun = (_row: unknown, index: number): boolean =>
  index < meetingCount === ((lot + (index % meetingCount)) % 2 === 0);
/** Each selected meeting is combined with the next operation of the list, so that every run covers all operations. */
const cases =
  pattern === undefined
    ? rows.filter(isInRun).flatMap((row, index) => row[(lot + index) % operations.length] ?? [])
    : rows.flat().filter(({ name }) => new RegExp(pattern).test(name));
const SHARES = 3;

void describe('a long operation on a guest', { skip: whyNoFencedLab }, () => {
  const lab = new HeldNodes();
  before(() => lab.build());
  after(() => lab.remove());
  for (const one of inTurn('cases', cases, 0, SHARES))
    void test(one.name, async (context) => context.diagnostic(await one.play(lab)));
});
