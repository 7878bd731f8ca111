/** The checks on Proxmox VE. The answers are written by hand after the source of pve-cluster 9.1.6 and pve-ha-manager 5.2.0. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { clusterView } from '../../../electron/host/fleet/cluster-view.ts';
import { facts, NAMES, proxmox, reportOf, said } from '../adopted/recorded-cluster.ts';

test('HA without watchdog-mux cannot fence', () => {
  const answers = { ...proxmox({ guests: '' }), running: said('corosync\npmxcfs\n') };
  const reports = NAMES.map((name) => reportOf(name, facts(name, answers)));
  const found = clusterView('payroll', 'payroll', reports, [], null, 0)?.findings.find(({ id }) => id === 'no-fencing');
  assert.match(found?.message ?? '', /db1, db2 and db3 cannot be fenced: watchdog-mux/);
});
