/** Reviews a corosync.conf as it stands, whatever was changed in it. */
import { visibleText } from '../../visible-text.ts';
import { parses } from '../diagnose.ts';
import { keepingComments, type Diagnostic } from '../rules/report.ts';
import { parse, sectionsAt } from '../syntax.ts';
import type { Advice, DesignFacts } from './advice.ts';
import { reviewEncryption, reviewLinks } from './network.ts';
import { reviewQuorum } from './quorum.ts';

/**
 * Returns the single points of failure first, and nothing for a text that does not parse. Never throws.
 * `problems`: the findings that are shown next to the advice, which does not repeat them.
 */
export function reviewDesign(
  text: string,
  facts: DesignFacts,
  problems: readonly Pick<Diagnostic, 'rule'>[],
): readonly Advice[] {
  const document = parse(text);
  if (!parses(document, facts.dialect) || sectionsAt(document, 'totem').length === 0) return [];
  const reported = new Set(problems.map(({ rule }) => rule));
  return [reviewQuorum, reviewLinks, reviewEncryption]
    .flatMap((review) => review(document, facts))
    .filter(({ coveredBy = [] }) => !coveredBy.some((rule) => reported.has(rule)))
    .map(({ rule, line, message, why, remedy, isSinglePointOfFailure, actions = [], fix = null }) => ({
      rule,
      line,
      // The texts quote the file, which may contain characters that change the direction of the text around them.
      message: visibleText(message),
      why: visibleText(why),
      remedy: visibleText(remedy),
      isSinglePointOfFailure,
      actions,
      fix: fix && keepingComments(text, fix),
    }))
    .sort((a, b) => Number(b.isSinglePointOfFailure) - Number(a.isSinglePointOfFailure));
}
