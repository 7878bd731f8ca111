/** The QDevice is our own process. */
import { qdeviceSuite } from './qdevice-suite.ts';

qdeviceSuite('totem', 10_000);
