/**
 * A node's part in a change of the firewall: it checks the files, loads their rules on trial, and rolls back by its own clock unless the
 * change is confirmed. Between changes it follows the files that somebody writes into /etc/pve.
 */
import pLimit from 'p-limit';
import { CLUSTER_FILE, guestOfFile, hostFile } from '../../core/firewall/conf/paths.ts';
import type { FirewallTexts } from '../../core/firewall/rules/plan.ts';
import type { NetworkAddress } from '../../os/network-addresses.ts';
import { fullSentence } from '../../core/procedure.ts';
import { messageOf } from '../../core/result.ts';
import { isConfirming, patienceMs } from '../../rollout/decide.ts';
import type { Look, Part, Said } from '../../rollout/follower.ts';
import type { FirewallChange } from '../../core/rollout/kinds/firewall-change.ts';
import { isOpen, type NodeFacts, type Rollout, type Stage } from '../../core/rollout/record.ts';
import type { TreeAccess } from '../../node/node.ts';
import { readOrNull } from '../../node/tree/tree-files.ts';
import type { Judged } from './judge-on-node.ts';
import type { FlowProof } from './new-flows.ts';
import { isSame, refusedWords, type NodeRules } from './node-rules.ts';

export interface FirewallPartPorts {
  /** The name of this node, and its id in the ring. */
  readonly self: { readonly nodeId: number; readonly name: string };
  readonly tree: Pick<TreeAccess, 'read'>;
  /** /etc/pve has lost its files, which does not mean that the firewall was switched off. */
  isEmptied?(): Promise<boolean>;
  readonly rules: NodeRules;
  /** The addresses that others could use. */
  addresses(): readonly NetworkAddress[];
  /** Ids of the nodes in the ring. */
  ring(): readonly number[];
  nameOf(node: number): string;
  /** Starts to install nftables unless it is there. Returns false until it is installed. Rejects with a sentence. */
  hasProgram(): Promise<boolean>;
  /** Holds these files against this node's storages, fence devices and open connections. Rejects with a sentence. */
  judge(texts: FirewallTexts): Promise<Judged>;
  /** Tries the flows of the ring and these others, under the rules that the node has now. */
  beginProof(services: Pick<Judged, 'flows' | 'names'>): Promise<FlowProof>;
  /** Passes on every corosync.conf of an open change, because nodes may soon have other addresses. */
  confsChanging(texts: readonly string[]): void;
  /** Milliseconds of a clock that never goes back. */
  monotonic(): number;
  /** Asks all nodes to roll back. */
  requestRollback(id: string, reason: string): Promise<unknown>;
  log(severity: 'info' | 'notice' | 'warning' | 'error', message: string): void;
}

export { CLUSTER_FILE, hostFile };

/** How long the ring must hold with new rules. Corosync needs 8 s to notice that a node is gone. Milliseconds. */
const WATCH_MS = 12_000;
/** Try again after this time, when a name server or the package server may work again. Milliseconds. */
const AGAIN_MS = 60_000;
/** Wait this long before a person is asked to confirm: the bundled engine notices a lost node within this time. */
const FIRST_POLL_MS = 2_000;

const INSTALLING = 'nftables is being installed on this node';
const NOTHING_FOUND: Judged = { refusal: null, warnings: [], flows: [], names: [] };

export class FirewallPart implements Part {
  readonly #ports: FirewallPartPorts;
  /** Makes the clock and the follower wait for each other, so that only one of them changes the rules. */
  readonly #alone = pLimit(1);
  #isTicking = false;
  #triesAgainAt = 0;
  #said = '';
  /** Of the rules on trial. A process that has started during the trial has none. */
  #proof: FlowProof | null = null;
  #warnings: readonly string[] = [];
  /** This process has seen the tree with the files that the node runs, so other files were written since. */
  #hasLooked = false;
  /** The last view of the follower while no change is open. */
  #resting: Pick<Look, 'rollout' | 'treeWritable'> | null = null;

  constructor(ports: FirewallPartPorts) {
    this.#ports = ports;
  }

  /** To be called once, before `tick`. */
  start(): Promise<void> {
    return this.#alone(() => this.#ports.rules.start());
  }

  /** To be called regularly, and every second while rules are on trial. */
  async tick(): Promise<void> {
    if (this.#isTicking) return;
    this.#isTicking = true;
    try {
      await this.#alone(() => this.#look());
      this.#said = '';
    } catch (error) {
      // Every second tries again, but only the first failure is logged.
      const message = `the firewall: ${messageOf(error)}`;
      if (message !== this.#said) this.#ports.log('warning', message);
      this.#said = message;
    } finally {
      this.#isTicking = false;
    }
  }

  async #look(): Promise<void> {
    const { log, nameOf, requestRollback, ring, rules, self } = this.#ports;
    await this.#settle();
    const { trial } = rules;
    if (trial === null) return rules.renew();
    const present = ring();
    // A node whose own engine restarts sees no other node, so it must not take the others for lost.
    const isBlind = !present.includes(self.nodeId);
    const lost = isBlind ? [] : trial.ring.filter((node) => !present.includes(node));
    if (trial.id !== null) {
      if (rules.isOverdue) {
        log(
          'warning',
          'the firewall change was not confirmed in time: the previous rules are being restored on this node',
        );
        await rules.rollBack();
      } else if (lost.length > 0) {
        // Without quorum this request fails, and the node rolls back when its own time is over.
        await requestRollback(trial.id, 'a node has gone offline since the new rules were loaded').catch(
          () => undefined,
        );
      } else await rules.renew();
    } else if (lost.length > 0) {
      const reason = `${lost.map(nameOf).join(', ')} went offline after the new rules were loaded`;
      await rules.rollBack();
      rules.refuse(trial.texts, { path: null, line: null, reason }, true);
    } else if (rules.isOverdue && !isBlind) {
      const proven = await this.#proof?.();
      this.#proof = null;
      if (proven?.ok !== false) return rules.keep();
      await rules.rollBack();
      rules.refuse(trial.texts, { path: null, line: null, reason: proven.error }, true);
    } else await rules.renew();
  }

  recordChanged(rollout: Rollout): void {
    this.#resting = null;
    const { change } = rollout;
    const isConf = change.kind === 'conf' && isOpen(rollout);
    this.#ports.confsChanging(isConf ? [change.before, ...(change.between ?? []), change.after] : []);
    if (isOpen(rollout) && this.#ports.rules.trial?.id === rollout.id)
      this.#ports.rules.extend(patienceMs(rollout), isConfirming(rollout));
  }

  carryOut(rollout: Rollout, stage: Stage, forMs: number): Promise<Said | null> {
    return this.#alone(async () => {
      try {
        await this.#endFormer(rollout);
        if (stage.name === 'check') return await this.#check(rollout);
        if (stage.name === 'load') return await this.#load(rollout, forMs);
        return {
          state: 'failed',
          detail: `the agent on this node does not support the firewall stage "${stage.name}"`,
        };
      } catch (error) {
        return { state: 'failed', detail: messageOf(error) };
      }
    });
  }

  /**
   * Ends an earlier trial that is still open on this node: a new change begins only after the last one has ended. This node keeps
   * the rules on trial if the files in the tree are the same, because only confirmed files are there.
   */
  async #endFormer({ id }: Pick<Rollout, 'id'>): Promise<void> {
    const { rules } = this.#ports;
    const { trial } = rules;
    if (trial === null || trial.id === id) return;
    await (isSame(await this.#textsWith(null), trial.texts) ? rules.keep() : rules.rollBack());
  }

  async #check(rollout: Rollout): Promise<Said | null> {
    const { hasProgram, rules } = this.#ports;
    const texts = await this.#textsWith(rollout.change as FirewallChange);
    const isOn = await rules.switchesOn(texts);
    if (isOn && !(await hasProgram())) return null;
    const refused = await rules.whyNot(texts);
    if (refused !== null) return { state: 'failed', detail: refusedWords(refused) };
    const ofNodes = (rollout.change as FirewallChange).files.some(({ path }) => guestOfFile(path) === null);
    const judged = ofNodes && isOn ? await this.#judge(texts) : NOTHING_FOUND;
    if (judged.refusal !== null) return { state: 'failed', detail: judged.refusal };
    this.#warnings = judged.warnings;
    this.#proof = ofNodes ? await this.#ports.beginProof(judged) : null;
    return { state: 'done', detail: 'these rules are valid on this node' };
  }

  /** A failure of the check itself must not keep a node from its rules, so it is only said. */
  #judge(texts: FirewallTexts): Promise<Judged> {
    return this.#ports.judge(texts).catch((error: unknown) => ({ ...NOTHING_FOUND, warnings: [fullSentence(error)] }));
  }

  async #load(rollout: Rollout, forMs: number): Promise<Said | null> {
    const { log, ring, rules, self } = this.#ports;
    if (rules.trial?.id !== rollout.id) {
      const change = rollout.change as FirewallChange;
      const isOwn = change.files.some(({ path }) => path === CLUSTER_FILE || path === hostFile(self.name));
      await rules.try(
        await this.#textsWith(change),
        {
          id: rollout.id,
          from: rollout.from ?? null,
          ring: ring().filter((node) => rollout.nodes.includes(node)),
          keepsOldRules: !isOwn && rules.held !== null,
        },
        patienceMs(rollout),
      );
      log('notice', `the firewall change by ${rollout.author} is active on this node and waiting for confirmation`);
      return null;
    }
    const loaded = 'the new rules are loaded';
    if (rollout.stages[rollout.stage + 1]?.name === 'load') return { state: 'done', detail: loaded };
    if (forMs < FIRST_POLL_MS) return null;
    if (this.#proof === null) return { state: 'done', detail: `${loaded}; no connections were tested` };
    const proven = await this.#proof();
    if (!proven.ok) return { state: 'failed', detail: proven.error };
    return { state: 'done', detail: proven.value, ...(this.#warnings.length > 0 && { warnings: [...this.#warnings] }) };
  }

  rollBack(why: string): Promise<string> {
    return this.#alone(async () => {
      const { log, rules } = this.#ports;
      if (rules.trial === null) return 'nothing was changed here';
      await rules.rollBack();
      log('warning', `the previous firewall rules were restored on this node: ${why}`);
      return 'its previous rules are restored';
    });
  }

  /** The command that confirms the change writes the files (apply.ts). */
  beforeRecord(): Promise<readonly never[]> {
    return Promise.resolve([]);
  }

  /** Leaves the work to `tick`: reading the files may take a second, and corosync.conf must not wait for it. */
  rest({ rollout, treeWritable }: Pick<Look, 'rollout' | 'treeWritable'>): Promise<boolean> {
    this.#resting = { rollout, treeWritable };
    return Promise.resolve(false);
  }

  /** Ends the trial of the last change, and then follows the files that people have written. */
  async #settle(): Promise<void> {
    if (this.#resting === null) return;
    const { rollout, treeWritable } = this.#resting;
    const { log, rules } = this.#ports;
    const { trial } = rules;
    // Without a record the tree cannot be read: the node's own clock decides.
    if (trial !== null && trial.id !== null && rollout !== null) {
      const isKept = rollout.id === trial.id && rollout.outcome?.kind === 'confirmed';
      await (isKept ? rules.keep() : rules.rollBack());
      log(
        'notice',
        isKept ? 'the firewall change was confirmed' : 'the previous firewall rules were restored on this node',
      );
    }
    // Without quorum the files may be old ones.
    if (treeWritable && (await this.#ports.isEmptied?.()) !== true) await this.#followTree();
  }

  async #followTree(): Promise<void> {
    const { hasProgram, log, monotonic, ring, rules } = this.#ports;
    const texts = await this.#textsWith(null);
    if (isSame(texts, (rules.trial ?? rules.stored).texts)) {
      this.#hasLooked = true;
      if (rules.trial === null) rules.forgetRefusal();
      return;
    }
    const { refused } = rules.stored;
    const isRefused = refused !== null && isSame(refused.texts, texts);
    if (isRefused && (refused.isFinal || monotonic() < this.#triesAgainAt)) return;
    this.#triesAgainAt = monotonic() + AGAIN_MS;
    const isOn = await rules.switchesOn(texts);
    try {
      if (isOn && !(await hasProgram())) {
        this.#triesAgainAt = 0;
        return rules.refuse(texts, { path: null, line: null, reason: INSTALLING });
      }
    } catch (error) {
      return rules.refuse(texts, { path: null, line: null, reason: messageOf(error) });
    }
    const wrong = await rules.whyNot(texts);
    if (wrong !== null) rules.refuse(texts, wrong);
    else if (isOn) {
      const judged = await this.#judge(texts);
      // A node that joins, or was off, finds files that the others run. To refuse those would leave its ports open.
      const isFound = !this.#hasLooked && !(isRefused && refused.refusal.reason !== INSTALLING);
      if (judged.refusal !== null && !isFound)
        return rules.refuse(texts, { path: null, line: null, reason: judged.refusal });
      for (const warning of [...(judged.refusal === null ? [] : [judged.refusal]), ...judged.warnings])
        log('warning', `the firewall in /etc/pve: ${warning}`);
      rules.forgetRefusal();
      this.#proof = await this.#ports.beginProof(isFound ? NOTHING_FOUND : judged);
      await rules.try(texts, { id: null, from: null, ring: [...ring()] }, WATCH_MS);
      log('notice', 'this node has loaded the firewall configuration from /etc/pve');
    } else {
      await rules.follow(texts);
      if (texts.cluster !== '') log('notice', 'the firewall is disabled on this node');
    }
  }

  /** The texts of this node's files in the tree, replaced by those of the change where it has them. */
  async #textsWith(change: FirewallChange | null): Promise<FirewallTexts> {
    const { self, tree } = this.#ports;
    const textOf = async (path: string): Promise<string> => {
      const changed = change?.files.find((file) => file.path === path);
      return (changed === undefined ? await readOrNull(tree, path) : changed.after) ?? '';
    };
    return { cluster: await textOf(CLUSTER_FILE), host: await textOf(hostFile(self.name)) };
  }

  facts(): Pick<NodeFacts, 'firewall'> {
    const { around, held, isOn, stored } = this.#ports.rules;
    const { loggedIn, refused } = stored;
    const { sinceMs } = stored.trial ?? stored;
    return {
      firewall: {
        isOn,
        sinceMs,
        refusal: refused?.refusal ?? held,
        sshPorts: [...around.sshPorts],
        isWitness: around.isWitness,
        loggedIn: loggedIn.map(({ from }) => from).toSorted(),
        addresses: this.#ports.addresses().map(({ address, interface: iface, prefix }) => ({ iface, address, prefix })),
      },
    };
  }
}
