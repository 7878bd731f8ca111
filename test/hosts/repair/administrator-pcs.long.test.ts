/** The advice of the page leads a real pcs cluster back to health. */
import { describeAdministrator } from '../../administrator/hosts-story.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { LOG_RESOURCES } from '../resource-log.ts';

describeAdministrator('pcs', async () => {
  const cluster = await PcsCluster.up();
  const { lab, nodes, power } = cluster;
  await Promise.all(nodes.map((host) => host.run(`${setEnabled('corosync pacemaker', true)}\n${LOG_RESOURCES}`)));
  // The run log needs a start.
  await nodes[0].run('crm_resource --resource service --restart');
  return { lab, nodes, power, workloads: ['address', 'app'], close: () => cluster.down() };
});
