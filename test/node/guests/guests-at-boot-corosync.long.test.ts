import { testGuestsAtBoot } from './guests-at-boot-suite.ts';

testGuestsAtBoot('corosync');
