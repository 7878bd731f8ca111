/**
 * The values that a platform prescribes for Pacemaker clusters, mostly for SAP. They are policy and not correctness, so they apply only
 * when the user selects the platform. Pure.
 */
import { effectiveTimers } from './defaults.ts';
import { collector } from './diagnose.ts';
import { setValue } from './edits.ts';
import type { ConfFacts } from './facts.ts';
import { wholeNumber } from './model.ts';
import { editing, type Diagnostic } from './rules/report.ts';
import { entryAt, parse, placeOfKey, placeOfSection, sectionsAt } from './syntax.ts';
import { describeNewHeader } from './watchdogs/dependent-timers.ts';
import type { PacemakerFencing } from './watchdogs/fencing-setup.ts';

interface Profile {
  readonly name: string;
  /** Where the values were read, and the date of that version. */
  readonly source: string;
  readonly totem: Readonly<Record<string, number>>;
  /** The least stonith-timeout, in seconds. */
  readonly fencingTimeoutS?: number;
  readonly sbd?: { readonly watchdogS: number; readonly startMode: string };
  /** The platform's own fence agent, which needs other values than sbd. */
  readonly agent?: {
    readonly name: string;
    readonly fencingTimeoutS: number;
    readonly options: Readonly<Record<string, number>>;
  };
}

const TRENTO = "SUSE's Trento checks, October 2024";
const SUSE = { join: 60, max_messages: 20, token_retransmits_before_loss_const: 10 };
const SUSE_SBD = { watchdogS: 15, startMode: 'clean' };

export const PROFILES = {
  suse: {
    name: 'SUSE',
    source: TRENTO,
    totem: { token: 5000, consensus: 6000, ...SUSE },
    fencingTimeoutS: 150,
    sbd: SUSE_SBD,
  },
  azure: {
    name: 'Microsoft Azure',
    source: `${TRENTO}; Microsoft's sap-automation-qa, February 2026`,
    totem: { token: 30_000, consensus: 36_000, ...SUSE },
    fencingTimeoutS: 144,
    sbd: { watchdogS: 60, startMode: 'always' },
    agent: {
      name: 'fence_azure_arm',
      fencingTimeoutS: 900,
      options: { pcmk_reboot_timeout: 900, power_timeout: 240, pcmk_monitor_retries: 4, pcmk_action_limit: 3 },
    },
  },
  aws: {
    name: 'Amazon Web Services',
    source: TRENTO,
    totem: { token: 30_000, consensus: 36_000, ...SUSE, token_retransmits_before_loss_const: 6 },
    fencingTimeoutS: 600,
    sbd: SUSE_SBD,
  },
  gcp: {
    name: 'Google Cloud',
    source: TRENTO,
    totem: { token: 20_000, consensus: 24_000, ...SUSE },
    fencingTimeoutS: 300,
    sbd: SUSE_SBD,
  },
  ibm: {
    name: 'IBM Cloud',
    source: 'the Ansible collection community.sap_install, March 2026',
    totem: { token: 30_000 },
  },
} as const satisfies Readonly<Record<string, Profile>>;

export type ProfileId = keyof typeof PROFILES;
export const PROFILE_IDS = Object.keys(PROFILES) as ProfileId[];

/** A value of Pacemaker or sbd that differs from the profile. */
interface Deviation {
  readonly rule: string;
  /** Completes "PLATFORM prescribes". */
  readonly clause: string;
  readonly remedy: string;
}

function checkSbd({ sbd: wanted }: Profile, { sbd }: PacemakerFencing): Deviation[] {
  if (wanted === undefined || sbd === null) return [];
  const { startMode, watchdogS } = wanted;
  const found: Deviation[] = [];
  if (sbd.watchdogS !== watchdogS)
    found.push({
      rule: 'profile-sbd-watchdog',
      clause: `an sbd watchdog timeout of ${watchdogS} s, and the cluster has ${sbd.watchdogS} s`,
      remedy:
        sbd.disks.length > 0
          ? describeNewHeader(sbd.disks, watchdogS)
          : `Set stonith-watchdog-timeout=${2 * Math.max(watchdogS, sbd.watchdogS)}, then set SBD_WATCHDOG_TIMEOUT=${watchdogS} and restart Corosync on one node at a time.`,
    });
  if (sbd.startMode !== startMode)
    found.push({
      rule: 'profile-sbd-startmode',
      clause: `SBD_STARTMODE=${startMode}, and the cluster has ${sbd.startMode}`,
      remedy: 'Change it in the sbd settings on every node.',
    });
  return found;
}

function checkFencing(profile: Profile, fencing: PacemakerFencing): Deviation[] {
  const { devices, isConcurrent, timeout } = fencing;
  const own = devices.filter(({ agent }) => agent === profile.agent?.name);
  const leastS = (own.length > 0 ? profile.agent : profile)?.fencingTimeoutS ?? 0;
  const found = checkSbd(profile, fencing);
  if (timeout.seconds < leastS)
    found.push({
      rule: 'profile-stonith-timeout',
      clause: `a ${timeout.name} of at least ${leastS} s, and the cluster has ${timeout.seconds} s`,
      remedy: `Run "crm_attribute --name ${timeout.name} --update ${leastS}".`,
    });
  if (own.length > 0 && isConcurrent !== true)
    found.push({
      rule: 'profile-concurrent-fencing',
      clause: 'concurrent-fencing=true with its fence agent',
      remedy: 'Run "crm_attribute --name concurrent-fencing --update true".',
    });
  for (const { id, options } of own) {
    const missing = Object.entries(profile.agent?.options ?? {})
      .filter(([name, value]) => Number.parseInt(options[name] ?? '', 10) !== value)
      .map(([name, value]) => `${name}=${value}`);
    if (missing.length > 0)
      found.push({
        rule: 'profile-fence-agent',
        clause: `${missing.join(', ')} for the fence device ${id}`,
        remedy: 'Set these options on the device.',
      });
  }
  return found;
}

/** The values outside corosync.conf are checked only on a running cluster. */
export function checkProfile(text: string, id: ProfileId, { fencing }: Pick<ConfFacts, 'fencing'>): Diagnostic[] {
  const profile: Profile = PROFILES[id];
  const document = parse(text);
  const source = `Source: ${profile.source}.`;
  const { found, report } = collector();
  for (const [name, wanted] of Object.entries(profile.totem)) {
    const entry = entryAt(document, 'totem', name);
    // Without the line, consensus follows the token timeout, which is what the platforms ask for.
    const isDerived = name === 'consensus' && entry === null && effectiveTimers(document).consensus >= wanted;
    if (isDerived || wholeNumber(entry?.value ?? null) === wanted) continue;
    report.warn({
      rule: `profile-${name.replaceAll('_', '-')}`,
      at: placeOfKey(document, 'totem', name),
      message: `${profile.name} prescribes "${name}: ${wanted}".`,
      why: `The file ${entry === null ? 'does not set it' : `has ${entry.value}`}. ${source}`,
      fix: editing(`Set "${name}: ${wanted}"`, document, (conf) => setValue(conf, 'totem', name, String(wanted))),
    });
  }
  const at = placeOfSection(sectionsAt(document, 'totem')[0]);
  for (const { clause, remedy, rule } of fencing?.manager === 'pacemaker' ? checkFencing(profile, fencing) : [])
    report.warn({ rule, at, message: `${profile.name} prescribes ${clause}.`, why: `${remedy} ${source}` });
  return found;
}
