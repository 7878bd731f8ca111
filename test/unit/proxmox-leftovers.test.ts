/** Tests what is found of a node that was removed from Proxmox VE, and what the app would do about it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { leftoversOf, type FormerNode } from '../../electron/host/drivers/adopted/proxmox/leftovers.ts';
import { FORMER_NODE, keyOf } from './former-node.ts';

const found = (id: string, other: Partial<FormerNode> = {}) =>
  leftoversOf({ ...FORMER_NODE, ...other }).find((one) => one.id === id);
const rewritten = (id: string): string => {
  const how = found(id)?.how;
  return how?.kind === 'rewrite' ? how.after : assert.fail(`${id} is not rewritten`);
};

test('lists and jobs are changed by the tools of Proxmox VE, and no list is left empty', () => {
  assert.deepEqual(
    leftoversOf(FORMER_NODE).map(({ command, how, id }) => (how === null ? `${id} by hand` : (command ?? id))),
    [
      'systemctl mask --now corosync',
      'priv/authorized_keys',
      'priv/known_hosts',
      'ha-manager rules set node-affinity near --nodes pve1:2,pve2',
      'pvesm set fast --nodes pve1',
      'storage.cfg old by hand',
      'jobs.cfg nightly by hand',
      'pvesr delete 100-0 --force 1',
      'rm -r /etc/pve/nodes/pve4',
    ],
  );
});

test('only the keys of that node go, also under a hashed name', () => {
  assert.deepEqual(rewritten('priv/authorized_keys').match(/root@\w+/g), ['root@pve1', 'root@pve40', 'root@laptop']);
  assert.equal(rewritten('priv/known_hosts'), `pve1 ${keyOf('one')}\n`);
});

test('a key stays when a member has it since a renaming, or has not told its keys', () => {
  assert.equal(found('priv/authorized_keys', { keysInUse: `${keyOf('pve4')} root@pve4` }), undefined);
  assert.equal(found('priv/authorized_keys', { silent: ['pve2'] })?.how, null);
});

test('a folder with a guest stays, and so does a Corosync that has quorum or was not seen', () => {
  const folder = found('folder', { folder: { guestFiles: ['lxc/100.conf'], hostKeys: '' } });
  assert.deepEqual(
    [folder?.how, folder?.command],
    [null, 'mv /etc/pve/nodes/pve4/lxc/*.conf /etc/pve/nodes/pve1/lxc/'],
  );
  for (const corosync of ['quorate', 'unknown'] as const) assert.equal(found('corosync', { corosync })?.how, null);
});
