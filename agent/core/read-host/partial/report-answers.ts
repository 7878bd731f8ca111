/** Rewrites the parts of a report as the answers that `readObservation` reads. Pure. */
import type { Answer } from '../../tool-output/sections.ts';
import type { Excerpt } from '../../intake/reports.ts';
import { DAEMONS, PACKAGES } from '../observation/questions.ts';

/** The lines of dpkg -l, rpm -qa, pveversion and a crm report. */
const PACKAGE = new RegExp(
  `^(?:ii +)?(${PACKAGES.replaceAll(' ', '|')})(?::[a-z]\\w+)?(?::? +|-)(\\d\\S*?)(?:\\.(?:x86_64|aarch64|ppc64le|s390x|noarch))?(?:\\s|$)`,
  'gm',
);

/** The command follows the processor time, and in a tree the marks of its branch. */
const PROCESS = new RegExp(
  `\\d:\\d\\d [ |\\\\_]*(?:/\\S*/)?(corosync|${DAEMONS.replaceAll(' ', '|')})(?:[: ]|$)`,
  'gm',
);

/** Lists the global addresses of the interfaces that are up, as `ip -o addr` does. */
function listAddresses(text: string): string[] {
  let head: string | null = null;
  return text.split('\n').flatMap((line) => {
    const [, index, name, flags] = /^(\d+): ([^\s:@]+)(?:@\S+)?: <([^>]*)>/.exec(line) ?? [];
    if (flags !== undefined) head = flags.split(',').includes('UP') ? `${index}: ${name}` : null;
    if (!/ scope global\b/.test(line)) return [];
    return /^\d+: /.test(line) ? line : head === null ? [] : `${head} ${line} `;
  });
}

/** crmsh appends the XML to several outputs in text. */
function findStatusXml(text: string): string {
  const start = /<(pacemaker-result|crm_mon) /.exec(text);
  const tag = `</${start?.[1]}>`;
  const end = text.lastIndexOf(tag);
  return start === null || end < 0 ? '' : text.slice(start.index, end + tag.length);
}

/** A part that is missing, or only an error message, gives no answer. Its facts then stay unknown. */
export function toAnswers(parts: Excerpt['parts'], cmap: ReadonlyMap<string, string>): Map<string, Answer> {
  const { addresses = '', cib = '', monitor = '', packages = '', processes = '' } = parts;
  const versions = [...packages.matchAll(PACKAGE)].map(([, name, version]) => `${name} ${version}`);
  const proxmox = /^pve-manager: ([\d.-]+)/m.exec(packages)?.[1];
  const corosync = versions.find((line) => line.startsWith('corosync '))?.match(/\d+(?:\.\d+)+/)?.[0];
  const hasProcesses = / TIME COMMAND$/m.test(processes);
  const texts = {
    packages: versions.join('\n'),
    'pve-version': proxmox === undefined ? '' : `pve-manager/${proxmox}`,
    'corosync-version': corosync === undefined ? '' : `Corosync Cluster Engine, version '${corosync}'`,
    addresses: listAddresses(addresses).join('\n'),
    running: hasProcesses ? `${[...processes.matchAll(PROCESS)].map(([, name]) => name).join('\n')}\n` : '',
    cmap: cmap.has('totem.version') ? (parts.cmap ?? '') : '',
    cib: cib.includes('</cib>') ? cib : '',
    monitor: findStatusXml(monitor),
  };
  return new Map(
    Object.entries(texts).flatMap(([name, text]) =>
      text === '' ? [] : [[name, { kind: 'said', code: 0, text }] as const],
    ),
  );
}
