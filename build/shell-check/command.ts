/** `npm run check:shell`: every script of the product passes ShellCheck and our own checks. */
import { counted } from '../../agent/core/counted.ts';
import { ensurePackages } from '../fresh-machine.ts';
import { checkScripts } from './check-scripts.ts';
import { SHELLCHECK } from './run-shellcheck.ts';
import { productFiles } from './sources.ts';

if ((await ensurePackages('the check of shell scripts', [SHELLCHECK])).length > 0) {
  console.error(
    'No script was checked. Put ShellCheck 0.9 or newer on the PATH: Homebrew, winget and conda-forge have it too.',
  );
  process.exit(1);
}

const { findings, scripts } = await checkScripts(productFiles());
for (const finding of findings) console.log(finding);
const lines = scripts.reduce((sum, { text }) => sum + text.split('\n').length, 0);
console.log(`Shell scripts: ${counted(findings.length, 'finding')} in ${scripts.length} scripts of ${lines} lines.`);
process.exitCode = findings.length === 0 ? 0 : 1;
