/** The pages of agent/manual, by their paths there. manual-plugin.ts has made HTML of them. */
import type { HtmlPage } from './manual-plugin.ts';

export const CONTENTS = 'README.md';
/** It has a section for each screen, with the screen's name. */
export const SCREENS_PAGE = 'app.md';

const files = import.meta.glob<HtmlPage>('../../../agent/manual/**/*.md', { eager: true, import: 'default' });

export const PAGES: ReadonlyMap<string, HtmlPage> = new Map(
  Object.entries(files).map(([path, page]) => [path.replace('../../../agent/manual/', ''), page]),
);

export function wholePage(path: string): string {
  const { lead = '', sections = [] } = PAGES.get(path) ?? {};
  return [lead, ...sections.flatMap(({ body, heading }) => [heading, body])].join('');
}
