/** The project's own rules for eslint.config.ts. */
import type { Rule } from 'eslint';

/** A spread object literal hides wrong and doubled fields from the compiler, and a spread array literal is noise. The fix writes them out. */
export const noLiteralSpread: Rule.RuleModule = {
  meta: {
    type: 'suggestion',
    fixable: 'code',
    schema: [],
    messages: { spread: 'Write the contents of this literal without the spread.' },
  },
  create(context) {
    const { sourceCode } = context;
    return {
      SpreadElement(node) {
        const literal = node.argument;
        if (literal.type !== 'ObjectExpression' && literal.type !== 'ArrayExpression') return;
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

/** `const [a, b] = [x, y]` makes the reader count to match names and values. The fix gives each name its own statement. */
export const noParallelDeclaration: Rule.RuleModule = {
  meta: { type: 'suggestion', fixable: 'code', schema: [], messages: { parallel: 'Declare each name by itself.' } },
  create(context) {
    const { sourceCode } = context;
    return {
      VariableDeclaration(node) {
        for (const declarator of node.declarations) {
          const { id, init } = declarator;
          if (id.type !== 'ArrayPattern' || init?.type !== 'ArrayExpression') continue;
          if (init.elements.some((value) => value?.type === 'SpreadElement')) continue;
          const parts = id.elements.flatMap((name, index) => {
            const value = init.elements[index];
            if (!name || !value || name.type === 'RestElement' || name.type === 'AssignmentPattern') return [];
            return `${sourceCode.getText(name)} = ${sourceCode.getText(value)}`;
          });
          const isPlain =
            parts.length === id.elements.length &&
            parts.length === init.elements.length &&
            !sourceCode.getText(id).match(/\]\s*:[^]*$/) &&
            sourceCode.getCommentsInside(declarator).length === 0;
          const start = `${node.parent.type === 'ExportNamedDeclaration' ? 'export ' : ''}${node.kind}`;
          const between = node.parent.type === 'ForStatement' ? ', ' : `;\n${start} `;
          context.report({
            node: declarator,
            messageId: 'parallel',
            fix: (fixer) => (isPlain ? fixer.replaceText(declarator, parts.join(between)) : null),
          });
        }
      },
    };
  },
};

/** A rule that reports what a selector finds. The lists of no-restricted-syntax replace each other where their folders overlap. */
export const forbidden = (selector: string, message: string): Rule.RuleModule => ({
  meta: { type: 'suggestion', schema: [] },
  create: (context) => ({ [selector]: (node: Rule.Node) => context.report({ node, message }) }),
});

/** Reports a comparison with one of these names, a `case` for it, a list that has it, and a pattern such as /^(dir|nfs)$/. */
export function noNameOf(names: readonly string[], message: string): Rule.RuleModule {
  const any = `(${names.join('|')})`;
  const name = `Literal[value=/^${any}$/]`;
  return forbidden(
    `:matches(BinaryExpression, SwitchCase) > ${name}, ` +
      // A list that begins with an option has the arguments of a program, such as mount.
      `ArrayExpression:not([elements.0.value=/^-/]) > ${name}, ` +
      `Literal[regex.pattern=/^\\^(.*[(:|])?${any}([|)].*)?\\$$/]`,
    message,
  );
}
