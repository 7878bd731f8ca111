/** The advice of the page leads a Proxmox VE cluster with HA back to health. */
import { describeAdministrator } from '../../administrator/hosts-story.ts';
import { PveCluster } from '../proxmox/pve-cluster.ts';

describeAdministrator('Proxmox VE', async () => {
  const cluster = await PveCluster.up({ hasShortHaRounds: true });
  const { lab, nodes } = cluster;
  await cluster.addGuests([
    { vmid: 100, node: nodes[0], isHa: true },
    { vmid: 101, node: nodes[2], isHa: true },
    { vmid: 102, node: nodes[0], isHa: false },
  ]);
  return { lab, nodes, workloads: ['100', '101'], close: () => cluster.down() };
});
