/** The causes that only the evidence of a repair shows. The app reads it while a cluster has a fault: repair/diagnosis.ts. */
import type { Fault } from './fault.ts';

const DIAGNOSED = { check: 'quorum', needs: [], severity: 'warning', impact: 'redundancy' } as const;

export const LINK_CAUSE: Fault = {
  ...DIAGNOSED,
  id: 'link-cause',
  explanation:
    'The diagnosis has found why nodes cannot reach each other on a link, such as a missing carrier, a wrong route or a firewall rule.',
  fixSummary:
    'Follow the advice of the finding, and run its commands as root. Ringmaster does not change the network for this. See [Network faults](recovery.md#network-faults).',
};

export const SERVICE_CAUSE: Fault = {
  ...DIAGNOSED,
  id: 'service-cause',
  explanation:
    'The diagnosis has found why Corosync or the QDevice does not work, such as an error that only Corosync detects, or a QDevice server that refuses connections.',
  fixSummary:
    'Click the button of the finding if it has one. Otherwise follow its advice, and run its commands as root.',
};

export const DIAGNOSED_FAULTS = [LINK_CAUSE, SERVICE_CAUSE];
