/** Groups the commands in `pvecm --help` by subject. */
import { Command, Help, type Option } from 'commander';

const GROUPS: Readonly<Record<string, readonly string[]>> = {
  'Status and troubleshooting:': ['status', 'nodes', 'doctor', 'explain', 'log', 'report', 'metrics'],
  'Cluster setup:': ['create', 'rename-cluster', 'move-engine', 'install-corosync', 'dissolve'],
  'Nodes:': ['add', 'delnode', 'leave', 'rename-node', 'rejoin', 'addnode', 'undoadd', 'readmit'],
  'Configuration and quorum:': ['conf', 'history', 'set-aside', 'qdevice', 'expected'],
  'Network:': ['link', 'readdress', 'probe', 'bridge', 'firewall'],
  'High availability and maintenance:': ['ha', 'may-stop', 'rolling', 'upgrade'],
  'Keys:': ['rekey', 'keygen', 'updatecerts'],
  'After removing a node:': ['removed', 'restore-files', 'restore-tree'],
};
const OTHER_GROUP = 'Other commands:';
const ORDER = Object.values(GROUPS).flat();

/** Call it last: it replaces the program's help layout, and commands that are added later would inherit it. */
export function groupCommandsInHelp(program: Command): void {
  program.configureHelp({
    // Without the arguments, the descriptions fit into a terminal of 80 columns.
    subcommandTerm: (command) => command.name(),
    groupItems: (_all, visible, groupOfOption) => {
      const sorted = visible.toSorted((left, right) => rankOf(left) - rankOf(right));
      return new Help().groupItems(sorted, sorted, (item) =>
        item instanceof Command ? groupOf(item) : groupOfOption(item),
      );
    },
  });
}

const groupOf = (command: Command): string =>
  Object.entries(GROUPS).find(([, names]) => names.includes(command.name()))?.[0] ?? OTHER_GROUP;

const rankOf = (item: Command | Option): number =>
  item instanceof Command && ORDER.includes(item.name()) ? ORDER.indexOf(item.name()) : ORDER.length;
