/** The File commands in a cluster's editor. Its draft is stored with every key press, so Save means the next step: the plan. */
import { whyNotConf } from '../../../../agent/core/intake/recognize.ts';
import { useToasts } from '../../../shared/stores/toasts.ts';
import { saveFile } from '../../../shared/ui/save-file.ts';
import type { EditEvent } from '../edit-state.ts';
import { DEFAULT_NAME, useLocalConf } from '../local-file.ts';
import { readUpload } from './file-access.ts';
import { useClusterFileCommands } from './file-commands.ts';

type Replacement = Extract<EditEvent, { kind: 'replaced' }>['action'];

interface ClusterEditor {
  state(): {
    readonly name: string;
    readonly isChanged: boolean;
    /** With the config_version that the editor shows; '' until the cluster's file is read. */
    readonly text: string;
    readonly whyNotApply: string | null;
  };
  /** Opens the plan, which applies nothing until the user confirms it. */
  review(): void;
  replace(text: string, action: Replacement): void;
}

interface DraftImports {
  /** Asks before it replaces changes. Resolves to false when the user cancels. */
  importText(text: string, action?: Replacement): Promise<boolean>;
  importFile(file: File): Promise<boolean>;
}

/** Call it in `setup`. */
export function useClusterFiles({ replace, review, state }: ClusterEditor): DraftImports {
  const local = useLocalConf();
  const toasts = useToasts();
  useClusterFileCommands({
    save: () => {
      const { whyNotApply } = state();
      if (whyNotApply === null) review();
      else toasts.show('warn', 'Nothing was applied', whyNotApply, 'save draft');
    },
    'save-as': () => {
      if (state().text !== '') saveFile(DEFAULT_NAME, new Blob([state().text]));
    },
  });

  async function importText(text: string, action: Replacement = 'import'): Promise<boolean> {
    const { isChanged, name } = state();
    if (isChanged && (await local.ask({ kind: 'replace-draft', name })) !== 'discard') return false;
    // A link may have switched to another cluster while the question was open.
    if (state().name !== name) return false;
    replace(text, action);
    return true;
  }
  return {
    importText,
    importFile: (file) =>
      toasts.attempt('Could not import the file', async () => {
        const { text } = await readUpload(file);
        const other = whyNotConf(text);
        if (other !== null) throw new Error(`${file.name} ${other}`);
        await importText(text);
      }),
  };
}
