import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setConfigVersion } from '../../../agent/core/conf/index.ts';
import { describeRollbacks, rollbackCause, whyVersionSkips } from '../../../renderer/features/apply/last-rollback.ts';

const BEFORE = `logging {
  debug: off
}
nodelist {
  node {
    name: pve1
    nodeid: 1
    quorum_votes: 1
    ring0_addr: 192.0.2.11
  }
  node {
    name: pve2
    nodeid: 2
    quorum_votes: 1
    ring0_addr: 192.0.2.12
  }
}
totem {
  config_version: 4
  token: 3000
  interface {
    linknumber: 0
  }
}
`;
const withPort = (text: string): string => text.replace('linknumber: 0', '$&\n    mcastport: 6000');
const withToken = (text: string): string => text.replace('3000', '200');
const withDebug = (text: string): string => text.replace('debug: off', 'debug: on');
const DRAFT = withPort(withToken(withDebug(BEFORE)));

const ended = (reason: string, draft = DRAFT, outcome: 'reverted' | 'refused' | 'confirmed' = 'reverted') =>
  [{ before: BEFORE, after: setConfigVersion(draft, 5), version: 5, outcome, reason }] as const;
const blamed = (history: Parameters<typeof rollbackCause>[0], draft: string): (string | undefined)[] =>
  (rollbackCause(history, draft) ?? assert.fail('no cause')).diagnostics.map(({ line }) =>
    draft.split('\n')[line - 1]?.trim(),
  );

test('a broken ring makes the port a suspect, in the words of our agent and of the rollback timer', () => {
  for (const reason of [
    'not all nodes were online in time',
    'pve2 did not rejoin the cluster within 15 s',
    'Quorum was lost. The old file is back.',
    'Node 2 left the membership. The old file is back.',
    'Corosync is not responding. The old file is back.',
    'the ring was not whole in time',
    'pve2 did not come back into the ring within 15 s',
    'The quorum is lost. The old file is back, and the ring is whole.',
    'The ring has lost node 2. The old file is back, and the ring is whole.',
    'pve1 does not see pve2. The old file is back, and the ring is whole.',
  ]) {
    const cause = rollbackCause(ended(reason), DRAFT);
    assert.equal(cause?.sentence, 'Version 5 was rolled back after cluster communication was interrupted.');
    assert.deepEqual(blamed(ended(reason), DRAFT), ['mcastport: 6000']);
    assert.match(`${cause.diagnostics[0]?.message} ${cause.diagnostics[0]?.why}`, /may have .* UDP port 6000\.$/);
  }
});

test('the suspicion follows its line, ends when the line is mended, and does not pass to another', () => {
  const history = ended('the ring was not whole in time');
  assert.deepEqual(blamed(history, `# one\n# two\n${DRAFT}`), ['mcastport: 6000']);
  assert.deepEqual(blamed(history, DRAFT.replace('6000', '5410')), []);
  assert.equal(rollbackCause(history, BEFORE), null);
});

test('a timer is a suspect where no change concerns the packets, and logging never is', () => {
  const draft = withToken(withDebug(BEFORE));
  assert.deepEqual(blamed(ended('The quorum is lost.', draft), draft), ['token: 200']);
  assert.deepEqual(blamed(ended('The quorum is lost.', withDebug(BEFORE)), withDebug(BEFORE)), []);
});

test('the error of a node stands on the line that the node has named', () => {
  const moved = `# moved\n${DRAFT}`;
  for (const reason of ['pve2: it is too short (line 20)', 'Corosync refuses it: parser error: /x/after.conf:20: no']) {
    const history = ended(reason, DRAFT, 'refused');
    assert.deepEqual(blamed(history, moved), ['token: 200']);
    assert.equal(rollbackCause(history, moved)?.diagnostics[0]?.message, 'Version 5 was refused because of this line.');
    assert.deepEqual(blamed(history, moved.replace('token: 200', 'token: 4000')), []);
  }
  const twice = rollbackCause(ended('pve2: no votes (line 14)'), moved);
  assert.equal(twice?.diagnostics[0]?.line, 15);
  assert.deepEqual(blamed(ended('pve2: not in effect: totem.token is 3000'), DRAFT), ['token: 200']);
});

test('no line is blamed for a decision of a person, for silence, or for another cause', () => {
  for (const reason of [
    'root@desk rolled it back. pve2 has no quorum.',
    'nobody confirmed it in time',
    'Nobody confirmed it in time. The old file is back. The quorum is lost.',
    'pve2: it cannot be installed here: no space left on device',
  ])
    assert.deepEqual(blamed(ended(reason), DRAFT), []);
  assert.equal(rollbackCause([...ended('', DRAFT, 'confirmed'), ...ended('The quorum is lost.')], DRAFT), null);
  assert.equal(rollbackCause([], DRAFT), null);
});

test('a skipped config_version is explained by the applies that used it', () => {
  const history = [
    { version: 4, outcome: 'refused' },
    { version: 3, outcome: 'reverted' },
    { version: 2, outcome: 'reverted' },
  ] as const;
  assert.equal(whyVersionSkips(history, 4, 5), null);
  assert.equal(whyVersionSkips(history.slice(2), 1, 3), 'Version 2 was rolled back.');
  assert.equal(whyVersionSkips(history, 1, 5), 'Versions 2 and 3 were rolled back. Version 4 was refused.');
  assert.equal(whyVersionSkips([], 1, 8), 'Version 7 has already been used.');
});

test('a rollback that is not verified is not called one', () => {
  const after = withPort(BEFORE);
  const sentences = ['anna rolled it back', 'nobody confirmed it in time', 'quorum is lost'].map(
    (reason) =>
      rollbackCause([{ before: BEFORE, after, outcome: 'reverted', reason, version: 5 }], after, false)?.sentence,
  );
  assert.deepEqual(sentences, [
    'Version 5 was not kept.',
    'Version 5 was not kept because it was not confirmed in time.',
    'Version 5 was not kept after cluster communication was interrupted.',
  ]);
});

test('the review counts every rollback of the edit, also before a change that was kept', () => {
  const [failed] = ended('Quorum was lost. The old file is back.', withPort(BEFORE));
  const [kept] = ended('', withDebug(BEFORE), 'confirmed');
  const history = [kept, { ...failed, version: 6 }, failed];
  const current = withDebug(BEFORE);
  assert.match(
    describeRollbacks(history, current, withPort(current)) ?? '',
    /tried twice before\. Version 6 was rolled back .* Version 5 was rolled back /,
  );
  assert.equal(describeRollbacks(history, current, withToken(current)), null);
  assert.equal(describeRollbacks(history, withPort(current), withToken(withPort(current))), null, 'it works now');
});
