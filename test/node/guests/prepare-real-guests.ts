/** Builds the real guests before their tests begin, because those run in a network without Debian's repository. */
import { realGuests, whyNoRealGuests } from './real-guests.ts';

if (whyNoRealGuests === false) await realGuests(console.log);
else console.log(whyNoRealGuests);
