/** Makes the kernel kill the program of a command line when this process ends in any way (PR_SET_PDEATHSIG, prctl(2)). */
export const endsWithUs = (line: readonly string[]): [string, ...string[]] => [
  'setpriv',
  '--pdeathsig',
  'KILL',
  '--',
  ...line,
];
