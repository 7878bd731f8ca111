/** Delivers the notifications of `watch` to a webhook or a command, and tries again after a failure. */
import { readFileSync } from 'node:fs';
import { messageOf } from '../../../agent/core/result.ts';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import { runProgram } from '../../../agent/os/run-program.ts';
import { reasonOf } from '../../host/saving.ts';
import { progress } from '../output.ts';
import { nameOf, type Report } from '../report.ts';
import type { Alert } from './alerts.ts';
import { EMPTY_OUTBOX, enqueue, findDue, noteDelivery, noteFailure, type Outbox } from './outbox.ts';

type Notification = Alert &
  Report & {
    /** A repeated delivery has the same one. */
    readonly id: string;
    readonly time: string;
    /** One line. Slack, Mattermost and Rocket.Chat show this field. */
    readonly text: string;
  };

const DELIVERY_MS = 30_000;

export class Receiver {
  readonly #name: string;
  readonly #send: (notification: Notification) => Promise<unknown>;
  #outbox: Outbox<Notification> = EMPTY_OUTBOX;
  #isSending = false;

  constructor(name: string, send: (notification: Notification) => Promise<unknown>) {
    this.#name = name;
    this.#send = send;
  }

  add(notification: Notification): void {
    this.#outbox = enqueue(this.#outbox, notification);
  }

  /** Never rejects. */
  async deliverDue(): Promise<void> {
    const due = findDue(this.#outbox, performance.now());
    if (due === undefined || this.#isSending) return;
    this.#isSending = true;
    try {
      await this.#send(due);
      this.#outbox = noteDelivery(this.#outbox);
    } catch (error) {
      this.#outbox = noteFailure(this.#outbox, performance.now());
      const seconds = Math.round((this.#outbox.notBeforeMs - performance.now()) / 1000);
      progress(`${this.#name} has failed, and is tried again in ${seconds} s: ${messageOf(error)}`);
    }
    this.#isSending = false;
  }
}

/** No message has more of the URL than its host, because the path is often the secret. */
function toWebhook(url: URL): Receiver {
  return new Receiver(`The webhook at ${url.host}`, async (notification) => {
    // fetch() would load a second HTTP client, which costs memory for as long as the command runs.
    const { request } = await (url.protocol === 'https:' ? import('node:https') : import('node:http'));
    const options = { method: 'POST', headers: { 'Content-Type': 'application/json' }, agent: false };
    await new Promise<void>((resolve, reject) => {
      request(url, { ...options, signal: AbortSignal.timeout(DELIVERY_MS) }, (response) => {
        const { statusCode = 0 } = response;
        response.destroy();
        if (statusCode >= 200 && statusCode < 300) resolve();
        else reject(new Error(`it answered with HTTP status ${statusCode}`));
      })
        .on('error', reject)
        .end(JSON.stringify(notification));
    });
  });
}

function parseUrl(text: string, source: string): URL {
  const url = URL.parse(text.trim());
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:') throw new Error(`${source} has no http or https URL.`);
  return url;
}

export function openWebhook(text: string): Receiver {
  const url = parseUrl(text, '--webhook');
  if (url.username !== '' || url.password !== '' || url.search !== '')
    throw new Error('--webhook takes no URL with a login or a query, because every user sees it. Use --webhook-file.');
  return toWebhook(url);
}

export function openWebhookFile(path: string): Receiver {
  let text: string;
  try {
    text = readFileSync(path, 'utf8');
  } catch (error) {
    throw new Error(`${path} cannot be read: ${reasonOf(error)}.`, { cause: error });
  }
  return toWebhook(parseUrl(text, path));
}

/** The words of the cluster reach the command only as data: in variables, and on its standard input. */
export const openCommand = (command: string): Receiver =>
  new Receiver('The command of --exec', (notification) => {
    const env = {
      RINGMASTER_EVENT: notification.event,
      RINGMASTER_STATE: notification.state,
      RINGMASTER_CLUSTER: visibleLine(nameOf(notification)),
      RINGMASTER_TEXT: notification.text,
    };
    const options = { env, input: `${JSON.stringify(notification)}\n`, inheritsEnv: true, timeoutMs: DELIVERY_MS };
    return process.platform === 'win32'
      ? runProgram(process.env['ComSpec'] ?? 'cmd.exe', ['/d', '/c', command], options)
      : runProgram('sh', ['-c', command], options);
  });
