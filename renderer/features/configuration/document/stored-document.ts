/** An open document as a draft, so that it survives a reload and a crash. Pure. */
import type { Draft, DraftText } from '../../../shared/drafts/drafts.ts';
import { createDocument, type LocalDocument } from './document-state.ts';
import type { FileFormat } from './file-format.ts';

/** Release d93dd647 stored only the two texts. Up to 0.2.0 the name was the draft's path, and the saved text was the baseline. */
type Details = Omit<LocalDocument, 'beforeDiscard' | 'diskChange' | 'saved' | 'text'> & {
  readonly savedFormat: FileFormat;
};

/** Several documents may have the same name. */
export const draftPathOf = ({ id, name }: LocalDocument): string => `${id}/${name}`;

export function draftOf({
  beforeDiscard: _before,
  diskChange: _change,
  saved,
  text,
  ...rest
}: LocalDocument): DraftText {
  const details: Details = { ...rest, savedFormat: saved.format };
  return { text, baseText: saved.text, baseDigest: '', details: JSON.stringify(details) };
}

export function documentOf({ baseText, details = '', key, path, text }: Draft): LocalDocument {
  const plain = { ...createDocument(key, { name: path, text: baseText ?? text }), text };
  try {
    const { savedFormat, ...rest } = JSON.parse(details) as Details;
    if (typeof rest.format.encoding !== 'string' || typeof savedFormat.encoding !== 'string') return plain;
    return { ...plain, ...rest, saved: { ...plain.saved, format: savedFormat } };
  } catch {
    return plain;
  }
}
