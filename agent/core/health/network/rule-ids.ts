/** The ids of the findings of a network test. */
import type { FaultId } from '../finding-ids.ts';

/** The entry of the catalogue for each rule. A finding keeps the id of its rule, because programs rely on it. */
export const FAULT_OF_RULE = {
  'no-packets': 'link-down',
  'engine-port': 'link-down',
  'engine-link': 'link-down',
  loss: 'retransmits',
  querier: 'retransmits',
  multicast: 'retransmits',
  'too-slow': 'latency',
  slow: 'latency',
  peaks: 'latency',
  subnet: 'latency',
  'ack-port': 'latency',
  size: 'mtu',
  clock: 'clock',
  storage: 'storage',
  unresolved: 'ring-name-unresolvable',
  absent: 'network-untested',
  'test-port': 'network-untested',
  unmeasured: 'network-untested',
  'not-measured': 'network-untested',
} as const satisfies Record<string, FaultId>;

export type NetworkRuleId = keyof typeof FAULT_OF_RULE;
