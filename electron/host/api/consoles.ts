/** Types for the consoles of hosts and guests. */

export interface TerminalSize {
  readonly columns: number;
  readonly rows: number;
}

export interface ConsoleOutput {
  /** The position of the text in all output; later than asked for when older output is no longer kept. */
  readonly at: number;
  readonly text: string;
  /** Why nothing will follow this text; null while the console is open. */
  readonly ended: string | null;
}

export interface ConsoleCalls {
  /** Opens a shell on a terminal of the host and resolves to the id of the console. */
  openConsole(hostId: string, size: TerminalSize, asRoot: boolean): Promise<string>;
  /** Waits for output after the position `from`. Resolves with empty text after a timeout. */
  readConsole(id: string, from: number): Promise<ConsoleOutput>;
  /** Resolves when the host has room for more input. */
  writeConsole(id: string, text: string): Promise<void>;
  resizeConsole(id: string, size: TerminalSize): Promise<void>;
  closeConsole(id: string): Promise<void>;
}
