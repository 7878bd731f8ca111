/** Decides what a node does with packets, from cluster.fw, its host.fw and its surroundings. */
import {
  diagnoseFirewall,
  isOnIn,
  linesOf,
  membersOf,
  newMeaning,
  optionIn,
  parseFirewall,
  readLogLevel,
  readLogLimit,
  readRange,
  resolveRule,
  type Action,
  type Direction,
  type FirewallFile,
  type LogLevel,
  type LogLimit,
  type Match,
  type Names,
} from '../conf/index.ts';
import { err, ok, type Result } from '../../result.ts';
import { alwaysLetThrough, blacklisted, wayOfManagement } from './given.ts';
import type { Surroundings } from './surroundings.ts';

/** The files of a node; '' where there is none. */
export interface FirewallTexts {
  readonly cluster: string;
  readonly host: string;
}

export interface FirewallPlan {
  /** The rules, in the order in which they are asked. */
  readonly matches: readonly Match[];
  /** How many of them are given rules that come after those of the files. */
  readonly givenLast: number;
  /** The plan predicts what Proxmox VE does. */
  readonly onProxmox?: true;
  /** The policy for packets that no rule names. */
  readonly policy: Readonly<Record<Direction, Action>>;
  /** The level with which such packets are logged; null logs none. */
  readonly log: Readonly<Record<Direction, LogLevel | null>>;
  readonly logLimit: LogLimit;
  readonly dropsSmurfs: boolean;
  readonly dropsBadFlags: boolean;
  readonly dropsInvalid: boolean;
  readonly around: Surroundings;
}

/** The first error of the files. */
export interface Mistake {
  readonly file: Match['file'];
  readonly line: number;
  readonly message: string;
}

/** `off`: the files say that this node has no firewall. */
export function planFirewall(texts: FirewallTexts, around: Surroundings): Result<FirewallPlan | 'off', Mistake> {
  for (const [file, text] of [
    ['cluster.fw', texts.cluster],
    ['host.fw', texts.host],
  ] as const) {
    const wrong = diagnoseFirewall(text, { file, cluster: texts.cluster }).find(({ severity }) => severity === 'error');
    if (wrong !== undefined) return err({ file, line: wrong.line, message: wrong.message });
  }
  const cluster = parseFirewall(texts.cluster);
  const host = parseFirewall(texts.host);
  if (!isOnIn(cluster, host)) return ok('off');
  const names = collectNames(cluster, around);
  const matches: Match[] = [];
  for (const [file, { rules }] of [
    ['host.fw', host],
    ['cluster.fw', cluster],
  ] as const) {
    for (const rule of rules.filter(({ isOn }) => isOn)) {
      const found = resolveRule(names, file, rule);
      if (!found.ok) return err({ file, line: rule.line, message: found.error.message });
      for (const match of found.value) matches.push(match);
    }
  }
  return ok(planWith(names, host, matches, around));
}

/** The plan of files that are being edited: it leaves out the lines with errors, and takes the firewall for switched on. */
export function draftPlan(texts: FirewallTexts, around: Surroundings): FirewallPlan {
  const names = collectNames(parseFirewall(texts.cluster), around);
  const host = parseFirewall(texts.host);
  const lines = [...linesOf(names, 'host.fw', host.rules), ...linesOf(names, 'cluster.fw', names.cluster.rules)];
  return planWith(
    names,
    host,
    lines.flatMap(({ matches }) => matches),
    around,
  );
}

/** The first line that earlier agents read in another way. */
export const newMeaningOf = (texts: FirewallTexts, around: Pick<Surroundings, 'localNetwork'>): Mistake | null =>
  newMeaning(collectNames(parseFirewall(texts.cluster), around), parseFirewall(texts.host));

export const collectNames = (cluster: FirewallFile, { localNetwork }: Pick<Surroundings, 'localNetwork'>): Names => ({
  cluster,
  localNetwork: localNetwork.flatMap((text) => readRange(text) ?? []),
});

function planWith(names: Names, host: FirewallFile, matches: readonly Match[], around: Surroundings): FirewallPlan {
  const { cluster } = names;
  const isSet = (name: string, otherwise: boolean): boolean =>
    (optionIn(host, name) ?? (otherwise ? '1' : '0')) !== '0';
  const blacklist = membersOf(names, 'blacklist');
  return {
    matches: [
      ...alwaysLetThrough(around, isSet('ndp', true)),
      ...(blacklist === null ? [] : [blacklisted(blacklist, levelOf(host, 'in'))]),
      ...matches,
      wayOfManagement(around, membersOf(names, 'management')),
    ],
    givenLast: 1,
    policy: {
      in: policyOf(cluster, 'policy_in', 'DROP'),
      out: policyOf(cluster, 'policy_out', 'ACCEPT'),
      forward: policyOf(cluster, 'policy_forward', 'ACCEPT'),
    },
    log: { in: levelOf(host, 'in'), out: levelOf(host, 'out'), forward: levelOf(host, 'forward') },
    logLimit: readLogLimit(optionIn(cluster, 'log_ratelimit') ?? 'enable=1') ?? null,
    dropsSmurfs: isSet('nosmurfs', true),
    dropsBadFlags: isSet('tcpflags', false),
    dropsInvalid: !isSet('nf_conntrack_allow_invalid', false),
    around,
  };
}

export const policyOf = (cluster: FirewallFile, name: string, otherwise: Action): Action =>
  (['ACCEPT', 'DROP', 'REJECT'] as const).find((one) => one === optionIn(cluster, name)?.toUpperCase()) ?? otherwise;

export const levelOf = (host: FirewallFile, direction: Direction): LogLevel | null =>
  readLogLevel(optionIn(host, `log_level_${direction}`) ?? 'nolog') ?? null;
