/** Files and cluster states for the tests of consequences and design advice. */
import { newConf, setValue, type ConfFacts } from '../../../agent/core/conf/index.ts';

/** Node N is called nN, and has 10.0.L.N on link L. */
export const confOf = (votes: readonly number[], links = 1): string =>
  newConf({
    clusterName: 'c',
    transport: 'knet',
    secauth: 'on',
    nodes: votes.map((own, index) => ({
      nodeId: index + 1,
      name: `n${index + 1}`,
      votes: own,
      addresses: Array.from({ length: links }, (_, link) => ({ link, address: `10.0.${link}.${index + 1}` })),
    })),
  });

export const factsOf = (running: string | null, more: Partial<ConfFacts> = {}): ConfFacts => ({
  running,
  dialect: 'corosync3',
  hasTree: false,
  ...more,
});

export const withQuorum = (text: string, keys: Readonly<Record<string, string>>): string =>
  Object.entries(keys).reduce((made, [name, value]) => setValue(made, 'quorum', name, value), text);

export const lineAt = (text: string, line: number | null): string => text.split('\n')[(line ?? 0) - 1]?.trim() ?? '';
