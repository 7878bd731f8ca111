import { mergesHold, rulesHold } from './seeds.ts';

rulesHold(2, 25);
rulesHold(3, 20);
rulesHold(4, 25);
rulesHold(5, 10);

mergesHold(2, 20);
mergesHold(3, 40);
mergesHold(5, 30);
