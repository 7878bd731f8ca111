/** Uploads images from the page into a storage of a node, part by part, because they may be larger than the memory. */
import { randomBytes } from 'node:crypto';
import { EXISTS, receiveScript } from '../../../agent/core/guests/storages/receive-script.ts';
import { AGENT_FAILED_SILENTLY } from '../agent/client.ts';
import type { ImageUpload } from '../api.ts';
import type { OpenedCommand } from '../ssh/command.ts';
import type { SshConnection } from '../ssh/connection.ts';

interface Upload {
  readonly command: OpenedCommand;
  readonly volume: string;
  said: string;
}

/** Receives an image. It gets its name when it is complete; an interrupted upload is removed. POSIX sh. */
export const uploadScript = (
  folder: string,
  { name, size }: Pick<ImageUpload, 'name' | 'size'>,
  part: string,
): string => receiveScript(folder, name, part, `[ "$(stat -c %s ${part})" = ${size} ]`);

export class Uploads {
  readonly #open = new Map<string, Upload>();

  async begin(ssh: SshConnection, folder: string, image: ImageUpload): Promise<string> {
    const id = randomBytes(16).toString('hex');
    const command = await ssh.open(uploadScript(folder, image, `.${id}.part`));
    const upload: Upload = { command, volume: `${image.storage}:${image.content ?? 'iso'}/${image.name}`, said: '' };
    command.stdout.resume();
    command.stdin.on('error', () => undefined);
    command.stderr.setEncoding('utf8').on('data', (text: string) => {
      upload.said = `${upload.said}${text}`.slice(-2_000);
    });
    this.#open.set(id, upload);
    return id;
  }

  async send(id: string, data: string): Promise<void> {
    const upload = this.#open.get(id);
    if (upload === undefined) throw new Error('This upload is no longer active. Upload the file again.');
    const { closed, stdin } = upload.command;
    const sent = new Promise<null>((resolve) => stdin.write(Buffer.from(data, 'base64'), () => resolve(null)));
    const ended = await Promise.race([sent, closed.then((code) => ({ code }))]);
    if (ended !== null) throw this.#fault(id, upload, ended.code);
  }

  async end(id: string): Promise<string | null> {
    const upload = this.#open.get(id);
    if (upload === undefined) return null;
    upload.command.stdin.end();
    const code = await upload.command.closed;
    if (code !== 0 && upload.said !== '') throw this.#fault(id, upload, code);
    this.#open.delete(id);
    return code === 0 ? upload.volume : null;
  }

  #fault(id: string, { said, volume }: Upload, code: number | null): Error {
    this.#open.delete(id);
    if (code === EXISTS) return new Error(`${volume} already exists on this storage.`);
    return new Error(`The upload was interrupted: ${said.trim().split('\n').at(-1) ?? AGENT_FAILED_SILENTLY}`);
  }

  closeAll(): void {
    for (const { command } of this.#open.values()) command.close();
    this.#open.clear();
  }
}
