/** Changes of a firewall file that the page makes for people: each returns the new text and leaves all other lines alone. Pure. */
import { parseFirewall } from '../../../agent/core/firewall/conf/index.ts';

/** `onProxmox`: its own page has port 8006, which is open to the nodes' network only unless a rule says more. */
export const firstFile = (onProxmox: boolean): string => `[OPTIONS]
enable: 1
policy_in: DROP

[RULES]
IN SSH(ACCEPT)
IN Ping(ACCEPT)
${onProxmox ? 'IN ACCEPT -p tcp -dport 8006 # Proxmox VE web interface\n' : ''}`;

const endOf = (text: string): string => (text.includes('\r\n') ? '\r\n' : '\n');

/** Splits the lines as the parser numbers them, also in a file that has both line endings. */
function changeLines(text: string, change: (lines: string[]) => void): string {
  const lines = text.split(/\r?\n/);
  change(lines);
  return lines.join(endOf(text));
}

/** The new rule comes first, because the first one that matches decides. */
export function addRule(text: string, rule: string): string {
  const end = endOf(text);
  const section = parseFirewall(text).sections.find(({ kind }) => kind === 'rules');
  if (section !== undefined) return changeLines(text, (lines) => lines.splice(section.header.line, 0, rule));
  const before = text.trimEnd();
  return `${before}${before === '' ? '' : end + end}[RULES]${end}${rule}${end}`;
}

export const removeLine = (text: string, line: number): string =>
  changeLines(text, (lines) => lines.splice(line - 1, 1));

export const swapLines = (text: string, one: number, other: number): string =>
  changeLines(text, (lines) => {
    [lines[one - 1], lines[other - 1]] = [lines[other - 1] ?? '', lines[one - 1] ?? ''];
  });

/** A line that begins with `|` is off. */
export const switchRule = (text: string, line: number): string =>
  changeLines(text, (lines) => {
    const rule = lines[line - 1] ?? '';
    lines[line - 1] = /^\s*\|/.test(rule) ? rule.replace(/^(\s*)\|\s*/, '$1') : `|${rule}`;
  });

export function setOption(text: string, name: string, value: string): string {
  const end = endOf(text);
  const { options, sections } = parseFirewall(text);
  // The last one counts.
  const present = options.findLast(({ key }) => key.text === name);
  if (present !== undefined)
    return changeLines(text, (lines) => {
      const { column, endColumn, line } = present.value;
      const whole = lines[line - 1] ?? '';
      const space = whole[column - 2] === ':' ? ' ' : '';
      const rest = whole.slice(endColumn - 1).replace(/^#/, ' #');
      lines[line - 1] = whole.slice(0, column - 1) + space + value + rest;
    });
  const section = sections.find(({ kind }) => kind === 'options');
  const option = `${name}: ${value}`;
  if (section !== undefined) return changeLines(text, (lines) => lines.splice(section.endLine, 0, option));
  return `[OPTIONS]${end}${option}${end}${text === '' ? '' : end}${text}`;
}

// A rule as the form has it, and the line that it becomes.

export interface NewRule {
  readonly action: 'ACCEPT' | 'DROP' | 'REJECT';
  readonly direction: 'IN' | 'OUT';
  /** The name of a macro, `tcp` or `udp` for a port, or '' for everything. */
  readonly service: string;
  /** Only `tcp` and `udp` have this. */
  readonly ports: string;
  /** From where, or for OUT to where; '' is anywhere. */
  readonly peer: string;
}

export const isPort = (service: string): service is 'tcp' | 'udp' => service === 'tcp' || service === 'udp';

export function ruleLine({ action, direction, peer, ports, service }: NewRule): string {
  const what = service === '' || isPort(service) ? action : `${service}(${action})`;
  return [
    `${direction} ${what}`,
    ...(isPort(service) ? [`-p ${service} -dport ${closeUp(ports)}`] : []),
    ...(peer.trim() === '' ? [] : [`${direction === 'IN' ? '-source' : '-dest'} ${closeUp(peer)}`]),
  ].join(' ');
}

/** People write `80, 443`. Any other blank stays, because `22 80` is not port 2280. */
const closeUp = (list: string): string => list.trim().replaceAll(/\s*,\s*/g, ',');

/** Why the fields cannot be put into a line, or null. A blank would begin another option there, and `#` a comment. */
export function findFieldError({ peer, ports, service }: NewRule): string | null {
  const isWord = (typed: string): boolean => !/[\s#]/.test(closeUp(typed));
  if (isPort(service) && (ports.trim() === '' || !isWord(ports)))
    return 'Enter one or more ports, separated by commas, such as 443 or 80, 443. A range is written as 5000:5010.';
  // iptables reads 022 as port 18, and 1,000 is two ports.
  if (isPort(service) && /(?<![\w-])0\d/.test(ports))
    return 'Enter each port without leading zeros or a thousands separator.';
  return isWord(peer) ? null : 'Enter one address or name, or several addresses separated by commas.';
}
