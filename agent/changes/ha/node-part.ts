/**
 * Prepares one node for Pacemaker. The node that carries out a request calls this on every node. Each call may be repeated.
 */
import { existsSync } from 'node:fs';
import type { GuestFile } from '../../core/guests/conf/guest-file.ts';
import { readSbdStartSettings, type SbdStartSettings } from '../edit-conf/sbd-start.ts';
import { restartEngine } from '../engine/restart-engine.ts';
import { guestFiles, storagesOf } from '../../guests/guest-files.ts';
import { installGuestPrograms } from '../../guests/needs/install-programs.ts';
import { findLacks } from '../../guests/needs/needs.ts';
import { ensureGuestService } from '../../guests/service/ensure-service.ts';
import { installResourceAgent } from '../../guests/ha/resource-agent.ts';
import { readFileOrNull, replaceFile } from '../../os/durable-file.ts';
import { systemctl } from '../../os/services.ts';
import { askDevice, fenceAgents, installFenceAgent, ownController } from '../../pacemaker/fencing/ask-device.ts';
import type { DeviceAnswer } from '../../core/pacemaker/fencing/judge-device.ts';
import { ownSbd } from '../../pacemaker/fencing/own-sbd.ts';
import { SBD_FILE, watchdogSettings, type Sbd } from '../../core/pacemaker/fencing/sbd.ts';
import { ensureWatchdog, ownMachine, type Watchdog } from '../../pacemaker/fencing/softdog.ts';
import type { FencingTimes } from '../../core/conf/watchdogs/times.ts';
import { isInstalled, leavePacemaker, lookAtPacemaker } from '../../pacemaker/pacemaker.ts';
import { UNWATCHED, type Say } from '../../core/procedure.ts';
import { installByApt } from '../../node/packages/apt-get.ts';
import { installCorosync } from '../../node/packages/install.ts';
import type { Node } from '../../node/node.ts';
import { lengthenWait } from './watchdog-wait.ts';

export interface HaNodeFacts {
  readonly node: string;
  readonly hasPacemaker: boolean;
  /** Why a person has to install the packages; null when Ringmaster can. */
  readonly whyByHand: string | null;
  /** The node has /dev/watchdog. This is looked up without opening the device, because opening arms it. */
  readonly hasWatchdog: boolean;
  readonly watchdog: Watchdog;
  readonly supervision: 'systemd' | 'self';
  readonly fenceAgents: readonly string[];
  /** Services that were asked for and that systemd of this node does not have. */
  readonly missingServices: readonly string[];
  /** Why this node could not start a guest that was asked for, by its number. */
  readonly cannotStart: Readonly<Record<number, string>>;
  /** Null without sbd. */
  readonly sbd: Sbd | null;
  /** Null without sbd. */
  readonly sbdStart: SbdStartSettings | null;
}

export interface HaNodePart {
  facts(services: readonly string[], guests?: readonly number[]): Promise<HaNodeFacts>;
  /** Installs the packages that these guests need. */
  installForGuests(guests: readonly number[]): Promise<void>;
  installCorosync(): Promise<void>;
  installPacemaker(): Promise<void>;
  installFenceAgent(agent: string): Promise<void>;
  /** Has Pacemaker wait long enough for these watchdogs, if it relies on watchdogs. False when it does not run here. */
  lengthenWait(times: FencingTimes): Promise<boolean>;
  /**
   * Sets up sbd, so that the node resets itself when it loses the others. Takes effect at the next start of Corosync or
   * Pacemaker. `softdog`: a node without a watchdog loads that one.
   */
  useWatchdog(timeoutS: number, softdog?: boolean): Promise<void>;
  restartEngine(author: string): Promise<void>;
  /** Resolves when Pacemaker answers here. */
  startPacemaker(): Promise<void>;
  /** In maintenance mode the resources keep running. */
  stopPacemaker(): Promise<void>;
  /** Stops everything that Pacemaker runs here, and removes its configuration, before the node leaves the cluster. */
  leavePacemaker(): Promise<void>;
  /**
   * Hands these services over from systemd to Pacemaker. Stops those that also run `elsewhere`, because Pacemaker stops a
   * service on all nodes when it finds it on two. Returns the services that go on here.
   */
  releaseServices(services: readonly string[], elsewhere: readonly string[]): Promise<string[]>;
  askDevice(agent: string, node: string, options: Readonly<Record<string, string>>): Promise<DeviceAnswer>;
  ownController(): Promise<string | null>;
}

const PACEMAKER = { names: ['pacemaker', 'pacemaker-cli-utils'], what: 'Pacemaker' } as const;
const SBD = { names: ['sbd'], what: 'sbd, which feeds the watchdog' } as const;

const READY_MS = 90_000;
const POLL_MS = 500;

export function nodePart(node: Node, say: Say): HaNodePart {
  const { clock, hostname, log, packages, services } = node;
  return {
    facts: async (wanted, vmids = []) => ({
      node: hostname,
      hasPacemaker: isInstalled(),
      hasWatchdog: existsSync('/dev/watchdog'),
      watchdog: await ownMachine.look(),
      supervision: services.supervision,
      fenceAgents: fenceAgents(),
      whyByHand: packages.hasProgram('apt-get')
        ? null
        : `Pacemaker is not installed automatically on ${packages.osName()}: install its packages manually`,
      missingServices: services.supervision === 'systemd' ? await missing(wanted) : wanted,
      cannotStart: await whyNotEach(node, vmids),
      sbd: await ownSbd(),
      sbdStart: await readSbdStartSettings(),
    }),
    installForGuests: async (vmids) => {
      for (const guest of await guestsAmong(node, vmids)) await installGuestPrograms(node, guest, say, null);
      await ensureGuestService(node);
    },
    installCorosync: () => installCorosync(node, say, new AbortController().signal),
    installPacemaker: async () => {
      if (!isInstalled()) {
        await installByApt(packages, PACEMAKER, say, null);
        log('notice', `Pacemaker was installed on ${hostname} from the packages of ${packages.osName()}`);
      }
      if (installResourceAgent(services.supervision === 'systemd')) await systemctl('daemon-reload');
      say(`${hostname} has Pacemaker and the resource agent for guests`);
    },
    installFenceAgent: (agent) => installFenceAgent(packages, agent, hostname, say),
    lengthenWait,
    useWatchdog: async (timeoutS, softdog = false) => {
      // A node of a lab has no systemd of its own, and shares the kernel of its host.
      if (services.supervision !== 'systemd')
        throw new Error(`sbd requires systemd, which is not running on ${hostname}`);
      if (await ensureWatchdog(ownMachine, hostname, softdog)) say(`${hostname} loads softdog at every boot`);
      if (!packages.hasProgram('sbd')) await installByApt(packages, SBD, say, null);
      const text = readFileOrNull(SBD_FILE)?.toString('utf8') ?? '';
      const next = watchdogSettings(text, timeoutS);
      if (next !== text) replaceFile(SBD_FILE, next);
      // After this, the units of Corosync and Pacemaker require sbd, and Pacemaker starts after it.
      await systemctl('enable', '--quiet', 'sbd.service');
    },
    restartEngine: (author) => restartEngine(node, author, UNWATCHED),
    startPacemaker: async () => {
      await services.start('pacemaker');
      for (const last = clock.monotonic() + READY_MS; ; await clock.sleep(POLL_MS)) {
        const seen = await lookAtPacemaker().catch(() => null);
        if (/^(online|standby|maintenance)$/.test(seen?.nodes.find(({ name }) => name === hostname)?.state ?? '')) {
          // The service ends the holds of a node that has failed, also before this node has had a guest.
          if (seen?.resources.some(({ vmid }) => vmid !== null)) await ensureGuestService(node);
          return;
        }
        if (clock.monotonic() > last)
          throw new Error(`Pacemaker is not responding on ${hostname}: see /var/log/pacemaker`);
      }
    },
    stopPacemaker: () => services.stop('pacemaker'),
    leavePacemaker: () => leavePacemaker(services),
    releaseServices: async (wanted, elsewhere) => {
      const running: string[] = [];
      for (const service of wanted) {
        await systemctl('disable', '--quiet', service);
        say(`systemd no longer starts ${service} on ${hostname}: Pacemaker manages it`);
        const state = await systemctl('show', '--property=ActiveState', service);
        if (!/=(active|activating|reloading)$/m.test(state)) continue;
        if (!elsewhere.includes(service)) running.push(service);
        else {
          await systemctl('stop', service);
          say(`${service} was stopped on ${hostname}: it runs on another node`);
        }
      }
      return running;
    },
    askDevice,
    ownController,
  };
}

const guestsAmong = async ({ tree }: Node, vmids: readonly number[]): Promise<GuestFile[]> =>
  (await guestFiles(tree, null)).filter(({ vmid }) => vmids.includes(vmid));

async function whyNotEach(node: Node, vmids: readonly number[]): Promise<Record<number, string>> {
  if (vmids.length === 0) return {};
  const lacks = await findLacks(await guestsAmong(node, vmids), await storagesOf(node.tree));
  return Object.fromEntries([...lacks].map(([{ vmid }, { reason }]) => [vmid, reason]));
}

async function missing(wanted: readonly string[]): Promise<string[]> {
  const states = await Promise.all(
    wanted.map(async (name) => (await systemctl('show', '--property=LoadState', name)).trim()),
  );
  return wanted.filter((_, index) => states[index] !== 'LoadState=loaded');
}
