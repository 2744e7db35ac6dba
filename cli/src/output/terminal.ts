import { FailedPreconditionError } from "@hearth/errors";
import type { Report } from "@hearth/reports";
import type { Clock } from "@hearth/runtime";
import { printable, printableJson } from "@hearth/reports/text/printable";

/** The output of a command. Results go to standard output, and all else to standard error. */
export class Terminal {
  readonly isJson: boolean;
  /** Aborts when standard output has been closed or has failed. */
  readonly closed: AbortSignal;
  /** Returns the fields that every JSON result gets, such as that it is an estimate. */
  moreJson = (): object => ({});
  readonly #host: Pick<NodeJS.Process, "stdout" | "stderr" | "env">;
  readonly #closed = new AbortController();
  #written: Promise<unknown> = Promise.resolve();
  #hasProgress = false;

  constructor(host: Pick<NodeJS.Process, "stdout" | "stderr" | "env">, isJson: boolean) {
    this.#host = host;
    this.isJson = isJson;
    this.closed = this.#closed.signal;
  }

  /** The stream for commands that print as they go. With `--json`, it writes to stderr. */
  readonly lines = {
    write: (text: string): void => {
      const safe = text.split("\n").map(printable).join("\n");
      if (this.isJson) this.#host.stderr.write(safe);
      else this.write(safe);
    },
  };

  /** Prints a report, or its data with `--json`. */
  async show({ blocks, link, data }: Report): Promise<void> {
    if (this.isJson) return this.json({ ...data, ...this.moreJson(), link });
    const { layOut } = await import("./layout.ts");
    const { stdout, env } = this.#host;
    const width = stdout.isTTY ? stdout.columns || 80 : undefined;
    const hasColor = stdout.isTTY && !env["NO_COLOR"] && env["TERM"] !== "dumb";
    this.write(layOut({ blocks, link }, { width, hasColor }));
  }

  /** Prints `data` with `--json`, and otherwise the text, if there is any. */
  result(data: object, text = ""): void {
    if (this.isJson) this.json({ ...data, ...this.moreJson() });
    else if (text !== "") this.lines.write(`${text}\n`);
  }

  /** Prints JSON, in one line unless a person is reading it. */
  json(data: object, isOneLine = !this.#host.stdout.isTTY): void {
    this.write(`${printableJson(data, isOneLine ? 0 : 2)}\n`);
  }

  write(content: string | Uint8Array): void {
    this.progress("");
    this.#written = new Promise((resolve) => {
      this.#host.stdout.write(content, (error) => resolve(error && this.#closed.abort(error)));
    });
  }

  /** Prints a message that is not part of the result. */
  note(text: string): void {
    this.progress("");
    this.#host.stderr.write(`${printable(text)}\n`);
  }

  warn(text: string): void {
    this.note(`warning: ${text}`);
  }

  /** Suggests the next command to a person. */
  hint(purpose: string, command: string): void {
    if (!this.isJson) this.note(`${purpose}: ${command}`);
  }

  /** Shows a line on a terminal until the next output replaces it. */
  progress(text: string): void {
    const { stderr } = this.#host;
    if (!stderr.isTTY || (text === "" && !this.#hasProgress)) return;
    stderr.write(`\r\u001B[K${printable(text).slice(0, (stderr.columns || 80) - 1)}`);
    this.#hasProgress = text !== "";
  }

  /** Returns a throttled {@link progress} for long work. Without a terminal, it prints lines. */
  longProgress(clock: Pick<Clock, "monotonicMs">): (text: string) => void {
    const { isTTY } = this.#host.stderr;
    let printedMs = clock.monotonicMs();
    return (text) => {
      if (clock.monotonicMs() - printedMs < (isTTY ? 200 : 2_000)) return;
      printedMs = clock.monotonicMs();
      if (isTTY) this.progress(text);
      else this.note(text);
    };
  }

  /**
   * Waits until the output has been written.
   *
   * @throws {FailedPreconditionError} if that failed, unless a reader such as `head` has left.
   */
  async flushed(): Promise<void> {
    this.progress("");
    await this.#written;
    const { code, message } = (this.closed.reason ?? {}) as NodeJS.ErrnoException;
    if (this.closed.aborted && code !== "EPIPE")
      throw new FailedPreconditionError(`cannot write the output: ${message}`);
  }
}
