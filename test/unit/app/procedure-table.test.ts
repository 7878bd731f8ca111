/** The manual's table of procedures, and the reasons behind it. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { PROCEDURE_TABLE, procedureTable } from '../../../build/procedure-table.ts';
import { capabilitiesOf } from '../../../electron/host/drivers/capabilities.ts';
import { DRIVERS } from '../../../electron/host/drivers/pick-driver.ts';

test('the manual has the table that the drivers give now', () => {
  const page = readFileSync(join(import.meta.dirname, '../../../agent/manual/existing-clusters.md'), 'utf8');
  const printed = page.split(`<!-- generated: ${PROCEDURE_TABLE} -->`)[1]?.split('<!-- end -->')[0];
  assert.equal(printed, procedureTable(), 'run "npm run manual"');
});

test('a native command belongs to the tools of its own type of cluster', () => {
  const owners = { proxmox: /^(pve|pmxcfs|ha-manager|qm)/, pcs: /^pcs /, crm: /^crm / };
  for (const driver of Object.values(DRIVERS)) {
    for (const { title, unavailable } of Object.values(capabilitiesOf(driver).procedures)) {
      const owner = Object.entries(owners).find(([, pattern]) => pattern.test(unavailable?.command ?? ''))?.[0];
      assert.equal(owner ?? driver.type, driver.type, `${title}: ${unavailable?.command}`);
    }
  }
});
