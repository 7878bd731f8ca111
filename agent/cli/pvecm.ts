/** `pvecm`: forms, shows and changes a cluster. Commands and options are those of Proxmox VE's pvecm(1), and some more. */
import { Argument, type Command } from 'commander';
import type { NodeLayout } from '../os/layout.ts';
import { applyEffects } from './command-effects.ts';
import { completionScript, type Shell } from './manual/completion.ts';
import { addManualHelp } from './manual/add-help.ts';
import { addBridgeCommand } from './guests/pvecm-bridge.ts';
import { addClusterCommands } from './engine/pvecm-cluster.ts';
import { addNodesCommand } from './engine/pvecm-nodes.ts';
import { addStatusCommand } from './engine/pvecm-status.ts';
import { addConfCommands } from './configuration/pvecm-conf.ts';
import type { PvecmContext } from './pvecm-context.ts';
import { emptyPvecm, runPvecm } from './run-pvecm.ts';
import { groupCommandsInHelp } from './pvecm-help-groups.ts';
import { addDoctorCommand } from './health/pvecm-doctor.ts';
import { addExplainCommand } from './health/pvecm-explain.ts';
import { addFirewallCommands } from './firewall/pvecm-firewall.ts';
import { addHaCommands } from './ha/pvecm-ha.ts';
import { addHistoryCommand } from './file-system/pvecm-history.ts';
import { addSetAsideCommands } from './file-system/pvecm-set-aside.ts';
import { addLogCommand } from './health/pvecm-log.ts';
import { addKeyCommands } from './configuration/pvecm-key.ts';
import { addReportCommand } from './health/pvecm-report.ts';
import { addRemovalCommands } from './members/pvecm-removal.ts';
import { addMayStopCommand } from './health/pvecm-may-stop.ts';
import { addMetricsCommands } from './health/pvecm-metrics.ts';
import { addMemberCommands } from './members/pvecm-members.ts';
import { addQDeviceCommands } from './members/pvecm-qdevice.ts';
import { addNetworkCommands } from './configuration/pvecm-network.ts';
import { addProbeCommand } from './health/pvecm-probe.ts';
import { addUpgradeCommand } from './installation/pvecm-upgrade.ts';
import { addRollingCommands } from './rolling/pvecm-rolling.ts';
import { print } from './terminal.ts';

export const run = (args: string[], layout: NodeLayout): Promise<number> => runPvecm(args, layout, pvecmProgram);

export function pvecmProgram(context: PvecmContext): Command {
  const program = emptyPvecm();
  applyEffects(program, context.node, context.watcher({}).signal);
  addMemberCommands(program, context);
  addStatusCommand(program, context);
  addNodesCommand(program, context);
  addClusterCommands(program, context);
  addRemovalCommands(program, context);
  addMayStopCommand(program, context);
  addDoctorCommand(program, context);
  addQDeviceCommands(program, context);
  addHaCommands(program, context);
  addNetworkCommands(program, context);
  addBridgeCommand(program, context);
  addProbeCommand(program, context);
  addMetricsCommands(program, context);
  addKeyCommands(program, context);
  addConfCommands(program, context);
  addFirewallCommands(program, context);
  addUpgradeCommand(program, context);
  addRollingCommands(program, context);
  addHistoryCommand(program, context);
  addSetAsideCommands(program, context);
  addLogCommand(program, context);
  addExplainCommand(program, context);
  addReportCommand(program, context);
  program
    .command('completion')
    .description('print the shell completion script')
    .addArgument(new Argument('<shell>').choices(['bash', 'zsh']))
    .action((shell: Shell) => print(completionScript(program, shell)));
  addManualHelp(program);
  groupCommandsInHelp(program);
  return program;
}
