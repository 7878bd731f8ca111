/** Decides which tool manages the membership of a cluster. Pure. */
import type { AdoptedManager, ClusterTool } from '../api.ts';

const TOOLS = ['pcs', 'crm'] as const;

/** `signs`: the words of TOOL_SIGNS, for each node. Null when the app has to edit the files itself. */
export function chooseTool(manager: AdoptedManager, signs: readonly (readonly string[])[]): ClusterTool | null {
  if (manager === 'proxmox') return 'pvecm';
  if (manager === 'plain') return null;
  const candidates = TOOLS.flatMap((tool) => {
    const having = signs.filter((words) => words.includes(tool));
    const uses = having.flat().filter((word) => word.startsWith(`${tool}-`)).length;
    // crmsh is often only a shell for the CIB. Its join would open SSH between the nodes, and change cluster properties.
    // Before version 5 it adds a node to corosync.conf only with the udpu transport.
    if (tool === 'crm' && (uses === 0 || having.flat().includes('too-old-crm'))) return [];
    // An unused tool on some of the nodes was installed to look at the cluster, and cannot change its membership.
    return uses > 0 || (having.length > 0 && having.length === signs.length) ? { tool, uses } : [];
  });
  return candidates.toSorted((a, b) => b.uses - a.uses)[0]?.tool ?? null;
}
