/** Tests that nodes of the first release and of this one work together on Corosync. */
import { describe } from 'node:test';
import { whyNoCorosyncLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { upgradeSuite } from './upgrade-suite.ts';

describe('an upgrade on Corosync', { skip: whyNoCorosyncLab || whyNoRelease }, () => upgradeSuite('corosync'));
