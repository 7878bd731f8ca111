/** The manual's table of procedures by cluster type, generated from the drivers. */
import type { ClusterType, Procedure } from '../electron/host/api.ts';
import { capabilitiesOf } from '../electron/host/drivers/capabilities.ts';
import { DRIVERS } from '../electron/host/drivers/pick-driver.ts';
import { PROCEDURE_IDS, procedureTitle } from '../electron/host/drivers/procedures.ts';

/** The name in the comment "generated" of agent/manual/existing-clusters.md. */
export const PROCEDURE_TABLE = 'procedures by cluster type';

export const TABLE_COLUMNS = [
  { type: 'agent', heading: 'Ringmaster agent' },
  { type: 'proxmox', heading: 'Proxmox VE' },
  { type: 'pcs', heading: 'pcs' },
  { type: 'crm', heading: 'crmsh' },
  { type: 'pacemaker', heading: 'Pacemaker without a tool' },
  { type: 'corosync', heading: 'Corosync alone' },
] as const satisfies readonly { type: ClusterType; heading: string }[];

function formatCell({ unavailable }: Procedure): string {
  if (unavailable === undefined) return '**yes**';
  if (unavailable.isNeedless === true) return 'n/a';
  return unavailable.command === undefined ? 'no' : `no: \`${unavailable.command}\``;
}

export function procedureTable(): string {
  const columns = TABLE_COLUMNS.map(({ type }) => capabilitiesOf(DRIVERS[type]).procedures);
  const header = ['Procedure', ...TABLE_COLUMNS.map(({ heading }) => heading)];
  const rows = PROCEDURE_IDS.map((id) => [procedureTitle(id), ...columns.map((column) => formatCell(column[id]))]);
  const lines = [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  return `\n\n${lines.join('\n')}\n\n`;
}
