import type { Rule } from 'eslint';

/** A rule that reports what a selector finds. The lists of no-restricted-syntax replace each other where their folders overlap. */
export const forbidden = (selector: string, message: string): Rule.RuleModule => ({
  meta: { type: 'suggestion', schema: [] },
  create: (context) => ({ [selector]: (node: Rule.Node) => context.report({ node, message }) }),
});
