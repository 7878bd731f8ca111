/** Debian's corosync-qnetd is the QDevice, and corosync-qdevice asks it. */
import { qdeviceSuite } from './qdevice-suite.ts';

// Corosync notices a lost node after 7 s, and corosync-qnetd after 10 (measured).
qdeviceSuite('corosync', 40_000);
