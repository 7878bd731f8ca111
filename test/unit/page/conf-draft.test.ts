/** Tests that an edit of corosync.conf is kept however its apply ends, even when the page is loaded again. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { nextTick } from 'vue';
import { newConf, setValue } from '../../../agent/conf/index.ts';
import type { OpenedConf } from '../../../electron/host/api.ts';
import { useDraft, type Draft } from '../../../renderer/configuration/draft.ts';
import { openDrafts, type Drafts } from '../../../renderer/drafts/drafts.ts';

const BASE = newConf({
  clusterName: 'c',
  transport: 'knet',
  secauth: 'on',
  nodes: [{ nodeId: 1, name: 'n1', votes: 1, addresses: [{ link: 0, address: '10.0.0.1' }] }],
});
const EDIT = setValue(BASE, 'totem', 'token', '2000');

const opened = (text: string): OpenedConf => {
  const version = Number(/config_version: (\d+)/.exec(text)?.[1]);
  return { clusterId: 'c', file: { text, digest: text, configVersion: version }, nodes: [] };
};

/** Two pages of one browser share its storage. */
function browser(): { page(): Drafts } {
  const items = new Map<string, string>();
  const storage = {
    get length() {
      return items.size;
    },
    key: (index: number) => [...items.keys()][index] ?? null,
    getItem: (key: string) => items.get(key) ?? null,
    setItem: (key: string, value: string) => void items.set(key, value),
    removeItem: (key: string) => void items.delete(key),
  };
  return { page: () => openDrafts(storage, Date.now) };
}

const edited = async (drafts: Drafts, text = EDIT): Promise<Draft> => {
  const draft = useDraft(drafts, () => 'corosync3');
  draft.open(opened(BASE));
  draft.text.value = text;
  await nextTick();
  return draft;
};

describe('an edit that is applied', () => {
  test('comes back when the apply failed or was rolled back, also after a reload during the trial', async () => {
    const { page } = browser();
    const draft = await edited(page());
    draft.beginApply();
    // The nodes run the new file.
    draft.open(opened(setValue(EDIT, 'totem', 'config_version', '2')));
    draft.endApply();
    await nextTick();
    assert.equal(draft.changed.value, false);
    // The page is loaded again before anybody has confirmed.
    const later = useDraft(page(), () => 'corosync3');
    later.open(opened(BASE));
    later.endApply();
    assert.match(later.text.value, /token: 2000/);
  });

  test('does not come back when the cluster has it, beside what others changed', async () => {
    const { page } = browser();
    const draft = await edited(page());
    draft.beginApply();
    draft.open(opened(setValue(EDIT, 'totem', 'join', '60')));
    draft.endApply();
    await nextTick();
    assert.equal(draft.changed.value, false);
    assert.match(draft.text.value, /join: 60/);
  });

  test('is offered beside another edit that was begun meanwhile', async () => {
    const { page } = browser();
    const draft = await edited(page());
    draft.beginApply();
    draft.text.value = setValue(BASE, 'totem', 'join', '70');
    draft.endApply();
    assert.match(draft.text.value, /join: 70/);
    assert.match(draft.earlier.value?.text ?? '', /token: 2000/);
  });
});

test('a second window shows the edit of the first, and that it was discarded', async () => {
  const { page } = browser();
  const first = await edited(page(), BASE);
  const store = page();
  const second = await edited(store, BASE);
  first.text.value = EDIT;
  await nextTick();
  store.reload();
  second.follow();
  assert.equal(second.text.value, EDIT);
  await nextTick();
  first.discard();
  await nextTick();
  store.reload();
  second.follow();
  assert.equal(second.text.value, BASE);
});
