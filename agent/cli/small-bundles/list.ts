/**
 * The commands that also have a bundle of their own, which build/agent-program.ts makes from the file of that name in this folder.
 * Loading the bundle of all commands takes longer than these commands work, and a daemon keeps it in memory.
 */
export const SMALL_BUNDLES = {
  'pvecm-status': [['pvecm', 'status']],
  'pvecm-nodes': [['pvecm', 'nodes']],
  'pvecm-conf-check': [['pvecm', 'conf', 'check']],
  'guest-list': [
    ['qm', 'list'],
    ['pct', 'list'],
  ],
  pmxcfs: [['pmxcfs']],
  guests: [['guests']],
  rpc: [['rpc']],
  supervise: [['supervise']],
  install: [['install']],
  version: [['version']],
};

/** Null when the command needs the bundle of all commands. Only that one has the help texts. */
export function findSmallBundle(args: readonly string[]): string | null {
  if (args.some((arg) => /^(--?h|help$)/.test(arg))) return null;
  const isGiven = (words: readonly string[]): boolean => words.every((word, at) => word === args[at]);
  return Object.entries(SMALL_BUNDLES).find(([, commands]) => commands.some(isGiven))?.[0] ?? null;
}
