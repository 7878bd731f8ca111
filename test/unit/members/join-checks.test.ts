/** Tests the checks of a member before several hosts join, with agents of each age. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AddNodeRequest, AddPreflight } from '../../../agent/rpc/api.ts';
import type { AgentClient } from '../../../electron/host/agent/client.ts';
import { membersChecks, requestOf } from '../../../electron/host/drivers/agent/join.ts';

const requests = ['a', 'b'].map((name, index) => requestOf(name, [{ address: `10.0.0.${index + 2}`, prefix: 24 }]));
const check = (id: string, state: 'pass' | 'fail' = 'pass') => ({ id, title: id, state, detail: '' });
const at = (nodeId: number, address: string) => ({ nodeId, addresses: [{ link: 0, address }] });

const member = (
  preflightAdd: (first: AddNodeRequest, more: readonly AddNodeRequest[] | undefined) => AddPreflight,
): Pick<AgentClient, 'preflightAdd'> => ({ preflightAdd: async (first, more) => preflightAdd(first, more) });

/** This member places the first host only, and gives it the next id. */
const withQDevice = member(({ offered }) => ({
  apart: 'the cluster has a QDevice',
  checks: [check('writable'), check('nodelist')],
  place: at(4, offered[0]?.address ?? ''),
}));

test('a member that takes both at once gives each its place', async () => {
  const places = [at(4, '10.0.0.2'), at(5, '10.0.0.3')];
  const present = member(() => ({ checks: [check('writable')], place: places[0] ?? null, places }));
  assert.deepEqual(await membersChecks(present, requests), { checks: [check('writable')], places, apart: null });
});

test('a member that takes one host at a time is asked for each', async () => {
  const { apart, checks, places } = await membersChecks(withQDevice, requests);
  assert.equal(apart, 'the cluster has a QDevice');
  assert.deepEqual(places, [at(4, '10.0.0.2'), at(5, '10.0.0.3')]);
  assert.deepEqual(
    checks.map(({ title }) => title),
    ['writable', 'nodelist', 'b: nodelist'],
  );
});

test('a member that can take none gives no places', async () => {
  const failing = member(() => ({ checks: [check('nodelist', 'fail')], place: null }));
  assert.deepEqual(await membersChecks(failing, requests), {
    checks: [check('nodelist', 'fail')],
    places: [],
    apart: null,
  });
});
