/** Writes the page of a program, and the topics that it lists, in the language of man(7). */
import { Help, type Command } from 'commander';
import { MARK } from '../installation/installed-mark.ts';
import type { Manual } from './manual.ts';
import { plain, type Block, type Line, type Section, type Span } from './sections.ts';

/** Turns a line of the manual into roff. */
type Writer = (line: Line) => string;

export function manPage(manual: Manual, program: Command, number: 1 | 8): string {
  const name = program.name();
  const { commands, lead, sections, topics } = manual.program(name);
  const write: Writer = (line) => protect(line.map((span) => spanText(span, manual, name)).join(''));
  const options = lead.filter(({ kind }) => kind === 'terms').flatMap((block) => blockLines(block, write));
  return [
    `.\\" ${MARK}`,
    `.TH ${name.toUpperCase()} ${number} "" Ringmaster`,
    // Without hyphenation and padding, so that paths and options can be copied.
    '.nh',
    '.ad l',
    '.SH NAME',
    roff(`${name} - ${program.description()}`),
    '.SH SYNOPSIS',
    `.B ${roff(new Help().commandUsage(program))}`,
    ...(options.length === 0 ? [] : ['.SH OPTIONS', ...options]),
    ...(commands.length === 0 ? [] : ['.SH COMMANDS', ...commands.flatMap((one) => commandLines(one, write))]),
    ...[...sections, ...topics].flatMap((one) => sectionLines(one, 1, write)),
    '.SH SEE ALSO',
    roff([...manual.programs.filter((other) => other !== name).map(pageName), ...OF_COROSYNC].join(', ')),
    '',
  ].join('\n');
}

const OF_COROSYNC = ['corosync.conf(5)', 'votequorum(5)'];
const pageName = (program: string): string => `${program}(${program === 'pmxcfs' ? 8 : 1})`;

/** The usage, which is the first code of a command's section, becomes its heading. */
function commandLines({ blocks, sections, title }: Section, write: Writer): string[] {
  const usage = blocks.find((block) => block.kind === 'code');
  const rest = blocks.filter((block) => block !== usage);
  return sectionLines({ title: usage?.text ?? title, blocks: rest, sections }, 2, write);
}

function sectionLines({ blocks, sections, title }: Section, depth: number, write: Writer): string[] {
  const headings = [`.SH ${roff(title.toUpperCase())}`, `.SS "${roff(title)}"`];
  return [
    headings[depth - 1] ?? `.PP\n.I ${roff(title)}:`,
    ...blocks.flatMap((block) => blockLines(block, write)),
    ...sections.flatMap((one) => sectionLines(one, depth + 1, write)),
  ];
}

function blockLines(block: Block, write: Writer): string[] {
  switch (block.kind) {
    case 'paragraph':
      return ['.PP', write(block.line)];
    case 'code':
      return ['.PP', '.RS 4', '.nf', ...block.text.split('\n').map((line) => protect(roff(line))), '.fi', '.RE'];
    case 'list':
      return block.items.flatMap(({ line, mark }) => [`.IP ${mark === '-' ? '\\(bu 2' : `${mark} 3`}`, write(line)]);
    case 'terms':
      return block.terms.flatMap(({ meaning, term }) => [
        '.TP',
        `.B ${roff(plain(term))}`,
        meaning.map(write).join('\n.br\n'),
      ]);
  }
}

function spanText(span: Span, manual: Manual, program: string): string {
  if (span.kind === 'text') return roff(span.text);
  if (span.kind !== 'link') return `\\f${span.kind === 'em' ? 'I' : 'B'}${roff(span.text)}\\fR`;
  const homes = span.place === null ? [] : manual.programsWith(span.place.page);
  const elsewhere = homes.length === 0 || homes.includes(program) ? '' : ` in ${homes.map(pageName).join(' or ')}`;
  return `\\fI${roff(span.text)}\\fR${span.place === null ? ` <${roff(span.href)}>` : elsewhere}`;
}

/** Text as man(7) needs it. "\-" is the dash that can be copied into a shell. */
const roff = (text: string): string =>
  text
    .replaceAll('\\', '\\e')
    .replaceAll('-', '\\-')
    .replaceAll('"', '\\(dq')
    .replace(/[\u0080-\uffff]/g, (sign) => `\\[u${sign.charCodeAt(0).toString(16).toUpperCase().padStart(4, '0')}]`);

/** A line that begins with a dot or an apostrophe would be a request. */
const protect = (line: string): string => line.replace(/^(?=[.'])/, '\\&');
