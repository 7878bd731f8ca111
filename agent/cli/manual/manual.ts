/** The pages of agent/manual, and which of them belong to each program. Only a checkout has them. */
import { globSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { anchorOf, type LinkTarget } from './links.ts';
import { readPage, type Section } from './sections.ts';

export const MANUAL_FOLDER = join(import.meta.dirname, '../../manual');

/** The Markdown of each page, by its path below the folder. */
export type Sources = ReadonlyMap<string, string>;

export const readSources = (): Sources =>
  new Map(
    globSync('**/*.md', { cwd: MANUAL_FOLDER })
      .map((page) => page.replaceAll('\\', '/'))
      .sort()
      .map((page) => [page, readFileSync(join(MANUAL_FOLDER, page), 'utf8').replaceAll('\r\n', '\n')]),
  );

/** The page commands/NAME.md. */
export interface ProgramPage {
  /** The text before the first heading. */
  readonly lead: Section['blocks'];
  /** The sections below "Commands". */
  readonly commands: readonly Section[];
  /** The other sections. */
  readonly sections: readonly Section[];
  /** The pages that the section "Topics" lists. They are part of the program's man page. */
  readonly topics: readonly Section[];
}

export const allSections = (section: Section): Section[] => [section, ...section.sections.flatMap(allSections)];

export class Manual {
  readonly pages: ReadonlyMap<string, Section>;

  constructor(sources: Sources) {
    this.pages = new Map([...sources].map(([page, markdown]) => [page, readPage(page, markdown)]));
  }

  get programs(): string[] {
    return [...this.pages.keys()].filter((page) => page.startsWith('commands/')).map((page) => basename(page, '.md'));
  }

  find({ anchor, page }: LinkTarget): Section | undefined {
    const top = this.pages.get(page);
    return top === undefined || anchor === '' ? top : allSections(top).find(({ title }) => anchorOf(title) === anchor);
  }

  program(name: string): ProgramPage {
    const { blocks, sections } = this.#need({ page: `commands/${name}.md`, anchor: '' });
    const commands = sections.find(({ title }) => title === 'Commands')?.sections ?? [];
    return {
      lead: blocks,
      commands: commands.map((one) => this.#filled(one)),
      sections: sections.filter(({ title }) => !['Commands', 'Topics'].includes(title)).map((one) => this.#filled(one)),
      topics: this.#topicsOf(name).map((place) => this.#need(place)),
    };
  }

  /** The programs whose man pages contain this page. */
  programsWith(page: string): string[] {
    return this.programs.filter(
      (name) => page === `commands/${name}.md` || this.#topicsOf(name).some((topic) => topic.page === page),
    );
  }

  #topicsOf(name: string): LinkTarget[] {
    const [list] = this.find({ page: `commands/${name}.md`, anchor: 'topics' })?.blocks ?? [];
    const spans = list?.kind === 'list' ? list.items.flatMap(({ line }) => line) : [];
    return spans.flatMap((span) => (span.kind === 'link' && span.place !== null ? [span.place] : []));
  }

  /** A section that is only a link gets the text of its target, because nobody can follow a link in --help. */
  #filled({ blocks, sections, title }: Section): Section {
    const [first] = blocks;
    const only = blocks.length === 1 && first?.kind === 'paragraph' && first.line.length === 1 ? first.line[0] : null;
    return {
      title,
      blocks: only?.kind === 'link' && only.place !== null ? this.#need(only.place).blocks : blocks,
      sections: sections.map((one) => this.#filled(one)),
    };
  }

  #need(place: LinkTarget): Section {
    const found = this.find(place);
    if (found === undefined)
      throw new Error(`internal error: the manual does not contain ${place.page}#${place.anchor}`);
    return found;
  }
}
