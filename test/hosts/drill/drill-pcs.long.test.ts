/** Failure drills on a cluster that pcs created. */
import { removeKey } from '../../../agent/core/conf/index.ts';
import { PRIVATE_NETWORKS } from '../lab/rack.ts';
import { setEnabled } from '../matrix-hosts.ts';
import { PcsCluster, REMOVE_PCSD } from '../pcs-cluster.ts';
import { toPcsTarget } from '../pcs-target.ts';
import { shapeOfRun } from '../shape.ts';
import { addQDevice, CASES_WITH_DEVICE, CASES_WITH_RACE, describeDrills } from './drill-suite.ts';

const { hasQDevice = false, size } = shapeOfRun();
/** Three nodes always get a QDevice. */
const hasRace = size === 2 && !hasQDevice;

/** Of two nodes, only hp2 can be isolated. */
const MOVE_TO_SECOND = `crm_resource --move --resource service --node hp2
crm_resource --wait && crm_resource --clear --resource service`;

describeDrills('pcs', hasRace ? CASES_WITH_RACE : ['refusals', ...CASES_WITH_DEVICE], async () => {
  const cluster = await PcsCluster.up({ size });
  const { lab, nodes, power, qnetd } = cluster;
  try {
    const { conf } = await toPcsTarget(cluster);
    const withLink = conf
      .replace(/ *cluster_uuid.*\n/, '')
      .replaceAll(/( *)ring0_addr: [\d.]+\.(\d+)\n/g, `$&$1ring1_addr: ${PRIVATE_NETWORKS.net10}.$2\n`);
    await cluster.restart(hasRace ? withLink : addQDevice(removeKey(withLink, 'quorum', 'two_node'), qnetd));
    const atBoot = setEnabled(`corosync pacemaker ${hasRace ? '' : 'corosync-qdevice'}`, true);
    await Promise.all(nodes.map((host) => host.runOnConsole(`${REMOVE_PCSD}\n${atBoot}`)));
    await cluster.waitForResources();
    const placeWorkload = async (): Promise<unknown> => hasRace && nodes[0].runOnConsole(MOVE_TO_SECOND);
    return { lab, nodes, power, workload: 'app', logId: (name) => name, placeWorkload, close: () => cluster.down() };
  } catch (error) {
    await cluster.down();
    throw error;
  }
});
