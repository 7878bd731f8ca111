/** Operates the page as a user does, over Chromium's DevTools protocol. The self-test and the tests of the window use it. */
import { until } from '../agent/os/wait.ts';
import { messageOf } from '../agent/core/result.ts';

/** Sends a command of the protocol, and resolves to its result. */
type SendCommand = (method: string, params?: object) => Promise<unknown>;

export interface PageDriver {
  /** The value of an expression in the page; promises are awaited. */
  readonly evaluate: <T>(expression: string) => Promise<T>;
  /** Waits until the expression is true in the page, also across a reload. */
  readonly until: (expression: string, timeoutMs: number) => Promise<void>;
  /** Clicks the middle of an element with the mouse, as soon as it is there and enabled. */
  readonly click: (selector: string, timeoutMs?: number) => Promise<void>;
  /** Drags one element onto another with the mouse. */
  readonly drag: (from: string, to: string) => Promise<void>;
  readonly type: (text: string) => Promise<void>;
  readonly press: (key: string, code: number, modifiers?: number) => Promise<void>;
}

interface Evaluated {
  readonly result?: { readonly value?: unknown };
  readonly exceptionDetails?: { readonly text: string; readonly exception?: { readonly description?: string } };
}

interface Point {
  readonly x: number;
  readonly y: number;
}

const APPEARS_WITHIN_MS = 60_000;
const DRAG_STEPS = 8;

export const byTestId = (id: string): string => `[data-testid="${id}"]`;

/** An expression that is true when the page has such an element. */
export const hasElement = (selector: string): string => `document.querySelector(${JSON.stringify(selector)}) !== null`;

/** An expression for the middle of an element; null while the mouse cannot reach it. */
// shellcheck skip: This is JavaScript for the page.
const middleOf = (selector: string): string => `(() => {
  const element = document.querySelector(${JSON.stringify(selector)});
  if (element === null || element.disabled || element.ariaBusy === 'true') return null;
  element.scrollIntoView({ block: 'nearest' });
  const { x, y, width, height } = element.getBoundingClientRect();
  const at = { x: Math.round(x + width / 2), y: Math.round(y + height / 2) };
  const top = document.elementFromPoint(at.x, at.y);
  return element.contains(top) || (top !== document.documentElement && top?.contains(element)) ? at : null;
})()`;

export function drivePage(send: SendCommand): PageDriver {
  const evaluate = async <T>(expression: string): Promise<T> => {
    const params = { expression, awaitPromise: true, returnByValue: true };
    const { result, exceptionDetails } = (await send('Runtime.evaluate', params)) as Evaluated;
    if (exceptionDetails !== undefined) {
      throw new Error(`${expression}: ${exceptionDetails.exception?.description ?? exceptionDetails.text}`);
    }
    return result?.value as T;
  };
  /** An element of a dialog that is still opening moves, and a click would miss it. `follow` is called with each new place. */
  const restingPlace = (
    selector: string,
    timeoutMs = APPEARS_WITHIN_MS,
    follow?: (at: Point) => Promise<unknown>,
  ): Promise<Point> => {
    let last: Point | null = null;
    const look = async (): Promise<Point | null> => {
      const before = last;
      const now = await evaluate<Point | null>(middleOf(selector));
      last = now;
      if (before?.x === now?.x && before?.y === now?.y) return now;
      if (now !== null) await follow?.(now);
      return null;
    };
    return waitFor(look, timeoutMs, selector);
  };
  const mouse = (type: string, at: Point, buttons: 0 | 1): Promise<unknown> =>
    send('Input.dispatchMouseEvent', { type, ...at, button: 'left', buttons, clickCount: 1 });
  /**
   * Presses the mouse button on an element. It first hovers over the element and waits until that stops moving, because the list of
   * hosts sorts itself again unless the mouse is over it.
   */
  const pressOn = async (selector: string, timeoutMs?: number): Promise<Point> => {
    const at = await restingPlace(selector, timeoutMs, (to) =>
      send('Input.dispatchMouseEvent', { type: 'mouseMoved', ...to }),
    );
    await mouse('mousePressed', at, 1);
    return at;
  };
  return {
    evaluate,
    until: async (expression, timeoutMs) => void (await waitFor(() => evaluate(expression), timeoutMs, expression)),
    click: async (selector, timeoutMs) => void (await mouse('mouseReleased', await pressOn(selector, timeoutMs), 0)),
    drag: async (from, to) => {
      const start = await pressOn(from);
      const end = await restingPlace(to);
      for (let step = 1; step <= DRAG_STEPS; step++) {
        const part = step / DRAG_STEPS;
        await mouse('mouseMoved', { x: start.x + (end.x - start.x) * part, y: start.y + (end.y - start.y) * part }, 1);
      }
      await mouse('mouseReleased', end, 0);
    },
    type: async (text) => void (await send('Input.insertText', { text })),
    press: async (key, code, modifiers = 0) => {
      for (const type of ['rawKeyDown', 'keyUp']) {
        await send('Input.dispatchKeyEvent', { type, key, code: key, windowsVirtualKeyCode: code, modifiers });
      }
    },
  };
}

/** Repeats a question until the answer is neither false nor missing. Errors count as no answer: a page may be loading. */
export async function waitFor<T>(ask: () => Promise<T>, timeoutMs: number, what: string): Promise<NonNullable<T>> {
  let failure = '';
  let found: NonNullable<T> | undefined;
  const look = async (): Promise<boolean> => {
    try {
      const answer = await ask();
      failure = '';
      if (answer !== false && answer !== null && answer !== undefined) found = answer;
    } catch (error) {
      failure = `: ${messageOf(error)}`;
    }
    return found !== undefined;
  };
  await until(look, timeoutMs, 100);
  if (found === undefined) throw new Error(`Timed out after ${timeoutMs / 1000} s: ${what}${failure}`);
  return found;
}
