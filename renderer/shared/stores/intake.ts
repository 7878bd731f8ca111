/** Any screen hands files and pasted text in here. renderer/intake decides what they are, and opens them. */
import { shallowRef } from 'vue';
import type { Destination } from '../../../agent/core/intake/destination.ts';
import type { LocalFile } from '../../../electron/host/api.ts';

export interface DroppedFile {
  /** With forward slashes, from the folder that was given. */
  readonly path: string;
  readonly file: File;
}

export interface Purpose {
  /** The screen or menu entry expects this kind of file. It decides only when the content suits several readers. */
  readonly wanted?: Destination;
  /** The id of the partial capture that gets the files. */
  readonly addTo?: string;
}

export type Input =
  | { readonly kind: 'text'; readonly text: string }
  /** `claimed`: the only file, in a form that can be saved in place. */
  | { readonly kind: 'files'; readonly files: readonly File[]; readonly claimed?: Promise<LocalFile | File> }
  | { readonly kind: 'folders'; readonly entries: readonly FileSystemEntry[] }
  | { readonly kind: 'local'; readonly files: readonly LocalFile[]; readonly ifMissing: 'create' | 'fail' };

type Opener = (input: Input, purpose: Purpose) => Promise<void>;
let opener: Opener = async () => undefined;

/** The screens cannot import the opener, because it imports them. */
export const setOpener = (open: Opener): void => void (opener = open);

/** Never rejects: a dialog says what could not be opened. */
export const handIn = (input: Input, purpose: Purpose = {}): Promise<void> => opener(input, purpose);

export function chooseFiles(purpose: Purpose, wantsFolder = false): void {
  const input = Object.assign(document.createElement('input'), {
    type: 'file',
    multiple: true,
    webkitdirectory: wantsFolder,
  });
  input.addEventListener('change', () => void handIn({ kind: 'files', files: [...(input.files ?? [])] }, purpose));
  input.click();
}

/** The dialog for pasted text is open while this has its purpose. */
export const pasting = shallowRef<Purpose | null>(null);
