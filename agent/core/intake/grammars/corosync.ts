/** The text of corosync-quorumtool, `pvecm status`, corosync-cfgtool and the tools of a QDevice. Pure. */
import { DATE, pickTopic, type Grammar, type LineForm, type ReadLine, type Trouble } from './grammar.ts';

/** A forum replaces some dashes by long ones. */
const RULE: LineForm = { pattern: '[-–—=]+' };

const toTitle = (word: string, place: number): LineForm => ({
  pattern: `${word} information`,
  place,
  begins: true,
  isSingle: true,
});

const toField = (pattern: string, place: number, more: Partial<LineForm> = {}): LineForm => ({
  pattern,
  place,
  isSingle: true,
  ...more,
});

const BEGINS = { begins: true } as const;
const NODE_ID = String.raw`(?:0x[0-9a-f]+|\d+)`;

function findMissingVotes(lines: readonly ReadLine[]): Trouble[] {
  const [expected, total] = ['expected', 'total'].map((name) => lines.find(({ groups }) => groups[name]));
  return expected && total && Number(total.groups['total']) < Number(expected.groups['expected'])
    ? [expected, total].map(({ text }) => ({ topic: 'missing-votes', line: text, nodes: [] }))
    : [];
}

export const QUORUM: Grammar = {
  kind: 'quorum',
  tool: 'Corosync',
  command: /pvecm|corosync|quorum/,
  forms: [
    ...['Cluster', 'Quorum', 'Votequorum', 'Membership'].map(toTitle),
    RULE,
    toField(String.raw`Name: (?<name>\S+)`, 0, BEGINS),
    toField(String.raw`Config Version: \d+`, 0, BEGINS),
    toField('Transport: (?:knet|udpu?)', 0),
    toField('Secure auth: (?:on|off)', 0),
    toField(`Date: ${DATE}`, 1, BEGINS),
    toField('Date: (?<date>.*)', 1),
    toField(String.raw`Quorum (?:provider|type): \S+`, 1, BEGINS),
    toField(String.raw`Nodes: \d+`, 1, BEGINS),
    toField(`Node ID: ${NODE_ID}`, 1, BEGINS),
    toField(String.raw`Ring ID: [\da-f./]+`, 1),
    toField('Quorate: (?<toolAnswer>Yes|No)', 1, {
      ...BEGINS,
      trouble: ({ toolAnswer }) => (toolAnswer === 'No' ? 'no-quorum' : undefined),
    }),
    toField(String.raw`Expected votes: (?<expected>\d+)`, 2, BEGINS),
    toField(String.raw`Highest expected: \d+`, 2, BEGINS),
    toField(String.raw`Total votes: (?<total>\d+)`, 2, BEGINS),
    toField(String.raw`Quorum: \d+(?<toolBlocked> Activity blocked)?`, 2, {
      ...BEGINS,
      trouble: ({ toolBlocked }) => (toolBlocked ? 'no-quorum' : undefined),
    }),
    toField('Flags:(?: (?:2Node|Quorate|WaitForAll|LastManStanding|AutoTieBreaker|AllowDownscale|Qdevice))*', 2),
    { pattern: String.raw`Unable to get node \d+ info` },
    toField('Nodeid Votes(?: Qdevice)? Name', 3, { ...BEGINS, opens: 'members' }),
    {
      pattern: String.raw`(?:0x0+|0) (?<votes>\d+) Qdevice(?: \(votes \d+\))?`,
      trouble: ({ votes }) => (votes === '0' ? 'qdevice' : undefined),
    },
    {
      pattern: String.raw`${NODE_ID} \d+(?: (?<state>NR|(?:A|NA),(?:V|NV),(?:MW|NMW)))?(?: (?<member>[^\s()]+))?(?: \(local\))?`,
      below: 'members',
      trouble: ({ member = '', state = '' }) =>
        pickTopic(`${state} ${member}`, { loopback: / 127\./, qdevice: /^N[AR]|^\w+,NV/ }),
    },
  ],
  content:
    /^(?:Total votes: \d|Quorate: [^]*^(?:Nodes|Node ID|Expected votes):|(?:Nodes|Node ID):[^]*^Quorate:|Nodeid .*\n.)/m,
  findTrouble: findMissingVotes,
};

export const LINKS: Grammar = {
  kind: 'links',
  tool: 'Corosync',
  command: /corosync/,
  forms: [
    { pattern: String.raw`Printing (?:ring|link) status\.`, place: 0, begins: true, isSingle: true },
    { pattern: String.raw`Local node ID (?<host>-?\d+)(?:, transport \w+)?`, place: 1, begins: true, isSingle: true },
    { pattern: String.raw`(?:LINK|RING) ID (?<state>\d+)(?: (?:udp|sctp))?`, place: 2, begins: true, isSingle: true },
    {
      pattern: String.raw`(?:id|addr) ?= (?<address>\S+)`,
      trouble: ({ address }) => (address?.startsWith('127.') ? 'loopback' : undefined),
    },
    { pattern: String.raw`status:|status ?= (?:ring \d+ active with no faults|OK)` },
    {
      pattern: String.raw`status ?= (?<state>[\dn?d]+)`,
      trouble: ({ state = '' }) => (/n/.test(state) && /[01]/.test(state) ? 'link' : undefined),
    },
    { pattern: 'status ?= (?=Marking|Incrementing|.*FAULTY)', isOpen: true, end: 'FAULTY.*', trouble: 'link' },
    { pattern: String.raw`\*\*SCTP`, isOpen: true, isUnused: true },
    {
      pattern: String.raw`node(?:id)?:? (?<peer>\d+): ?(?<state>localhost|connected|disconnected|link enabled:\d link connected:\d)(?: \(not enabled\))?`,
      // A node needs no link to itself.
      trouble: ({ peer, state = '' }, { host }) =>
        peer !== host && /disconnected|connected:0/.test(state) ? 'link' : undefined,
    },
    { pattern: String.raw`nodeid: \d+ reachable(?: \(remote\)| \(external\))?(?: onwire .*)?` },
    {
      pattern: String.raw`LINK: \d+(?: (?:udp|sctp))? \((?<addresses>\S+)\)(?<state>(?: enabled| connected| dynconnected)*) mtu: \d+`,
      trouble: ({ state = '' }) => (state.includes(' connected') ? undefined : 'link'),
    },
  ],
  content: /^(?:LINK|RING) ID \d|^Local node ID \d+, transport/m,
};

/** These tools print some of the fields of corosync-quorumtool, with another meaning. */
const QDEVICE_FIELDS =
  'Model|Node ID|Configured node list|Membership node list|Quorum node list|Heuristics|Ring ID|Quorate|Expected votes|Last poll call|Cluster name|QNetd (?:host|address)|Algorithm|Tie-breaker|TLS(?: active)?|Client address|Connected (?:since|clients|clusters)|Vote|[A-Za-z ]+ (?:interval|timeout|running|received|result)';

export const QDEVICE: Grammar = {
  kind: 'qdevice',
  tool: 'QDevice',
  command: /qdevice|qnetd|quorum/,
  forms: [
    { pattern: 'Qdevice(?:-net)? information|Cluster "(?<name>[^"]*)":', begins: true, isUnused: true },
    RULE,
    {
      pattern: 'State: (?<state>.+)',
      trouble: ({ state = '' }) => (/^connected$/i.test(state) ? undefined : 'qdevice'),
    },
    { pattern: String.raw`(?:${QDEVICE_FIELDS})(?: \d+)?:.*|\d+ Node ID = .*`, isUnused: true },
  ],
  content: /^State: /m,
};
