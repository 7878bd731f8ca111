/** The builds of Corosync 3. Since 3.2 a packager chooses whether a build has udp, udpu and unencrypted traffic. */
import { listed } from './named-node.ts';

export interface CorosyncBuild {
  readonly version: string;
  /** It has the transports udp and udpu. */
  readonly hasUdpu: boolean;
  /** A build without this also encrypts where the file has no encryption settings. */
  readonly allowsUnencrypted: boolean;
  /** The node that has it. Missing for a build that was chosen for a file. */
  readonly node?: string;
}

/** The builds that will read a file. Without any, the file is validated for Corosync 3.1. */
export type Builds = readonly CorosyncBuild[];

/** Compares the leading numbers. The version of a package may have an epoch and a suffix. */
export function isAtLeast(version: string, least: string): boolean {
  const numbers = /^(?:\d+:)?(\d+(?:\.\d+)*)/.exec(version)?.[1] ?? '0';
  // This runs at the start of every command, where the first use of Intl would take 10 ms.
  const pad = (dotted: string): string => dotted.replaceAll(/\d+/g, (digits) => digits.padStart(20, '0'));
  return pad(numbers) >= pad(least);
}

/** `output`: a text with the line "Built-in features" of `corosync -v`. Without that line, the default build of the version is assumed. */
export function buildOf(version: string, output = ''): CorosyncBuild {
  const features = /Built-in features:(.*)/.exec(output)?.[1]?.split(/\s+/) ?? [];
  const isOld = !isAtLeast(version, '3.2');
  const has = (on: string, off: string): boolean => features.includes(on) || (isOld && !features.includes(off));
  return { version, hasUdpu: has('udpu', 'without_udpu'), allowsUnencrypted: has('unencrypted', 'enforce_encryption') };
}

/** Reads the output of `corosync -v`. Corosync 1 and 2 print the same first line. */
export function readBuild(output: string): CorosyncBuild | null {
  const version = /Corosync Cluster Engine, version '([^']+)'/.exec(output)?.[1];
  return version === undefined ? null : buildOf(version, output);
}

export const COROSYNC_3_2 = buildOf('3.2');

/** 3.1.10 changed the parser: it refuses more, and ignores the contents of a section inside a node, a link or a logger. */
export const hasStrictParser = ({ version }: CorosyncBuild): boolean => isAtLeast(version, '3.1.10');

export const requiresEncryption = ({ allowsUnencrypted }: CorosyncBuild): boolean => !allowsUnencrypted;

/** False when no build is known. */
export const holdsForAll = (builds: Builds | undefined, test: (build: CorosyncBuild) => boolean): boolean =>
  builds !== undefined && builds.length > 0 && builds.every(test);

/** `Corosync 3.2.0 on pve1 and pve2` */
export function describeBuilds(builds: Builds): string {
  const groups = [...Map.groupBy(builds, ({ version }) => version)].map(([version, same]) => {
    const nodes = same.flatMap(({ node }) => node ?? []);
    return nodes.length === 0 ? version : `${version} on ${listed(nodes)}`;
  });
  return `Corosync ${groups.join(', ')}`;
}
