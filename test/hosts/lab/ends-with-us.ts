/** Makes the kernel kill the program of a command line when this process ends in any way (PR_SET_PDEATHSIG, prctl(2)). */
export const endsWithUs = (line: readonly string[]): [string, ...string[]] => [
  'setpriv',
  '--pdeathsig',
  'KILL',
  '--',
  ...line,
];

/** Precedes a command line, so that the mounts and processes of its program end with it, also when it is killed. */
export const IN_OWN_NAMESPACES = [
  'unshare',
  '--mount',
  '--pid',
  '--fork',
  '--kill-child=SIGKILL',
  '--mount-proc',
] as const;
