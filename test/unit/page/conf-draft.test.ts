/**
 * The editor of corosync.conf, with the code that its screen runs: named orders of events, and seeded ones with two windows,
 * changes of page, other administrators, and answers that are late or fail.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, test } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { configVersionOf, newConf, setConfigVersion, setValue } from '../../../agent/core/conf/index.ts';
import type { EndedApply, OpenedConf } from '../../../electron/host/api.ts';
import { seeded } from '../../../electron/simulator/chance.ts';
import { openDraft, type ConfDraft } from '../../../renderer/features/configuration/draft.ts';
import {
  announced,
  findUndoable,
  overtakenOf,
  viewOf,
  type EditView,
} from '../../../renderer/features/configuration/edit-state.ts';
import { CONF_DRAFTS, openDrafts, type Drafts, type Stored } from '../../../renderer/shared/drafts/drafts.ts';

const BASE = newConf({
  clusterName: 'c',
  transport: 'knet',
  secauth: 'on',
  nodes: [{ nodeId: 1, name: 'n1', votes: 1, addresses: [{ link: 0, address: '10.0.0.1' }] }],
});
const set = (key: string, value: number | string) => (text: string) => setValue(text, 'totem', key, String(value));
const versionOf = (text: string): number => configVersionOf(text) ?? 0;

/** A cluster, and a browser whose windows share one storage. */
class World {
  file = BASE;
  trial: { readonly before: string; readonly after: string; isInstalled: boolean } | null = null;
  /** The version that the nodes run, if it is not that of the file. */
  running: number | null = null;
  /** A rollback on Proxmox VE raises config_version. */
  raisesOnRollback = false;
  nowMs = 1_798_100_000_000;
  readonly history: EndedApply[] = [];
  readonly items = new Map<string, string>();
  readonly windows: Window[] = [];
  /** Each call waits here twice: until the cluster answers, and until the answer arrives. */
  readonly waiting: ((fails: boolean) => void)[] = [];

  get nextVersion(): number {
    return Math.max(versionOf(this.file), ...this.history.map(({ version }) => version)) + 1;
  }

  open(): Window {
    const window = new Window(this);
    this.windows.push(window);
    return window;
  }

  async call<Value>(answer: () => Value): Promise<Value> {
    const wait = (): Promise<void> =>
      new Promise((resolve, reject) => this.waiting.push((fails) => (fails ? reject(new Error('late')) : resolve())));
    await wait();
    const value = answer();
    await wait();
    return value;
  }

  opened(): OpenedConf {
    const file = { text: this.file, digest: this.file, configVersion: versionOf(this.file) };
    const node = {
      nodeName: 'n1',
      hostId: 'h',
      tree: file,
      local: file,
      runningVersion: this.running ?? file.configVersion,
    };
    return { clusterId: 'lab', file, nodes: [node], nextVersion: this.nextVersion, isApplying: this.trial !== null };
  }

  /** Returns the file with the version that the cluster gives it. */
  begin(text: string): string {
    const after = setConfigVersion(text, Math.max(this.nextVersion, versionOf(text)));
    this.trial = { before: this.file, after, isInstalled: false };
    this.tell();
    return after;
  }

  install(): void {
    if (this.trial === null) return;
    this.trial.isInstalled = true;
    this.file = this.trial.after;
    this.tell();
  }

  end(outcome: EndedApply['outcome']): void {
    const { after, before, isInstalled } = this.trial ?? assert.fail('no trial');
    const who = { id: '', author: '', leader: '', by: '', reason: '', startedMs: 0, endedMs: 0, changes: [] };
    const fromVersion = versionOf(before);
    const version = versionOf(after);
    this.history.unshift({ ...who, method: 'reload', fromVersion, version, outcome, before, after });
    if (outcome === 'confirmed') this.file = after;
    else this.file = this.raisesOnRollback && isInstalled ? setConfigVersion(before, version + 1) : before;
    this.trial = null;
    this.tell();
  }

  async changeElsewhere(change: (text: string) => string): Promise<void> {
    this.begin(change(this.file));
    this.end('confirmed');
    await this.rest();
  }

  tell(): void {
    for (const { draft } of this.windows) draft.send({ kind: 'cluster-changed' });
  }

  /** Delivers every answer and every event of the storage. */
  async rest(): Promise<void> {
    for (let turns = 0; turns < 200; turns += 1) {
      await turn();
      for (const window of this.windows) window.hearStorage();
      this.nowMs += 1;
      if (this.waiting.length === 0) return;
      for (const go of this.waiting.splice(0)) go(false);
    }
    assert.fail('the windows never stop reading');
  }
}

class Window {
  readonly #world: World;
  drafts: Drafts;
  draft: ConfDraft;

  constructor(world: World) {
    this.#world = world;
    [this.drafts, this.draft] = this.#load();
  }

  #load(): [Drafts, ConfDraft] {
    const world = this.#world;
    const storage: Stored = {
      get length() {
        return world.items.size;
      },
      key: (index) => [...world.items.keys()][index] ?? null,
      getItem: (key) => world.items.get(key) ?? null,
      setItem: (key, value) => void world.items.set(key, value),
      removeItem: (key) => void world.items.delete(key),
    };
    const now = (): number => world.nowMs;
    const drafts = openDrafts(storage, now);
    const backend = {
      openConf: () => world.call(() => world.opened()),
      confHistory: () => world.call(() => [...world.history]),
    };
    return [drafts, openDraft('lab', { drafts, backend, now, pause: () => Promise.resolve() })];
  }

  /** The page is loaded again, or shows another cluster and then this one. */
  reload(): void {
    this.draft.close();
    [this.drafts, this.draft] = this.#load();
  }

  hearStorage(): void {
    this.drafts.reload();
    this.draft.follow();
  }

  get view(): EditView {
    return viewOf(this.draft.state.value) ?? assert.fail('the file is not open');
  }

  /** The sidebar has a dot for these. */
  get unapplied(): number {
    return this.drafts.list().filter(({ path }) => path !== CONF_DRAFTS.applied).length;
  }

  type(change: (text: string) => string): void {
    this.draft.send({ kind: 'typed', text: change(this.view.text) });
  }

  apply(): void {
    const { text, version } = announced(this.view);
    const planned = this.#world.begin(text);
    assert.equal(versionOf(planned), version, 'the announced version is applied');
    this.draft.send({ kind: 'apply-started', text: planned });
  }
}

async function onTrial(world = new World()): Promise<{ world: World; window: Window }> {
  const window = world.open();
  await world.rest();
  window.type(set('token', 2000));
  window.apply();
  assert.match(window.view.text, /token: 2000/);
  world.install();
  await world.rest();
  assert.equal(window.view.isChanged, false);
  return { world, window };
}

describe('an edit that is applied', () => {
  for (const raisesOnRollback of [false, true])
    test(`comes back after a rollback that ${raisesOnRollback ? 'raises' : 'lowers'} the version, also after a reload`, async () => {
      const { window, world } = await onTrial(Object.assign(new World(), { raisesOnRollback }));
      window.reload();
      await world.rest();
      world.end('reverted');
      await world.rest();
      assert.equal(window.view.opened.file.text, world.file);
      assert.equal(window.view.text, set('token', 2000)(world.file));
      assert.equal(window.view.isOvertaken, false);
      assert.equal(announced(window.view).version, raisesOnRollback ? 4 : 3);
    });

  test('comes back though the first read after the rollback fails', async () => {
    const { window, world } = await onTrial();
    world.end('reverted');
    for (const go of world.waiting.splice(0)) go(true);
    await turn();
    assert.equal(window.draft.state.value.failure, 'late');
    await world.rest();
    assert.deepEqual([window.view.opened.file.text, window.view.isChanged], [BASE, true]);
    assert.equal(window.draft.state.value.failure, null);
  });

  test('leaves nothing behind once it is kept, and does not come back when somebody undoes it', async () => {
    const { window, world } = await onTrial();
    world.end('confirmed');
    await world.rest();
    assert.equal(world.items.size, 0);
    await world.changeElsewhere(() => BASE);
    assert.deepEqual([window.view.text, window.view.offered], [world.file, null]);
  });

  test('does not come back when the cluster has it beside other changes, and no history tells', async () => {
    const { window, world } = await onTrial();
    world.trial = null;
    await world.changeElsewhere(set('join', 60));
    assert.equal(window.view.isChanged, false);
    assert.match(window.view.text, /join: 60/);
  });

  test('is not forgotten while nodes without quorum have rolled back and /etc/pve has not', async () => {
    const { window, world } = await onTrial();
    Object.assign(world, { trial: null, running: 1, nowMs: world.nowMs + 2 * 3_600_000 });
    world.tell();
    await world.rest();
    Object.assign(world, { file: BASE, running: null });
    world.tell();
    await world.rest();
    assert.equal(window.view.text, set('token', 2000)(BASE));
  });

  test('is offered beside another edit that has replaced it meanwhile', async () => {
    const { window, world } = await onTrial();
    window.type(() => set('join', 70)(BASE));
    world.end('reverted');
    await world.rest();
    assert.equal(window.view.text, set('join', 70)(BASE));
    assert.match(window.view.offered?.text ?? '', /token: 2000/);
  });

  test('may be edited further before the nodes have it, without a conflict', async () => {
    const world = new World();
    const window = world.open();
    await world.rest();
    window.type(set('token', 2000));
    window.apply();
    window.type(set('token', 3000));
    world.end('confirmed');
    await world.rest();
    assert.deepEqual([window.view.text, window.view.isOvertaken], [set('token', 3000)(world.file), false]);
  });
});

test('a key that the cluster has changed too is a conflict until the user chooses', async () => {
  const world = new World();
  const window = world.open();
  await world.rest();
  window.type(set('token', 2000));
  await world.changeElsewhere((text) => text.replace('totem {', 'totem {\n  token: 6000\n  join: 60'));
  assert.equal(window.view.opened.file.text, world.file);
  assert.deepEqual(overtakenOf(window.draft.state.value)?.conflicts[0]?.theirs, ['token: 6000']);
  window.draft.send({ kind: 'merged', winner: null });
  assert.ok(window.view.isOvertaken);
  window.draft.send({ kind: 'merged', winner: 'ours' });
  assert.deepEqual(window.view.text.match(/(token|join): \d+/g), ['join: 60', 'token: 2000']);
  assert.equal(window.view.origin, world.file);
});

for (const event of [
  { kind: 'replaced', action: 'restore', text: BASE },
  { kind: 'discarded' },
  { kind: 'merged', winner: 'theirs' },
  { kind: 'typed', text: BASE },
] as const)
  test(`an edit of an older file comes back by Undo after the event "${event.kind}"`, async () => {
    const world = new World();
    const window = world.open();
    await world.rest();
    window.type(set('token', 2000));
    await world.changeElsewhere(set('token', 6000));
    window.draft.send(event);
    assert.equal(window.view.text, event.kind === 'replaced' ? BASE : world.file);
    assert.deepEqual([window.view.origin, window.view.isOvertaken], [world.file, false]);
    const result = window.view.text;
    window.type(set('join', 60));
    assert.equal(findUndoable(window.draft.state.value), null, 'an undo would cost the newer edit');
    window.type(() => result);
    window.draft.send({ kind: 'undone' });
    assert.deepEqual([window.view.text, window.view.isOvertaken], [set('token', 2000)(BASE), true]);
  });

test('a second window shows the edit of the first, and that it was discarded', async () => {
  const world = new World();
  const first = world.open();
  const second = world.open();
  await world.rest();
  first.type(set('token', 2000));
  second.hearStorage();
  assert.equal(second.view.text, set('token', 2000)(BASE));
  first.draft.send({ kind: 'discarded' });
  second.hearStorage();
  assert.equal(second.view.text, BASE);
});

test('a stored draft of format 1 opens on its file, and is offered on another', async () => {
  const fixture = readFileSync(new URL('../../fixtures/formats/drafts-1.json', import.meta.url), 'utf8');
  const edited = 'totem {\n  token: 2000\n}\n';
  for (const file of ['totem {\n}\n', BASE]) {
    const world = Object.assign(new World(), { file });
    for (const [key, line] of Object.entries(JSON.parse(fixture) as Record<string, string>)) world.items.set(key, line);
    const window = world.open();
    await world.rest();
    assert.equal(window.view.offered?.text, file === BASE ? edited : undefined);
    window.draft.send({ kind: 'earlier-taken' });
    assert.equal(window.view.text, edited);
  }
});

/** Every edit leaves a numbered comment, by which it can be followed. */
const notesIn = (...texts: readonly (string | undefined)[]): string[] =>
  texts.join('\n').match(/# (my|their) \d+\./g) ?? [];

async function play(seed: number, seen: Set<string>): Promise<void> {
  const chance = seeded(seed);
  const pick = <Item>(items: readonly Item[]): Item => items[chance.below(items.length)] as Item;
  const world = Object.assign(new World(), { raisesOnRollback: seed % 2 === 0 });
  const windows = [world.open(), world.open()];
  /** The edits that the user has made and not thrown away. */
  const owed = new Set<string>();
  const visible = ({ draft, view }: Window): string[] =>
    notesIn(view.text, view.offered?.text, world.file, ...draft.state.value.earlier.map(({ text }) => text));
  let notes = 0;
  const edit = (whose: string) => (text: string) =>
    set(
      pick(['token', 'join', 'consensus']),
      1000 * (1 + chance.below(3)),
    )(text).replace('nodelist {', `nodelist {\n# ${whose} ${(notes += 1)}.`);
  /** A person needs longer to turn to a window than an event of the storage does. */
  const byUser = (act: (window: Window) => void) => (): void => {
    const window = pick(windows);
    window.hearStorage();
    if (window.draft.state.value.opened !== null) act(window);
  };
  const throwAway = (kind: 'discarded' | 'earlier-deleted') =>
    byUser(({ draft, view }) => {
      for (const note of notesIn(kind === 'discarded' ? view.text : view.offered?.text)) owed.delete(note);
      draft.send({ kind });
    });
  const takeAwayAndUndo = byUser((window) => {
    const { isChanged, isOvertaken, offered, origin, text } = window.view;
    const event = pick([
      { kind: 'discarded' },
      { kind: 'earlier-deleted' },
      { kind: 'merged', winner: pick(['ours', 'theirs'] as const) },
      { kind: 'replaced', action: 'restore', text: pick([BASE, origin, world.file]) },
    ] as const);
    const hasDraft = event.kind === 'earlier-deleted' ? offered !== null : isChanged;
    if (!hasDraft) return;
    const { losses } = window.draft.state.value;
    window.draft.send(event);
    if (window.draft.state.value.losses !== losses) window.draft.send({ kind: 'undone' });
    seen.add(`undone ${event.kind}`);
    const now = window.view;
    assert.deepEqual(
      [now.text, now.origin, now.isOvertaken, now.offered?.text],
      [text, origin, isOvertaken, offered?.text],
    );
  });
  const type = byUser((window) => {
    window.type(edit('my'));
    owed.add(`# my ${notes}.`);
  });
  const answer = (): void =>
    world.waiting.splice(chance.below(world.waiting.length || 1), 1)[0]?.(chance.below(5) === 0);
  const merge = byUser(({ draft }) => draft.send({ kind: 'merged', winner: pick([null, 'ours', 'theirs'] as const) }));
  const goOn = (): void => {
    if (world.trial === null) return;
    const outcome = world.trial.isInstalled
      ? pick(['confirmed', 'reverted'] as const)
      : pick([null, null, 'refused'] as const);
    if (outcome === null) return world.install();
    if (notesIn(world.trial.after).some((note) => owed.has(note))) seen.add(outcome);
    world.end(outcome);
  };

  async function check(): Promise<void> {
    await world.rest();
    for (const window of windows) {
      const { isChanged, isOvertaken, isSent, offered, opened, origin, text } = window.view;
      assert.equal(opened.file.text, world.file, 'the base is the cluster’s file');
      if (!isSent && !isOvertaken) assert.equal(origin, world.file);
      if (!isSent && !isChanged) assert.equal(text, world.file);
      assert.equal(
        new Set(text.match(/(token|join|consensus):/g)).size,
        text.match(/(token|join|consensus):/g)?.length ?? 0,
      );
      if (isOvertaken)
        seen.add(overtakenOf(window.draft.state.value)?.conflicts.length === 0 ? 'overtaken' : 'conflict');
      if (offered !== null) seen.add('offered');
      if (world.trial !== null) continue;
      assert.ok(!isSent, 'nothing is on its way');
      assert.deepEqual(
        [...owed].filter((note) => !visible(window).includes(note)),
        [],
        'no edit is lost',
      );
      assert.equal(window.unapplied > 0, isChanged || offered !== null, 'the dot is true');
    }
    if (world.trial !== null) return;
    // A window that was just opened only offers an edit of an older file.
    const [one, other] = windows.map(({ draft, view }) =>
      view.offered !== null && view.offered === draft.state.value.edit ? view.offered.text : view.text,
    );
    assert.equal(one, other, 'both windows have the same edit');
  }

  // The dialog reads the cluster again, and the plan needs an answer too.
  async function apply(): Promise<void> {
    await check();
    const window = pick(windows);
    const { isChanged, isOvertaken, text } = window.view;
    if (!isChanged || isOvertaken || world.trial !== null) return;
    const theirs = (file: string): string[] =>
      notesIn(file)
        .filter((note) => note.includes('their'))
        .sort();
    assert.deepEqual(theirs(text), theirs(world.file), 'an apply neither undoes nor repeats a change of others');
    window.apply();
  }

  const acts: (() => unknown)[] = [
    type,
    type,
    merge,
    merge,
    takeAwayAndUndo,
    takeAwayAndUndo,
    goOn,
    goOn,
    goOn,
    answer,
    answer,
    answer,
    answer,
    answer,
    apply,
    apply,
    check,
    () => chance.below(3) === 0 && throwAway(pick(['discarded', 'earlier-deleted'] as const))(),
    byUser(({ draft }) => draft.send({ kind: 'earlier-taken' })),
    () => pick(windows).reload(),
    () => pick(windows).hearStorage(),
    () => world.trial === null && world.begin(edit('their')(world.file)),
  ];
  for (let steps = 0; steps < 80; steps += 1) {
    world.nowMs += 1 + chance.below(2000);
    await pick(acts)();
    await turn();
  }
  while (world.trial !== null) goOn();
  await check();
}

test('in any order of events the base is the cluster’s file, no edit is lost, and the dot is true', async () => {
  const seen = new Set<string>();
  const seeds = Number(process.env['EDITOR_SEEDS'] ?? 30);
  for (let seed = 1; seed <= seeds; seed += 1)
    await play(seed, seen).catch((cause: unknown) => {
      throw new Error(`seed ${seed} fails`, { cause });
    });
  assert.deepEqual([...seen].sort(), [
    'confirmed',
    'conflict',
    'offered',
    'overtaken',
    'refused',
    'reverted',
    ...['discarded', 'earlier-deleted', 'merged', 'replaced'].map((kind) => `undone ${kind}`),
  ]);
});
