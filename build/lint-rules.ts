/** The project's own rules for eslint.config.ts. */
import type { Rule } from 'eslint';

/** A spread object literal hides wrong and doubled fields from the compiler. The fix writes its fields out. */
export const noLiteralSpread: Rule.RuleModule = {
  meta: {
    type: 'suggestion',
    fixable: 'code',
    schema: [],
    messages: { spread: 'Write the fields of this literal without the spread.' },
  },
  create(context) {
    const { sourceCode } = context;
    return {
      SpreadElement(node) {
        const literal = node.argument;
        if (literal.type !== 'ObjectExpression') return;
        context.report({
          node,
          messageId: 'spread',
          fix(fixer) {
            const fields = sourceCode.getText(literal).slice(1, -1).trim().replace(/,$/, '');
            // A comment on the last line would swallow what follows the spread.
            const last = sourceCode.getLastToken(literal, { skip: 1, includeComments: true });
            return fields === '' || last?.type === 'Line' ? null : fixer.replaceText(node, fields);
          },
        });
      },
    };
  },
};

/** A rule that reports what a selector finds. The lists of no-restricted-syntax replace each other where their folders overlap. */
export const forbidden = (selector: string, message: string): Rule.RuleModule => ({
  meta: { type: 'suggestion', schema: [] },
  create: (context) => ({ [selector]: (node: Rule.Node) => context.report({ node, message }) }),
});
