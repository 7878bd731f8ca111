/** Whose /etc/pve is kept after a forced quorum: on both engines, with the administrator's choice, and with a node that has missed an upgrade. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { AGENT_PROGRAM } from '../../../agent/os/engine-preference.ts';
import type { RepairRequest, ReviewedRepair } from '../../../electron/host/api.ts';
import { HostApp } from '../../../electron/host/app.ts';
import type { LabStatus } from '../../../electron/lab/lab.ts';
import { LabNodes, until, whyNoCorosyncLab, whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { ReleasedLab } from '../released-lab.ts';
import { RepairThroughApp } from './repair-through-app.ts';

const NODES = ['pve1', 'pve2', 'pve3'];
/** The last release in which a forced quorum always won. */
const OLDER_RELEASE = 'ca6ff8d6a530e506c0d3cea56d52b93d9f280daf';
const WAIT_MS = 90_000;

class Splits {
  readonly #lab: LabNodes;
  readonly #settings = mkdtempSync(join(tmpdir(), 'ringmaster-merge-'));
  #backend: HostApp | undefined;
  /** The set-aside databases of each node after the last merge. */
  #asides = NODES.map(() => '');

  constructor(lab: LabNodes) {
    this.#lab = lab;
  }

  async connect({ identityFile, knownHostsFile, nodes, user }: LabStatus): Promise<RepairThroughApp> {
    const bundleDirectory = join(this.#settings, 'no-bundle');
    this.#backend = new HostApp({
      settingsDirectory: this.#settings,
      knownHostsFile,
      lab: null,
      bundleDirectory,
      shell: 'browser',
    });
    for (const { address, name, port } of nodes)
      await this.#backend.api.addHost({ name, address, port, user, identityFile });
    return new RepairThroughApp(this.#backend, this.#lab.status('pve1')?.clusterName ?? '');
  }
  close(): void {
    this.#backend?.close();
    this.#lab.remove();
    rmSync(this.#settings, { recursive: true, force: true });
  }

  write(node: string, name: string): Promise<unknown> {
    return until(`a write on ${node}`, WAIT_MS, () => this.#lab.on(node, `echo ${name} > /etc/pve/${name}`).code === 0);
  }

  /** Returns what `pvecm expected` has printed on standard error. */
  async force(): Promise<string> {
    await until('pve1 is alone', WAIT_MS, () => this.#lab.status('pve1')?.quorum.totalVotes === 1);
    const { err } = await until('the votes are lowered', WAIT_MS, () => {
      const outcome = this.#lab.on('pve1', 'pvecm expected 1');
      return outcome.code === 0 && outcome;
    });
    return err;
  }

  /** pve1 is cut off and writes NAME-alone under a forced quorum. The others write NAME-majority. */
  async diverge(name: string): Promise<void> {
    await this.force();
    await this.write('pve2', `${name}-majority`);
    await this.write('pve1', `${name}-alone`);
  }

  async plan(request: RepairRequest, isReady: (plan: ReviewedRepair) => boolean): Promise<ReviewedRepair> {
    const backend = this.#backend ?? assert.fail();
    let plan: ReviewedRepair | null = null;
    return until('the plan', WAIT_MS, async () => {
      plan = await backend.api.planRepair(backend.snapshot().clusters[0]?.id ?? '', request).catch(() => null);
      return plan !== null && isReady(plan) && plan;
    }).catch(() => assert.fail(`the plan is not as expected: ${JSON.stringify([plan?.causes, plan?.blockers])}`));
  }

  /** By default the repair keeps the side that would win by itself. */
  forecast(request: RepairRequest = {}): Promise<ReviewedRepair> {
    return this.plan(
      request,
      ({ nodes, protection }) => protection !== undefined && nodes.every(({ state }) => state === 'quorate'),
    );
  }

  #listAsides(): string[] {
    return NODES.map((node) =>
      this.#lab.run(node, "ls /var/lib/ringmaster/tree | grep '^config.db.set-aside-[^.]*$' || :"),
    );
  }

  /** After `merge`, all nodes have exactly the `kept` file of this test, and the `losers` have set their copies aside. */
  async expectMerge(
    kept: string,
    losers: readonly string[],
    merge: () => unknown = () => this.#lab.good('heal'),
  ): Promise<void> {
    const before = this.#asides;
    await merge();
    for (const node of NODES) await until(`three votes on ${node}`, WAIT_MS, () => this.#lab.quorate(node, 3));
    for (const node of NODES) await this.write(node, 'probe');
    const prefix = kept.slice(0, kept.lastIndexOf('-'));
    for (const node of NODES) await this.#lab.shows(node, `cat /etc/pve/${prefix}-*`, `${kept}\n`, WAIT_MS);
    const changed = (): string[] => {
      this.#asides = this.#listAsides();
      return NODES.filter((_, at) => this.#asides[at] !== before[at]);
    };
    await until('the copies are set aside', 10_000, () => changed().length >= losers.length).catch(() => undefined);
    assert.deepEqual(changed(), losers);
  }
}

for (const engine of ['totem', 'corosync'] as const)
  describe(
    `a merge after a forced quorum, on ${engine}`,
    { skip: engine === 'totem' ? whyNoLab : whyNoCorosyncLab },
    () => {
      const lab = new LabNodes();
      const splits = new Splits(lab);
      let app: RepairThroughApp;

      before(async () => void (app = await splits.connect(await lab.formed({ engine }))));
      after(() => splits.close());

      test('both sides have changed files: the majority wins, as the repair forecasts', async () => {
        lab.good('cut', 'pve1');
        await splits.diverge('both');
        const { keepData } = await splits.forecast();
        assert.deepEqual(
          [keepData?.selected, keepData?.options.map(({ side }) => side?.changes)],
          ['pve2', [['both-majority'], ['both-alone']]],
        );
        await splits.expectMerge('both-majority', ['pve1']);
      });

      test('work done while the others were off survives a power cut, and a majority of theirs', async () => {
        await lab.together(['kill', 'pve2'], ['kill', 'pve3']);
        assert.match(await splits.force(), /are kept when the missing nodes return, unless/);
        await splits.write('pve1', 'off-alone');
        lab.good('kill', 'pve1');
        await lab.together(['start', 'pve2'], ['start', 'pve3']);
        await splits.write('pve2', 'ringmaster/record');
        await splits.expectMerge('off-alone', [], () => lab.good('start', 'pve1'));
      });

      test('pmxcfs prefer lets the forced side win, also while its pmxcfs is stopped', async () => {
        lab.good('cut', 'pve1');
        await splits.diverge('chosen');
        lab.run('pve1', `${AGENT_PROGRAM} service stop pmxcfs && pmxcfs prefer --choice 1`);
        assert.match(lab.run('pve1', 'pmxcfs describe'), /^Forced quorum: since .*, files changed\nLast choice: +1$/m);
        lab.run('pve1', `${AGENT_PROGRAM} service start pmxcfs`);
        await splits.expectMerge('chosen-alone', ['pve2', 'pve3']);
      });

      test('while the network is cut, the repair holds the majority, also across its reboot', async () => {
        lab.good('cut', 'pve1');
        await splits.diverge('held');
        const request = { keepDataOf: 'pve1' };
        await app.run(await splits.forecast(request), request);
        lab.good('heal');
        lab.good('kill', 'pve2');
        lab.good('start', 'pve2');
        const plan = await splits.plan(
          {},
          ({ steps }) => steps.filter(({ action }) => action.kind === 'lift-hold').length === 2,
        );
        assert.match(lab.on('pve2', 'pvecm status 2>&1').out, /held out of the cluster/);
        assert.equal(lab.status('pve1')?.quorum.totalVotes, 1);
        await splits.expectMerge('held-alone', ['pve2', 'pve3'], () => app.run(plan));
      });

      test('the repair carries out the choice', async () => {
        lab.run('pve1', `head -c 256 /dev/urandom > /etc/corosync/authkey && ${AGENT_PROGRAM} service restart engine`);
        await splits.diverge('repaired');
        const request = { keepDataOf: 'pve1' };
        const plan = await splits.plan(request, ({ steps }) => steps.length > 0);
        assert.match(plan.confirmations.map(({ text }) => text).join(), /Only on pve2 and pve3: repaired-majority\./);
        await splits.expectMerge('repaired-alone', ['pve2', 'pve3'], () => app.run(plan, request));
      });
    },
  );

describe('a merge with an older release in the ring', { skip: whyNoLab || whyNoRelease }, () => {
  const lab = new ReleasedLab(OLDER_RELEASE);
  const splits = new Splits(lab);

  before(async () => {
    await lab.up('totem');
    for (const node of ['pve1', 'pve2']) await lab.upgrade(node);
    await splits.connect(lab.nodes);
  });
  after(() => splits.close());

  test('all nodes follow the older rule', async () => {
    lab.good('cut', 'pve1');
    await splits.diverge('mixed');
    await splits.expectMerge('mixed-alone', ['pve2', 'pve3']);
  });

  test('the majority wins once the last node is upgraded, even during the split', async () => {
    lab.good('cut', 'pve1');
    await splits.diverge('upgraded');
    await lab.upgrade('pve3');
    await splits.write('pve3', 'probe');
    await splits.expectMerge('upgraded-majority', ['pve1']);
  });
});
