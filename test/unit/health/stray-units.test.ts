/** A managed systemd unit that also runs on a node without Pacemaker runs twice. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listDueQuestions } from '../../../agent/core/read-host/observation/signs.ts';
import type { Answer } from '../../../agent/core/tool-output/sections.ts';
import { facts, NAMES, pacemaker, partition, said, STOPPED } from '../adopted/recorded-cluster.ts';
import { formatCib, formatMonitor } from './invented-pacemaker.ts';
import { assess } from './proxmox-scenes.ts';

type Answers = Record<string, Answer>;

const SHOP = [{ id: 'shop', agent: 'systemd:shop' }];
const unit = (state: string): Answers => ({
  'resource-support': said(`unit systemd:shop shop.service\nunits\nLoadState=loaded\nActiveState=${state}\n`),
});
const CLUSTER = { ...pacemaker(), cib: said(formatCib(SHOP)) };
const WITHOUT_PACEMAKER = { running: said('corosync'), monitor: said('', 102) };
const WITHOUT_STACK = { ...WITHOUT_PACEMAKER, ...STOPPED };

/** Pacemaker runs the unit on db1. `own`: the answers of db3. */
function listCopies(own: Answers, { home = 'active', isManaged = true } = {}): string[] {
  const monitor = formatMonitor(SHOP)
    .replace('id="3" online="true"', 'id="3" online="false"')
    .replace('managed="true"', `managed="${isManaged}"`);
  const shared = { ...CLUSTER, monitor: said(monitor), ...('cmap' in own && { quorum: partition([1, 2]) }) };
  const readings = NAMES.map((name) =>
    facts(name, { ...shared, ...unit(name === 'db1' ? home : 'inactive'), ...(name === 'db3' && own) }),
  );
  return assess(readings).health.outages.flatMap(({ fate, nodes = [] }) => (fate === 'twice' ? nodes : []));
}

test('a copy counts where the whole stack or only Pacemaker is stopped', () => {
  for (const stopped of [WITHOUT_STACK, WITHOUT_PACEMAKER]) {
    assert.deepEqual(listCopies({ ...stopped, ...unit('active') }), ['db1', 'db3']);
    assert.deepEqual(listCopies(stopped), []);
  }
});

test('an unmanaged service runs twice only if systemd confirms both copies', () => {
  const own = { ...WITHOUT_STACK, ...unit('active') };
  assert.deepEqual(listCopies(own, { isManaged: false }), ['db1', 'db3']);
  assert.deepEqual(listCopies(own, { isManaged: false, home: 'inactive' }), []);
});

test('the units are still read while Pacemaker is stopped', () => {
  const last = facts('db3', { ...CLUSTER, ...WITHOUT_STACK }).observation;
  const due = listDueQuestions({ answers: new Map(), last, nowMs: 60_000 }, new Set(), false);
  assert.ok(due.some(({ name }) => name === 'resource-support'));
});
