/** The promises of the app about Proxmox VE with HA, against what the loss of a node then does. */
import { createProxmoxTarget, PROXMOX_CHOICES } from '../../power-cuts/proxmox-target.ts';
import { describePowerCuts } from '../../power-cuts/suite.ts';

describePowerCuts({
  name: 'Proxmox VE',
  ...PROXMOX_CHOICES,
  defaultCuts: ['whole/none/power-cut/hp2'],
  open: async () => createProxmoxTarget(),
});
