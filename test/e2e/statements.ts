/** The statements that the page makes about a cluster, as texts, and the rules by which two of them contradict each other. */
import { verdictTone } from '../../agent/core/health/presenter/label.ts';
import { parseFirewall } from '../../agent/core/firewall/conf/index.ts';
import { describeAlarm } from '../../agent/core/health/presenter/alarm.ts';
import { mayStop } from '../../agent/core/may-stop/may-stop.ts';
import type { ClusterView, FirewallState, GuestView, HostView } from '../../electron/host/api.ts';
import { factsOf } from '../../renderer/features/may-stop/facts-of.ts';
import { nodeFacts } from '../../renderer/features/diagram/node-facts.ts';
import { centreWords, partsOf } from '../../renderer/features/topology/islands.ts';
import { survivals } from '../../renderer/features/topology/outcome.ts';
import { withoutSilentNodes } from '../../renderer/shared/words/cluster-words.ts';
import { firewallSwitch, isSwitchedOn } from '../../renderer/shared/words/firewall-words.ts';
import { stateOf } from '../../renderer/shared/words/guest-facts.ts';
import { brokenIn } from '../../renderer/shared/words/member-links.ts';
import { listImpairedChecks } from '../called-healthy.ts';

export interface Statements {
  readonly sidebar: { readonly tone: string; readonly words: string };
  /** '' when there is no strip. */
  readonly strip: string;
  /** The words in the middle of each ring: `Quorate 3 of 3 votes 2 needed · writable`. */
  readonly centres: readonly string[];
  /** The answer of "Survives losing" for nodes; null when it gives none. */
  readonly survives: string | null;
  /** The tone and the words of each node's card. */
  readonly cards: readonly { readonly name: string; readonly tone: string; readonly words: string }[];
  /** The headline of may-stop, for each node that was asked about. */
  readonly mayStop: readonly { readonly name: string; readonly words: string }[];
  /** The errors and warnings of the check-up that the page shows. */
  readonly findings: readonly { readonly id: string; readonly severity: string }[];
  /** The titles of the checks that have an error or a warning. */
  readonly impaired?: readonly string[];
  /** The state of each guest in the list: `Running`. */
  readonly guests: readonly { readonly vmid: number; readonly node: string; readonly label: string }[];
  /** The words beside the firewall's switch, and the state of each node in lower case; null while it shows no switch. */
  readonly firewall: {
    readonly words: string;
    readonly nodes: readonly { readonly node: string; readonly state: string }[];
  } | null;
}

/** The page asks for these answers now and then, so they are older than its snapshot. */
export interface Answers {
  readonly guests: readonly GuestView[];
  readonly firewall: { readonly text: string; readonly nodes: FirewallState['nodes'] } | null;
}

function firewallStatement({ nodes, text }: NonNullable<Answers['firewall']>): Statements['firewall'] {
  const cluster = parseFirewall(text);
  const states = nodes.map(({ state }) => state);
  const { words } = firewallSwitch({
    isOn: isSwitchedOn(cluster, false),
    owner: null,
    cluster,
    isEdited: false,
    states,
  });
  return { words, nodes: nodes.map(({ node, state }) => ({ node, state })) };
}

/** The statements as the page's own functions word them, without a browser. */
export function statementsOf(
  cluster: ClusterView,
  hosts: readonly HostView[] = [],
  { firewall, guests }: Answers = { guests: [], firewall: null },
): Statements {
  const answers = (hostId: string | null): boolean =>
    hosts.some(({ connection, id, report }) => id === hostId && connection.kind === 'connected' && report !== null);
  const { checkup, health, members } = cluster;
  const parts = partsOf(cluster);
  const broken = brokenIn(cluster);
  const known = { cluster, details: null, guests: [], operations: [] };
  return {
    sidebar: { tone: verdictTone(health), words: health.label },
    strip: health.isSound ? '' : describeAlarm(health.alarm, Date.now()),
    centres: parts.map((part) => {
      const { needed, state, votes } = centreWords(cluster, parts.length > 1 ? part : null);
      return `${state} ${votes} ${needed}`;
    }),
    survives: survivals(cluster, broken)[0]?.answer ?? null,
    cards: nodeFacts(cluster, broken, () => null).map(({ brief, name, tone }) => ({ name, tone, words: brief })),
    mayStop: members.map(({ name, nodeId }) => ({ name, words: mayStop(factsOf(known, nodeId, 'off')).headline })),
    findings: [...cluster.findings, ...(checkup.last?.news ?? [])].filter(({ severity }) => severity !== 'info'),
    impaired: listImpairedChecks(cluster),
    guests: withoutSilentNodes(guests, cluster, answers).map((guest) => ({
      vmid: guest.vmid,
      node: guest.node,
      label: stateOf(guest).label,
    })),
    firewall: firewall && firewallStatement(firewall),
  };
}

/** A sentence for each pair of statements that cannot both be true. */
export function contradictions({
  cards,
  centres,
  findings,
  firewall,
  guests,
  impaired = [],
  mayStop: asked,
  sidebar,
  strip,
  survives,
}: Statements): string[] {
  const found: string[] = [];
  const deny = (isWrong: boolean, what: string): void => void (isWrong && found.push(what));
  const [centre = ''] = centres;
  for (const words of centres) {
    const [, votes, needed] = (/(\d+) of \d+ votes? (\d+) needed/.exec(words) ?? []).map(Number);
    deny(votes === undefined || needed === undefined, `a ring has no votes: ${words}`);
    deny(words.startsWith('Quorate') && Number(votes) < Number(needed), 'a ring is quorate with too few votes');
    deny(!words.startsWith('Quorate') && words.includes('writable'), 'a ring without quorum is writable');
  }
  const isHalted = /(^|\. )(Read-only|The cluster is read-only|Unreachable)/.test(strip);
  deny(isHalted && centre.includes('writable'), 'the strip says read-only, and the ring writable');
  deny(
    !isHalted && /^(No quorum|Unreachable|Engine down)|read-only/.test(centre),
    'the ring is halted, and the strip is not',
  );
  deny(
    strip.startsWith('Unreachable') && cards.some(({ tone }) => tone === 'good'),
    'no node answers, and one is good',
  );

  const down = cards.filter(({ words }) => /^(Offline|Fenced|Stopped|Cut off)/.test(words));
  const counted = /(\d+) (?:of \d+ )?nodes? (?:offline|cut off|fenced|out)/.exec(`${sidebar.words} ${strip}`)?.[1];
  deny(
    counted !== undefined && Number(counted) !== down.length,
    'the verdict counts other nodes as down than the cards',
  );
  deny(strip === '' && (centres.length > 1 || down.length > 0), 'a node is down, and there is no strip');
  deny(strip === '' && cards.some(({ tone }) => tone === 'bad'), 'a card is red, and there is no strip');
  deny(sidebar.tone === 'good' && impaired.length > 0, `the sidebar is green beside ${impaired.join(' and ')}`);
  deny(sidebar.tone === 'good' && strip !== '', 'the sidebar is green beside a strip');
  deny(sidebar.tone === 'good' && findings.length > 0, 'the sidebar is green beside an error or a warning');
  deny(
    sidebar.tone !== 'bad' && findings.some(({ severity }) => severity === 'error'),
    'the sidebar is not red beside an error',
  );

  const hasGap = findings.some(({ id }) => id === 'no-fencing');
  deny(
    hasGap && (survives === 'yes' || strip.includes('The cluster can tolerate')),
    'it survives a node that it cannot fence',
  );
  deny(
    /can tolerate (one|\d+) (more|node)/.test(strip) && survives === 'no',
    'the strip survives a failure, and the panel does not',
  );
  const isFragile = isHalted || /Degraded|failure makes the cluster read-only/.test(strip);
  deny(isFragile && survives !== null && survives !== 'no', 'the panel survives a failure, and the strip does not');

  const inRing = asked.filter(
    ({ name }) =>
      !cards.some((card) => card.name === name && /^(Offline|Fenced|Stopped|Cut off|Standby|Unknown)/.test(card.words)),
  );
  const losing = inRing.some(({ words }) => words.includes('lose quorum'));
  deny(losing && survives !== null && survives !== 'no', 'it survives any node, and one may not stop');
  deny(
    centre.startsWith('No quorum') && inRing.some(({ words }) => words.startsWith('Yes')),
    'a node may stop without quorum',
  );
  deny(
    strip.startsWith('Unreachable') && asked.some(({ words }) => words.startsWith('Yes')),
    'a node may stop although none answers',
  );
  deny(hasGap && inRing.some(({ words }) => words === 'Yes'), 'a node may stop without a word on fencing');

  const running = guests.filter(({ label }) => label === 'Running');
  deny(
    running.some(({ node }) => down.some(({ name, words }) => name === node && /^(Offline|Fenced)/.test(words))),
    'a guest runs on a node that is down',
  );
  deny(strip.startsWith('Unreachable') && running.length > 0, 'no node answers, and a guest runs');
  const states = firewall?.nodes.map(({ state }) => state) ?? [];
  deny(
    firewall?.words === 'The firewall is on' && states.includes('off') && !states.includes('on'),
    'the firewall is on, and no node has it on',
  );
  deny(firewall?.words === 'The firewall is off' && states.includes('on'), 'the firewall is off, and a node has it on');
  return found;
}
