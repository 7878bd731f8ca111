/** The pages that a cluster gets, and the activity view. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterView, HostEvent, Task } from '../../../electron/host/api.ts';
import { listEntries, type ActivityFilter } from '../../../renderer/features/activity/entries.ts';
import { labelScreen, listScreens } from '../../../renderer/shared/routing/screens.ts';
import { findHealthyView } from '../../broken-states/recorded-views.ts';

test('a cluster gets only the pages that its type supports', () => {
  const listPages = (cluster: ClusterView): string => {
    const situation = { cluster, hosts: [{ clusterId: cluster.id, agent: { kind: 'absent' } }] };
    return listScreens(situation)
      .map((screen) => labelScreen(screen, situation).text)
      .join(' ');
  };
  assert.equal(listPages(findHealthyView('pcs')), 'Overview Topology Configuration Resources Network Timeline Hosts');
  assert.equal(
    listPages(findHealthyView('proxmox')),
    'Overview Topology Configuration Guests Storage Firewall Network Files Timeline Hosts',
  );
});

test('tasks and events are one list by time, and each filter applies to both', () => {
  const task = (id: string, startedMs: number, outcome: Task['outcome']) =>
    ({ id, startedMs, outcome, node: 'pve1' }) as Task;
  const event = (id: number, timeMs: number, hostName: string, severity: HostEvent['severity']) =>
    ({ id, timeMs, hostName, severity, source: 'engine', message: 'link 0 is down' }) as HostEvent;
  const tasks = [task('b', 40, 'failed'), task('a', 20, 'done')];
  const events = [event(2, 30, 'pve2', 'warning'), event(1, 10, 'pve1', 'info')];
  const list = (filter: Partial<ActivityFilter>, hasOlder = false): string =>
    listEntries(tasks, events, { text: '', show: '', node: '', atLeast: '', ...filter }, hasOlder)
      .map(({ key }) => key)
      .join();
  assert.equal(list({}), 'task b,event 2,task a,event 1');
  assert.equal(list({ atLeast: 'warning' }), 'task b,event 2');
  assert.equal(list({ node: 'pve1' }), 'task b,task a,event 1');
  assert.equal(list({ show: 'tasks' }), 'task b,task a');
  assert.equal(list({ show: 'engine', text: 'DOWN pve2' }), 'event 2');
  assert.equal(list({}, true), 'task b,event 2,task a');
});
