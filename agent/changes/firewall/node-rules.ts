/**
 * Loads the rules of this node: the kept ones, and those on trial. Only the kernel has the rules on trial, so that a machine
 * that restarts has the old ones.
 */
import { clusterRulesText, loginsText, nftText } from '../../core/firewall/rules/nft-text.ts';
import type { FirewallTexts, Mistake } from '../../core/firewall/rules/plan.ts';
import { REMEMBERED_S, type Login } from '../../core/firewall/rules/surroundings.ts';
import { messageOf, err, type Result } from '../../core/result.ts';
import type { FirewallRefusal } from '../../core/rollout/kinds/firewall-change.ts';
import type { Around, Compile, Compiled } from './compile.ts';
import type { Kernel } from './kernel.ts';
import { trialLeftMs, type FirewallTrial, type StoredFirewall, type RulesDisk } from './stored-rules.ts';

export interface RulesPorts {
  readonly kernel: Kernel;
  readonly disk: RulesDisk;
  readonly compile: Compile;
  /** Fails with a sentence. */
  surroundings(): Promise<Result<Around, string>>;
  /** Addresses from which people are logged in by SSH now. */
  loggedInNow(): Promise<readonly string[]>;
  /** The start time that a process started now would have (proc(5)). */
  startTime(): Promise<number>;
  /** The boot id of the machine. */
  readonly boot: string;
  now(): number;
  /** Milliseconds of a clock that nobody sets, and that all processes of the machine share. */
  monotonic(): number;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
}

/** The place of a mistake is a path in the tree. */
export type Refused = Omit<FirewallRefusal, 'sinceMs'>;

export const refusedWords = ({ line, path, reason }: Refused): string =>
  path === null ? reason : `${path}${line === null ? '' : ` line ${line}`}: ${reason}`;

/** Check this often whether our table is still there: "nft flush ruleset" removes it. Milliseconds. */
const POLL_MS = 30_000;
/** The most that a trial may take, whatever the wall clock says. */
const MAX_MS = 3_600_000;

export class NodeRules {
  readonly #ports: RulesPorts;
  readonly #hostFile: string;
  #stored: StoredFirewall;
  #deadline: number | null = null;
  /** The rules that the kernel has; null when that is not known. */
  #loaded: string | null = null;
  #isOn = false;
  #lookedAt: number;
  /** The rules that this node keeps, as they were loaded last; null: none. */
  #former: string | null;
  #said = '';
  #held: FirewallRefusal | null = null;
  #around: Around | null = null;

  /** `node`: its name, for the path of its host.fw. */
  constructor(ports: RulesPorts, node: string) {
    this.#ports = ports;
    this.#hostFile = `nodes/${node}/host.fw`;
    this.#stored = ports.disk.read();
    this.#former = ports.disk.readAtBoot();
    this.#lookedAt = ports.monotonic();
    const { trial } = this.#stored;
    if (trial === null) return;
    // The machine has restarted since the trial began, and loaded the old rules.
    if (trial.boot !== ports.boot) this.#note({ trial: null });
    else this.#deadline = ports.monotonic() + Math.min(trialLeftMs(trial, ports), MAX_MS);
  }

  get stored(): StoredFirewall {
    return this.#stored;
  }
  get trial(): FirewallTrial | null {
    return this.#stored.trial;
  }
  get isOn(): boolean {
    return this.#isOn;
  }
  get around(): Pick<Around, 'isWitness' | 'sshPorts'> {
    return this.#around ?? { isWitness: false, sshPorts: [] };
  }
  /** Why this node still has the rules that an earlier agent made from its files. */
  get held(): FirewallRefusal | null {
    return this.#triesOwnFiles ? null : this.#held;
  }
  get #triesOwnFiles(): boolean {
    return this.#stored.trial !== null && this.#stored.trial.keepsOldRules !== true;
  }
  get isOverdue(): boolean {
    return this.#deadline !== null && this.#ports.monotonic() >= this.#deadline;
  }

  /**
   * After the machine has started: loads the rules as they were. The names of nodes may not be resolved yet, and the tree may be without
   * quorum.
   */
  async start(): Promise<void> {
    const { kernel, log } = this.#ports;
    if (this.#former === null || (await kernel.isLoaded().catch(() => false))) return;
    await kernel.load(this.#former);
    log('info', 'this node has restored its last saved firewall rules');
  }

  /** Why this node could not have the rules of these files; null when it could. Changes nothing. */
  async whyNot(texts: FirewallTexts): Promise<Refused | null> {
    const compiled = await this.#compile(texts);
    if (!compiled.ok) return compiled.error;
    if (!compiled.value.isOn) return null;
    const reason = await this.#ports.kernel.check(compiled.value.text);
    return reason === null ? null : { path: null, line: null, reason };
  }

  /** Tells whether these files switch the firewall on. Returns false for files with a mistake too. */
  async switchesOn(texts: FirewallTexts): Promise<boolean> {
    const compiled = await this.#compile(texts);
    return compiled.ok && compiled.value.isOn;
  }

  /** Loads the rules of these files on trial. */
  async try(
    texts: FirewallTexts,
    about: Pick<FirewallTrial, 'from' | 'id' | 'keepsOldRules' | 'ring'>,
    forMs: number,
  ): Promise<void> {
    const { boot, monotonic, now } = this.#ports;
    // Note the trial before the rules are loaded: a node that stops between the two then rolls back.
    const trial = {
      ...about,
      texts,
      boot,
      sinceMs: now(),
      ...this.#deadlineIn(forMs),
      startTime: Number.MAX_SAFE_INTEGER,
    };
    const stored = { ...this.#stored, trial };
    this.#ports.disk.write(stored);
    this.#stored = stored;
    this.#deadline = monotonic() + forMs;
    if (this.#triesOwnFiles) await this.#load(texts);
    // Only a connection that begins after this moment shows that there is still a way in.
    this.#note({ trial: { ...trial, startTime: await this.#ports.startTime() } });
  }

  /** Gives the trial a new time limit. The countdown for the confirmation begins only once, also when this process was restarted. */
  extend(forMs: number, confirming: boolean): void {
    const { trial } = this.#stored;
    if (trial === null || (confirming && trial.confirming === true)) return;
    this.#deadline = this.#ports.monotonic() + forMs;
    this.#note({ trial: { ...trial, ...this.#deadlineIn(forMs), confirming } });
  }

  /** Earlier agents read only the time of the wall clock. */
  #deadlineIn(forMs: number): Pick<FirewallTrial, 'deadlineMonotonicMs' | 'deadlineWallMs'> {
    const { monotonic, now } = this.#ports;
    return { deadlineWallMs: now() + forMs, deadlineMonotonicMs: monotonic() + forMs };
  }

  /** Ends the trial and keeps its rules. */
  async keep(): Promise<void> {
    const { trial } = this.#stored;
    if (trial === null) return;
    if (this.#triesOwnFiles) return this.follow(trial.texts, trial.sinceMs);
    this.#deadline = null;
    this.#note({ trial: null });
  }

  /** From now on the node has the rules of these files. */
  async follow(texts: FirewallTexts, sinceMs = this.#ports.now()): Promise<void> {
    this.#note({ texts, sinceMs, trial: null, refused: null, isReadLikeProxmox: true });
    this.#held = null;
    this.#deadline = null;
    await this.#load(texts);
  }

  /** Loads the rules from before the trial, as they were: this needs no name server, no tree and no other process than nft. */
  async rollBack(): Promise<void> {
    const { kernel } = this.#ports;
    const logins = this.#former === null ? '' : loginsText(await kernel.loggedIn().catch(() => this.#stored.loggedIn));
    await kernel.load(`${this.#former ?? nftText('off')}${logins}`);
    // Compile the rules again, because addresses may have changed during the trial.
    this.#loaded = null;
    this.#isOn = this.#former !== null;
    this.#deadline = null;
    this.#note({ trial: null });
  }

  /** `isFinal`: these files are not tried again until somebody writes others. */
  refuse(texts: FirewallTexts, refused: Refused, isFinal = false): void {
    const before = this.#stored.refused;
    if (before?.refusal.reason === refused.reason && isSame(before.texts, texts)) return;
    this.#note({ refused: { texts, isFinal, refusal: { ...refused, sinceMs: this.#ports.now() } } });
    this.#ports.log('error', `this node keeps its current firewall: ${refusedWords(refused)}`);
  }

  /** Called when the tree has the files that this node uses. */
  forgetRefusal(): void {
    if (this.#stored.refused !== null) this.#note({ refused: null });
  }

  /** Loads the rules again when a node has another address, or when they are gone from the kernel. */
  async renew(): Promise<void> {
    const { sinceMs, texts, trial } = this.#stored;
    if (sinceMs === null && trial === null) return;
    const compiled = await this.#compile((trial ?? { texts }).texts);
    if (!this.#triesOwnFiles && this.#stored.isReadLikeProxmox !== true && this.#former !== null) {
      const changed = compiled.ok ? compiled.value.newMeaning : undefined;
      if (changed !== undefined)
        return this.#hold(this.#former, this.#placed(changed), 'Change the file, or apply it unchanged.');
      if (!compiled.ok && compiled.error.path !== null)
        return this.#hold(this.#former, compiled.error, 'Correct the file.');
      if (compiled.ok) this.#note({ isReadLikeProxmox: true });
    }
    if (!compiled.ok) return this.#say(refusedWords(compiled.error));
    const { isOn, text } = compiled.value;
    const isDue = this.#ports.monotonic() - this.#lookedAt >= POLL_MS;
    if (text === this.#loaded && (!isOn || !isDue)) return;
    const isGone = isOn && text === this.#loaded && !(await this.#ports.kernel.isLoaded());
    this.#lookedAt = this.#ports.monotonic();
    if (isGone)
      this.#ports.log('warning', 'the firewall rules were removed externally: this node is loading them again');
    if (isGone || text !== this.#loaded) await this.#load((trial ?? { texts }).texts);
    else await this.#noteLogins();
  }

  /** Keeps the rules from before an upgrade in the kernel, because the new meaning of the files may open or close a port. */
  async #hold(former: string, refused: Refused, advice: string): Promise<void> {
    const { kernel, monotonic, now } = this.#ports;
    const reason = `${refused.reason} The node keeps the rules from before its upgrade. ${advice}`;
    this.#held ??= { ...refused, reason, sinceMs: now() };
    this.#isOn = true;
    this.#say(refusedWords(this.#held));
    // The cluster may get other nodes and addresses meanwhile.
    const text = former + (this.#around === null ? '' : clusterRulesText({ ...this.#around, loggedIn: [] }));
    if (text === this.#loaded && monotonic() - this.#lookedAt < POLL_MS) return;
    this.#lookedAt = monotonic();
    if (text === this.#loaded && (await kernel.isLoaded())) return;
    await kernel.load(text + loginsText(await kernel.loggedIn()));
    this.#loaded = text;
  }

  async #load(texts: FirewallTexts): Promise<void> {
    const { kernel, loggedInNow } = this.#ports;
    const compiled = await this.#compile(texts);
    if (!compiled.ok) throw new Error(refusedWords(compiled.error));
    const { isOn, text } = compiled.value;
    // Without nft there is nothing to remove.
    if (!isOn && this.#loaded === null && this.#former === null && !(await kernel.isLoaded())) {
      [this.#loaded, this.#isOn] = [text, false];
      return;
    }
    const people = [...(await loggedInNow()), this.#stored.trial?.from ?? null].filter((from) => from !== null);
    const present = people.map((from) => ({ from, leftS: REMEMBERED_S }));
    // The kernel's set has the people who logged in since the last load, and has dropped those whose time is over.
    const former = (await kernel.isLoaded()) ? await kernel.loggedIn() : this.#stored.loggedIn;
    const loggedIn = isOn ? [...new Map([...former, ...present].map((one) => [one.from, one])).values()] : [];
    const whole = text + loginsText(loggedIn);
    await kernel.load(whole);
    [this.#loaded, this.#isOn, this.#lookedAt] = [text, isOn, this.#ports.monotonic()];
    this.#note({ loggedIn });
    if (this.#stored.trial === null) this.#keepForBoot(isOn ? whole : null);
  }

  #keepForBoot(text: string | null): void {
    this.#former = text;
    try {
      this.#ports.disk.writeAtBoot(text);
    } catch (error) {
      this.#say(`the firewall rules cannot be saved for the next boot: ${messageOf(error)}`);
    }
  }

  /** Copies the kernel's set of logged-in addresses to the disk, because the kernel drops old ones by itself. */
  async #noteLogins(): Promise<void> {
    const loggedIn = await this.#ports.kernel.loggedIn();
    const names = (logins: readonly Login[]): string =>
      logins
        .map(({ from }) => from)
        .toSorted()
        .join();
    if (names(loggedIn) !== names(this.#stored.loggedIn)) this.#note({ loggedIn });
  }

  async #compile(texts: FirewallTexts): Promise<Result<Compiled, Refused>> {
    const around = await this.#ports.surroundings();
    if (!around.ok) return err({ path: null, line: null, reason: around.error });
    this.#around = around.value;
    const compiled = await this.#ports.compile(texts, around.value);
    return compiled.ok ? compiled : err(this.#placed(compiled.error));
  }

  #placed({ file, line, message }: Mistake): Refused {
    return { path: file === 'host.fw' ? this.#hostFile : 'firewall/cluster.fw', line, reason: message };
  }

  /** Changes the record in memory even when the disk fails: a full disk must not keep the node from rolling back. */
  #note(change: Partial<StoredFirewall>): void {
    this.#stored = { ...this.#stored, ...change };
    try {
      this.#ports.disk.write(this.#stored);
    } catch (error) {
      this.#say(`the firewall state cannot be saved to disk: ${messageOf(error)}`);
    }
  }

  /** Logs a repeated message only once. */
  #say(message: string): void {
    if (message !== this.#said) this.#ports.log('warning', message);
    this.#said = message;
  }
}

export const isSame = (a: FirewallTexts, b: FirewallTexts): boolean => a.cluster === b.cluster && a.host === b.host;
