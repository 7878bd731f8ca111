/** The first line of every file that the agent installs outside its own folders. */
export const MARK = 'Installed by Ringmaster.';
