import { describeFrozenGuests } from './frozen-guests-suite.ts';

describeFrozenGuests(8);
