/** The choice between pcs, crmsh and our own procedures must not take a missing answer for a missing tool. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { askTool } from '../../../electron/host/drivers/pacemaker/membership/ask-tool.ts';

const printing = (output: string) => ({ shell: () => Promise.resolve(output) });
const silent = { shell: () => Promise.reject(new Error('hp2 is not responding.')) };

test('a member that is not responding does not count against the tool of the others', async () => {
  assert.equal(await askTool('pacemaker', [printing('pcs'), silent]), 'pcs');
  assert.equal(await askTool('pacemaker', [printing('crm\ncrm-key'), silent]), 'crm');
  assert.equal(await askTool('pacemaker', [printing(''), printing('')]), null);
});

test('without any answer, no procedure is chosen', () =>
  assert.rejects(askTool('pacemaker', [silent]), /whether pcs or crmsh manages the cluster\. hp2 is not responding/));
