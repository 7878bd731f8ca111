/** The apply matrix on a Pacemaker cluster that the real pcs created. */
import { describeApplyMatrix } from '../../apply-matrix/suite.ts';
import { whyNoHosts } from '../lab/host-lab.ts';
import { PcsCluster } from '../pcs-cluster.ts';
import { toPcsTarget } from '../pcs-target.ts';
import { shapeOfRun } from '../shape.ts';

describeApplyMatrix({
  name: 'pcs',
  skip: whyNoHosts(),
  extraStates: ['no-config-version'],
  open: async (hasSpare) => toPcsTarget(await PcsCluster.up({ ...shapeOfRun(), hasSpare }), hasSpare),
});
