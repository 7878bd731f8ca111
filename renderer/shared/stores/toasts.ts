/** Short messages in the corner of the window, for results that no dialog or screen shows. */
import { asError } from '../connection/call.ts';
import { defineStore } from 'pinia';
import { ref } from 'vue';

interface ToastMessage {
  readonly id: number;
  readonly tone: 'good' | 'warn' | 'bad';
  /** It reports the health of a cluster. Only such a message is green, amber or red. */
  readonly isHealth: boolean;
  readonly title: string;
  readonly detail: string | null;
  /** A newer message about the same thing replaces this one. */
  readonly about: string | null;
}

export const useToasts = defineStore('toasts', () => {
  const messages = ref<ToastMessage[]>([]);
  let next = 1;

  function add(message: Omit<ToastMessage, 'id'>): void {
    const others = messages.value.filter(({ about }) => about === null || about !== message.about);
    messages.value = [...others.slice(-3), { id: next++, ...message }];
  }

  function show(
    tone: ToastMessage['tone'],
    title: string,
    detail: string | null = null,
    about: string | null = null,
  ): void {
    add({ tone, isHealth: false, title, detail, about });
  }

  function showHealth(tone: ToastMessage['tone'], title: string, detail: string, clusterId: string): void {
    add({ tone, isHealth: true, title, detail, about: clusterId });
  }

  function showRefusal(reason: string): void {
    show('warn', 'This is not possible now', reason, 'refusal');
  }

  function remove(id: number): void {
    messages.value = messages.value.filter((message) => message.id !== id);
  }

  /** Removes the message about this thing. */
  function withdraw(about: string): void {
    messages.value = messages.value.filter((message) => message.about !== about);
  }

  /** Runs a call and shows a message with this title if it fails. Never rejects. */
  async function attempt(title: string, work: () => Promise<unknown>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      show('bad', title, asError(error).message);
      return false;
    }
  }

  return { messages, show, showHealth, showRefusal, remove, withdraw, attempt };
});
