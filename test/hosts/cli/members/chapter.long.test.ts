import { chapter } from './chapter-suite.ts';

chapter('totem');
