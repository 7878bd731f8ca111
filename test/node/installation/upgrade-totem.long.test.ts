/** Tests that nodes of the first release and of this one work together on the bundled engine. */
import { describe } from 'node:test';
import { whyNoLab } from '../lab-nodes.ts';
import { whyNoRelease } from '../released-agent.ts';
import { upgradeSuite } from './upgrade-suite.ts';

describe('an upgrade on the bundled engine', { skip: whyNoLab || whyNoRelease }, () => upgradeSuite('totem'));
