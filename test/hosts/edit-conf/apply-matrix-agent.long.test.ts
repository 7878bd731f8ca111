/** The apply matrix on a cluster with our agent and Corosync. */
import { describeApplyMatrix } from '../../apply-matrix/suite.ts';
import { openAgentTarget } from '../agent-target.ts';
import { whyNoHosts } from '../lab/host-lab.ts';

describeApplyMatrix({ name: 'agent', skip: whyNoHosts(), extraStates: [], open: openAgentTarget });
