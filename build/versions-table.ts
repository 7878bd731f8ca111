/** The manual's table of supported versions, generated from the list that the health check uses. */
import { SUPPORTED_SOFTWARE } from '../agent/core/health/faults/tested-versions.ts';

export function formatSupportedVersions(): string {
  const rows = SUPPORTED_SOFTWARE.map(
    ({ name, tested, untested }) => `| ${name} | ${tested.join(', ')} | ${untested} |`,
  );
  return `\n\n| Software | Tested | Also supported, but [untested](untested.md) |\n| --- | --- | --- |\n${rows.join('\n')}\n\n`;
}
