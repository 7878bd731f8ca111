import { chapter } from './chapter-suite.ts';

chapter('corosync');
