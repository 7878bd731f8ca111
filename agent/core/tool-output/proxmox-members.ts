/** Reads what pmxcfs says about its cluster, and what Corosync says about pmxcfs. Pure. */
import * as z from 'zod/mini';
import { NO_FILE } from './sections.ts';

export interface PmxcfsView {
  /** The host name at the start of pmxcfs. */
  readonly nodeName: string;
  /** Counts the changes of the members and their addresses. */
  readonly changes: number;
  /** Null in local mode, and until pmxcfs has reached Corosync. */
  readonly cluster: { readonly isQuorate: boolean } | null;
  /** `address`: the one that the node has resolved its name to. Migrations, consoles and the API use it. */
  readonly nodes: readonly {
    readonly name: string;
    readonly nodeId: number;
    readonly isOnline: boolean;
    readonly address: string | null;
  }[];
}

/** cfs_create_memberlist_msg in src/pmxcfs/status.c. */
const members = z.looseObject({
  nodename: z.string(),
  version: z.number(),
  cluster: z.optional(z.looseObject({ quorate: z.number() })),
  nodelist: z._default(
    z.record(z.string(), z.looseObject({ id: z.number(), online: z.number(), ip: z.nullish(z.string()) })),
    {},
  ),
});

/** Throws when the text is not /etc/pve/.members. */
export function readPmxcfsView(text: string): PmxcfsView {
  const parsed = members.safeParse(JSON.parse(text));
  if (!parsed.success) throw new Error('/etc/pve/.members has an unknown format');
  const { cluster, nodelist, nodename, version } = parsed.data;
  return {
    nodeName: nodename,
    changes: version,
    cluster: cluster === undefined ? null : { isQuorate: cluster.quorate === 1 },
    nodes: Object.entries(nodelist)
      .map(([name, { id, ip, online }]) => ({ name, nodeId: id, isOnline: online === 1, address: ip || null }))
      .sort((a, b) => a.nodeId - b.nodeId),
  };
}

/** The tool waits while a membership forms, and must not delay the other questions. The session's shell runs it, so it must not exit. */
export const PROCESS_GROUPS_SHELL = `if [ -e /usr/bin/pmxcfs ]; then timeout -k 1 2 corosync-cpgtool || false; else (exit ${NO_FILE}); fi`;

/**
 * A pmxcfs that cannot write its database leaves pve_dcdb_v1 for good (dcdb_deliver in src/pmxcfs/dcdb.c). It stays in pve_kvstore_v1,
 * so .members still lists it as online, and it still answers reads from its old copy.
 */
export function readGivenUp(text: string): number[] {
  const listMembers = (group: string): number[] => {
    const rows = new RegExp(`^${group}.*\\n((?:[ \\t].*\\n?)*)`, 'm').exec(text)?.[1] ?? '';
    return [...rows.matchAll(/^[ \t]+\d+[ \t]+(\d+)/gm)].map(([, nodeId]) => Number(nodeId));
  };
  const storing = listMembers('pve_dcdb_v1');
  return listMembers('pve_kvstore_v1')
    .filter((nodeId) => !storing.includes(nodeId))
    .sort((a, b) => a - b);
}

/** Reads /etc/pve/.vmlist (cfs_create_vmlist_msg in src/pmxcfs/status.c). */
export const readGuestOwners = (text: string): Record<string, string> =>
  Object.fromEntries(
    [...text.matchAll(/"(\d+)": *\{ *"node": *"([^"]+)", *"type": *"(\w+)"/g)].map(([, vmid, node = '', type]) => [
      `${type === 'lxc' ? 'ct' : 'vm'}:${vmid}`,
      node,
    ]),
  );
