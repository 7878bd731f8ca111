/**
 * The values that a platform prescribes for Pacemaker clusters, mostly for SAP. They are policy and not correctness, so they apply only
 * when the user selects the platform. Pure.
 */
import { effectiveTimers } from './defaults.ts';
import { collector } from './diagnose.ts';
import { setValue } from './edits.ts';
import type { ConfFacts } from './facts.ts';
import { wholeNumber } from './model.ts';
import { setToken } from './token-edit.ts';
import { editing, type Diagnostic, type Fix } from './rules/report.ts';
import { entryAt, parse, placeOfKey, placeOfSection, sectionsAt, type ConfDocument } from './syntax.ts';
import { sbdNodesOf, type PacemakerFencing } from './watchdogs/fencing-setup.ts';
import { adviseTimers, describeSetProperty, type TimerAdvice } from './watchdogs/timer-advice.ts';

interface Profile {
  readonly name: string;
  /** Where the values were read, and the date of that version. */
  readonly source: string;
  readonly totem: Readonly<Record<string, number>>;
  /** The least fencing timeout, in seconds. */
  readonly fencingTimeoutS?: number;
  /** For sbd with disks only (Trento's check B089BE). Without a disk, the watchdog timeout must outlast the QDevice. */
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

export const PROFILES = {
  suse: {
    name: 'SUSE',
    source: TRENTO,
    totem: { token: 5000, consensus: 6000, ...SUSE },
    fencingTimeoutS: 150,
    sbd: { watchdogS: 15, startMode: 'clean' },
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
  },
  gcp: {
    name: 'Google Cloud',
    source: TRENTO,
    totem: { token: 20_000, consensus: 24_000, ...SUSE },
    fencingTimeoutS: 300,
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

function checkSbd({ sbd: wanted }: Profile, fencing: PacemakerFencing, advice: TimerAdvice): Deviation[] {
  if (wanted === undefined) return [];
  const { startMode, watchdogS } = wanted;
  const setups = sbdNodesOf(fencing).flatMap(({ sbd }) => (sbd.hasDisk ? sbd : []));
  const disk = setups.flatMap(({ disks }) => disks).find((own) => own.watchdogS !== watchdogS);
  const otherMode = setups.find((sbd) => sbd.startMode !== startMode)?.startMode;
  const found: Deviation[] = [];
  if (disk !== undefined)
    found.push({
      rule: 'profile-sbd-watchdog',
      clause: `an sbd watchdog timeout of ${watchdogS} s, and the cluster has ${disk.watchdogS} s`,
      remedy: advice.watchdog,
    });
  if (otherMode !== undefined)
    found.push({
      rule: 'profile-sbd-startmode',
      clause: `SBD_STARTMODE=${startMode}, and the cluster has ${otherMode}`,
      remedy: `On every node, set SBD_STARTMODE=${startMode}.${startMode === 'clean' ? ' A fenced node then rejoins only after "sbd -d DISK message NODE clear".' : ''}`,
    });
  return found;
}

function checkFencing(profile: Profile, fencing: PacemakerFencing, confs: readonly string[]): Deviation[] {
  const { devices, isConcurrent, timeout } = fencing;
  const own = devices.filter(({ agent }) => agent === profile.agent?.name);
  const leastS = (own.length > 0 ? profile.agent : profile)?.fencingTimeoutS ?? 0;
  const advice = adviseTimers(
    { confs, fencing, nodes: sbdNodesOf(fencing) },
    { headerWatchdogS: profile.sbd?.watchdogS, fencingTimeoutS: leastS },
  );
  const found = checkSbd(profile, fencing, advice);
  if (timeout.seconds < leastS)
    found.push({
      rule: 'profile-stonith-timeout',
      clause: `a ${timeout.name} of at least ${leastS} s, and the cluster has ${timeout.seconds} s`,
      remedy: advice.fencingTimeout,
    });
  if (own.length > 0 && isConcurrent !== true)
    found.push({
      rule: 'profile-concurrent-fencing',
      clause: 'concurrent-fencing=true with its fence agent',
      remedy: describeSetProperty('concurrent-fencing', 'true'),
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

/** token and consensus change together, because a consensus timeout that stays behind drops slow nodes. */
function fixOf({ totem }: Profile, document: ConfDocument, name: string, wanted: number): Fix {
  const { consensus, token } = totem;
  const setOnly = (): Fix =>
    editing(`Set "${name}: ${wanted}"`, document, (conf) => setValue(conf, 'totem', name, String(wanted)));
  if (token === undefined || (name !== 'token' && name !== 'consensus')) return setOnly();
  const { lines, text } = setToken(document.text, token, consensus);
  // "consensus: 0" stands for the derived value.
  if (lines.length === 0) return setOnly();
  return editing(`Set ${lines.map((line) => `"${line}"`).join(' and ')}`, document, () => text);
}

/** The values outside corosync.conf are checked only on a running cluster. */
export function checkProfile(
  text: string,
  id: ProfileId,
  facts: Partial<Pick<ConfFacts, 'fencing' | 'running'>>,
): Diagnostic[] {
  const { fencing, running } = facts;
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
      fix: fixOf(profile, document, name, wanted),
    });
  }
  const at = placeOfSection(sectionsAt(document, 'totem')[0]);
  const deviations = fencing?.manager === 'pacemaker' ? checkFencing(profile, fencing, [running ?? text, text]) : [];
  for (const { clause, remedy, rule } of deviations)
    report.warn({ rule, at, message: `${profile.name} prescribes ${clause}.`, why: `${remedy} ${source}` });
  return found;
}
