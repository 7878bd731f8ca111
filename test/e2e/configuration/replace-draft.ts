import type { Page } from 'playwright-core';

/** Imports a text into the draft of the shown cluster. Typing it would let the editor close the braces a second time. */
export async function replaceDraft(page: Page, text: string): Promise<void> {
  await page.getByTestId('conf-editor').locator('.view-lines').waitFor();
  const isChanged = await page.getByRole('button', { name: 'Discard changes' }).isEnabled();
  await page
    .getByTestId('file-chooser')
    .setInputFiles({ name: 'corosync.conf', mimeType: 'text/plain', buffer: Buffer.from(text) });
  if (isChanged) await page.getByTestId('file-answer-discard').click();
}
