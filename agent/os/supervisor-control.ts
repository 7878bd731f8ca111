/** The calls that a running supervisor answers on its socket (birpc over JSON lines). */
export interface ServiceState {
  /**
   * Listed only while they run, or should: `qdevice`, Corosync's client of the QDevice, and `witness`, which votes for clusters that
   * this host is no member of; `guests`, which looks after virtual machines and containers; and `metrics`. Never listed: `pacemaker`,
   * which tells its state itself.
   */
  readonly name: 'engine' | 'pmxcfs' | 'qdevice' | 'witness' | 'guests' | 'metrics' | 'pacemaker';
  readonly state: 'running' | 'stopped' | 'failed';
  readonly pid: number | null;
  /** How often it was restarted since the supervisor started. */
  readonly restarts: number;
  /** Why a failed service failed, in one sentence. */
  readonly reason: string | null;
}

export type ServiceName = ServiceState['name'];

export interface SupervisorControl {
  /** Version and process id of the supervisor. */
  hello(): { version: string; pid: number };
  services(): ServiceState[];
  /** Starts a stopped service; does nothing when it runs. Resolves when its process exists. */
  start(name: ServiceName): Promise<void>;
  /** Resolves when its process has ended. It stays stopped until `start`. */
  stop(name: ServiceName): Promise<void>;
  restart(name: ServiceName): Promise<void>;
  /** Stops pmxcfs, then the engine, then itself. Resolves just before the process ends. */
  shutdown(): Promise<void>;
}
