/** Lays out what --help adds to commander's own lists, from agent/manual/commands. */
import { Help } from 'commander';
import { Manual, readSources } from './manual.ts';
import { plain, type Block, type Line, type Section } from './sections.ts';

/** By the full name of the command. */
export type HelpTexts = Readonly<Record<string, string>>;

const WIDTH = 78;
/** The other sections of a program are too long for its help. */
const IN_HELP = ['Examples', 'Notes', 'Exit codes'];

export function helpTexts(manual = new Manual(readSources())): HelpTexts {
  const texts: Record<string, string> = {};
  for (const name of manual.programs) {
    const { commands, sections, topics } = manual.program(name);
    const shown = sections.filter(({ title }) => IN_HELP.includes(title));
    const more = [...sections, ...topics].filter((one) => !shown.includes(one)).map(({ title }) => title);
    const line: Line = [{ kind: 'text', text: `man ${name}, which covers: ${more.join('; ')}.` }];
    const last: Section = { title: 'See also', blocks: [{ kind: 'paragraph', line }], sections: [] };
    texts[name] = sectionsText([...shown, last], manual);
    for (const command of commands) texts[command.title] = sectionsText(command.sections, manual);
  }
  return texts;
}

const sectionsText = (sections: readonly Section[], manual: Manual): string =>
  sections
    .map(({ blocks, title }) => `\n${title}:\n${blocks.map((one) => blockText(one, manual)).join('\n')}`)
    .join('\n');

function blockText(block: Block, manual: Manual): string {
  const help = new Help();
  const rows = (all: readonly (readonly [string, string])[]): string => {
    const width = Math.max(...all.map(([term]) => term.length));
    return all.map(([term, meaning]) => help.formatItem(term, width, meaning, help)).join('\n');
  };
  switch (block.kind) {
    case 'paragraph':
      return help.boxWrap(lineText(block.line, manual), WIDTH).replace(/^/gm, '  ');
    case 'code':
      return block.text.replace(/^(?=.)/gm, '  ');
    case 'list':
      return rows(block.items.map(({ line, mark }) => [mark, lineText(line, manual)]));
    case 'terms':
      return rows(
        block.terms.map(({ meaning, term }) => [plain(term), meaning.map((one) => lineText(one, manual)).join('\n')]),
      );
  }
}

const lineText = (line: Line, manual: Manual): string =>
  line
    .map((span) => {
      if (span.kind === 'code' && span.text.includes(' ')) return `"${span.text}"`;
      const [program] = span.kind === 'link' && span.place !== null ? manual.programsWith(span.place.page) : [];
      return program === undefined ? span.text : `"${span.text}" in man ${program}`;
    })
    .join('');
