/** The texts of renderer/help. */
import type { Shown } from './shown.ts';

export const texts = {
  help: 'Help',
  helpWith: (text: Shown) => `Help: ${text}`,
  closeHelp: 'Close help',
  manual: 'Manual',
  openManual: 'Open the manual',
  contents: 'Contents',
  pages: 'Pages of the manual',
  opensInBrowser: 'opens in the browser',
  keyboardShortcuts: 'Keyboard shortcuts',
  labIsBackWith: 'A lab to try everything in, when you run Ringmaster from its source:',
  startWithLab: 'npm start -- --lab',
} as const;
