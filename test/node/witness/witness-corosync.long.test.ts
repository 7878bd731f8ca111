/** Debian's corosync-qnetd is the witness, and corosync-qdevice asks it. */
import { witnessSuite } from './witness-suite.ts';

// Corosync notices a lost node after 7 s, and corosync-qnetd after 10 (measured).
witnessSuite('corosync', 40_000);
