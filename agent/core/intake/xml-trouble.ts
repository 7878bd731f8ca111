/** Finds the trouble in the XML of crm_mon that the rules treat as a note, or not at all. They tell the rest themselves. Pure. */
import type { PrintedTrouble, Topic } from '../health/observation/printed-trouble.ts';

interface Mark {
  readonly element: string;
  readonly topic: Topic;
  readonly pattern: RegExp;
  /** The attributes that the quote has. */
  readonly shown: readonly string[];
}

const MARKS: readonly Mark[] = [
  {
    element: 'failure',
    topic: 'failed',
    pattern: /./,
    shown: ['op_key', 'node', 'exitstatus', 'exitreason', 'status', 'last-rc-change'],
  },
  { element: 'resource', topic: 'disabled', pattern: / target_role="Stopped"/i, shown: ['id', 'role', 'target_role'] },
  { element: 'resource', topic: 'orphaned', pattern: / orphaned="true"/, shown: ['id', 'role', 'orphaned'] },
  { element: 'node', topic: 'standby', pattern: / standby="true"/, shown: ['name', 'standby'] },
  { element: 'node', topic: 'unclean', pattern: / unclean="true"/, shown: ['name', 'online', 'unclean'] },
  {
    element: 'fence_event',
    topic: 'fencing',
    pattern: / status="(?:failed|pending)"/,
    shown: ['action', 'target', 'status', 'exit-reason'],
  },
  {
    element: 'current_dc',
    topic: 'mixed-versions',
    pattern: / mixed_version="true"/,
    shown: ['name', 'mixed_version'],
  },
];

export const findXmlTrouble = (xml: string): PrintedTrouble[] =>
  [...xml.matchAll(/<(\w+) [^<>]*>/g)].flatMap(([tag, name]) =>
    MARKS.filter(({ element, pattern }) => element === name && pattern.test(tag)).map(({ shown, topic }) => {
      const values = new Map([...tag.matchAll(/ ([\w-]+)="([^"]+)"/g)].map(([, key, value]) => [key, value]));
      const valueOf = (key: string): string | undefined => (shown.includes(key) ? values.get(key) : undefined);
      const subject = (valueOf('id') ?? valueOf('op_key')?.replace(/_(?:migrate_)?[a-z]+_\d+$/, ''))?.replace(
        /:\d+$/,
        '',
      );
      const node = valueOf('node') ?? valueOf('target') ?? (name === 'node' ? valueOf('name') : undefined);
      const line = [name, ...shown.flatMap((key) => (values.has(key) ? `${key}="${values.get(key)}"` : []))].join(' ');
      return { topic, tool: 'Pacemaker', line, nodes: node === undefined ? [] : [node], ...(subject && { subject }) };
    }),
  );
