import { halvesHold } from './seeds.ts';

halvesHold(2, 150);
halvesHold(4, 30);
