/** Reads the options of the firewall files. The last one counts. Pure. */
import type { Action, FirewallFile } from '../../agent/firewall/conf/index.ts';

const optionOf = ({ options }: FirewallFile, name: string): string | undefined =>
  options.findLast(({ key }) => key.text === name)?.value.text;

/** The cluster's firewall is off, and that of a node on, until the file says otherwise. */
export const isOn = (file: FirewallFile, isOfNode: boolean): boolean =>
  Number(optionOf(file, 'enable') ?? (isOfNode ? 1 : 0)) > 0;

export type Policy = 'policy_in' | 'policy_out';

export const policyOf = (cluster: FirewallFile, name: Policy): Action =>
  (['ACCEPT', 'DROP', 'REJECT'] as const).find((one) => one === optionOf(cluster, name)?.toUpperCase()) ??
  (name === 'policy_in' ? 'DROP' : 'ACCEPT');
