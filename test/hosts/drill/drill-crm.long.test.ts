/** Failure drills on two nodes that crmsh created. */
import { CrmCluster } from '../crm-cluster.ts';
import { LOG_RESOURCES } from '../resource-log.ts';
import { describeDrills } from './drill-suite.ts';

describeDrills('crmsh', ['race', 'power', 'stop', 'link'], async () => {
  const cluster = await CrmCluster.up();
  const { lab, power } = cluster;
  try {
    const nodes = lab.hosts.slice(0, 2);
    await Promise.all(nodes.map((host) => host.runOnConsole(LOG_RESOURCES)));
    // The run log must have the start.
    await nodes[0]?.runOnConsole('crm_resource --restart --resource app');
    return { lab, nodes, power, workload: 'app', logId: (name) => name, close: () => cluster.down() };
  } catch (error) {
    await cluster.down();
    throw error;
  }
});
