/** `ringmaster watch`: stays connected, and notifies when the status of a cluster changes. It changes nothing. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../agent/core/result.ts';
import { visibleLine } from '../../../agent/core/visible-text.ts';
import type { LoginOptions } from '../options.ts';
import { print, progress } from '../output.ts';
import { buildReport, summarize, type Report } from '../report.ts';
import { Session } from '../session.ts';
import { openCommand } from './exec.ts';
import { Notifier } from './notifier.ts';
import { openWebhook, openWebhookFile } from './webhook.ts';

interface WatchOptions extends LoginOptions {
  readonly webhook?: readonly string[];
  readonly webhookFile?: readonly string[];
  readonly exec?: readonly string[];
  /** Seconds. */
  readonly alertAfter: number;
  readonly recoverAfter: number;
  readonly json?: boolean;
}

const SAMPLE_MS = 1000;
/** Nodes that were down or have joined are looked for this often. */
const SEARCH_MS = 60_000;
/** The back end leaves a refused login to the user. fail2ban bans an address after five failures in ten minutes. */
const LOGIN_AGAIN_MS = 10 * 60_000;

const describe = (report: Report): string => visibleLine(`${report.state.toUpperCase()} - ${summarize(report)}`);

export async function watch(targets: readonly string[], options: WatchOptions): Promise<void> {
  const { exec = [], webhook = [], webhookFile = [] } = options;
  const receivers = [...webhook.map(openWebhook), ...webhookFile.map(openWebhookFile), ...exec.map(openCommand)];
  const session = new Session([...new Set(targets)], options, 'watch');
  for (const name of ['SIGINT', 'SIGTERM'] as const) process.on(name, () => process.exit(0));
  // Nobody would learn of anything any more.
  if (receivers.length === 0) process.stdout.once('error', () => process.exit(0));
  await session.connect();
  await session.examine();
  for (const subject of session.listSubjects()) progress(`Watching. ${describe(buildReport(subject))}`);
  void keepConnecting(session);
  const notifier = new Notifier({
    alertAfterMs: options.alertAfter * 1000,
    recoverAfterMs: options.recoverAfter * 1000,
  });
  for (;;) {
    for (const news of notifier.listNews(session.listSubjects(), performance.now())) {
      const notification = { id: randomUUID(), time: new Date().toISOString(), text: describe(news), ...news };
      print(
        options.json === true ? `${JSON.stringify(notification)}\n` : `${notification.time} ${notification.text}\n`,
      );
      for (const receiver of receivers) receiver.add(notification);
    }
    for (const receiver of receivers) void receiver.deliverDue();
    await sleep(SAMPLE_MS);
  }
}

async function keepConnecting(session: Session): Promise<void> {
  for (let round = 1; ; round += 1) {
    await sleep(SEARCH_MS);
    const isDue = round % (LOGIN_AGAIN_MS / SEARCH_MS) === 0;
    const waiting = session.snapshot().hosts.filter(({ connection }) => isDue && connection.kind !== 'connected');
    await Promise.allSettled(waiting.map(({ id }) => session.api.reconnect(id)));
    await session.connect().catch((error: unknown) => progress(messageOf(error)));
  }
}
