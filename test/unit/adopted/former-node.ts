/** An invented node that was removed from a cluster of Proxmox VE, with the files in the forms that its sources write. */
import type { FormerNode } from '../../../electron/host/drivers/proxmox/leftovers.ts';

export const keyOf = (name: string): string => `ssh-rsa AAAAB3NzaC1yc2EAAAADAQAB${name}`;

export const FORMER_NODE: FormerNode = {
  name: 'pve4',
  members: ['pve1', 'pve2', 'pve3'],
  unplaced: [],
  wasNode: true,
  files: new Map([
    [
      'priv/authorized_keys',
      ['pve1', 'pve4', 'pve40', 'laptop'].map((name) => `${keyOf(name)} root@${name}\n`).join(''),
    ],
    ['priv/known_hosts', `pve1 ${keyOf('one')}\npve4 ${keyOf('four')}\n|1|c2FsdA==|aGFzaA== ${keyOf('four')}\n`],
    ['ha/rules.cfg', 'node-affinity: near\n\tnodes pve1:2,pve4:1,pve2\n\tresources vm:100\n'],
    ['storage.cfg', 'zfspool: fast\n\tnodes pve4,pve1\n\nlvm: old\n\tnodes pve4\n\ndir: other\n\tnodes pve40\n'],
    ['jobs.cfg', 'vzdump: nightly\n\tnode pve4\n\tall 1\n'],
    ['replication.cfg', 'local: 100-0\n\ttarget pve4\n\nlocal: 100-1\n\ttarget pve2\n'],
  ]),
  folder: { files: ['lrm_status', 'pve-ssl.key', 'pve-ssl.pem'], guests: new Map(), hostKeys: '' },
  keysInUse: `${keyOf('pve1')} root@pve1\n`,
  ownKeys: `${keyOf('pve4')} root@pve4\n`,
  silent: [],
  isOn: true,
  corosync: 'runs',
};
