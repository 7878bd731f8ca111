/** `ringmaster capture-script`: prints the script that writes a capture on a node. */
import { formatCaptureScript } from './host/captures/capture-script.ts';

if (process.argv.length > 2) {
  const isHelp = process.argv.includes('--help') || process.argv.includes('-h');
  console[isHelp ? 'log' : 'error']('Usage: ringmaster capture-script > ringmaster-capture.sh');
  process.exitCode = isHelp ? 0 : 2;
} else {
  process.stdout.write(formatCaptureScript());
}
