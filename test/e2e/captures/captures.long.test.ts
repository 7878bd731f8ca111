/** Reviews recorded clusters in the page, and reads the commands of an apply on the demo. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { text as streamText } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { zipSync } from 'fflate';
import { readSample, splitNodes } from '../../unit/app/capture-samples.ts';
import { CUT_OFF, MAJORITY, PVEREPORT, readRecording, readSent, withPrompt } from '../../unit/intake/sent-texts.ts';
import { openPage, type OpenPage } from '../app.ts';
import { replaceDraft } from '../configuration/replace-draft.ts';
import { DemoApp } from '../serve-demo.ts';
import { repairButtonIn } from '../repair/repair-button.ts';

let served: DemoApp;
let view: OpenPage;
before(async () => {
  served = await DemoApp.open();
  view = await openPage(await served.address());
});
after(async () => {
  await view?.close();
  await served?.close();
});

test('the first screen has the script, and takes its dropped outputs', async () => {
  const { page } = view;
  await page.getByTestId('try-file').click();
  await page.getByTestId('sample-proxmox').waitFor();
  await page.getByRole('region', { name: 'Capture script' }).getByText('It changes nothing.').waitFor();
  await view.screenshot('captures/dialog');
  const download = page.waitForEvent('download');
  await page.getByTestId('save-script').click();
  assert.match(readFileSync(await (await download).path(), 'utf8'), /^#!\/bin\/sh\n[^]*add_checksums\n$/);

  const sample = readFileSync(
    new URL('../../../renderer/features/captures/samples/proxmox.capture', import.meta.url),
    'utf8',
  );
  const [first = '', ...others] = sample.split(/^(?=ringmaster-capture )/m);
  const drop = async (texts: readonly string[], extension: string, isUtf16 = false): Promise<void> => {
    const dataTransfer = await page.evaluateHandle(`((transfer) => {
      const encode = (text) => ${isUtf16} ? Uint16Array.from('\\uFEFF' + text, (char) => char.charCodeAt(0)) : text;
      for (const text of ${JSON.stringify(texts)}) transfer.items.add(new File([encode(text)], 'node.${extension}'));
      return transfer;
    })(new DataTransfer())`);
    await page.locator('main').dispatchEvent('drop', { dataTransfer });
  };
  await drop([first], 'capture');
  const bar = page.getByTestId('capture-bar');
  await bar.getByText('Not captured: hp2 and hp3.').waitFor();
  await drop(others, 'txt', true);
  await bar.getByText('Not captured').waitFor({ state: 'detached' });
  assert.match(await bar.innerText(), /^Capture of .*\d\d:\d\d/);
  assert.equal(await page.getByTestId('live-mark').innerText(), 'Capture');
  await view.screenshot('captures/proxmox');
});

test('without any host, a capture shows its guests, its health check and What if', async () => {
  const { page } = view;
  await page.getByTestId('ring').getByText('vm:101').waitFor();
  await page.getByTestId('health-quorum').waitFor();
  assert.deepEqual(await page.locator('main button:disabled, [data-testid=cluster-menu]').allInnerTexts(), []);
  await page.getByTestId('node-hp1').click({ button: 'right' });
  await page.getByRole('menuitem', { name: 'Simulate failure' }).waitFor();
  assert.equal(await page.getByRole('menuitem', { name: /^(?!Copy|Edit|Simulate)/ }).count(), 0);
  await page.keyboard.press('Escape');
  await page.getByTestId('node-hp1').click({ modifiers: ['Alt'] });
  await page.getByTestId('what-if-outcome').getByText('Stays quorate').waitFor();
  await page.getByTestId('what-if-effects').getByText('moves to').first().waitFor();
  await view.screenshot('captures/what-if');
  await page.keyboard.press('Escape');
});

test('the sample has the NIC under each link', async () => {
  const { page } = view;
  await page.getByTestId('view-cabling').click();
  await page.getByText('net10').first().waitFor();
  await view.screenshot('captures/cabling');
  assert.equal(await page.getByText('not reported').count(), 0);
  await page.getByTestId('view-ring').click();
});

test('the editor has What if, and cannot apply', async () => {
  const { page } = view;
  await page.getByRole('link', { name: 'Configuration' }).click();
  await page.getByRole('button', { name: 'What if…' }).click();
  await view.screenshot('captures/editor');
  assert.equal(await page.getByRole('button', { name: /^(Apply|History)/ }).count(), 0);
});

test('closing a capture with an edit asks first, and offers to save the edit', async () => {
  const { page } = view;
  const button = (name: string) => page.getByTestId('close-capture-dialog').getByRole('button', { name });
  await page.locator('.view-line').first().click();
  await page.keyboard.press('Control+Home');
  await page.keyboard.insertText('# mine\n');
  await page.getByRole('button', { name: 'Discard changes' }).waitFor();
  await page.getByTestId('close-capture').click();
  await button('Cancel').click();
  await page.locator('.view-line').getByText('# mine').waitFor();

  await page.getByTestId('close-capture').click();
  const [download] = await Promise.all([page.waitForEvent('download'), button('Save as file…').click()]);
  assert.match(await streamText(await download.createReadStream()), /^# mine\n[^]*nodelist \{/);
  await view.screenshot('captures/close-with-edit');
  await button('Discard and close').click();
  await page.getByTestId('capture-bar').waitFor({ state: 'detached' });
});

test('the broken sample shows the commands of its repair', async () => {
  const { page } = view;
  await page.getByRole('link', { name: 'Topology' }).click();
  await page.getByTestId('try-file').click();
  await page.getByTestId('sample-pacemaker').click();
  await page.getByTestId('capture-bar').waitFor();
  await page.getByTestId('findings').waitFor();
  // The button of the alarm repairs the second fault, so the alarm names both.
  await page
    .getByTestId('cluster-trouble')
    .getByText(/^Fencing is disabled.* hp3 has a different cluster key/)
    .waitFor();
  await view.screenshot('captures/pacemaker');
  await repairButtonIn(page).first().click();
  await page.getByTestId('repair-warnings').getByText('based on a capture').waitFor();
  await view.screenshot('captures/repair');
  assert.equal(await page.getByTestId('repair-copy').isEnabled(), true);
  assert.equal(await page.getByTestId('repair-confirm').count(), 0);
  await page.keyboard.press('Escape');
  await page.getByTestId('close-capture').click();
});

test('the same sample with replaced addresses says so, and has no repair', async () => {
  const { page } = view;
  const sample = readFileSync(
    new URL('../../../renderer/features/captures/samples/pacemaker.capture', import.meta.url),
    'utf8',
  );
  await page.getByTestId('capture-bar').waitFor({ state: 'detached' });
  const dataTransfer = await page.evaluateHandle(`((transfer) => {
    transfer.items.add(new File([${JSON.stringify(sample.replaceAll('10.10.', '10.99.'))}], 'edited.capture'));
    return transfer;
  })(new DataTransfer())`);
  await page.locator('main').dispatchEvent('drop', { dataTransfer });
  await page.getByTestId('capture-bar').getByText('was edited').waitFor();
  await page.getByTestId('findings').waitFor();
  await view.screenshot('captures/edited');
  assert.equal(await repairButtonIn(page).count(), 0);
  await page.getByTestId('close-capture').click();
});

const paste = (text: string): Promise<unknown> =>
  view.page.evaluate(`{
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', ${JSON.stringify(text)});
    document.body.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true }));
  }`);

async function dropFile(name: string, bytes: Uint8Array): Promise<void> {
  const dataTransfer = await view.page.evaluateHandle(`((transfer) => {
    const bytes = Uint8Array.from(atob('${Buffer.from(bytes).toString('base64')}'), (char) => char.charCodeAt(0));
    transfer.items.add(new File([bytes], '${name}'));
    return transfer;
  })(new DataTransfer())`);
  await view.page.locator('main').dispatchEvent('drop', { dataTransfer });
}

async function closeCapture(): Promise<void> {
  await view.page.getByTestId('close-capture').click();
  await view.page.getByTestId('capture-bar').waitFor({ state: 'detached' });
}

async function inBothThemes(name: string): Promise<void> {
  for (const colorScheme of ['dark', 'light'] as const) {
    await view.page.emulateMedia({ colorScheme });
    await view.screenshot(`captures/${name}-${colorScheme}`);
  }
}

test('pasted status output opens as a partial capture, which further text completes', async () => {
  const { page } = view;
  const bar = page.getByTestId('capture-bar');
  await bar.waitFor({ state: 'detached' });
  await paste(withPrompt(CUT_OFF, 'quorum').replace(/^/gm, '> '));
  await bar.getByText('without corosync.conf').waitFor();
  await page.getByText('There is no quorum on hp3').first().waitFor();
  await inBothThemes('partial-alone');
  assert.equal(await page.getByTestId('node-hp1').count(), 0);

  await page.getByTestId('add-to-capture').click();
  await page.getByRole('menuitem', { name: 'Pasted text…' }).click();
  await page.getByRole('textbox', { name: 'Status output' }).fill(withPrompt(MAJORITY, 'quorum', 'links', 'conf'));
  await page.getByRole('button', { name: 'Review', exact: true }).click();
  await page.getByTestId('node-hp2').click();
  await bar.getByText('without corosync.conf').waitFor({ state: 'detached' });
  await inBothThemes('partial-split');
  assert.equal(await repairButtonIn(page).count(), 0);
  await page.getByRole('link', { name: 'Configuration' }).click();
  await page.locator('.view-line').getByText('nodelist').first().waitFor();
  await inBothThemes('partial-editor');
  await closeCapture();

  await paste(withPrompt(MAJORITY, 'links'));
  await page.getByText('is not connected to hp1').first().waitFor();
  await inBothThemes('partial-links');
  await closeCapture();
});

test('a dropped pvereport and an archive of captures open as captures, also on the editor', async () => {
  const { page } = view;
  await page.getByRole('link', { name: 'Configuration' }).click();
  await dropFile('corosync.conf', Buffer.from(PVEREPORT));
  await page.getByTestId('capture-bar').getByText('From pvereport').waitFor();
  await page.getByTestId('node-hp3').waitFor();
  await inBothThemes('partial-pvereport');
  assert.doesNotMatch(await page.locator('.app').innerText(), /Healthy|is not connected to/);
  await closeCapture();

  await dropFile('report.txt', Buffer.from(readRecording('pvereport-failed-guest')));
  await page.getByText('HA resource vm:201 has failed').first().waitFor();
  await page.getByTestId('node-hp2').getByText('vm:102').waitFor();
  await inBothThemes('partial-failed-guest');
  await page.getByRole('button', { name: 'Unused parts…' }).click();
  await page.getByTestId('capture-notes').getByText('lscpu').waitFor();
  await inBothThemes('partial-unused');
  await page.keyboard.press('Escape');
  await closeCapture();

  const captures = splitNodes(readSample('proxmox')).map((text, index) => [`${index}.log`, Buffer.from(text)]);
  await dropFile('nodes', zipSync({ ...Object.fromEntries(captures), 'notes.txt': Buffer.from('Thanks!\n') }));
  await page.getByTestId('intake-dialog').getByText('nodes/notes.txt').waitFor();
  await inBothThemes('partly-used');
  await page.keyboard.press('Escape');
  assert.match(await page.getByTestId('capture-bar').innerText(), /^Capture of (?![^]*Not captured)/);
  await closeCapture();
});

test('the text of pcs status and the error of a tool open as captures, which offer the capture script', async () => {
  const { page } = view;
  await paste(readSent('pcs-unclean').find(({ command }) => command === 'pcs status')?.text ?? '');
  await page.getByText('down until hp3 is fenced').first().waitFor();
  await page.getByTestId('node-hp3').waitFor();
  assert.equal(await page.getByTestId('ask-what-if').count(), 0);
  assert.doesNotMatch(await page.getByTestId('node-hp1').innerText(), /vote/);
  await inBothThemes('pcs-status');
  await closeCapture();

  await paste('ipcc_send_rec[1] failed: Connection refused\n');
  await page.getByText('pve-cluster is not running').first().waitFor();
  await page.getByText('journalctl -b -u pve-cluster').first().waitFor();
  await inBothThemes('tool-error');
  await page.getByTestId('add-to-capture').click();
  await page.getByRole('menuitem', { name: 'Get the capture script…' }).click();
  await page.getByTestId('save-script').waitFor();
  await inBothThemes('script');
  await page.keyboard.press('Escape');
  await page.getByTestId('capture-dialog').waitFor({ state: 'detached' });
  await closeCapture();
});

test('an apply shows its commands before it starts, and the activity view lists them afterwards', async () => {
  const { page } = view;
  await served.api.startDemo();
  await served.ready();
  await page.getByRole('link', { name: 'Configuration' }).click();
  const { file } = await served.api.openConf(served.cluster().id);
  await replaceDraft(page, file.text.replace('totem {', 'totem {\n  max_messages: 15'));
  await page.getByRole('button', { name: 'Apply…' }).click();
  await page.getByRole('button', { name: 'Show commands' }).click();
  await page.getByTestId('apply-commands').getByText('pvecm conf apply --confirm-within 60').waitFor();
  await view.screenshot('captures/apply-commands');
  await page.getByTestId('apply-go').click();
  await served.waitFor('the result of the apply in the command log', async () =>
    (await served.api.commandLog({ text: 'applyConf' }, 1)).commands.some(({ exitCode }) => exitCode === 0),
  );
  await page.evaluate("location.hash = '#/timeline/activity?show=commands'");
  await page.getByTestId('logged-command').filter({ hasText: 'applyConf' }).getByText('exit 0').waitFor();
  await view.screenshot('captures/command-log');
  const [download] = await Promise.all([page.waitForEvent('download'), page.getByTestId('export-commands').click()]);
  assert.match(readFileSync(await download.path(), 'utf8'), /demo\d \| exit code 0 .*Apply corosync.conf to demo/);
});
