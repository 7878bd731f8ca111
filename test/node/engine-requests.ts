/** The messages between a test and its program on a host, over IPC (engine-process.ts). */

export type Answer =
  | { readonly kind: 'answer'; readonly id: number; readonly value: unknown }
  | { readonly kind: 'refused'; readonly id: number; readonly name: string; readonly message: string };

export interface NumberedRequest<Request> {
  readonly id: number;
  readonly request: Request;
}

/** Carries out the requests of the test until it ends. `leave`: called before the process ends on SIGTERM. */
export function takeRequests<Request>(carryOut: (request: Request) => unknown, leave: () => Promise<void>): void {
  process.on('message', ({ id, request }: NumberedRequest<Request>) => {
    const tell = (answer: Answer): void => void process.send?.(answer);
    Promise.resolve(request)
      .then(carryOut)
      .then(
        (value) => tell({ kind: 'answer', id, value }),
        ({ name, message }: Error) => tell({ kind: 'refused', id, name, message }),
      );
  });
  process.on('disconnect', () => process.exit(0));
  process.once('SIGTERM', () => void leave().then(() => process.exit(0)));
}
