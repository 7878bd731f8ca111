/** Proves the fixes for the faults of a Proxmox VE node whose watchdog is closed. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { must } from '../../../electron/lab/run.ts';
import * as ha from '../../fixes/proofs/proxmox-ha.ts';
import * as names from '../../fixes/proofs/proxmox-names.ts';
import * as pmxcfs from '../../fixes/proofs/proxmox-pmxcfs.ts';
import * as settings from '../../fixes/proofs/proxmox-settings.ts';
import type { ProxmoxRig } from '../../fixes/proxmox-rig.ts';
import { RepairThroughApp } from '../../node/repair/repair-through-app.ts';
import { CLUSTER_NAME, LOCAL_CONF, NODES, SHARED_CONF } from '../proxmox/pve-hosts.ts';
import { describeProxmoxFixes } from './proxmox-suite.ts';

const PROOFS = [
  [pmxcfs.GAVE_UP, ha.GUEST_IN_ERROR, names.LOOPBACK, names.UNRESOLVABLE],
  [names.NEW_HOST_KEY, ha.DISABLED_SERVICES, settings.STOPPED_API],
  names.RENAMED,
  [names.NEW_ROOT_KEY, ha.SUSPENDED_LRM],
  [names.NO_SSHD, names.ROOT_REFUSED, ha.MISSING_CONFIGURATION],
  [names.OLD_ADDRESS, ha.MASKED_WATCHDOG_MUX],
  ha.STRICT_RULE,
  names.ORPHANED_GUEST,
  pmxcfs.HANGS,
  pmxcfs.STALE,
  pmxcfs.DAMAGED_DATABASE,
  pmxcfs.DELETED_DIRECTORY,
  pmxcfs.DELETED,
  [names.FOREIGN, ha.FROZEN, ha.RUNNING_TWICE],
  [settings.REPEATED_ADDRESS, settings.LONG_TOKEN],
];

async function repairWithCopiedScript(rig: ProxmoxRig): Promise<void> {
  await rig.run('hp1', `: > ${SHARED_CONF}`);
  await rig.run('hp3', `systemctl stop corosync; rm -f /etc/corosync/authkey ${LOCAL_CONF}.bak`);
  const pid = await rig.run('hp1', 'pidof corosync');
  const plan = await new RepairThroughApp(rig.app, CLUSTER_NAME).plan(['invalid-file', 'authkey']);
  const ssh = `ssh -F none -o BatchMode=yes -o IdentitiesOnly=yes -o UserKnownHostsFile=${rig.on.hosts.paths.knownHosts}`;
  const output = await must('env', [`SSH=${ssh}`, 'sh', '-c', plan.script]);
  const key = (await rig.run('hp3', 'base64 < /etc/corosync/authkey')).slice(0, 40);
  assert.ok(key.length === 40 && !`${JSON.stringify(plan)}${output}`.includes(key));
  assert.equal(await rig.run('hp1', 'pidof corosync'), pid);
  for (const name of NODES) await rig.waitOn(name, `grep -q hp3 ${SHARED_CONF} && cmp ${LOCAL_CONF} ${SHARED_CONF}`);
  await rig.on.assertCluster(NODES);
}

describeProxmoxFixes('the fixes for a Proxmox VE node', PROOFS, (getRig) =>
  test('the copied script repairs an empty /etc/pve/corosync.conf and a missing authkey, and the majority keeps running', () =>
    repairWithCopiedScript(getRig())),
);
