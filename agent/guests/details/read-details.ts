/** Collects the facts for the page of one guest. Only the guest's own node knows its addresses and the changes that wait. */
import { connect } from 'node:net';
import { readOrNull } from '../../node/tree/tree-files.ts';
import { readFileOrNull } from '../../os/durable-file.ts';
import { runProgram } from '../../os/run-program.ts';
import { readGuest } from '../../core/guests/conf/guest-conf.ts';
import type { GuestFile, GuestKind } from '../../core/guests/conf/guest-file.ts';
import { isOn, readProperties } from '../../core/guests/conf/properties.ts';
import { findGuest } from '../guest-files.ts';
import type { GuestRunner, LocalGuest } from '../guest-runner.ts';
import type { GuestDetails } from '../../core/guests/reports/report-schemas.ts';
import type { GuestPorts } from '../guest-ports.ts';
import { domainName } from '../vm/domain-xml.ts';
import { VIRSH_OPTIONS } from '../vm/virsh.ts';
import { readArpTable, readDomifaddr, readIpAddress, type SeenAddress } from '../../core/guests/details/addresses.ts';
import { describeGuest, filesAbout, listedAddress } from '../../core/guests/details/describe-guest.ts';

/** A guest that hangs must not hold up its page. Milliseconds. */
const ANSWERS_WITHIN_MS = 3_000;
const SSH_PORT = 22;

/** `triesSsh`: connects to the guest's SSH port once. sshd logs that, so the page asks for it only after it has created the guest. */
export async function readDetails(ports: GuestPorts, vmid: number, triesSsh: boolean): Promise<GuestDetails> {
  const { clock, node, runners, tree } = ports;
  const guest = await findGuest(tree, vmid);
  if (guest === null) throw new Error(`guest ${vmid} no longer exists`);
  const runner = runners[guest.kind];
  const here = guest.node === node && runner.whyNot() === null ? await runner.list() : [];
  const local = here.find((one) => one.vmid === vmid && one.state !== 'off');
  const started = local === undefined ? null : await runner.startedFile(vmid);
  const texts = filesAbout(vmid).map(async (path) => [path, (await readOrNull(tree, path)) ?? ''] as const);
  const details = describeGuest({
    ...guest,
    started,
    files: new Map(await Promise.all(texts)),
    // Most machines have no guest agent, or none yet.
    reported: local === undefined ? [] : await reportedBy(guest, local, started).catch(() => []),
    neighbours: local === undefined ? [] : neighbours(),
    nowMs: clock.now(),
  });
  const { cards, login } = details;
  if (!triesSsh || login === null || local === undefined) return details;
  const answers = await answersSsh(login.address);
  const holder = neighbours().find(({ address }) => address === login.address);
  const isOther = holder !== undefined && cards.every(({ mac }) => mac !== null && mac !== holder.mac);
  return { ...details, login: { ...login, port: isOther ? 'other-machine' : answers ? 'answers' : 'silent' } };
}

/** A guest is asked for its addresses again after this time, and sooner while it has told none. Milliseconds. */
const ASK_AGAIN_MS = 60_000;
const ASK_SILENT_MS = 15_000;

interface Told {
  readonly pid: number | null;
  readonly dueMs: number;
  /** The file with which it was started; null when that is not known. */
  readonly started: string | null;
  readonly reported: readonly SeenAddress[];
}

interface AddressPorts extends Pick<GuestPorts, 'clock'> {
  readonly runners: Readonly<Record<GuestKind, Pick<GuestRunner, 'startedFile'>>>;
}

/** The addresses for the list of guests. The list never waits for a guest: one after the other is asked in the background. */
export class ListedAddresses {
  readonly #ports: AddressPorts;
  readonly #told = new Map<number, Told>();
  #isAsking = false;

  constructor(ports: AddressPorts) {
    this.#ports = ports;
  }

  /** `running`: the guests that run on this node, by their numbers. */
  of(
    guests: readonly GuestFile[],
    running: ReadonlyMap<number, LocalGuest>,
  ): ReadonlyMap<number, GuestDetails['addresses'][number] | null> {
    const seen = running.size === 0 ? [] : neighbours();
    if (!this.#isAsking) void this.#ask(guests, running);
    return new Map(
      guests.map(({ kind, text, vmid }) => {
        const local = running.get(vmid);
        const told = local === undefined ? undefined : this.#toldBy(local);
        const facts = { kind, reported: told?.reported ?? [], neighbours: local === undefined ? [] : seen };
        return [vmid, listedAddress(facts, told?.started ?? text)];
      }),
    );
  }

  #toldBy({ pid, vmid }: LocalGuest): Told | undefined {
    const told = this.#told.get(vmid);
    return told?.pid === pid ? told : undefined;
  }

  async #ask(guests: readonly GuestFile[], running: ReadonlyMap<number, LocalGuest>): Promise<void> {
    const { clock, runners } = this.#ports;
    this.#isAsking = true;
    for (const guest of guests) {
      const local = running.get(guest.vmid);
      if (local === undefined || (this.#toldBy(local)?.dueMs ?? 0) > clock.monotonic()) continue;
      const started = await runners[guest.kind].startedFile(guest.vmid).catch(() => null);
      const reported = await reportedBy(guest, local, started).catch(() => []);
      const dueMs = clock.monotonic() + (reported.length === 0 ? ASK_SILENT_MS : ASK_AGAIN_MS);
      this.#told.set(guest.vmid, { pid: local.pid, dueMs, reported, started });
    }
    this.#isAsking = false;
  }
}

const neighbours = (): SeenAddress[] => readArpTable(readFileOrNull('/proc/net/arp')?.toString() ?? '');

async function reportedBy(guest: GuestFile, { pid }: LocalGuest, started: string | null): Promise<SeenAddress[]> {
  const limit = { timeoutMs: ANSWERS_WITHIN_MS };
  if (guest.kind === 'container') {
    // It enters only the network of the container, so that the program is the node's own.
    const enter = ['--target', `${pid}`, '--net', 'ip', '--json', 'address'];
    return pid === null ? [] : readIpAddress(await runProgram('nsenter', enter, limit));
  }
  const { options } = readGuest(started ?? guest.text);
  if (!isOn(readProperties(options.get('agent') ?? '', 'enabled').get('enabled'))) return [];
  const ask = ['domifaddr', domainName(guest.vmid), '--source', 'agent', '--full'];
  return readDomifaddr(await runProgram('virsh', [...VIRSH_OPTIONS, ...ask], limit));
}

/** An SSH server speaks first, with a line that begins with "SSH-" (RFC 4253, 4.2). */
function answersSsh(host: string, port = SSH_PORT): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host, port, signal: AbortSignal.timeout(ANSWERS_WITHIN_MS) });
    let said = '';
    socket.setEncoding('latin1').on('data', (text: string) => {
      said += text;
      if (/^SSH-/m.test(said) || said.length > 4096) socket.destroy();
    });
    socket.on('error', () => undefined).on('close', () => resolve(/^SSH-/m.test(said)));
  });
}
