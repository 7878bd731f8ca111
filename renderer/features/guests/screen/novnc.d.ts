/** The parts of @novnc/novnc that are used here (its docs/API.md). */
declare module '@novnc/novnc' {
  interface Channel {
    binaryType: string;
    readonly protocol: string;
    readonly readyState: string;
    onopen: ((event: Event) => void) | null;
    onmessage: ((event: { readonly data: ArrayBuffer }) => void) | null;
    onclose: ((event: { readonly code: number; readonly reason: string }) => void) | null;
    onerror: ((event: Event) => void) | null;
    send(data: ArrayBufferView | ArrayBuffer): void;
    close(): void;
  }

  export default class RFB extends EventTarget {
    constructor(
      target: HTMLElement,
      channel: Channel,
      options?: { readonly shared?: boolean; readonly credentials?: { readonly password: string } },
    );
    scaleViewport: boolean;
    background: string;
    disconnect(): void;
    focus(): void;
    sendCtrlAltDel(): void;
  }
}
