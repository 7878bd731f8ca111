import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toClause, toSentence } from '../../../agent/core/typography.ts';

test('a clause and its sentence differ in the first letter and the full stop', () => {
  for (const [clause, sentence] of [
    ['the link is down', 'The link is down.'],
    ['a node has left', 'A node has left.'],
    ['read-only: no quorum', 'Read-only: no quorum.'],
    ['it has failed. Try again', 'It has failed. Try again.'],
  ] as const) {
    assert.equal(toSentence(clause), sentence);
    assert.equal(toSentence(sentence), sentence);
    assert.equal(toClause(sentence), clause);
    assert.equal(toClause(clause), clause);
  }
  assert.equal(toSentence('is it off?'), 'Is it off?');
});

test('a name keeps its case', () => {
  const names = 'pve1 Node1 pve-cluster corosync.conf /etc/pve link_mode pmxcfs HA QDevice Corosync Pacemaker’s';
  for (const name of names.split(' ')) {
    assert.equal(toSentence(`${name} is down`), `${name} is down.`);
    assert.equal(toClause(`${name} is down.`), `${name} is down`);
  }
  assert.equal(toSentence('web, db and mail are down', ['web']), 'web, db and mail are down.');
  assert.equal(toClause('Website is down.', ['Website']), 'Website is down');
});
