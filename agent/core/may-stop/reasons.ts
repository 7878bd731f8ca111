/** Makes the findings for and against stopping a node. */
import { finding, type Finding } from '../health/finding.ts';

/** The node must not stop now. `summary`: the clause for the headline, when this is the first finding. */
export const prevents = (id: string, summary: string, message: string, remedy: string | null = null): Finding =>
  finding(id, 'error', message, { summary, remedy });

/** Something stops with the node. */
export const costs = (id: string, summary: string, message: string, remedy: string | null = null): Finding =>
  finding(id, 'warning', message, { summary, remedy });

/** It is good to know. */
export const fact = (id: string, message: string): Finding => finding(id, 'info', message);
