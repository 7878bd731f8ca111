/** The SFTP client and the algorithm lists of ssh2, which it does not export. Its version is fixed in package.json. */
declare module 'ssh2/lib/protocol/SFTP.js' {
  import type { SFTPWrapper } from 'ssh2';

  /** Types for the parts of an SSH connection that the SFTP client uses. */
  interface Carrier {
    readonly _protocol: {
      readonly _remoteIdentRaw: string;
      channelData(id: number, data: Buffer): void;
      channelClose(id: number): void;
    };
  }
  interface Channel {
    readonly type: 'sftp';
    readonly incoming: { readonly id: number; readonly state: 'open' };
    readonly outgoing: { readonly id: number; state: string; window: number; readonly packetSize: number };
  }
  interface StreamedSftp extends SFTPWrapper {
    /** Takes bytes from the server; null at their end. */
    push(data: Buffer | null): void;
    /** Greets the server, which answers with the event `ready`. */
    _init(): void;
  }
  const protocol: { readonly SFTP: new (carrier: Carrier, channel: Channel) => StreamedSftp };
  export default protocol;
}

declare module 'ssh2/lib/protocol/constants.js' {
  const constants: {
    readonly DEFAULT_CIPHER: readonly string[];
    readonly SUPPORTED_CIPHER: readonly string[];
    readonly DEFAULT_MAC: readonly string[];
    readonly SUPPORTED_MAC: readonly string[];
    /** ssh2 refuses to offer an algorithm that is not in this list. */
    readonly SUPPORTED_SERVER_HOST_KEY: string[];
  };
  export default constants;
}
