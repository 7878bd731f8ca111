/** How the window behaves among others: its place, its notifications, its links, and its question before it closes. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { Level } from '../../../agent/core/health/checks/membership.ts';
import { look, trayView, withoutMarkup, type SeenClusters } from '../../../electron/attention.ts';
import { inventedSnapshot } from '../../e2e/invented-clusters.ts';
import { closingQuestion } from '../../../electron/closing.ts';
import type { OperationView } from '../../../electron/host/api.ts';
import { linkAmong, pageOf } from '../../../electron/links.ts';
import { menuOf, type MenuActions } from '../../../electron/menu.ts';
import { placeOn, readPlace, savePlace } from '../../../electron/window-place.ts';

const laptop = { x: 0, y: 25, width: 1440, height: 875 };
const monitor = { x: 1440, y: 0, width: 2560, height: 1440 };

describe('the place of the window', () => {
  test('is the last one, also on a second screen', () => {
    const last = { x: 1600, y: 100, width: 1800, height: 1200, maximised: true };
    assert.deepEqual(placeOn([laptop, monitor], last), last);
  });
  test('is in the middle of the main screen at the first start, and when its screen is gone', () => {
    assert.deepEqual(placeOn([laptop], null), { x: 40, y: 32, width: 1360, height: 860, maximised: false });
    const last = { x: 1600, y: 100, width: 1800, height: 1200, maximised: false };
    assert.deepEqual(placeOn([laptop], last), { ...laptop, maximised: false });
  });
  test('is never partly off the screen', () => {
    const last = { x: -300, y: 700, width: 1000, height: 700, maximised: false };
    assert.deepEqual(placeOn([laptop], last), { ...last, x: 0, y: 200 });
  });
  test('survives a restart; a damaged file counts as none', () => {
    const folder = mkdtempSync(join(tmpdir(), 'ringmaster-place-'));
    try {
      assert.equal(readPlace(folder), null);
      const place = { x: 1, y: 2, width: 1000, height: 700, maximised: true };
      savePlace(folder, place);
      assert.deepEqual(readPlace(folder), place);
      writeFileSync(join(folder, 'window.json'), '{"x":1');
      assert.equal(readPlace(folder), null);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

/** A cluster without findings. */
const withHealth = (level: Level, headline: string) => ({
  health: { level, alarm: [headline], isSound: level === 'good', risks: [] },
  findings: [],
  members: [],
  reportedBy: 'pve1',
});

describe('notifications', () => {
  const prod = (level: Level) => [{ id: 'c1', name: 'prod', ...withHealth(level, `${level}.`) }];
  const overTime = (...levels: Parameters<typeof prod>[0][]) => {
    let seen: SeenClusters = new Map();
    return levels.map((level, second) => {
      const found = look(seen, prod(level), false, second * 1000);
      seen = found.seen;
      return [...found.news.map(({ title, body }) => `${title}: ${body}`), found.unhealthy].join(' ');
    });
  };

  test('show names as they are, on one line and without markup', () => {
    const named = (level: 'good' | 'degraded') => [
      { id: 'c1', name: 'a\nb', ...withHealth(level, '<b>Zoë & Ann\u202e') },
    ];
    const { seen } = look(new Map(), named('good'), false, 0);
    const settling = look(seen, named('degraded'), false, 1000);
    const [news] = look(settling.seen, named('degraded'), false, 9000).news;
    assert.equal(news?.title, 'a\\nb');
    assert.equal(withoutMarkup(news.body), '＜b＞Zoë ＆ Ann\\u202e');
  });

  test('tell once that a cluster is in trouble, and once that it is well again', () => {
    const degraded = overTime('good', 'degraded', 'degraded', 'degraded', 'degraded', 'degraded');
    assert.deepEqual(degraded, ['0', '0', '0', '0', 'prod: degraded. 1', '1']);
    const mended = overTime('degraded', 'degraded', 'degraded', 'degraded', 'good', 'good', 'good', 'good', 'good');
    assert.deepEqual(mended.slice(3), ['prod: degraded. 1', '1', '1', '1', 'prod: good. 0', '0']);
  });
  test('keep silent while a cluster is changed on purpose', () => {
    const { seen } = look(new Map(), prod('good'), false, 0);
    const during = look(seen, prod('read-only'), true, 10_000);
    assert.deepEqual(look(during.seen, prod('read-only'), true, 20_000).news, []);
    assert.equal(look(during.seen, prod('read-only'), false, 20_000).news.length, 1);
  });
  test('tell of a split brain also while a cluster is changed', () => {
    const { seen } = look(new Map(), prod('split-brain'), true, 0);
    assert.equal(look(seen, prod('split-brain'), true, 10_000).news.length, 1);
  });
  test('keep silent about what lasts a moment, and about notices', () => {
    const silent = overTime('good', 'read-only', 'good', 'degraded', 'notice', 'notice', 'notice', 'notice', 'notice');
    assert.ok(silent.every((told) => told === '0'));
  });
});

describe('the tray', () => {
  const cluster = (name: string, level: 'good' | 'degraded', headline: string, asOfMs: number | null = null) => ({
    id: `${name}/1`,
    name,
    ...withHealth(level, headline),
    asOfMs,
  });
  const texts = (view: ReturnType<typeof trayView>): string[] => view.lines.map(({ text }) => text);

  test('has the verdict on each cluster, the trouble first, and tells the age of an old one', () => {
    const old = cluster('b\nc', 'degraded', 'pve2 is down.', new Date(2026, 0, 1, 9, 5).getTime());
    const view = trayView({ clusters: [cluster('a', 'good', 'All nodes are online.'), old], hosts: [] });
    assert.deepEqual(texts(view), ['b\\nc, as of 09:05: pve2 is down.', 'a: All nodes are online.']);
    assert.deepEqual([view.isTroubled, view.lines[1]?.link], [true, 'ringmaster://topology?cluster=a%2F1']);
    const calm = trayView({ clusters: [cluster('a', 'good', 'x'.repeat(500))], hosts: [] });
    assert.ok(!calm.isTroubled && calm.tooltip.length <= 127);
  });
  test('does not look calm while a host waits for the user', () => {
    const hosts = [
      { connection: { kind: 'login-refused', reason: '' } },
      { connection: { kind: 'connected' } },
    ] as const;
    const view = trayView({ clusters: [], hosts });
    assert.deepEqual([view.isTroubled, texts(view)], [true, ['1 host cannot connect: action required']]);
    assert.deepEqual(texts(trayView({ clusters: [], hosts: [] })), ['No cluster is connected']);
  });
});

describe('links', () => {
  test('from the system lead to a page of the app, and to nothing else', () => {
    const link = 'ringmaster://files/nodes/pve1?cluster=prod';
    assert.equal(linkAmong(['/usr/bin/ringmaster', '--lab=/tmp/x', link]), link);
    assert.equal(pageOf(link), `app://ringmaster/#${link}`);
    for (const foreign of ['https://example.org/', 'ringmaster:hosts', 'ringmaster://a b', 'ringmaster://\u202e']) {
      assert.equal(linkAmong([foreign]), null);
      assert.equal(pageOf(foreign), 'app://ringmaster/');
    }
  });
});

describe('closing the window', () => {
  const operation = (title: string, state: OperationView['state']): OperationView => ({
    id: title,
    kind: 'join',
    title,
    state,
    result: '',
    error: null,
    canRetry: false,
    clusterId: null,
    hostIds: [],
    cancellable: true,
    steps: [],
    startedMs: 0,
    endedMs: null,
  });
  test('asks while a change is not confirmed, but not during its rollback', () => {
    const [cluster] = inventedSnapshot([{ name: 'prod', nodes: 3 }]).clusters;
    assert.ok(cluster !== undefined);
    const onTrial = (phase: 'confirm' | 'revert') => [{ ...cluster, trial: { phase, version: 5 } }];
    assert.equal(closingQuestion([], [cluster]), null);
    assert.equal(closingQuestion([], onTrial('revert')), null);
    assert.equal(
      closingQuestion([], onTrial('confirm'))?.message,
      'Version 5 of corosync.conf on prod is not confirmed yet. Close anyway?',
    );
    assert.match(closingQuestion([operation('Join a to b', 'running')], onTrial('confirm'))?.detail ?? '', /Version 5/);
    assert.match(
      closingQuestion([], [{ ...cluster, firewallChange: { phase: 'confirm' } }])?.message ?? '',
      /firewall change/,
    );
  });
  test('asks while an operation runs, and names it', () => {
    assert.equal(closingQuestion([operation('Join spare1 to prod', 'done')]), null);
    const one = closingQuestion([operation('Join a to b', 'failed'), operation('Join spare1 to prod', 'running')]);
    assert.equal(one?.message, '“Join spare1 to prod” is still running. Close anyway?');
    const two = closingQuestion([operation('Join a to b', 'running'), operation('Join c to d', 'running')]);
    assert.match(two?.detail ?? '', /Join a to b\nJoin c to d/);
  });
});

const fileMenu = (editor: 'file' | null, done: string[]): MenuActions['files'] => ({
  status: { editor },
  recent: [{ handle: 'h', name: 'a.conf', path: '/R&D/a.conf' }],
  run: (command) => void done.push(command),
  openRecent: () => undefined,
  clearRecent: () => undefined,
  closeWindow: () => void done.push('window'),
});

test('the File menu saves and closes a shown file, and otherwise closes the window', () => {
  for (const editor of ['file', null] as const) {
    const done: string[] = [];
    const unused = (): void => undefined;
    const menu = menuOf('darwin', {
      files: fileMenu(editor, done),
      goTo: unused,
      openManual: unused,
      showAbout: unused,
    });
    const items = menu.find(({ label }) => label === '&File')?.submenu;
    assert.ok(Array.isArray(items));
    for (const { click, enabled } of items) if (click !== undefined && enabled === true) Reflect.apply(click, null, []);
    assert.deepEqual(done, editor === null ? ['new', 'open', 'window'] : ['new', 'open', 'save', 'save-as', 'close']);
    assert.match(JSON.stringify(items), /\/R&&D\/a\.conf/);
  }
});

test('the menu has copy, paste and About on every system', () => {
  for (const platform of ['linux', 'darwin', 'win32'] as const) {
    const showAbout = (): void => undefined;
    const menu = menuOf(platform, {
      files: fileMenu(null, []),
      goTo: () => undefined,
      openManual: () => undefined,
      showAbout,
    });
    assert.ok(menu.some(({ role }) => role === 'editMenu'));
    const withAbout = menu.filter(
      ({ submenu }) => Array.isArray(submenu) && submenu.some(({ click }) => click === showAbout),
    );
    assert.deepEqual(
      withAbout.map(({ role }) => role),
      [platform === 'darwin' ? 'appMenu' : 'help'],
    );
  }
});

test('the tools for developers are under Help, and not under View', () => {
  const ignore = (): void => undefined;
  const menu = menuOf('linux', { files: fileMenu(null, []), goTo: ignore, openManual: ignore, showAbout: ignore });
  const withTools = menu.filter((item) => /"(reload|toggleDevTools)"/.test(JSON.stringify(item)));
  assert.deepEqual(
    withTools.map(({ role }) => role),
    ['help'],
  );
});
