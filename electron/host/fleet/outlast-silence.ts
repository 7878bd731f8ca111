/**
 * Handles a connection whose host has stopped responding. It stays open, because the host may answer again. But a host that has
 * rebooted, or a laptop on another network, never answers on it, so new logins are tried meanwhile.
 */
import type { Result } from '../../../agent/core/result.ts';
import type { ConnectFailure, SshConnection } from '../ssh/connection.ts';
import { interruptibleWait, retryDelayMs } from './reconnect.ts';

/** A change of the access point or a renewal of a VPN takes less. */
const FIRST_LOGIN_AFTER_MS = 10_000;

interface SilenceHandlers {
  changed(isSilent: boolean): void;
  logIn(): Promise<Result<SshConnection, ConnectFailure>>;
  /** Gets the new connection. The old one is still silent. */
  replace(next: SshConnection): void;
}

/** The returned function tries a login at once, if the host is silent. */
export function outlastSilence(ssh: SshConnection, handlers: SilenceHandlers): () => void {
  const { silence } = ssh;
  const pause = interruptibleWait();
  let isOver = false;
  let isTrying = false;
  const isSilent = (): boolean => !isOver && silence?.isSilent() === true;

  const tryLogins = async (): Promise<void> => {
    pause.forget();
    let delayMs: number | null = FIRST_LOGIN_AFTER_MS;
    for (let failures = 0; isSilent(); failures += 1) {
      await pause.wait(delayMs);
      if (!isSilent()) return;
      const opened = await handlers.logIn();
      if (opened.ok && !isSilent()) return opened.value.close();
      if (opened.ok) {
        isOver = true;
        return handlers.replace(opened.value);
      }
      delayMs = retryDelayMs(opened.error, failures, false);
    }
  };

  silence?.watch((isNowSilent) => {
    if (isOver) return;
    handlers.changed(isNowSilent);
    if (!isNowSilent) return pause.wake();
    // A login that takes a code or a touch is not begun unasked.
    if (isTrying || ssh.neededUser === true) return;
    isTrying = true;
    void tryLogins().finally(() => (isTrying = false));
  });
  void ssh.closed.then(() => {
    isOver = true;
    pause.wake();
  });
  return () => {
    if (isSilent() && ssh.neededUser === true) ssh.close();
    else if (isSilent()) pause.wake();
  };
}
