/** The report of a drill as one HTML file without scripts or links. Pure. */
import { listed } from '../conf/named-node.ts';
import { formatEventTime } from '../health/past-events.ts';
import { lookupTable } from '../lookup-table.ts';
import type { Drill } from './drill.ts';
import { MARGIN_S } from './evaluate.ts';
import { describeOutages, listRows, OUTCOME_WORDS } from './rows.ts';

// shellcheck skip: This is CSS.
const STYLE = `@page { margin: 18mm; }
body { max-width: 52em; margin: 2em auto; padding: 0 1em; font: 10.5pt/1.45 system-ui, sans-serif; color: #111; background: #fff; }
h1 { font-size: 17pt; margin: 0; }
h2 { font-size: 12pt; margin: 1.6em 0 0.4em; break-after: avoid; }
table { width: 100%; margin: 0.6em 0; border-collapse: collapse; }
th, td { padding: 3px 10px 3px 0; border-bottom: 1px solid #ccc; text-align: left; vertical-align: top; }
td:last-child { overflow-wrap: anywhere; }
tr, .result { break-inside: avoid; }
.result { margin: 1em 0; padding: 0.2em 1em; border: 2px solid #555; }
.passed { border-color: #17692f; }
.failed { border-color: #b3261e; }
.log td { font: 8.5pt/1.4 ui-monospace, monospace; }
.log td:not(:last-child) { white-space: nowrap; }
@media print { body { max-width: none; margin: 0; padding: 0; } }`;

const ANSWERS = lookupTable({ yes: 'Passed', off: 'Does not apply', unknown: 'Not tested' });

const escape = (text: string): string => text.replaceAll(/[&<>"']/g, (sign) => `&#${sign.charCodeAt(0)};`);
const paragraph = (text: string | null): string => (text ? `<p>${escape(text)}</p>` : '');

function table(head: readonly string[], rows: readonly (readonly string[])[], kind = ''): string {
  const row = (tag: string, cells: readonly string[]): string =>
    `<tr>${cells.map((cell) => `<${tag}>${escape(cell)}</${tag}>`).join('')}</tr>`;
  const body = rows.map((cells) => row('td', cells)).join('\n');
  const top = head.length === 0 ? '' : `<thead>${row('th', head)}</thead>`;
  return rows.length === 0 ? '<p>None.</p>' : `<table class="${kind}">${top}\n${body}</table>`;
}

function formatFault({ measured: { failure }, plan, request, uncleaned }: Drill): string {
  const { guests, target } = plan.unprotected;
  const handled = request.guests === 'migrate' ? `migrated to ${target}` : 'shut down';
  const blocks = plan.blocks.map(({ node, qdevicePort, sources }) => [
    node,
    [
      ...sources.map(({ address, port }) => `from ${address} to port ${port}`),
      ...(qdevicePort === null ? [] : [`from and to the QDevice on TCP port ${qdevicePort}`]),
    ].join(', '),
  ]);
  return [
    paragraph(failure ? `${plan.title}, at ${formatEventTime(failure.atMs)}.` : 'The logs show no failure.'),
    paragraph(guests.length === 0 ? null : `Guests without HA, to be ${handled} first: ${listed(guests)}.`),
    blocks.length === 0
      ? paragraph('The app only watched. It estimates the time of the power cut from the token timeout.')
      : paragraph(`Each block was limited to ${plan.blockS} s.`) + table(['Node', 'Dropped packets'], blocks),
    paragraph(uncleaned.length === 0 ? null : `${listed(uncleaned)} did not confirm the removal of the block.`),
  ].join('\n');
}

export function formatDrillReport(drill: Drill): string {
  const { endedMs, measured, outcome, plan } = drill;
  const { checks, nodes, votes, workloads } = plan.before;
  const proofs = [measured.failure ?? [], measured.steps, measured.recovered, measured.surprises].flat();
  const lines = new Map(proofs.map(({ line }) => [JSON.stringify(line), line]));
  const title = `Failure drill on ${drill.cluster}: ${plan.title}`;
  const facts = [
    ['Started', `${formatEventTime(drill.startedMs)} by ${drill.author}`],
    ['Ended', endedMs === null ? 'Not yet' : formatEventTime(endedMs)],
    ['Record', `${drill.id}, Ringmaster ${drill.appVersion}`],
  ];
  const places = workloads.map(({ isHa, name, nodes: on, promotedOn }) => [
    name,
    on.map((node) => (promotedOn.includes(node) ? `${node} (promoted)` : node)).join(', '),
    isHa ? 'Yes' : 'No',
  ]);
  const answers = checks.map(({ answer, title: check }) => [check, ANSWERS[answer] ?? answer]);
  const rows = listRows(drill).map((row) => [row.title, row.forecast || '–', row.measured || 'Not seen']);
  const log = [...lines.values()]
    .toSorted((a, b) => a.time.localeCompare(b.time))
    .map(({ node, program, text, time }) => [time, node, `${program}: ${text}`]);
  // shellcheck skip: This is HTML.
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${escape(title)}</title>
<style>
${STYLE}
</style>
<h1>${escape(title)}</h1>
<div class="result ${outcome?.kind ?? ''}">
<p><strong>${outcome === null ? 'In progress' : OUTCOME_WORDS[outcome.kind]}.</strong> ${escape(outcome?.reasons.join(' ') ?? '')}</p>
${paragraph(outcome?.wayOut ?? null)}
</div>
${table([], facts)}
<h2>State before</h2>
${paragraph(`Online: ${listed(nodes.map(({ name }) => name))}. Votes: ${votes.total}, of which quorum needs ${votes.needed}.`)}
${table(['Health check', 'Result'], answers)}
${places.length === 0 ? '' : table(['Workload', 'Running on', 'HA'], places)}
<h2>Fault</h2>
${formatFault(drill)}
<h2>Forecast and measurement</h2>
${table(['Event', 'Forecast', 'Measured'], rows)}
${paragraph(describeOutages(drill))}
${paragraph(plan.forecast.basis)}
${paragraph(`Times count from the failure. A drill fails if a step is more than ${MARGIN_S} s later than its forecast, or if anything happens that the forecast does not have.`)}
<h2>Log lines</h2>
${table(['Time', 'Node', 'Message'], log, 'log')}
</html>
`;
}
