/** Tests an installation from the repository. The test copies it, so that uncommitted changes are tested too. */
import { cpSync } from 'node:fs';
import { basename } from 'node:path';
import { command, npmPackageSuite, project } from './npm-package-suite.ts';

const NO_SOURCES = ['.git', 'node_modules', 'dist', 'artefacts'];

npmPackageSuite('an installation from a git URL', ['namespaces'], async (folder) => {
  cpSync(project, folder, { recursive: true, filter: (file) => !NO_SOURCES.includes(basename(file)) });
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  await command(folder, 'git', 'init', '--quiet');
  await command(folder, 'git', 'add', '.');
  await command(folder, 'git', ...author, 'commit', '--quiet', '--message', 'Test');
  return `git+file://${folder}`;
});
