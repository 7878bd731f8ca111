/**
 * Applies that fail, on three real nodes with either engine. Each ends, without help, as it began: the old file is on every
 * disk and in the tree, every engine runs it, and there is quorum.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EngineStatus } from '../../../agent/core/engine/engine.ts';
import { pauseAfterLook, until, type LabNodes } from '../lab-nodes.ts';

export const NODES = ['pve1', 'pve2', 'pve3'] as const;
export const CONF = '/etc/corosync/corosync.conf';

interface History {
  readonly open: object | null;
  readonly ended: readonly { readonly outcome: string; readonly reason: string; readonly author: string }[];
}

/** Compares the cluster with its state before an apply. */
export class Applies {
  readonly #lab: LabNodes;
  old = '';
  version = 0;

  constructor(lab: LabNodes) {
    this.#lab = lab;
  }

  /** From now on the present file is the expected one. */
  remember(): void {
    this.old = this.#lab.run('pve1', 'cat /etc/pve/corosync.conf');
    this.version = Number(/config_version: (\d+)/.exec(this.old)?.[1]);
  }

  /**
   * Lists the differences. Asks the engines and the history only when the files are right, and all at the same time: each of
   * these questions starts a process that takes a quarter of a second.
   */
  async differences(): Promise<string[]> {
    const files = NODES.flatMap((name) => this.#differingFiles(name));
    if (files.length > 0) return files;
    const [history, ...engines] = await Promise.all([
      this.#openApply(),
      ...NODES.map((name) => this.#differingEngine(name)),
    ]);
    return [...engines, history].flat();
  }

  #differingFiles(name: string): string[] {
    const found: string[] = [];
    const lab = this.#lab;
    if (lab.on(name, `cat ${CONF}`).out !== this.old) found.push(`${name}: another file on disk`);
    if (lab.on(name, 'cat /etc/pve/corosync.conf').out !== this.old) found.push(`${name}: another file in the tree`);
    if (lab.on(name, 'ls /var/lib/ringmaster/apply.json').code === 0) found.push(`${name}: apply.json is still there`);
    return found;
  }

  async #differingEngine(name: string): Promise<string[]> {
    const { code, out } = await this.#lab.begin(name, 'pvecm status --json').ended;
    const status = code === 0 ? (JSON.parse(out) as EngineStatus) : null;
    if (status?.quorum.quorate !== true || status.quorum.totalVotes !== 3) return [`${name}: no quorum of three`];
    return status.configVersion === this.version ? [] : [`${name} runs version ${status.configVersion}`];
  }

  async #openApply(): Promise<string[]> {
    const { out } = await this.#lab.begin('pve1', 'pvecm conf history --json').ended;
    return (JSON.parse(out || '{}') as Partial<History>).open === null ? [] : ['an apply is open'];
  }

  async allIsAsBefore(withinMs = 60_000): Promise<void> {
    for (const end = Date.now() + withinMs; ;) {
      const began = performance.now();
      const differences = await this.differences();
      if (differences.length === 0) return;
      assert.ok(Date.now() < end, `waited ${withinMs / 1000} s for the old configuration: ${differences.join('; ')}`);
      await pauseAfterLook(began);
    }
  }

  /** The last apply that has ended. */
  outcome(): History['ended'][number] | undefined {
    return (JSON.parse(this.#lab.run('pve1', 'pvecm conf history --json')) as History).ended[0];
  }
}

/** The shell command that writes a changed copy of the tree's file to /root/new.conf. */
export const edit = (expression: string): string => `sed '${expression}' /etc/pve/corosync.conf > /root/new.conf`;
export const apply = (more: string): string => `pvecm conf apply /root/new.conf --yes ${more}`;

/** A change of `token`. */
export interface Change {
  readonly expression: string;
  /** Text that only the changed file contains. */
  readonly mark: string;
}

/** Call it where `applies` has remembered the present file. Each test leaves that file in place. */
export function faultsOnEitherEngine(lab: LabNodes, applies: Applies, { expression, mark }: Change): void {
  test('an apply that nobody confirms is rolled back on every node', async () => {
    lab.run('pve1', `${edit(expression)} && ${apply('--confirm-within 5')}`);
    await until('the end of the apply', 60_000, () => applies.outcome()?.outcome === 'reverted');
    assert.match(applies.outcome()?.reason ?? '', /nobody confirmed it in time/);
    await applies.allIsAsBefore();
  });

  test('an apply whose command is killed right after it wrote the file is rolled back', async () => {
    lab.run(
      'pve1',
      `${edit(expression)}; ${apply('--confirm-within 5')} >/dev/null 2>&1 & p=$!
       for i in $(seq 2000); do grep -q '${mark}' /etc/pve/corosync.conf && break; sleep 0.01; done; kill -9 $p
       grep -q '${mark}' /etc/pve/corosync.conf`,
    );
    await applies.allIsAsBefore();
  });

  test('a node that dies before an apply is rolled back has the old file again when it returns', async () => {
    // Time enough to kill the node on a busy machine before the apply is rolled back.
    lab.run('pve1', `${edit(expression)} && ${apply('--confirm-within 12')}`);
    assert.ok(lab.run('pve3', `cat ${CONF}`).includes(mark));
    lab.good('kill', 'pve3');
    await lab.shows('pve1', `cat ${CONF}`, applies.old, 40_000);
    lab.good('start', 'pve3');
    await applies.allIsAsBefore();
    assert.match(lab.run('pve3', 'cat /var/log/ringmaster/events.jsonl'), /expired while this node was off/);
  });
}
