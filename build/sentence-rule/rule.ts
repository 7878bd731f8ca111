/** No code parses a sentence that we wrote: it would break when the wording changes, or when a node has a word as its name. */
import { basename } from 'node:path';
import type { TSESLint, TSESTree } from '@typescript-eslint/utils';
import type { Rule } from 'eslint';
import { isExempt } from './exemptions.ts';
import { bind, follow, type Trail } from './follow.ts';
import { indexModule, isFunction, nameOf, type Node } from './modules.ts';
import { hasSentenceAsText, isToolOutput, returnsSentence, shapeOfName, type Shape } from './names.ts';

const MESSAGE =
  'This takes apart or compares a sentence of ours ({{what}}). Pass a code or a field instead. For the first letter and the ' +
  "full stop, use agent/core/typography.ts. If the text is a tool's, name it so: stderr, output, toolError.";

/** Whatever the name of the text: replacing its full stop or its first letter, and changing the case of that letter. */
const OWN_TYPOGRAPHY =
  "CallExpression[callee.property.name='replace'][arguments.0.regex.pattern=/^(\\\\\\.\\??\\$|\\^\\.)$/], " +
  "CallExpression[callee.property.name=/^to(Upper|Lower)Case$/][callee.object.callee.property.name='charAt']";

/** The last name in `found.remedy`, `evidence[0]`, `evidence.at(0)` or `remedy!`. */
function lastName(node: Node): string {
  if (node.type === 'TSQualifiedName') return node.right.name;
  if (node.type === 'MemberExpression') return node.computed ? lastName(node.object) : nameOf(node.property);
  if (node.type === 'CallExpression' && node.callee.type === 'MemberExpression') return lastName(node.callee.object);
  return 'expression' in node && typeof node.expression === 'object' ? lastName(node.expression) : nameOf(node);
}

/** The name of the value that a pattern or a variable receives, or of the list whose items it receives. */
function sourceName(target: Node): string {
  const { parent } = target;
  if (parent?.type === 'Property') return nameOf(parent.key);
  if (parent?.type === 'AssignmentPattern' || parent?.type === 'ArrayPattern') return sourceName(parent);
  if (parent?.type === 'VariableDeclarator') {
    const loop = parent.parent.parent;
    return loop.type === 'ForOfStatement' ? lastName(loop.right) : parent.init ? lastName(parent.init) : '';
  }
  if (!parent || !isFunction(parent)) return '';
  const type = 'typeAnnotation' in target ? target.typeAnnotation : undefined;
  if (type?.type === 'TSTypeAnnotation' && type.typeAnnotation.type === 'TSTypeReference')
    return lastName(type.typeAnnotation.typeName);
  return parent.parent.type === 'CallExpression' ? lastName(parent.parent) : '';
}

function shapeOfField(field: string, owners: readonly string[]): Shape | null {
  if (owners.some(isToolOutput)) return null;
  return field === 'text' && owners.some(hasSentenceAsText) ? 'text' : shapeOfName(field);
}

function create(context: TSESLint.RuleContext<'parsed' | 'typography', []>): TSESLint.RuleListener {
  const { filename, sourceCode } = context;
  if (sourceCode.scopeManager === null || isExempt(filename)) return {};
  const module = indexModule(filename, sourceCode.scopeManager);
  const reported = new Set<Node>();
  const starts: (() => void)[] = [];

  function start(step: typeof follow, node: Node, shape: Shape | null, name: string, mayBeForeign = false): void {
    if (shape === null) return;
    const report: Trail['report'] = (place, origin) => {
      const what = origin ? `${name}, at ${basename(origin.module.path)}:${origin.node.loc.start.line}` : name;
      if (!reported.has(place.node)) context.report({ node: place.node, messageId: 'parsed', data: { what } });
      reported.add(place.node);
    };
    starts.push(() => step({ node, module }, shape, { mayBeForeign, report, depth: 0, seen: new Set() }));
  }

  const isError = (owner: string): boolean => /(^e|E)rrors?$|Exception$/.test(owner);
  const sources = {
    [OWN_TYPOGRAPHY]: (node: Node) => context.report({ node, messageId: 'typography' }),
    MemberExpression(node: TSESTree.MemberExpression) {
      if (node.computed && node.property.type !== 'Literal') return;
      const field = nameOf(node.property);
      const owner = lastName(node.object);
      const declared = module.variables.get(node.object)?.identifiers[0];
      start(
        follow,
        node,
        shapeOfField(field, [owner, declared ? sourceName(declared) : '']),
        field,
        [owner, field].some(isError),
      );
    },
    'ObjectPattern > Property'({ key, parent, value }: TSESTree.Property) {
      const owner = sourceName(parent);
      start(bind, value, shapeOfField(nameOf(key), [owner]), nameOf(key), [owner, nameOf(key)].some(isError));
    },
    CallExpression(node: TSESTree.CallExpression) {
      const name = nameOf(node.callee.type === 'MemberExpression' ? node.callee.property : node.callee);
      start(follow, node, returnsSentence(name) ? 'text' : null, `${name}()`, /^(message|reason)Of$/.test(name));
    },
  };
  const finish = (): void => starts.splice(0).forEach((run) => run());
  const script = {
    ...sources,
    Program() {
      for (const variable of new Set(module.variables.values())) {
        const [declared] = variable.identifiers;
        // A field that is taken out under its own name is handled with its object, which may be a tool's.
        if (declared && sourceName(declared) !== variable.name)
          start(bind, declared, shapeOfName(variable.name), variable.name, isError(variable.name));
      }
    },
  };
  const template = {
    ...sources,
    VExpressionContainer({ references }: { references: readonly { id: TSESTree.Identifier }[] }) {
      for (const { id } of references) {
        module.template.push(id);
        start(follow, id, shapeOfName(id.name), id.name);
      }
    },
    VForExpression({ left: [item], right }: { left: readonly Node[]; right: Node }) {
      if (item && shapeOfName(lastName(right)) === 'texts') start(bind, item, 'text', lastName(right));
    },
    'VElement[parent.type!="VElement"]:exit': finish,
  };
  const withTemplate: unknown = Reflect.get(sourceCode.parserServices ?? {}, 'defineTemplateBodyVisitor');
  // The template is visited after the script, and reads its variables.
  return typeof withTemplate === 'function' && Reflect.get(sourceCode.ast, 'templateBody')
    ? (withTemplate(template, script) as TSESLint.RuleListener)
    : { ...script, 'Program:exit': finish };
}

/** ESLint's own types do not know the syntax of TypeScript. */
export const noParsedSentence = {
  meta: {
    type: 'problem',
    schema: [],
    messages: { parsed: MESSAGE, typography: 'Use agent/core/typography.ts, which leaves names as they are.' },
  },
  create,
} as unknown as Rule.RuleModule;
