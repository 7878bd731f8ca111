/** The authkey that a trial creates, on this node's disk. After `stage`, no step needs disk space, and each may be repeated. */
import { existsSync, linkSync, lstatSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { moveFile, replaceFile, syncDirectory } from '../os/durable-file.ts';
import type { NodeLayout } from '../os/layout.ts';

const exists = (path: string): boolean => lstatSync(path, { throwIfNoEntry: false }) !== undefined;

export function trialKey({ authkey }: Pick<NodeLayout, 'authkey'>) {
  const staged = `${authkey}.staged`;
  const saved = `${authkey}.before-apply`;
  const wasMissing = `${authkey}.missing-before-apply`;
  const discard = (): void => [staged, saved, wasMissing].forEach((path) => rmSync(path, { force: true }));
  return {
    stage(key: Uint8Array): void {
      // A second name keeps the owner and the mode, and a symbolic link as it is.
      if (exists(authkey)) linkSync(authkey, saved);
      else replaceFile(wasMissing, '');
      replaceFile(staged, key, 0o400);
    },
    install(): void {
      if (existsSync(staged)) moveFile(staged, authkey);
    },
    putBack(): void {
      if (exists(saved)) moveFile(saved, authkey);
      else if (exists(wasMissing)) {
        rmSync(authkey, { force: true });
        syncDirectory(dirname(authkey));
      }
      discard();
    },
    discard,
  };
}
