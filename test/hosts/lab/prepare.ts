/**
 * Builds the base system of the hosts before their tests begin, because its minutes would otherwise count as time of the first
 * test.
 */
import { debianOfRun } from './base-root.ts';
import { HostLab, whyNoHosts } from './host-lab.ts';

const why = whyNoHosts();
if (why === false) console.log(`Debian ${debianOfRun()}: ${await HostLab.prepare(console.log)}`);
else console.log(why);
