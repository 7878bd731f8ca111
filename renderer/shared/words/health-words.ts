/** Says in words what is wrong with a cluster. Pure. */
import { listNames } from '../../../agent/core/health/presenter/names.ts';
import type { ClusterMember } from '../../../electron/host/api.ts';

/** `pve1, pve2 and 3 more`. */
export const nameList = (members: readonly ClusterMember[]): string => listNames(members.map(({ name }) => name));

export const SEVERITY_WORDS = { error: 'error', warning: 'warning', info: 'note' };
