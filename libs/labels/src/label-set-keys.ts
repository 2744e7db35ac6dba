import type { Label } from "./label.ts";

/**
 * Makes short map keys for lists of labels. A key that spelled out the labels would copy them for
 * every series, although many series share the same long values.
 */
export class LabelSetKeys {
  readonly #numbers = new Map<string, number>();

  /** Returns a key that is the same for two lists if and only if they are equal. */
  of(labels: readonly Label[]): string {
    const numbers: number[] = [];
    for (const { name, value } of labels) numbers.push(this.#numberOf(name), this.#numberOf(value));
    return numbers.join();
  }

  #numberOf(text: string): number {
    let number = this.#numbers.get(text);
    if (number === undefined) this.#numbers.set(text, (number = this.#numbers.size));
    return number;
  }
}
