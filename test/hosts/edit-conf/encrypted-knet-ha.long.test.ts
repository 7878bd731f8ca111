/** The move to encrypted knet in the apply matrix, on our agent with services under HA. */
import { describeApplyMatrix } from '../../apply-matrix/suite.ts';
import { openAgentHaTarget } from '../agent-ha-target.ts';
import { whyNoHosts } from '../lab/host-lab.ts';

describeApplyMatrix({
  name: 'agent with HA',
  skip: whyNoHosts(),
  extraStates: [],
  defaults: 'from-udpu/none/plain,from-udpu/app-killed/plain',
  open: openAgentHaTarget,
});
