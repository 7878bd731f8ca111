/** Names a corosync.conf in a sentence. pcs and crmsh write no config_version, which counts as 0 and is no name for a file. */

/** The file of an apply. */
export const nameVersion = (version: number): string => (version === 0 ? 'the new file' : `version ${version}`);

/** The same at the beginning of a sentence. */
export const nameVersionFirst = (version: number): string => (version === 0 ? 'The new file' : `Version ${version}`);

/** The same where the sentence does not say which file is meant. */
export const nameConfVersion = (version: number): string =>
  version === 0 ? 'The new corosync.conf' : `Version ${version} of corosync.conf`;

/** The file that an apply replaces. */
export const nameFormerVersion = (version: number): string =>
  version === 0 ? 'the previous file' : `version ${version}`;
