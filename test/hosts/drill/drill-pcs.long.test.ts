/** Failure drills on a cluster that pcs created. */
import { PRIVATE_NETWORKS } from '../lab/rack.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PcsCluster, REMOVE_PCSD } from '../pcs-cluster.ts';
import { toPcsTarget } from '../pcs-target.ts';
import { addQDevice, CASES_WITH_DEVICE, describeDrills } from './drill-suite.ts';

describeDrills('pcs', ['refusals', ...CASES_WITH_DEVICE], async () => {
  const cluster = await PcsCluster.up();
  const { lab, nodes, power, qnetd } = cluster;
  try {
    const { conf } = await toPcsTarget(cluster);
    const withLink = conf
      .replace(/ *cluster_uuid.*\n/, '')
      .replaceAll(/( *)ring0_addr: [\d.]+\.(\d+)\n/g, `$&$1ring1_addr: ${PRIVATE_NETWORKS.net10}.$2\n`);
    await cluster.restart(addQDevice(withLink, qnetd));
    const atBoot = setEnabled('corosync corosync-qdevice pacemaker', true);
    await Promise.all(nodes.map((host) => host.runOnConsole(`${REMOVE_PCSD}\n${atBoot}`)));
    await cluster.waitForResources();
    return { lab, nodes, power, workload: 'app', logId: (name) => name, close: () => cluster.down() };
  } catch (error) {
    await cluster.down();
    throw error;
  }
});
