/** Reads what Pacemaker or the HA manager of Proxmox VE has printed on one host, and the nodes that it names. Pure. */
import { isStandInId, STAND_IN_ID } from '../../health/observation/partial-facts.ts';
import type { PacemakerStatus } from '../../health/observation/observation.ts';
import type { ToolOutput } from '../../intake/tool-outputs.ts';
import { statusTextToXml } from '../../pacemaker/status-text.ts';
import { readPacemakerStatus } from '../../pacemaker/status.ts';
import { readHaStatusText, type HaStatusText } from '../../tool-output/ha-status-text.ts';
import { printedAt } from './host-timeline.ts';

/** These tools name nodes, and count no votes. */
interface Roster {
  /** Null where the text does not say. */
  readonly isQuorate: boolean | null;
  /** `isMember` is null where the text leaves that open. */
  readonly nodes: readonly { readonly name: string; readonly nodeId?: number; readonly isMember: boolean | null }[];
  /** The node that stands in for the host of the output, if that is unknown. */
  readonly speaker: string | null;
  /** As printed. */
  readonly date: string | null;
}

type SentStatus = PacemakerStatus & { readonly output: ToolOutput };

export interface ManagerStatus {
  readonly pacemaker: SentStatus | null;
  /** The outputs of these tools that show an earlier state. */
  readonly replaced: readonly ToolOutput[];
  readonly ha: HaStatusText | null;
  readonly roster: Roster | null;
}

function readPacemaker(output: ToolOutput): SentStatus | [] {
  const { text } = output;
  // A warning or a list of daemons alone is no status.
  if (!/^<|Current DC|Node:? |(?:Online|OFFLINE): ?\[|\(\w+:|Set: | on \S+ (?:'|returned|could not)|\(node=/.test(text))
    return [];
  try {
    // Before Corosync 2, the id of a node is its name or a UUID.
    const xml = text.replace(/(<node name="[^"]*" id=")\d*[^"\d][^"]*("[^>]* type="member")/g, `$1${STAND_IN_ID}$2`);
    if (text.startsWith('<')) return { ...readPacemakerStatus(xml), output };
    const status = readPacemakerStatus(statusTextToXml(text, STAND_IN_ID));
    return { ...status, ...(!/Migration Summary/i.test(text) && { lacksFailCounts: true }), output };
  } catch {
    return [];
  }
}

/** An output that is this much older than the last one cannot complete it. */
const SAME_STATE_MS = 2 * 60_000;

/** People run several commands for one state, and some print less than others. The fullest one comes last. */
export function listLastState(all: readonly SentStatus[]): SentStatus[] {
  const last = all.at(-1);
  if (last === undefined) return [];
  const isFull = /^<|Full list of resources/im.test(last.output.text);
  const describe = ({ failedActions = [], nodes, resources }: PacemakerStatus): string[] => [
    ...nodes.flatMap(({ name, nodeId, state }) => (nodeId === null ? [] : `${name} ${state}`)),
    ...resources.flatMap(({ bundle, id, isClone, isManaged, nodes: own, state }) =>
      (bundle ?? isClone) ? [] : `${id} ${own.join()} ${isManaged} ${own.length > 0 && state === 'failed'}`,
    ),
    ...resources.flatMap(({ nodes: own, promotedOn }) => [...own, ...promotedOn.map((node) => `promoted ${node}`)]),
    ...failedActions.map(({ node, operation, resource }) => `${resource} ${operation} ${node}`),
  ];
  const told = new Set(describe(last));
  const isSameState = (status: SentStatus): boolean => {
    const own = new Set(describe(status));
    // These nodes come first in the list, so a copy that is cut off would have them.
    const hasRecovered =
      /Current DC|Online: ?\[/.test(last.output.text) &&
      status.nodes.some(
        ({ name, nodeId, state }) =>
          nodeId !== null && state !== 'online' && state !== 'offline' && !told.has(`${name} ${state}`),
      );
    const isOld = printedAt(last.output) - printedAt(status.output) > SAME_STATE_MS && own.size > told.size;
    return (
      !hasRecovered &&
      !isOld &&
      [...told].every((fact) => own.has(fact)) &&
      (last.dc === '' || status.dc === last.dc) &&
      (!isFull || own.size === told.size)
    );
  };
  const rate = (status: typeof last): number =>
    4 * describe(status).length + 2 * Number(status.output.text.startsWith('<')) + Number(!status.lacksFailCounts);
  return all.filter(isSameState).sort((a, b) => rate(a) - rate(b));
}

function listPacemakerNodes(status: SentStatus): Roster {
  const { dc, isQuorate, output } = status;
  // A member is unclean too if one of its resources has failed to stop.
  const online = [
    ...output.text.matchAll(/Node:? (\S+)(?: \(\S+\))?: UNCLEAN \(online\)|<node name="([^"]*)"[^>]* online="true"/g),
  ].map(([, inText, inXml]) => inText ?? inXml);
  const nodes = status.nodes.flatMap(({ name, nodeId, state }) => {
    const isMember = dc === null ? null : state === 'unclean' ? online.includes(name) : state !== 'offline';
    return nodeId === null ? [] : { name, isMember, ...(!isStandInId(nodeId) && { nodeId }) };
  });
  return {
    isQuorate: dc ? isQuorate : null,
    nodes,
    speaker: dc || ((nodes.find(({ isMember }) => isMember) ?? nodes[0])?.name ?? null),
    date: /(?:Last updated: |<last_update time=")(\w{3} \w{3} +\d+ [\d:]+ \d{4})/.exec(output.text)?.[1] ?? null,
  };
}

function listHaNodes({ date, ha: { lrms, manager }, isQuorate, ownName, writers }: HaStatusText): Roster {
  const { master = [], services } = manager;
  const names = new Set([ownName ?? [], master, Object.keys(lrms), services.flatMap(({ node }) => node || [])].flat());
  const rate = (name: string): boolean | null => {
    // Without quorum, the files of HA are old.
    if (isQuorate === false) return name === ownName;
    if (writers.includes(name)) return true;
    return services.some(({ node, state }) => node === name && (state === 'fence' || state === 'recovery'))
      ? false
      : null;
  };
  const nodes = [...names].map((name) => ({ name, isMember: rate(name) }));
  const speaker = nodes.find(({ isMember }) => isMember) ?? nodes.find(({ isMember }) => isMember === null);
  return { isQuorate: isQuorate ?? (writers.length > 0 || null), nodes, speaker: speaker?.name ?? null, date };
}

/** An older crm report has the members in a file of their own. The CIB of a running Pacemaker has them too. */
function listCibNodes(cib: string, members: string | undefined): Roster {
  const valueOf = (element: string, name: string): string => new RegExp(` ${name}="([^"]*)"`).exec(element)?.[1] ?? '';
  const states = cib.match(/<node_state [^>]*>/g) ?? [];
  const listed = members?.match(/\S+/g) ?? null;
  const nodes = (cib.match(/<node [^>]*>/g) ?? []).flatMap((element) => {
    const name = valueOf(element, 'uname');
    const nodeId = Number(valueOf(element, 'id'));
    const state = states.find((own) => valueOf(own, 'uname') === name);
    const isMember =
      listed?.includes(name) ?? (state === undefined ? null : !/^(?:false|0|)$/.test(valueOf(state, 'in_ccm')));
    const isId = Number.isInteger(nodeId) && nodeId > 0 && nodeId < STAND_IN_ID;
    return name === '' || valueOf(element, 'type') === 'remote' ? [] : { name, isMember, ...(isId && { nodeId }) };
  });
  const speaker = nodes.find(({ isMember }) => isMember);
  const hasQuorum = /<cib [^<>]*have-quorum="(\w+)"/.exec(cib)?.[1];
  const isQuorate = speaker === undefined || hasQuorum === undefined ? null : hasQuorum === '1' || hasQuorum === 'true';
  return { isQuorate, nodes, speaker: (speaker ?? nodes[0])?.name ?? null, date: null };
}

/** `members`: the file members.txt of a crm report. */
export function readManagerStatus(outputs: readonly ToolOutput[], members?: string): ManagerStatus {
  const statuses = outputs.flatMap((output) => (output.kind === 'pacemaker' ? readPacemaker(output) : []));
  const current = listLastState(statuses);
  const pacemaker = current.at(-1) ?? null;
  const all = outputs.filter(({ kind }) => kind === 'ha');
  // A later excerpt, as from grep, corrects the last output that has its first line.
  const texts = all.slice(
    Math.max(
      0,
      all.findLastIndex(({ text }) => text.startsWith('quorum ')),
    ),
  );
  const isWhole = texts[0]?.text.startsWith('quorum ') === true && texts[0].isFragment !== true;
  const ha = texts.length === 0 ? null : readHaStatusText(texts.map(({ text }) => text).join(''), isWhole);
  const cib = outputs.findLast(({ kind }) => kind === 'cib');
  const rosters = [
    cib && members !== undefined ? listCibNodes(cib.text, members) : [],
    pacemaker ? listPacemakerNodes(pacemaker) : [],
    ha ? listHaNodes(ha) : [],
    cib ? listCibNodes(cib.text, members) : [],
  ].flat();
  // People quote a failed action above a status that they have cut off before its failures.
  const isQuote = ({ output }: SentStatus): boolean =>
    !/Current DC|Online|OFFLINE|\(\w+:|^</.test(output.text) &&
    !/Daemon Status|Failed/.test(pacemaker?.output.text ?? '');
  const replaced = [
    ...statuses.flatMap((status) => (current.includes(status) || isQuote(status) ? [] : status.output)),
    ...all.filter((output) => !texts.includes(output)),
  ];
  return { pacemaker, ha, replaced, roster: rosters.find(({ isQuorate }) => isQuorate !== null) ?? rosters[0] ?? null };
}
