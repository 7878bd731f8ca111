/** Decides what a node does with packets, from cluster.fw, its host.fw and its surroundings. */
import {
  diagnoseFirewall,
  membersOf,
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
  /** What happens to packets that no rule names. */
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
  const [cluster, host] = [parseFirewall(texts.cluster), parseFirewall(texts.host)];
  if (Number(optionOf(cluster, 'enable') ?? 0) === 0 || Number(optionOf(host, 'enable') ?? 1) === 0) return ok('off');
  const names = { cluster, localNetwork: around.localNetwork.flatMap((text) => readRange(text) ?? []) };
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
  const isSet = (name: string, otherwise: boolean): boolean =>
    (optionOf(host, name) ?? (otherwise ? '1' : '0')) !== '0';
  const blacklist = membersOf(names, 'blacklist');
  return ok({
    matches: [
      ...alwaysLetThrough(around, isSet('ndp', true)),
      ...(blacklist === null ? [] : [blacklisted(blacklist, levelOf(host, 'in'))]),
      ...matches,
      wayOfManagement(around, membersOf(names, 'management')),
    ],
    policy: {
      in: policyOf(cluster, 'policy_in', 'DROP'),
      out: policyOf(cluster, 'policy_out', 'ACCEPT'),
      forward: policyOf(cluster, 'policy_forward', 'ACCEPT'),
    },
    log: { in: levelOf(host, 'in'), out: levelOf(host, 'out'), forward: levelOf(host, 'forward') },
    logLimit: readLogLimit(optionOf(cluster, 'log_ratelimit') ?? 'enable=1') ?? null,
    dropsSmurfs: isSet('nosmurfs', true),
    dropsBadFlags: isSet('tcpflags', false),
    dropsInvalid: !isSet('nf_conntrack_allow_invalid', false),
    around,
  });
}

/** When an option occurs several times, the last one counts. */
const optionOf = ({ options }: FirewallFile, name: string): string | null =>
  options.findLast(({ key }) => key.text === name)?.value.text ?? null;

const policyOf = (cluster: FirewallFile, name: string, otherwise: Action): Action =>
  (['ACCEPT', 'DROP', 'REJECT'] as const).find((one) => one === optionOf(cluster, name)?.toUpperCase()) ?? otherwise;

const levelOf = (host: FirewallFile, direction: Direction): LogLevel | null =>
  readLogLevel(optionOf(host, `log_level_${direction}`) ?? 'nolog') ?? null;
