/**
 * Controls this node's client of the QDevice. For Corosync that is Debian's corosync-qdevice. The bundled engine asks the
 * QDevice itself, and only needs its key.
 */
import { BUNDLED, type EngineKind } from '../../core/conf/engines.ts';
import { cmapOf, deviceOf, restingHost, type QuorumDevice } from '../../core/conf/index.ts';
import type { EngineStatus } from '../../core/engine/engine.ts';
import { needsQDeviceVote } from '../../core/health/baseline/preflight.ts';
import { knockInWords } from '../../os/knock.ts';
import type { Services } from '../../os/services.ts';
import { messageOf } from '../../core/result.ts';
import type { Packages, TreeAccess } from '../../node/node.ts';
import { installQdevice } from '../../node/packages/install.ts';
import { forgetCertificates, hasImported, importCertificates } from '../../node/qdevice/certificates.ts';
import { readCredentials } from '../../node/qdevice/credentials.ts';
import { addedBy } from '../../core/rollout/kinds/conf-change.ts';

export interface QDeviceClient {
  /**
   * Prepares this node for the QDevice of a new file, if the QDevice is another one. Resolves to null, or to the reason why it
   * cannot.
   */
  prepare(change: ConfTexts): Promise<string | null>;
  /**
   * Asks the QDevice of the new file, which the engine runs now. Resolves to what is missing until the QDevice votes for this
   * node: the new file stays only if it does. A file with new nodes needs only its answer on the bundled engine.
   */
  take(change: ConfTexts): Promise<readonly string[]>;
  /** Uses the QDevice of this file from now on, and no other. Never rejects. */
  follow(text: string): Promise<void>;
  /**
   * Call this before rolling back to the corosync.conf `text`. It postpones the restart of corosync-qdevice for as long as the
   * cluster would lose quorum without the QDevice vote. The periodic call of `keep` does the restart once it is safe.
   */
  protectQuorum(text: string): void;
  /** Repairs what `follow` has begun, also after a restart or on a new node. Called now and then. Never rejects. */
  keep(text: string): Promise<void>;
}

interface ConfTexts {
  readonly before: string;
  readonly after: string;
}

export interface QDeviceClientPorts {
  readonly engine: { kind(): EngineKind; status(): EngineStatus };
  readonly services: Pick<Services, 'restart' | 'stop'>;
  readonly packages: Packages;
  readonly tree: Pick<TreeAccess, 'read'>;
  /** The key for the QDevice of the bundled engine, in base64; null removes it. */
  putKey(key: string | null): void;
  /** Remembers a postponed restart of corosync-qdevice, with the settings that it must load, in case the agent restarts first. */
  readonly pendingSettings: { read(): string | null; write(settings: string | null): void };
  monotonic(): number;
  log(severity: 'notice' | 'warning', message: string): void;
}

/**
 * Pauses before the repair of the client: the first one is short, because a new client needs a moment; later ones are longer.
 * Milliseconds.
 */
const FIRST_REPAIR_MS = 4_000;
const REPAIR_MS = 30_000;
/** A restart would only set back a client that is still connecting. */
const CLIENT_START_MS = 15_000;
const CONNECT_MS = 3_000;
/** qnetd turns a client away while another node is still connected with the old algorithm or tie_breaker. */
const TURNED_AWAY_MS = 4_000;
/** A node that returns may restart Corosync for its own rollback, so its vote counts only after this time. */
const REJOIN_MS = 30_000;

export function openQDeviceClient(ports: QDeviceClientPorts): QDeviceClient {
  const { engine, log, monotonic, packages, pendingSettings, putKey, services, tree } = ports;
  /** The QDevice settings with which the client was started; null until this process knows them. */
  let followed: string | null = null;
  /** After a rollback: the old QDevice settings, which corosync-qdevice has not loaded yet. Null when no restart is pending. */
  let restored = pendingSettings.read();
  let voteNeededAt = -Infinity;
  let repairAt: number | null = null;
  let startedAt = -Infinity;
  let said = '';

  /** corosync-qdevice reads all its settings at its start only. The bundled engine reloads them. */
  const settingsOf = (text: string): string => {
    const keys = engine.kind() === 'corosync' && deviceOf(text) !== null ? [...cmapOf(text)] : [];
    return JSON.stringify([deviceOf(text), keys.filter(([key]) => key.startsWith('quorum.device.')).sort()]);
  };
  const contact = () => {
    const { localNode, quorum } = engine.status();
    return quorum.witness?.members.find(({ nodeId }) => nodeId === localNode);
  };
  const isVoteNeeded = (): boolean => {
    const status = engine.status();
    // The votes are unknown until this process has connected to the engine.
    if (status.state.kind === 'down') return true;
    if (!status.quorum.quorate) return false;
    if (contact()?.votes === true && needsQDeviceVote(status)) voteNeededAt = monotonic();
    return monotonic() - voteNeededAt < REJOIN_MS;
  };
  const setRestored = (settings: string | null): void => {
    restored = settings;
    try {
      pendingSettings.write(settings);
    } catch (error) {
      // A full /run must not abort the rollback. The stored copy is needed only if this process restarts.
      log('warning', `the pending restart of the QDevice client could not be recorded: ${messageOf(error)}`);
    }
  };
  const say = (severity: 'notice' | 'warning', message: string): void => {
    if (message !== said) log(severity, message);
    said = message;
  };

  /** Installs what the client needs. Resolves to null, or to the reason why it cannot. */
  const equip = async (): Promise<string | null> => {
    try {
      const credentials = await readCredentials(tree);
      if (credentials?.kind !== (engine.kind() === 'corosync' ? 'certificate' : 'key'))
        return 'the QDevice was not set up for the current cluster engine: run "pvecm qdevice setup"';
      if (credentials.kind === 'key') putKey(credentials.key);
      else {
        await installQdevice({ packages, log }, () => undefined, null);
        await importCertificates(credentials);
      }
      return null;
    } catch (error) {
      return messageOf(error);
    }
  };

  const hasNewCertificates = (): Promise<boolean> =>
    readCredentials(tree).then(
      (credentials) => credentials?.kind === 'certificate' && !hasImported(credentials),
      () => false,
    );

  const start = async (device: QuorumDevice): Promise<void> => {
    const lacking = await equip();
    if (lacking !== null) return say('warning', `the QDevice ${device.host} cannot be used: ${lacking}`);
    if (engine.kind() !== 'corosync') return;
    await services.restart('qdevice');
    startedAt = monotonic();
    repairAt = Math.max(repairAt ?? 0, monotonic() + CLIENT_START_MS);
  };

  const follow = async (text: string): Promise<void> => {
    const device = deviceOf(text);
    const wanted = settingsOf(text);
    if (wanted === restored && wanted !== followed && isVoteNeeded())
      return say('warning', 'the QDevice client keeps the new settings until Corosync reports quorum without its vote');
    // An agent that has just started leaves a running corosync-qdevice alone, unless a rollback has postponed its restart.
    const isFirstLook = followed === null && wanted !== restored;
    if (restored !== null) setRestored(null);
    if (wanted === followed) return;
    followed = wanted;
    repairAt = null;
    try {
      if (device !== null) {
        // After a restart of this process the client may still run: then leave it alone.
        if (!isFirstLook || contact()?.client !== 'answers') await start(device);
      } else if (!isFirstLook || engine.status().quorum.flags.includes('Qdevice')) {
        if (engine.kind() === 'corosync') await services.stop('qdevice');
        forgetCertificates();
        putKey(null);
      }
    } catch (error) {
      say('warning', `the QDevice client could not be updated: ${messageOf(error)}`);
    }
  };

  return {
    prepare: async ({ before, after }) => {
      const device = deviceOf(after);
      if (device === null || settingsOf(after) === settingsOf(before)) return null;
      const lacking = (await equip()) ?? (await whyUnreachable(device));
      return lacking === null || restingHost(before) === null
        ? lacking
        : `${lacking}. The QDevice is inactive now, but would vote after this change. Fix the problem, or run "pvecm qdevice remove"`;
    },
    take: async ({ before, after }) => {
      const device = deviceOf(after);
      const isNew = device !== null && settingsOf(after) !== settingsOf(before);
      // This process has started during the change, and the client may still have the old settings.
      if (isNew) followed ??= settingsOf(before);
      const lastStart = startedAt;
      await follow(after);
      if (!isNew) return [];
      const isTurnedAway = contact()?.client !== 'answers' && monotonic() - startedAt >= TURNED_AWAY_MS;
      if (engine.kind() === 'corosync' && isTurnedAway && deviceOf(before) !== null)
        await start(device).catch((error: unknown) =>
          say('warning', `the QDevice client did not start: ${messageOf(error)}`),
        );
      // The vote in the status is still that of the former client.
      if (startedAt !== lastStart) return ['the QDevice client is restarting'];
      // Our QDevice votes after all nodes have asked it (quorum/qdevice.ts), and a new node asks only when it is a member.
      if (engine.kind() === BUNDLED && addedBy({ before, after }).length > 0)
        return contact()?.client === 'answers' ? [] : [`the QDevice ${device.host} is not responding to this node`];
      return contact()?.votes === true ? [] : [`the QDevice ${device.host} is not voting for this node`];
    },
    follow,
    protectQuorum: (text) => setRestored(settingsOf(text)),
    keep: async (text) => {
      await follow(text);
      const device = deviceOf(text);
      const isWell = contact()?.client === 'answers' && (contact()?.votes === true || !(await hasNewCertificates()));
      if (device === null || engine.status().state.kind !== 'operational' || isWell) {
        repairAt = null;
        return;
      }
      const now = monotonic();
      repairAt ??= now + FIRST_REPAIR_MS;
      if (now < repairAt) return;
      repairAt = now + REPAIR_MS;
      await start(device).catch((error: unknown) =>
        say('warning', `the QDevice cannot be queried: ${messageOf(error)}`),
      );
    },
  };
}

/** Asks whether the QDevice can be reached at all, because a firewall is the usual reason. */
async function whyUnreachable({ host, port }: QuorumDevice): Promise<string | null> {
  const { answer, words } = await knockInWords(host, port, CONNECT_MS);
  return answer === 'open' ? null : `the QDevice ${host} cannot be reached on TCP port ${port}: ${words}`;
}
