/** Types for the commands that the app will send to the hosts, and for those that it has sent. */

export interface LoggedCommand {
  readonly id: string;
  /** `agent-call`: a request to our agent, whose task log has the commands. `terminal`: a console, whose input is not recorded. */
  readonly kind: 'command' | 'terminal' | 'agent-call';
  readonly host: string;
  readonly hostId: string;
  readonly by: string;
  /** The title of the operation that has sent it. */
  readonly operation: string | null;
  readonly startedMs: number;
  /** Null while it runs, and when the app has exited before its end. */
  readonly endedMs: number | null;
  readonly exitCode: number | null;
  /** The command and its output have no secrets. A line `. FILE` stands for a library of shell functions. */
  readonly command: string;
  readonly output: string;
  /** Standard input may hold keys and passwords, so only its size is kept. */
  readonly inputBytes?: number;
  /** How often the host got this command in a row, with the same result. The times are those of the last one. */
  readonly count?: number;
}

export interface CommandQuery {
  /** Without it, the commands of all hosts. */
  readonly clusterId?: string | undefined;
  readonly text?: string | undefined;
}

export interface PlannedCommand {
  /** The title of the step that it belongs to. */
  readonly step: string;
  readonly hosts: readonly string[];
  readonly command: string;
  /** The names of the files that it gets on standard input. */
  readonly files: readonly string[];
}

export interface PlannedCommands {
  readonly commands: readonly PlannedCommand[];
  /** The libraries of shell functions that the commands load, and the files of the rollback timer. */
  readonly libraries: Readonly<Record<string, string>>;
  /** The same commands as one script for a machine that can log in to the nodes. */
  readonly script: string;
}

export interface CommandCalls {
  /** The commands that may have changed something, the newest first. */
  commandLog(query: CommandQuery, limit: number): Promise<{ commands: LoggedCommand[]; total: number }>;
  /** The same as a text file, the oldest first. */
  exportCommandLog(query: CommandQuery): Promise<string>;
}
