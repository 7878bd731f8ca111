/** Changes Pacemaker's configuration with its own tools. Pure: the caller brings the function that runs them on a node. */
import { escaped } from './xml.ts';

/** Rejects when the program fails. The XML is its standard input, because it may hold passwords. */
type RunTool = (program: string, args: readonly string[], input?: string) => Promise<unknown>;

interface Written {
  readonly resources?: readonly string[];
  readonly constraints?: readonly string[];
}

export interface CibEditor {
  /** Adds the missing elements and changes the existing ones, by their ids. All changes take effect at once. */
  readonly putIntoConfiguration: (written: Written) => Promise<void>;
  /** Does nothing when there is no such element. */
  readonly removeFromConfiguration: (scope: 'resources' | 'constraints', element: string, id: string) => Promise<void>;
  /** Sets a property of the whole cluster, such as stonith-enabled. Null removes it. */
  readonly setProperty: (name: string, value: string | null) => Promise<void>;
}

export const editCibWith = (run: RunTool): CibEditor => ({
  async putIntoConfiguration({ constraints = [], resources = [] }) {
    const xml = `<configuration><resources>${resources.join('')}</resources><constraints>${constraints.join('')}</constraints></configuration>`;
    await run('cibadmin', ['--modify', '--allow-create', '--scope', 'configuration', '--xml-pipe', '--sync-call'], xml);
  },
  async removeFromConfiguration(scope, element, id) {
    await run(
      'cibadmin',
      ['--delete', '--scope', scope, '--xml-pipe', '--sync-call'],
      `<${element} id="${escaped(id)}"/>`,
    );
  },
  async setProperty(name, value) {
    const change = value === null ? ['--delete'] : ['--update', value];
    await run('crm_attribute', ['--type', 'crm_config', '--name', name, ...change]);
  },
});
