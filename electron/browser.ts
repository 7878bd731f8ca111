/**
 * The app without Electron, for browsers: on this machine by an address that works once, or with --service on a management host for
 * others, behind HTTPS and a login.
 */
import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { moveFile } from '../agent/os/durable-file.ts';
import { ProgramError, runProgramSync, stderrOf } from '../agent/os/run-program.ts';
import { messageOf } from '../agent/core/result.ts';
import { openInBrowser } from '../build/open-browser.ts';
import packageFile from '../package.json' with { type: 'json' };
import { HostApp } from './host/app.ts';
import { openSettingsFolder, settingsIn } from './host/settings-folder.ts';
import { LOGIN_GROUP, Logins, checkSystemUser, whyNoLogins } from './host/web/login.ts';
import { serveBrowser, type BrowserServer } from './host/web/server.ts';
import { onUsualPort } from './host/web/usual-port.ts';

const USAGE = `usage: ringmaster [--port PORT] [--demo]
       ringmaster --service [--port 8443] [--certificate FILE --key FILE] [--state DIRECTORY]

  --demo         start the demo: a cluster of simulated nodes inside the app
  --service      serve the app to other hosts over HTTPS. Root and members of the group ${LOGIN_GROUP} log in
                 with their system password, and use the service's SSH keys
  --certificate  TLS certificate in PEM format, with --key (default: self-signed, created at the first start)
  --state        directory for the host list, known host keys and certificate (default: /var/lib/ringmaster-service)
  --version      print the version
`;

/** Beside this program in the packaged folder, in dist/ of a checkout. */
const files = existsSync(join(import.meta.dirname, 'renderer', 'index.html'))
  ? import.meta.dirname
  : join(import.meta.dirname, '..', 'dist');

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      service: { type: 'boolean' },
      demo: { type: 'boolean' },
      port: { type: 'string' },
      certificate: { type: 'string' },
      key: { type: 'string' },
      state: { type: 'string' },
      version: { type: 'boolean' },
      help: { type: 'boolean', short: 'h' },
    },
  });
  if (values.help === true) return console.log(USAGE);
  if (values.version === true) return console.log(`Ringmaster ${packageFile.version}`);
  if (values.port !== undefined && !(/^\d+$/.test(values.port) && Number(values.port) <= 65_535))
    throw new Error('--port must be a whole number from 0 to 65535.');
  const isService = values.service === true;
  const named = values.state ?? (isService ? '/var/lib/ringmaster-service' : null);
  const settings = named === null ? openSettingsFolder() : settingsIn(named);
  const state = settings.settingsDirectory;
  mkdirSync(state, { recursive: true, mode: 0o700 });
  const why = isService ? whyNoLogins() : null;
  if (why !== null) throw new Error(`Nobody can log in: ${why}.`);
  const entrance = isService
    ? {
        ...certificateOf(state, values.certificate, values.key),
        logins: new Logins(checkSystemUser, (line) => console.log(line)),
      }
    : undefined;
  const app = new HostApp({
    ...settings,
    lab: null,
    bundleDirectory: join(files, 'agent'),
    demoDirectory: join(files, 'demo'),
    shell: 'browser',
  });
  if (values.demo === true) await app.api.startDemo();
  const serve = (port: number): Promise<BrowserServer> =>
    serveBrowser(app, { staticDirectory: join(files, 'renderer'), port, entrance });
  const server = await (values.port !== undefined
    ? serve(Number(values.port))
    : isService
      ? serve(8443)
      : onUsualPort(state, serve));
  if (entrance === undefined) {
    const address = server.address();
    console.log(`Ringmaster is running. This URL works once:\n\n    ${address}\n\nPress Ctrl-C to quit.`);
    await openInBrowser(address);
  } else {
    console.log(`Ringmaster is listening on https://${hostname()}:${server.port}/`);
    console.log(`Certificate SHA-256 fingerprint: ${new X509Certificate(entrance.certificate).fingerprint256}`);
    // "systemctl start" waits for this, so that it reports a failure, and the journal has the address afterwards.
    if (process.env['NOTIFY_SOCKET'] !== undefined)
      runProgramSync('systemd-notify', ['--ready'], { inheritsEnv: true });
  }
  for (const signal of ['SIGINT', 'SIGTERM'] as const) {
    process.on(signal, () => {
      app.close();
      void server.close().then(() => process.exit(0));
    });
  }
}

/** The given certificate, or one that is made once and signed by itself. */
function certificateOf(
  state: string,
  certificate = join(state, 'certificate.pem'),
  key = join(state, 'key.pem'),
): { certificate: Buffer; key: Buffer } {
  if (!existsSync(certificate) && certificate.startsWith(state)) {
    const name = hostname();
    const partial = `${certificate}.new`;
    const args = [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:prime256v1',
      '-nodes',
      '-days',
      '3650',
      '-subj',
      `/CN=${name}`,
      '-addext',
      `subjectAltName=DNS:${name}`,
      '-keyout',
      key,
      '-out',
      partial,
    ];
    try {
      runProgramSync('openssl', args, { inheritsEnv: true });
    } catch (error) {
      if (error instanceof ProgramError && error.kind !== 'missing')
        throw new Error(`openssl: ${stderrOf(error) || error.message}`, { cause: error });
      throw new Error(
        'openssl is needed to create the certificate, but is not installed. Install it, or specify --certificate and --key.',
        {
          cause: error,
        },
      );
    }
    // Read the certificate back: a full disk may have cut it short, and the next start would take it for a whole one.
    new X509Certificate(readFileSync(partial));
    moveFile(partial, certificate);
  }
  return { certificate: readFileSync(certificate), key: readFileSync(key) };
}

main().catch((error: unknown) => {
  console.error(`ringmaster: ${messageOf(error)}`);
  process.exit(1);
});
