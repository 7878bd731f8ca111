/** The texts of renderer/may-stop. The findings themselves come from agent/may-stop, which the command uses too. */
import type { Shown } from './shown.ts';

export const texts = {
  menu: 'May I switch it off now?',
  mayBeSwitchedOff: (name: Shown) => `May ${name} be switched off now?`,
  asking: 'Asking the nodes',
  notAsked: (why: Shown) => `The nodes did not answer all questions: ${why}`,
  isUnderWay: (title: Shown) => `This app is at work: ${title}. Wait for its end.`,
  beginStandby: 'Put in standby…',
} as const;
