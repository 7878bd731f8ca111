/** The bar of a start that waits because of wait_for_all, which the demo does not model. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeProgress } from '../../../electron/host/drivers/shutdown/progress.ts';
import { recordOf, rulesOf, seenOf } from '../../unit/shutdown/facts.ts';
import { accessibilityProblems } from '../accessibility.ts';
import { openPage } from '../app.ts';
import { inventedSnapshot } from '../invented-clusters.ts';
import { serveInvented } from '../serve-invented.ts';

test('the bar names the reason, and forces quorum only after a confirmation', async (t) => {
  const rules = rulesOf(2, { flags: ['2Node', 'WaitForAll'] });
  const record = recordOf(1, { needs: { kind: 'pacemaker', rules, offline: [{ name: 'pve2' }] } });
  const words = describeProgress(record, seenOf(['starting quorum pve2'], { absent: new Map([['pve2', 'idle']]) }));
  const nodes = record.nodes.map(({ host, name }) => ({ name, host, activity: 'Wait for all nodes' }));
  const shutdown = { id: 'a1', cluster: 'prod', clusterId: null, nodes, offlineHosts: [], isSeenOff: true, ...words };
  const served = await serveInvented({ ...inventedSnapshot([]), shutdowns: [shutdown] });
  t.after(() => served.close());
  const answers: string[] = [];
  Object.assign(served.api, { answerShutdown: async (_id: string, answer: string) => void answers.push(answer) });
  const view = await openPage(served.address());
  t.after(() => view.close());
  const { page } = view;
  async function show(name: string): Promise<void> {
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      await view.screenshot(`shutdown/${name}-${colorScheme}`);
    }
  }

  await page.getByText('Because two_node enables wait_for_all').waitFor();
  await show('8-wait-for-all');
  await page.getByRole('button', { name: 'Start the cluster services on pve2' }).click();
  await page.getByRole('button', { name: 'Start without pve2…' }).click();
  const dialog = page.getByRole('dialog');
  const confirm = dialog.getByRole('button', { name: 'Start without pve2' });
  assert.ok(await confirm.isDisabled());
  await dialog.getByLabel('pve2 is powered off').check();
  await show('9-confirmation');
  assert.deepEqual([await accessibilityProblems(page), answers], [[], ['join-nodes']]);
  await confirm.click();
  await dialog.waitFor({ state: 'detached' });
  assert.deepEqual(answers, ['join-nodes', 'force-quorum']);
});
