/** The rules for a cluster. A new one goes into the list of its subject; the app and `pvecm` then show its findings. */
import { applyRules, worstFirst, type Finding } from '../finding.ts';
import type { NodeFinding } from '../node/fault.ts';
import { STORE_FAILED } from '../node/store-fault.ts';
import { cablingRule } from '../topology/cabling-rules.ts';
import { CONF_RULES } from './conf-rules.ts';
import { emptiedTreeRule } from './emptied-tree.ts';
import { EVIDENCE_RULES } from './evidence.ts';
import type { Facts, HostFacts } from './facts.ts';
import { HA_RULES } from './ha-rules.ts';
import { HOST_RULES } from './host-rules.ts';
import { LINK_RULES } from './link-rules.ts';
import { PARTITION_RULES } from './partition-rules.ts';
import { storeFaultRule } from './store-faults.ts';
import { setAsideRule } from './set-aside-rules.ts';
import { withoutExpected } from './running-changes.ts';
import { stoppedTimer } from './stopped-trial.ts';
import { VERSION_RULES } from './version-rules.ts';

const RULES = [
  ...PARTITION_RULES,
  emptiedTreeRule,
  ...HA_RULES,
  stoppedTimer,
  ...HOST_RULES,
  storeFaultRule,
  ...CONF_RULES,
  ...VERSION_RULES,
  ...LINK_RULES,
  cablingRule,
  setAsideRule,
  ...EVIDENCE_RULES,
];

/** The worst first. */
export const clusterFindings = (facts: Facts): Finding[] => withoutExpected(applyRules(RULES, facts), facts);

const leads = (name: string): Readonly<Record<NodeFinding['part'], string>> => ({
  engine: `The cluster engine is down on ${name}. `,
  ring: `${name} is not in a quorate partition. `,
  files: `/etc/pve is not working on ${name}. `,
  machine: '',
});

/** Words the findings of a node for a reader who is elsewhere. */
export const ownFindings = ({ findings, name }: Pick<HostFacts, 'findings' | 'name'>): Finding[] =>
  findings.map(({ part, sinceMs: _, ...found }) => ({
    ...found,
    message:
      (found.id === STORE_FAILED ? `${name} cannot store changes to /etc/pve. ` : leads(name)[part]) + found.message,
    nodes: [name],
  }));

/** The findings of the nodes and of the cluster, the worst first. */
export const allFindings = (facts: Facts): Finding[] =>
  worstFirst([...facts.hosts.flatMap(ownFindings), ...clusterFindings(facts)]);
