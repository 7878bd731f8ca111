/** Gives a node its new name in the files that bind a storage or a backup job to nodes. Every other byte stays. Pure. */
import { withChangedSection } from '../../core/guests/conf/edit-sections.ts';
import { readSections } from '../../core/guests/conf/sections.ts';
import { wordsOf } from '../../core/guests/conf/tables/checks.ts';

export const NODE_LISTS = [
  { path: 'storage.cfg', option: 'nodes' },
  { path: 'jobs.cfg', option: 'node' },
] as const;

export const withRenamedNode = (file: Buffer, option: string, from: string, to: string): Buffer =>
  readSections(file.toString('utf8')).sections.reduce((changed, section) => {
    const names = wordsOf(section.options.get(option) ?? '');
    if (!names.includes(from)) return changed;
    const next = new Set(names.map((name) => (name === from ? to : name)));
    return withChangedSection(changed, section, new Map([[option, [...next].join(',')]]));
  }, file);
