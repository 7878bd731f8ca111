/** Types for the firewall on the page. */
import type { FirewallRequest } from '../../../agent/rpc/api.ts';

export type {
  FirewallRefusal,
  FirewallState,
  FirewallText,
  GuestFirewall,
  NodeFirewall,
  OpenFirewallChange,
  ReachAnswer,
  ReachQuestion,
} from '../../../agent/rpc/api.ts';

/** The firewall files as the user has written them. */
export type FirewallChange = Omit<FirewallRequest, 'author'>;
