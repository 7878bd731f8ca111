/** The only files that may take our own words apart. Any code may also pass a sentence to them. */
import { matchesGlob, relative } from 'node:path';
import { project } from '../project.ts';

const EXEMPT = [
  // It converts the text of stored records into fields.
  'agent/core/health/older-findings.ts',
  // These work on letters, whatever the text says: the capital and the full stop, escapes, and what a person types into a search box.
  'agent/core/{typography,visible-text,shell-word,search-text}.ts',
  // The first adds the name of a guest to its id, wherever that stands. The second has the synonyms by which the palette finds a label.
  'agent/core/health/presenter/names.ts',
  'renderer/features/palette/terms.ts',
  // These read logs, in which the lines of every release of the agent stand between those of other programs.
  'agent/core/incidents/{lines/*,signs/*,unusual/*,log-file.ts}',
  // These read the manual, which is Markdown, to convert it.
  'agent/cli/manual/*',
  'renderer/features/help/manual-*',
];

export const isExempt = (path: string): boolean =>
  EXEMPT.some((pattern) => matchesGlob(relative(project, path), pattern));
