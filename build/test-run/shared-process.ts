/** Runs the test files of its command line one after the other, so that they load the product only once. */
import { after, describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';

// Otherwise a file that calls process.exit(0) would pass, and hide all files after it.
const failEarlyEnd = (): void => void (process.exitCode ||= 1);
process.on('exit', failEarlyEnd);

for (const file of process.argv.slice(2)) {
  // The suite keeps the hooks of a file to its own tests.
  describe(file, async () => {
    try {
      await import(pathToFileURL(file).href);
    } catch (error) {
      void test(`${file} loads`, () => Promise.reject(error));
    }
  });
  // Loading a file may change the process, so the next one waits.
  await new Promise<void>((resolve) => void describe(`end of ${file}`, () => after(() => resolve())));
}
process.off('exit', failEarlyEnd);
